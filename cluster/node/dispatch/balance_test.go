package dispatch

import (
	"testing"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

func TestCachedSplitsStayWhole(t *testing.T) {
	for name, c := range map[string]struct {
		least, work, total int64
		want               bool
	}{
		"each slot has a task": {leastWork, 11 << 20, 20 << 20, true},
		"a slot would be idle": {leastWork, 20 << 20, 20 << 20, false},
		"it is large":          {leastWork, 100 << 20, 1 << 30, false},
		"tasks write":          {leastWriteWork, 60 << 20, 1 << 30, false},
	} {
		b := balance{slots: 2, least: c.least, total: c.total}
		if got := b.isSmallIfCached(&winnowpb.Split{Files: []*winnowpb.FileRange{{Length: c.work}}}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
