package instance_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestRequestsForMergedPartitions(t *testing.T) {
	const folders, files, fixed = 100, 200, 80
	bucket, p := enginetest.StartBucket(t), processIn(t, t.TempDir())
	for i := range files {
		bucket.Put(fmt.Sprintf("t/p=%d/f%d", i%folders, i), []byte("1\n"))
	}
	p.do("create external table t (a int) partitioned by (p int) location 's3://b/t'")
	var requests atomic.Int64
	bucket.Before(func(http.ResponseWriter, *http.Request) bool {
		requests.Add(1)
		return false
	})
	for _, most := range []int64{2*files + 4*folders + fixed, fixed} {
		p.do("set winnow.force.overwrite=true; set winnow.merge.min.age=0; alter table t concatenate")
		if n := requests.Swap(0); n > most {
			t.Errorf("%d requests, want at most %d", n, most)
		}
	}
}

func TestMergeOfTimesWithoutYears(t *testing.T) {
	const stays, forwarded = "its times have no year", "2020-03-01 10:00:00,Mar  1 10:00:00 host: text"
	written := time.Date(2020, 3, 2, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ line, event, warning string }{
		{"Mar  1 10:00:00 host: text,x", "a", stays},
		{"2020-03-01 10:00:00,Mar  1 10:00:00", "b", stays},
		{forwarded, `b\073 regex=(.*) host`, stays},
		{forwarded, "a", ""},
	} {
		dir, p := filepath.ToSlash(t.TempDir()), processIn(t, t.TempDir())
		for _, file := range []string{dir + "/a", dir + "/b"} {
			p.deliver(file, c.line+"\n")
			if err := os.Chtimes(file, written, written); err != nil {
				t.Fatal(err)
			}
		}
		p.do("create external table t (a string, b string) row format delimited fields terminated by ',' location '" +
			dir + "' tblproperties ('winnow.time.event'='" + c.event + "'); set winnow.force.overwrite=true")
		p.tells("alter table t concatenate", c.warning)
	}
}
