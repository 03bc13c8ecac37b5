package main

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// The DELETE of the tables of an erasure copies two files, removes the only one of a partition, and leaves one alone.
const (
	eraseNegative = "set winnow.force.overwrite=true; set winnow.merge.min.age=0s; delete from %s where n < 0"
	beforeErasure = "-1 -2 -3 1 2 3 4"
	afterErasure  = "1 2 3 4"
)

var filesToErase = map[string][]string{"1/a": {"1", "-1", "2"}, "1/b": {"3"}, "2/a": {"-2"}, "3/a": {"-3", "4"}}

// erasure is a warehouse whose statements are killed, and another warehouse that reads the same folders.
type erasure struct {
	t             *testing.T
	order         order
	owner, reader *world
	root          string
}

func newErasure(t *testing.T, store string) *erasure {
	e := &erasure{t: t, order: order{Warehouse: t.TempDir() + "/wh"}, root: t.TempDir()}
	if store == "s3" {
		bucket := s3test.New()
		t.Cleanup(bucket.Close)
		e.order.S3, e.root = bucket.URL, sharedBucket
	}
	open := func(warehouse string) *world {
		out := &fence{}
		w, err := newWorld(out, t.TempDir(), settings{warehouse: warehouse, stores: e.order.stores(out.machine(""))})
		e.must(err)
		t.Cleanup(w.close)
		return w
	}
	e.owner, e.reader = open(e.order.Warehouse), open("")
	return e
}

func (e *erasure) must(err error) {
	if e.t.Helper(); err != nil {
		e.t.Fatal(err)
	}
}

// fill creates a table with filesToErase, which winnow writes if own is set.
func (e *erasure) fill(table string, own bool) {
	folder := e.root + "/" + table
	create := fmt.Sprintf("create external table %s (n int) partitioned by (p int) location '%s'", table, folder)
	e.must(e.owner.do(create))
	e.must(e.reader.do(create))
	for _, name := range slices.Sorted(maps.Keys(filesToErase)) {
		rows := filesToErase[name]
		if own {
			const insert = "insert into %s partition (p = %s) values (%s)"
			e.must(e.owner.do(fmt.Sprintf(insert, table, path.Dir(name), strings.Join(rows, "), ("))))
		} else {
			e.must(e.owner.set.Put(e.t.Context(), folder+"/p="+name, strings.NewReader(strings.Join(rows, "\n")+"\n")))
		}
	}
}

func (e *erasure) rows(w *world, table string) string {
	rows, err := w.ask(e.t.Context(), "select n from "+table)
	e.must(err)
	return strings.Join(rows, " ")
}

// lines returns the lines of all files below the folder of a table, also of hidden ones.
func (e *erasure) lines(table string) string {
	files, err := e.owner.coord.Trash().FilesBelow(e.t.Context(), e.root+"/"+table)
	e.must(err)
	var all []string
	for _, o := range files {
		if o.Size > 0 {
			lines, err := e.owner.set.Lines(e.t.Context(), o)
			e.must(err)
			all = append(all, lines...)
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// killAt kills a DELETE from a new table at a fault point. It reports whether the rows went, and whether the statement
// ended before that point.
func (e *erasure) killAt(point int, own bool) (erased, done bool) {
	table := fmt.Sprint("t", point)
	e.fill(table, own)
	o := e.order
	o.SQL, o.Kill = fmt.Sprintf(eraseNegative, table), point
	end, err := o.runApart()
	e.must(err)
	if end.refused {
		e.t.Fatalf("point %d: %s", point, end.message)
	}
	outside := e.rows(e.reader, table) // before the owner cleans up
	inside := e.rows(e.owner, table)
	isUntouched := !end.done && inside == beforeErasure && outside == beforeErasure
	isErased := inside == afterErasure && (outside == afterErasure || !end.done && outside == beforeErasure)
	if !isUntouched && !isErased {
		e.t.Errorf("point %d, acknowledged %t: the table has %q, and %q in another warehouse", point, end.done, inside, outside)
	}
	e.must(e.owner.do(o.SQL))
	e.must(e.owner.vacuum(e.t.Context()))
	if rows, lines := e.rows(e.reader, table), e.lines(table); rows != afterErasure || lines != afterErasure {
		e.t.Errorf("point %d: a second DELETE leaves the rows %q, and the lines %q", point, rows, lines)
	}
	return isErased, end.done
}

// TestKilledDeleteOfRows kills a DELETE at each of its steps. All matching rows go or none, the others are there once,
// and a second DELETE finishes the work.
func TestKilledDeleteOfRows(t *testing.T) {
	for _, store := range []string{"disk", "s3"} {
		for _, files := range []string{"own", "foreign"} {
			t.Run(store+"-"+files, func(t *testing.T) {
				scaletest.Sample(t)
				t.Parallel()
				e, kills := newErasure(t, store), map[bool]int{}
				for point := 1; ; point++ {
					erased, done := e.killAt(point, files == "own")
					if done {
						break
					}
					kills[erased]++
				}
				t.Logf("%d kills before the commit, %d after it", kills[false], kills[true])
				if kills[false] == 0 || kills[true] == 0 {
					t.Error("the kills are all on one side of the commit")
				}
			})
		}
	}
}
