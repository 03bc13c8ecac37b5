package metastore

import (
	"context"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
)

// TestHorizon: a statement with a horizon sees what another program has just changed, and reads only what it needs.
func TestHorizon(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 1)
	server.AddTable(metastoretest.Text("d", "gone", "/d/gone", []string{"a int"}, nil))
	s, clock := newSource(t, server.URI())
	other, _ := newSource(t, server.URI())
	type seen struct{ databases, tables, partitions, owners int }
	look := func(ctx context.Context) seen {
		snap, err := s.Load(ctx)
		if err != nil {
			t.Fatal(err)
		}
		rec, _, err := s.Partitions(ctx, snap.Table("hive.d", "t"), nil)
		if err != nil {
			t.Fatal(err)
		}
		defer rec.Release()
		owners, err := s.Owners(ctx, catalog.Question{Locations: []string{"/d/gone"}, Depth: catalog.Attached})
		if err != nil {
			t.Fatal(err)
		}
		return seen{len(snap.Databases), len(snap.Database("hive.d").Tables.Names()), int(rec.NumRows()), len(owners)}
	}
	before := look(t.Context())
	server.AddDatabase("e", "/e")
	server.AddPartition("d", "t", "20000")
	if err := other.service.DropTable(t.Context(), "d", "gone"); err != nil {
		t.Fatal(err)
	}
	clock.pass(time.Millisecond)
	if got := look(t.Context()); got != before || got.owners != 1 {
		t.Errorf("without a horizon: %+v, and before: %+v", got, before)
	}
	ctx := catalog.WithHorizon(t.Context(), clock.now())
	if got, want := look(ctx), (seen{before.databases + 1, 1, 2, 0}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	calls := server.Calls("get_partition_names")
	if look(ctx); server.Calls("get_partition_names") != calls {
		t.Error("the same statement has listed the partitions again")
	}
}
