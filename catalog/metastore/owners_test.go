package metastore

import (
	"fmt"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestOwners finds more of the metastore at each depth, and needs it only for those.
func TestOwners(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 3)
	ask := func(s *Source, depth catalog.Depth) ([]catalog.Owner, error) {
		return s.Owners(t.Context(), catalog.Question{Locations: []string{"/d/t/day=10001"}, Depth: depth})
	}
	s, _ := newSource(t, server.URI())
	for depth, want := range map[catalog.Depth]int{catalog.Linked: 0, catalog.Attached: 1, catalog.Exhaustive: 2} {
		if owners, err := ask(s, depth); len(owners) != want || err != nil {
			t.Errorf("depth %d has %d owners, want %d: %v", depth, len(owners), want, err)
		}
	}
	server.Down()
	s, _ = newSource(t, server.URI())
	if _, err := ask(s, catalog.Linked); err != nil {
		t.Errorf("the warehouse alone: %v", err)
	}
	if _, err := ask(s, catalog.Attached); diag.KindOf(err) != diag.Unavailable {
		t.Errorf("without the metastore: %v", err)
	}
}

func TestOwnersAskForFewPartitions(t *testing.T) {
	const tables = 100
	server := metastoretest.Start(t, false)
	server.AddDatabase("d", "/d")
	for i := range tables {
		name := fmt.Sprint("t", i)
		server.AddTable(metastoretest.Text("d", name, "s3://b/"+name, []string{"a int"}, []string{"day string"}))
		server.AddPartition("d", name, "1")
	}
	s, clock := newSource(t, server.URI())
	var written time.Time
	ask := func(location string, depth catalog.Depth, want, wantCalls int) {
		t.Helper()
		before := server.Calls("get_partition_names")
		q := catalog.Question{Locations: []string{location}, Depth: depth, Written: func() time.Time { return written }}
		owners, err := s.Owners(t.Context(), q)
		if calls := server.Calls("get_partition_names") - before; len(owners) != want || calls != wantCalls || err != nil {
			t.Errorf("%s: %d owners after %d calls, want %d after %d: %v", location, len(owners), calls, want, wantCalls, err)
		}
	}
	add := func(by *Source, table string) {
		t.Helper()
		outside := []catalog.PartitionSpec{{Values: []catalog.Value{{Text: "2"}}, Location: "s3://b/outside/" + table}}
		if err := by.Apply(t.Context(), nil, catalog.AddPartitions{Database: "hive.d", Name: table, Partitions: outside}); err != nil {
			t.Fatal(err)
		}
	}
	ask("s3://b/outside", catalog.Nearby, 0, 0)
	ask("s3://b/t1", catalog.Nearby, 2, 1)
	ask("s3://b/outside", catalog.Exhaustive, 0, tables-1)
	clock.pass(2 * minAge)
	ask("s3://b/outside", catalog.Exhaustive, 0, 0)
	add(s, "t2")
	ask("s3://b/outside", catalog.Nearby, 1, 1)
	other, _ := newSource(t, server.URI())
	add(other, "t3")
	clock.pass(tables * time.Second)
	ask("s3://b/outside", catalog.Exhaustive, 2, tables)
	add(other, "t4")
	clock.pass(2 * minAge)
	written = s.cfg.Machine.Now()
	ask("s3://b/outside", catalog.Exhaustive, 3, tables)
}

func TestOwnersBesideClosedDatabase(t *testing.T) {
	server := metastoretest.Start(t, false)
	logs(server, 1)
	server.AddDatabase("closed", "/closed")
	server.Deny("closed")
	s, _ := newSource(t, server.URI())
	q := catalog.Question{Locations: []string{"/d/t"}, Depth: catalog.Exhaustive}
	if _, err := s.Owners(t.Context(), q); err == nil {
		t.Error("the closed database was passed over")
	}
	q.Partial = true
	if owners, err := s.Owners(t.Context(), q); len(owners) != 2 || err != nil {
		t.Errorf("%d owners: %v", len(owners), err)
	}
}
