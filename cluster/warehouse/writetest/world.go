// Package writetest runs the writers and readers of one table over a bucket in memory, for the tests of the commit
// protocol. Requests take random times on the clock of testing/synctest, so a seed decides their order, and where
// processes stall or are killed.
//
// Read World first. history.go has the laws that every run must obey.
package writetest

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
)

// Table is the folder of the table, which is partitioned by p. Its rows are numbers, and p is their hundreds.
const Table = "s3://b/t"

// foreignRow was written by another program, to a partition that no test replaces.
const foreignRow = 900

// foreignFiles belong to other programs, and must stay. Each contains foreignRow, but only the first is table data.
var foreignFiles = []string{Table + "/p=9/delivered", Table + "/_notes", Table + "-old/p=1/delivered"}

// World is one run: a bucket, and the history of the writes and reads of its table.
type World struct {
	Rand *rand.Rand // only for the goroutine of the test

	t        *testing.T
	running  sync.WaitGroup
	catalog  *store.Store // stays empty, so all writes are foreign to the jobs and queries that share it
	snapshot *catalog.Snapshot

	mu      sync.Mutex
	objects map[string]connectors.Object // by path
	log     []string                     // is printed if the test fails
	writes  []write
	reads   []read
}

// Run calls test in a subtest for each seed, and then checks the laws.
func Run(t *testing.T, seeds uint64, test func(*testing.T, *World)) {
	dir := t.TempDir()
	for seed := range seeds {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, seed, dir)
				test(t, w)
				w.check()
			})
		})
	}
}

func newWorld(t *testing.T, seed uint64, warehouse string) *World {
	w := &World{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, objects: map[string]connectors.Object{}}
	var err error
	if w.catalog, err = store.Open(warehouse, sys.Host("")); err != nil {
		t.Fatal(err)
	}
	if w.snapshot, err = w.catalog.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, path := range foreignFiles {
		w.put(path, fmt.Sprintln(foreignRow))
	}
	return w
}

// Go starts work at a random moment within the given time.
func (w *World) Go(within time.Duration, work func()) {
	delay := time.Duration(w.Rand.Int64N(int64(within)))
	w.running.Go(func() {
		time.Sleep(delay)
		work()
	})
}

// Wait returns when the work of all calls of Go has ended.
func (w *World) Wait() { w.running.Wait() }

// RandomChange returns an append or an overwrite of partition 1, 2 or both. Each writer, from 0 to 9, has its own rows.
func (w *World) RandomChange(writer int) Change {
	c := Change{Overwrites: w.Rand.IntN(3) > 0}
	for _, row := range [][]int{{100, 101}, {200}, {100, 200}}[w.Rand.IntN(3)] {
		c.Rows = append(c.Rows, row+10*writer)
	}
	return c
}

// logf must be called with w.mu held.
func (w *World) logf(format string, args ...any) {
	w.log = append(w.log, time.Now().Format("04:05.000 ")+fmt.Sprintf(format, args...))
}
