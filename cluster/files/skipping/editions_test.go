package skipping

import (
	"crypto/sha256"
	"testing"

	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestFiltersAreStoredUnderTheirEdition(t *testing.T) {
	s := &Scan{spec: &winnowpb.Scan{Format: "json"}}
	s.addText(scan.IdentityOf(s.spec))
	released := sha256.Sum256([]byte(" text 15.0.0")) // the kind that version 0.3.0 reads and writes
	for edition := range words.Newest + 2 {
		for _, verbatim := range []bool{true, false} {
			c := s.textOf(&winnowpb.FileSummary{Edition: uint32(edition), Verbatim: verbatim})
			if c.edition != min(edition, words.Newest) || c.verbatim != verbatim {
				t.Errorf("edition %d, verbatim %t: stored as %d, %t", edition, verbatim, c.edition, c.verbatim)
			}
			if got := c.sums[bounds.Words] == released; got != (verbatim && edition == words.OnlyWords) {
				t.Errorf("edition %d, verbatim %t: has the kind of version 0.3.0: %t", edition, verbatim, got)
			}
		}
	}
}
