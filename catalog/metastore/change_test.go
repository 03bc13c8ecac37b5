package metastore

import (
	"testing"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/metastore/metastoretest"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// TestOthersChangeAPartition: what is in memory of a partition that others have moved or dropped since loses no rows of a write, and ends with a
// refresh.
func TestOthersChangeAPartition(t *testing.T) {
	const first = "/d/t/day=10000"
	for _, c := range []struct {
		name, movedTo string // "": dropped
		write         bool   // else refresh
		conflict      bool
		want          string
	}{
		{name: "moved and refreshed", movedTo: "/new", want: "/new"},
		{name: "moved and written", movedTo: "/new", write: true, conflict: true, want: "/new"},
		{name: "dropped and written", write: true, want: first},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, server := t.Context(), metastoretest.Start(t, false)
			logs(server, 1)
			s, _ := newSource(t, server.URI())
			partitionsIn(t, s, "t", nil)
			d, err := s.whole(ctx, "hive.d", "t")
			if err != nil {
				t.Fatal(err)
			}
			values := []catalog.Value{{Text: "10000"}}
			err = s.service.DropPartitions(ctx, d.there, []string{"day=10000"})
			if err == nil && c.movedTo != "" {
				moved := toPartition(d.there, catalog.PartitionSpec{Values: values, Location: c.movedTo})
				_, err = s.service.AddPartitions(ctx, d.there, []*hmspb.Partition{moved}, false)
			}
			if err != nil {
				t.Fatal(err)
			}
			if c.write {
				written := []catalog.PartitionSpec{{Values: values, Location: first}}
				err = s.Apply(ctx, nil, catalog.AddPartitions{Database: "hive.d", Name: "t", Partitions: written, IfNotExists: true, Written: true})
			} else {
				s.Refresh(d.Table)
			}
			if c.conflict != (err != nil) || c.conflict && diag.KindOf(err) != diag.Conflict {
				t.Fatalf("the write ends with %v", err)
			}
			if p, err := s.Partition(ctx, d.Table, values); err != nil || p == nil || p.Location != c.want {
				t.Errorf("the partition is %v, %v; want it in %s", p, err, c.want)
			}
		})
	}
}

// TestPartitionAddedAgain: a partition that was gone when its place was read is found once it is back.
func TestPartitionAddedAgain(t *testing.T) {
	ctx, server := t.Context(), metastoretest.Start(t, false)
	logs(server, 1)
	s, _ := newSource(t, server.URI())
	d, err := s.whole(ctx, "hive.d", "t")
	if err != nil {
		t.Fatal(err)
	}
	old, err := s.readNames(ctx, d, nil)
	if err == nil {
		err = s.service.DropPartitions(ctx, d.there, []string{"day=10000"})
	}
	if err == nil {
		err = s.readPlaces(ctx, old, []int{0})
	}
	if err != nil {
		t.Fatal(err)
	}
	server.AddPartition("d", "t", "10000")
	p, err := s.readNames(ctx, d, old)
	if err != nil {
		t.Fatal(err)
	}
	if found, err := s.specs(ctx, p, []int{0}, false); err != nil || len(found) != 1 {
		t.Errorf("%v, %v", found, err)
	}
}
