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

func putHours(bucket *s3test.Server, from, to int, customer string) {
	for hour := from; hour < to; hour++ {
		at := start.Add(time.Duration(hour) * time.Hour)
		record := fmt.Sprintf(`{"ts":%q,"id":%q,"customer":%q}`, at.Format(time.DateTime), traceOf(hour), customer)
		bucket.Put(at.Format("logs/2006/01/02/15/a.json"), []byte(record))
	}
}

// bucketOfHours returns a rig with the table logs. It has a file for each hour, whose only row has the same customer.
func bucketOfHours(t *testing.T, hours int) (*rig, *s3test.Server) {
	bucket := enginetest.StartBucket(t)
	r := newRig(t, withBucket(0), withoutDiskCache)
	putHours(bucket, 0, hours, "c0ffee123")
	r.run(r.cached, `create external table logs (ts timestamp, id string, customer string) stored as jsonfile
		location 's3://b/logs' tblproperties ('winnow.time.column'='ts', 'winnow.layout'='{yyyy}/{MM}/{dd}/{HH}')`)
	return r, bucket
}

func TestRareAndCommonIDsUnderALimit(t *testing.T) {
	const hours = 1100 // more files than a lookup may read
	r, bucket := bucketOfHours(t, hours)
	var probes atomic.Bool
	bucket.Before(func(_ http.ResponseWriter, req *http.Request) bool {
		if q := req.URL.Query(); q.Get("prefix") == "logs/2024/" && q.Has("delimiter") {
			probes.Store(true)
		}
		return false
	})
	check := func(condition string, want int, wantsProbes bool) {
		t.Helper()
		probes.Store(false)
		before := bucket.Requests("GET /b/logs/")
		got, _ := r.run(r.cached, "select id from logs where "+condition+" order by ts desc limit 1")
		if downloads := bucket.Requests("GET /b/logs/") - before; got != traceOf(want) || downloads > 20 {
			t.Errorf("%s: got %s after %d downloads, want %s", condition, got, downloads, traceOf(want))
		}
		if probes.Load() != wantsProbes {
			t.Errorf("%s: has looked for the newest folder: %v", condition, !wantsProbes)
		}
	}
	r.run(r.cached, analyzeArchive)
	check("id = '"+traceOf(7)+"'", 7, false)
	check("customer = 'c0ffee123'", hours-1, true)
	bucket.Put("logs/2024/03/01/00/damaged.json.gz", []byte("\x1f\x8b\x08 no gzip")) // probes never come to it
	check("id = '"+traceOf(hours-1)+"'", hours-1, true)
	putHours(bucket, hours, 2*hours, "decade456") // the index lacks them, so the lookup is stopped
	check("customer = 'decade456'", 2*hours-1, true)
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
