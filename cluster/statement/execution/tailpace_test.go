package execution

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/winnowdb/winnow/proto/meter"
)

func TestTailPauseGrowsWithRequests(t *testing.T) {
	local, bucket := tailPace{}, tailPace{inObjectStore: true, hasRemoteFiles: true}
	archive := tailPace{inObjectStore: true, hasRemoteFiles: true, hasArchive: true}
	for _, c := range []struct {
		name       string
		pace       tailPace
		requests   int64
		took, want time.Duration
	}{
		{"local folders", local, 500, 0, 100 * time.Millisecond},
		{"slow local folders", local, 500, time.Second, 20 * time.Second},
		{"very slow local folders", local, 500, time.Minute, 30 * time.Second},
		{"a small folder", bucket, 3, 0, time.Second},
		{"an archive with a cheap round", archive, 4, 0, 5 * time.Second},
		{"several folders", bucket, 8, 0, 10 * time.Second},
		{"folders without wanted files", tailPace{inObjectStore: true}, 8, 0, 10 * time.Second},
		{"many resources", archive, 400, 0, 30 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			statement := &meter.Meter{}
			for range 2 {
				err := c.pace.measure(meter.NewContext(t.Context(), statement), func(ctx context.Context) error {
					meter.FromContext(ctx).Add(meter.Listing, meter.Count{Requests: c.requests})
					time.Sleep(c.took)
					return nil
				})
				if err != nil {
					t.Fatal(err)
				}
			}
			if got := c.pace.pause(); got != c.want {
				t.Errorf("%s: the pause is %v, want %v", c.name, got, c.want)
			}
			if got := statement.Usage().Total().Requests; got != 2*c.requests {
				t.Errorf("%s: the statement has counted %d requests", c.name, got)
			}
		})
	}
}
