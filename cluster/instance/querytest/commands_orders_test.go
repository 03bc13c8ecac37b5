package querytest

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/warehouse/writetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// warehouse is an engine with its own catalog, which has declared the shared table.
type warehouse struct {
	*writetest.Process
	conn *coord.Conn
}

func newWarehouse(t *testing.T, w *writetest.World, name string) warehouse {
	p := w.Process(name)
	e := enginetest.Open(t, enginetest.Config(t.TempDir()), instance.Cluster{})
	e.Set.Stores["s3"] = p
	e.Machine.Fault = func(string) error { return p.Err() } // a killed process cannot change its catalog either
	seed, draws := w.Rand.Uint64(), new(atomic.Uint64)
	e.Machine.Rand = func() uint64 { return rand.NewPCG(seed, draws.Add(1)).Uint64() } // names order the listings
	conn := enginetest.ConnectTo(t, e)
	enginetest.SortedRows(t, conn, "create external table t (n int) partitioned by (p int) location '"+writetest.Table+"'")
	return warehouse{p, conn}
}

func (w warehouse) write(c writetest.Change) bool {
	var values []string
	for _, row := range c.Rows {
		values = append(values, fmt.Sprintf("(%d, %d)", row, row/100))
	}
	insert := "insert into t values "
	if c.Overwrites {
		insert = "insert overwrite table t values "
	}
	return w.RecordWrite(c, func() error {
		_, _, err := enginetest.Rows(w.conn, insert+strings.Join(values, ", "))
		return err
	})
}

func (w warehouse) read() bool {
	return w.RecordRead(func() (string, error) {
		rows, _, err := enginetest.Rows(w.conn, "select n from t")
		return rows, err
	})
}

// TestRequestOrdersOfCommits runs INSERTs in warehouses that stall and are killed, beside the queries of another one.
// That one then cleans up after them. When they return, each must find the same rows, and must not change them.
func TestRequestOrdersOfCommits(t *testing.T) {
	writetest.Run(t, scaletest.Count(t, uint64(20)), func(t *testing.T, w *writetest.World) {
		healthy := newWarehouse(t, w, "healthy")
		if !healthy.write(writetest.Change{Rows: []int{100, 200}}) {
			t.Fatal("the first write has failed")
		}
		all := []warehouse{healthy}
		for i := 1; i <= 3; i++ {
			writer, change := newWarehouse(t, w, fmt.Sprint("writer ", i)), w.RandomChange(i)
			writer.PlanFaults(60)
			w.Go(20*time.Millisecond, func() { writer.write(change) })
			all = append(all, writer)
		}
		w.Go(time.Second, func() {
			for range 10 {
				healthy.read()
			}
		})
		w.Wait()
		for i, next := range all {
			next.Revive()
			if !next.write(writetest.Change{Rows: []int{300 + i}}) || !next.read() {
				t.Errorf("%s fails although it is alone", next.Name)
			}
			w.CheckTidy()
		}
	})
}
