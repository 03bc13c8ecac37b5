package concat

import (
	"testing"
	"time"

	"github.com/winnowdb/winnow/connectors"
)

func TestTimesKeepTheirYears(t *testing.T) {
	written := time.Date(2024, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		path    string
		months  int // until the merge
		changes bool
	}{{"/logs/a", 11, false}, {"/logs/a", 12, true}, {"/logs/2024-03-01/a", 30, false}} {
		times := yearless{}
		times.add([]byte("Mar  1 10:00:00"))
		merged := connectors.Object{Path: c.path, ModTime: written.AddDate(0, c.months, 0)}
		if got := times.differIn(connectors.Object{Path: c.path, ModTime: written}, merged); got != c.changes {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
