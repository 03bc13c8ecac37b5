package scan

import (
	"slices"
	"sync"
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestKeptSumsEqualComputedOnes(t *testing.T) {
	columns := []*winnowpb.Field{{Name: "a", Type: "int"}, {Name: "b", Type: "string"}}
	computed := IdentityOf(&winnowpb.Scan{Format: "json", Strict: true, Guessed: true, DataColumns: columns})
	kept := computed
	kept.sums = new(sync.Map)
	sums := func(id Identity) []any {
		return []any{id.Whole(), id.Settled().Whole(), id.OfValues().Whole(), id.OfValues().UpTo(0), id.Text(), id.Whole()}
	}
	if !slices.Equal(sums(kept), sums(computed)) {
		t.Error("the digests differ")
	}
}
