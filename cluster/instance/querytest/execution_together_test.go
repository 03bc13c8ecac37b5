package querytest

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// bucketOfHours returns a rig with the table logs. It has a file for each hour, whose only row has the same customer.
func bucketOfHours(t *testing.T, hours int) (*rig, *s3test.Server) {
	bucket := enginetest.StartBucket(t)
	r := newRig(t, withBucket(0), withoutDiskCache)
	for hour := range hours {
		at := start.Add(time.Duration(hour) * time.Hour)
		record := fmt.Sprintf(`{"ts":"%s","id":"%s","customer":"c0ffee123"}`, at.Format(time.DateTime), traceOf(hour))
		bucket.Put(at.Format("logs/2006/01/02/15/a.json"), []byte(record))
	}
	r.run(r.cached, `create external table logs (ts timestamp, id string, customer string) stored as jsonfile
		location 's3://b/logs' tblproperties ('winnow.time.column'='ts', 'winnow.layout'='{yyyy}/{MM}/{dd}/{HH}')`)
	return r, bucket
}

func TestRareAndCommonIDsUnderALimit(t *testing.T) {
	const hours = 1100 // more files than a lookup may read
	r, bucket := bucketOfHours(t, hours)
	r.run(r.cached, analyzeArchive)
	for condition, want := range map[string]int{"id = '" + traceOf(7) + "'": 7, "customer = 'c0ffee123'": hours - 1} {
		before := bucket.Requests("")
		got, _ := r.run(r.cached, "select id from logs where "+condition+" order by ts desc limit 1")
		if requests := bucket.Requests("") - before; got != traceOf(want) || requests > hours/10 {
			t.Errorf("%s: got %s after %d requests, want %s", condition, got, requests, traceOf(want))
		}
	}
}

func TestEqualQueriesWaitForOneResult(t *testing.T) {
	const sql, others = "select count(distinct id) from logs", 4
	for _, cancelsFirst := range []bool{false, true} {
		r, bucket := bucketOfHours(t, 1)
		var downloads atomic.Int64
		reading, release := make(chan struct{}), make(chan struct{})
		bucket.Before(func(_ http.ResponseWriter, req *http.Request) bool {
			if strings.HasSuffix(req.URL.Path, ".json") && downloads.Add(1) == 1 {
				close(reading)
				<-release
			}
			return false
		})
		var all sync.WaitGroup
		ask := func(ctx context.Context) {
			res, err := r.coord.Connect("ann").Query(ctx, sql)
			rows := ""
			if err == nil {
				rows, err = enginetest.ReadRows(res)
			}
			if ctx.Err() == nil && (err != nil || strings.TrimSpace(rows) != "1") {
				t.Errorf("got %q, %v", rows, err)
			}
		}
		first, cancel := context.WithCancel(t.Context())
		all.Go(func() { ask(first) })
		<-reading
		for range others {
			all.Go(func() { ask(t.Context()) })
		}
		want := int64(1)
		if cancelsFirst {
			cancel()
			want++
		}
		close(release)
		all.Wait()
		cancel()
		if got := downloads.Load(); got > want {
			t.Errorf("cancelled %v: %d downloads, want %d", cancelsFirst, got, want)
		}
	}
}
