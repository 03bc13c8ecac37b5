package querytest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

// batchForms has the text before the events of a batch, an event with a number and a padding, and the text after them.
var batchForms = map[string][3]string{
	"azure": {`{"records":[`, `{"time":"2024-05-01T10:00:00Z","resourceId":"r","pad":"%[2]s","n":%[1]d}`, `]}`},
	"azure with late keys": {
		`{"records":[`, `{"n":%d,"pad":"%s","resourceId":"r","time":"2024-05-01T10:00:00Z"}`, `]}`,
	},
	"cloudwatch": {
		`{"logEvents":[`, `{"timestamp":1,"message":"{\"pad\":\"%[2]s\",\"n\":%[1]d}"}`,
		`],"logGroup":"g","logStream":"s"}`,
	},
	"otlp": {
		`{"resourceLogs":[{"scopeLogs":[{"logRecords":[`, `{"body":{"stringValue":"{\"pad\":\"%[2]s\",\"n\":%[1]d}"}}`,
		`]}]}]}`,
	},
}

func batchOf(form string, padding int, numbers ...int) string {
	var events []string
	for _, n := range numbers {
		events = append(events, fmt.Sprintf(batchForms[form][1], n, strings.Repeat("x", padding)))
	}
	return batchForms[form][0] + strings.Join(events, ",") + batchForms[form][2]
}

// changeAtRead puts files with the text before, each of which gets the text after just before its first download. No
// file changes until the bucket has been listed again, so restarts alone cannot get past all of them.
func (tr *tree) changeAtRead(files int, before, after string) {
	var mu sync.Mutex
	changed, mayChange := map[string]bool{}, false
	for i := range files {
		tr.put(fmt.Sprint(i, ".json"), before)
	}
	tr.bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		mu.Lock()
		defer mu.Unlock()
		name, isFile := strings.CutPrefix(r.URL.Path, "/b/logs/")
		mayChange = mayChange || r.URL.Query().Has("list-type")
		isDownload := r.Method == http.MethodGet && isFile && strings.HasSuffix(name, ".json")
		if isDownload && mayChange && !changed[name] {
			changed[name], mayChange = true, false
			tr.put(name, after)
		}
		return false
	})
}

func TestBatchesGrowDuringQueries(t *testing.T) {
	for form := range batchForms {
		t.Run(form, func(t *testing.T) {
			tr := newTree(t, true)
			for _, from := range []string{"'ROOT'", "t"} {
				tr.changeAtRead(20, batchOf(form, 0, 1, 2), batchOf(form, 0, 1, 2, 3))
				tr.warns(tr.want("select count_if(n < 3), count(*) - count(n) from "+from, "40 | 0"), "records of", false)
				tr.run("create external table if not exists t like file 'ROOT'")
			}
			tr.changeAtRead(20, batchOf(form, 0, 1, 2), batchOf(form, 0, 1, 2, 3))
			tr.warns(tr.want("create table c as select * from t"), "CHANGED", false)
			tr.changeAtRead(20, batchOf(form, 0, 1, 2), batchOf(form, 0, 1, 2, 3))
			tr.run("insert overwrite table c select * from t")
			tr.want("select count_if(n < 3) from c", "40")
		})
	}
}

func TestReplacedBatchIsReadInOneVersion(t *testing.T) {
	for want, after := range map[string][]int{"7": {7}, "11": {5, 6}, "24": {7, 8, 9}} {
		tr := newTree(t, true)
		tr.put("0.json", batchOf("azure", 0, 1, 2))
		tr.run("create external table t like file 'ROOT'")
		tr.changeAtRead(1, batchOf("azure", 0, 1, 2), batchOf("azure", 0, after...))
		tr.want("select sum(n) from t", want)
	}
}

