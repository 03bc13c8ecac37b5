// Package coordtest makes coordinators for the tests of front ends.
package coordtest

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog/store"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/slots"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
)

// New returns a coordinator and the sys.Machine that it uses. The coordinator runs tasks in this process, reads local files and has an empty warehouse.
// Its batch size is small, so that even small test results span several batches. The optional functions can modify the configuration.
func New(t testing.TB, change ...func(*coord.Config)) (c *coord.Coordinator, m *sys.Machine) {
	t.Helper()
	warehouse, m := t.TempDir(), sys.Host(t.TempDir())
	source, err := store.Open(warehouse, m)
	if err != nil {
		t.Fatal(err)
	}
	files := local.New(m)
	set := &connectors.Set{Stores: map[string]connectors.Store{"": files, "file": files}}
	kept := diskcache.NewDefault(filepath.Join(t.TempDir(), "cache"), 64<<20, time.Now)
	base := op.Env{Cache: kept, Mem: memory.DefaultAllocator, Machine: m, Set: set, BatchRows: 1000, Slots: slots.NewPool(2)}
	cfg := coord.Config{
		Source: source, Schedules: source, Warehouse: warehouse, Version: "test",
		Cluster: execution.Cluster{
			Set: set, Machine: m, MemoryBytes: 64 << 20, Runner: dispatch.InProcess{Base: base},
			Members: member.Fixed{{Name: "here", Slots: 2}}, Cache: kept,
		},
	}
	for _, f := range change {
		f(&cfg)
	}
	return coord.New(cfg), m
}
