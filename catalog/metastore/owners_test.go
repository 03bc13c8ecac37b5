package metastore

import (
	"testing"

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
