package enginetest_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// lastRequests returns the requests of the connection's previous statement, as the history has them.
func lastRequests(t *testing.T, conn *coord.Conn, column string) string {
	const latest = "select %s from sys.queries where query not like '%%sys.queries%%' order by started desc limit 1"
	return strings.TrimSpace(enginetest.SortedRows(t, conn, fmt.Sprintf(latest, column)))
}

func TestHistoryHasAllRequests(t *testing.T) {
	for _, c := range []struct{ name, sql, purpose string }{
		{"a scan", "select count(*) from t", "scan requests 41 "}, // one is retried
		{"a sample", "select sum(n) from 's3://b/t/' where n < 0", "sample requests"},
		{"a restart", "select * from 's3://b/t/'", "abandoned requests"},
		{"a write", "create table u location 's3://b/u' as select n from t", "write requests"},
	} {
		t.Run(c.name, func(t *testing.T) {
			bucket := enginetest.StartBucket(t)
			for i := range 40 {
				bucket.Put(fmt.Sprintf("t/%02d.json", i), fmt.Appendf(nil, `{"n": %d}`+"\n", i))
			}
			bucket.Put("t/13.json", []byte(`{"n": 13, "rare": true}`+"\n"))
			bucket.Put("t/27.json", []byte(`{"n": 27, "late": true}`+"\n"))
			conn := new(nodeStore).connectWithWorker(t, new(nodeStore))
			answer(t, conn, "create external table t (n int) stored as jsonfile location 's3://b/t'")
			bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
				isFirst := r.URL.Path == "/b/t/07.json" && bucket.Requests("GET /b/t/07.json") == 1
				if isFirst {
					s3test.Fail(w, http.StatusInternalServerError, "InternalError")
				}
				return isFirst
			})
			before := bucket.Requests("")
			answer(t, conn, c.sql)
			if got, want := lastRequests(t, conn, "requests"), fmt.Sprint(bucket.Requests("")-before); got != want {
				t.Errorf("the history has %s requests, but the bucket has served %s", got, want)
			}
			if got := lastRequests(t, conn, "requests_by_purpose"); !strings.Contains(got, c.purpose) {
				t.Errorf("no %q in %q", c.purpose, got)
			}
		})
	}
}

func TestRequestsOfPrepareCountForTheStatement(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	bucket.Put("t/a.json", []byte(`{"n": 1}`+"\n"))
	conn := enginetest.Connect(t, t.TempDir())
	for _, sql := range []string{"select n from 's3://b/t/'", "select misspelt from 's3://b/t/'"} {
		before := bucket.Requests("")
		if _, err := conn.Prepare(t.Context(), sql); err == nil {
			answer(t, conn, sql)
		}
		if got, want := lastRequests(t, conn, "requests"), fmt.Sprint(bucket.Requests("")-before); got != want {
			t.Errorf("%s: the history has %s requests, but the bucket has served %s", sql, got, want)
		}
	}
}

// TestRequestsOfCancelledTasksCount fails a query while a task on a worker waits for a response.
func TestRequestsOfCancelledTasksCount(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	bucket.Put("t/a", []byte("1\n"))
	conn := new(nodeStore).connectWithWorker(t, new(nodeStore))
	answer(t, conn, "create external table t (n int) location 's3://b/t'")
	ctx, cancel := context.WithCancel(t.Context())
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		isRead := r.URL.Path == "/b/t/a"
		if isRead {
			cancel()
			<-r.Context().Done()
		}
		return isRead
	})
	if res, err := conn.Query(ctx, "select sum(n) from t"); err == nil {
		if _, err := enginetest.ReadRows(res); err == nil {
			t.Error("the query was not cancelled")
		}
		res.Close()
	}
	if got := lastRequests(t, conn, "requests_by_purpose"); !strings.Contains(got, "scan requests 1 ") {
		t.Errorf("the history has %q", got)
	}
}

func TestSummaryShowsRequestsBesidesTheScan(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	bucket.Put("t/a.json", []byte(`{"n": 1}`+"\n"))
	conn := enginetest.Connect(t, t.TempDir())
	answer(t, conn, "create external table t (n int) stored as jsonfile location 's3://b/t'")
	answer(t, conn, "set winnow.cache=false")
	for sql, want := range map[string]bool{"select sum(n) from t": false, "select sum(n) from 's3://b/t/'": true} {
		_, sum, err := enginetest.Rows(conn, sql)
		if line := coord.Describe(sum); err != nil || strings.Contains(line, "requests") != want {
			t.Errorf("%s: %s, %v", sql, line, err)
		}
		if got, _ := answer(t, conn, "explain analyze "+sql); strings.Count(got, "listing requests") != 1 {
			t.Errorf("explain analyze %s:\n%s", sql, got)
		}
	}
}

func TestRestartOnWorkerKeepsDownloads(t *testing.T) {
	const files, besides = 200, 60 // the sample, and the start of each file that corrects the table
	for name, from := range map[string]string{"a path": "'s3://b/t/'", "a pattern": "'s3://b/t/*.json'"} {
		t.Run(name, func(t *testing.T) {
			bucket := enginetest.StartBucket(t)
			for i := range files {
				text := fmt.Sprintf(`{"n": %d}`, i)
				if i%40 == 23 {
					text = fmt.Sprintf(`{"n": %d, "k%[1]d": 1}`, i)
				}
				bucket.Put(fmt.Sprintf("t/%03d.json", i), []byte(text+"\n"))
			}
			conn := new(nodeStore).connectWithWorker(t, new(nodeStore))
			got := enginetest.SortedRows(t, conn, "select * from "+from+" where n % 200 = 183")
			if strings.Count(got, "NULL") != 5 || !strings.HasPrefix(got, "183 | ") {
				t.Errorf("got %q, want one row with a column for each of five keys, and one for other keys", got)
			}
			if n := bucket.Requests("GET /b/t/"); n > files+besides {
				t.Errorf("%d downloads, want at most %d", n, files+besides)
			}
			if got, want := lastRequests(t, conn, "requests"), fmt.Sprint(bucket.Requests("")); got != want {
				t.Errorf("the history has %s requests, but the bucket has served %s", got, want)
			}
		})
	}
}
