package skipping

import (
	"slices"
	"testing"

	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestLookaheadPassesOnEachSplitOfALongListing(t *testing.T) {
	const most = listing.KeptFiles + overlapFiles
	s := &Scan{index: (&sharedindex.Place{Stores: &connectors.Set{}}).Open(t.Context())}
	for _, splitFiles := range []int{1000, overlapFiles + 1, most + 1} {
		var added, passed []*winnowpb.Split
		l := s.Lookahead(func(split *winnowpb.Split) error {
			passed = append(passed, split)
			return nil
		})
		l.hasTerms = func() bool { return true }
		files := slices.Repeat([]*winnowpb.FileRange{{}}, splitFiles)
		for len(added)*splitFiles < 2*most {
			added = append(added, &winnowpb.Split{Files: files})
			err := l.Add(added[len(added)-1])
			if held := (len(added) - len(passed)) * splitFiles; err != nil || held > most {
				t.Fatalf("splits of %d files: %d files are held; %v", splitFiles, held, err)
			}
		}
		if err := l.Flush(); err != nil || !slices.Equal(passed, added) {
			t.Errorf("splits of %d files: %d of %d were passed on; %v", splitFiles, len(passed), len(added), err)
		}
	}
}