// TestBatchChangesDuringRead changes a file after the request for its start, and before that for its rest.
func TestBatchChangesDuringRead(t *testing.T) {
	line := func(n int) string { return batchOf("azure", 1000, n) + "\n" }
	const lines = 20000
	for name, first := range map[string]int{"extended": 1, "replaced": 2} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, true)
			tr.put("a.json", strings.Repeat(line(1), lines))
			tr.run("create external table t like file 'ROOT'")
			var change sync.Once
			changed := make(chan struct{})
			tr.bucket.Before(func(w http.ResponseWriter, r *http.Request) (isAnswered bool) {
				if bytes := r.Header.Get("Range"); strings.HasPrefix(bytes, "bytes=0-") {
					change.Do(func() {
						tr.bucket.Answer(w, r)
						tr.put("a.json", line(first)+strings.Repeat(line(1), lines))
						isAnswered = true
						close(changed)
					})
				} else if bytes != "" {
					<-changed
				}
				return isAnswered
			})
			_, summary, err := enginetest.Rows(tr.conn, fmt.Sprint("select assert_true(sum(n) = ", lines+first, ") from t"))
			if hasMovedOn := summary.Stats.GetFilesGrown() == 1; err != nil || hasMovedOn != (name == "extended") {
				t.Errorf("got %v, %v", summary.Stats, err)
			}
		})
	}
}

func TestOverwriteKeepsGrownBatch(t *testing.T) {
	tr, grown := newTree(t, true), batchOf("azure", 0, 1, 2)
	tr.put("0.json", batchOf("azure", 0, 1))
	tr.run("create external table t like file 'ROOT'")
	tr.run("create external table same (n int) stored as jsonfile location 'ROOT'")
	tr.run("set winnow.force.overwrite=true")
	tr.changeAtRead(1, batchOf("azure", 0, 1), grown)
	_, _, err := enginetest.Rows(tr.conn, "insert overwrite table same select n from t")
	if err == nil {
		tr.want("select sum(n) from same", "3")
	} else if diag.KindOf(err) != diag.Changed || string(tr.bucket.Object("logs/0.json")) != grown {
		t.Errorf("got %v and the files %q", err, tr.bucket.Keys())
	}
}

// TestGrownBatchIsNotCached freezes the listings and brings the listed version back, so that the caches would show what
// they have under its name.
func TestGrownBatchIsNotCached(t *testing.T) {
	listed, grown := batchOf("azure", 0, 1, 2), strings.Replace(batchOf("azure", 0, 7, 8, 9), "9", `9,"more":1`, 1)
	for _, from := range []string{"t", "'ROOT'"} {
		tr := newTree(t, true)
		tr.put("0.json", listed)
		var listings sync.Map
		tr.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
			if !r.URL.Query().Has("list-type") {
				return false
			}
			now := httptest.NewRecorder()
			tr.bucket.Answer(now, r)
			first, _ := listings.LoadOrStore(r.URL.RawQuery, now.Body.String())
			fmt.Fprint(w, first)
			return true
		})
		tr.run("create external table t like file 'ROOT'")
		tr.want("select count(*) from "+from, "2")
		tr.run("set winnow.cache=true")
		tr.put("0.json", grown)
		for range 2 { // some caches are filled only by a second query
			tr.want("select sum(n) from "+from+" where n > 0", "24")
		}
		tr.put("0.json", listed)
		tr.want("select sum(n) from "+from+" where n > 0", "3")
		tr.want("select count(*) from "+from+" where n = 1", "1")
		tr.want("select * from "+from+" where n = 1", "2024-05-01 10:00:00 | r |  | 1")
	}
}

func TestTwoScansSeeOneVersionOfABatch(t *testing.T) {
	tr := newTree(t, true)
	tr.put("0.json", batchOf("azure", 0, 1))
	tr.run("create external table t like file 'ROOT'")
	tr.changeAtRead(20, batchOf("azure", 0, 1), batchOf("azure", 0, 1, 2))
	_, _, err := enginetest.Rows(tr.conn, "select count(*) from t a join t b on a.n = b.n + 1")
	if diag.KindOf(err) != diag.Changed {
		t.Errorf("got %v", err)
	}
}

func TestFirstEventIsLongerThanTheSample(t *testing.T) {
	for form := range batchForms {
		for _, padding := range []int{1 << 20, 17 << 20} {
			if padding > 1<<20 && form != "azure" {
				continue
			}
			tr := newTree(t, false)
			tr.put("a.json", batchOf(form, padding, 1, 2))
			tr.want("select count(*), sum(n), max(length(pad)) from 'ROOT'", fmt.Sprint("2 | 3 | ", padding))
		}
	}
}
