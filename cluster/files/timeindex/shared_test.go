package timeindex

import (
	"errors"
	"fmt"
	"testing"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/local"
	"github.com/winnowdb/winnow/connectors/sys"
)

func TestSharedRangeKeepsBothEnds(t *testing.T) {
	const first, last = 1000, 500_000
	_, table := newTable(t)
	stores := &connectors.Set{Stores: map[string]connectors.Store{"": local.New(sys.Host(""))}}
	folder := sharedindex.Place{Stores: stores, Folder: t.TempDir(), Root: table.Location}
	record, writer := recordOf("a", first, last), folder.Open(t.Context())
	if err := errors.Join(Of(nil, table).With(writer).Share([]Record{record}), writer.Commit(true)); err != nil {
		t.Fatal(err)
	}
	for _, second := range []int64{first, last} {
		found, err := Of(nil, table).With(folder.Open(t.Context())).Find(wantSecond(second))
		if err != nil || len(found) != 1 || found[0].Extent != record.Extent {
			t.Errorf("second %d: got %v, %v; want %v", second, found, err, record.File)
		}
	}
}

// With other kinds, queries would miss the late files in existing indexes.
func TestKindsArePinned(t *testing.T) {
	_, table := newTable(t)
	table.ID = 1
	late := OpenLateFiles(t.Context(), &connectors.Set{}, "", table)
	if got := fmt.Sprintf("%.4x", append(late.kinds, late.index.filesKind())); got != "[1cb3f87a d6626b22 251f79dd]" {
		t.Errorf("the kinds are %s", got)
	}
}
