package scan

import (
	"testing"

	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestAnalyzeWarnsOfTooManyTerms(t *testing.T) {
	overfull := []byte{0}
	for _, c := range []struct {
		terms    []byte
		analyze  bool
		warnings int
	}{{overfull, true, 1}, {overfull, false, 0}, {summary.NewList(), true, 0}} {
		s := &scan{spec: &winnowpb.Scan{}, caching: &winnowpb.Caching{Analyze: c.analyze}}
		stats := &winnowpb.Stats{Summaries: []*winnowpb.FileSummary{{Data: c.terms}}}
		if got := s.overfullWarnings(&openFile{rng: &winnowpb.FileRange{}, stats: stats}); len(got) != c.warnings {
			t.Errorf("%v: got %v", c, got)
		}
	}
}
