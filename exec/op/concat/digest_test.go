package concat

import (
	"testing"
	"time"

	"github.com/winnowdb/winnow/exec/text/logtime"
)

func TestTimesKeepTheirYears(t *testing.T) {
	written := time.Date(2024, 3, 1, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		path    string
		months  int // until the merge
		changes bool
	}{{"/logs/a", 11, false}, {"/logs/a", 12, true}, {"/logs/2024-03-01/a", 30, false}} {
		r := &reader{file: logtime.FileOf([]byte(c.path), written.Unix()), yearless: map[int64]int64{}}
		r.date([]byte("Mar  1 10:00:00 host program: text"))
		if got := r.changesYears(c.path, written.AddDate(0, c.months, 0)); got != c.changes {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
