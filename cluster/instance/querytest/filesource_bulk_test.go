package querytest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/server/web/logview"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

// searchedArchive describes a table of archivedFiles files in S3, each in a folder of its own and with one row.
type searchedArchive struct {
	layout            string // of the paths; STREAM is one of the streams
	streams           int
	step              time.Duration
	partitions, props string
}

const (
	archivedFiles = 400
	mostMatches   = 3 // of a search; their files are read twice
)

func searchedArchives() map[string]searchedArchive {
	return map[string]searchedArchive{
		"hourly partitions": {
			layout: hive, streams: 1, step: time.Hour,
			partitions: "partitioned by (year string, month string, day string, hour string)",
		},
		"hourly folders": {
			layout: plain, streams: 1, step: time.Hour, props: ", 'winnow.layout'='{yyyy}/{MM}/{dd}/{HH}'",
		},
		"hosts": {
			layout: "host=STREAM/day=2006-01-02/a.json", streams: 100, step: 24 * time.Hour,
			partitions: "partitioned by (host string, day string)",
		},
		"projected accounts": {
			layout: "STREAM/2006/01/02/a.json", streams: 20, step: 24 * time.Hour,
			partitions: "partitioned by (account int, day string)",
			props: ", 'projection.enabled'='true', 'projection.account.type'='integer', 'projection.account.range'='0,19', " +
				"'projection.day.type'='date', 'projection.day.format'='yyyy/MM/dd', " +
				"'projection.day.range'='2024/03/01,2024/06/01', 'storage.location.template'='ROOT/${account}/${day}'",
		},
	}
}

// create returns a tree with the table t. The ID of the nth file by time is req followed by n.
func (a searchedArchive) create(t *testing.T) *tree {
	tr := newTree(t, true)
	for n := range archivedFiles {
		at := start.Add(time.Duration(n/a.streams) * a.step)
		name := strings.Replace(at.Format(a.layout), "STREAM", fmt.Sprint(n%a.streams), 1)
		tr.put(name, fmt.Sprintf(`{"ts":%q,"id":"req%04d","n":%[2]d}`+"\n", at.Format(time.RFC3339), n))
	}
	tr.run("create external table t (ts timestamp, id string, n int) " + a.partitions +
		" stored as jsonfile location 'ROOT' tblproperties ('winnow.time.column'='ts'" + a.props + ")")
	return tr
}

// TestLongSearchPassesADeniedOldFolder finds its row after so many folders that the rest is listed in bulk.
func TestLongSearchPassesADeniedOldFolder(t *testing.T) {
	tr := searchedArchives()["hourly partitions"].create(t)
	firstDay := "logs/" + start.Format(hive[:strings.Index(hive, "hour=")])
	tr.bucket.Before(func(w http.ResponseWriter, r *http.Request) bool {
		isDenied := r.URL.Query().Get("prefix") == firstDay
		if isDenied {
			s3test.Fail(w, http.StatusForbidden, "AccessDenied")
		}
		return isDenied
	})
	tr.bucket.PageSize = 10 // so that no listing of a month includes that day
	if got, _ := tr.run("select n from t where id = 'req0250' order by ts desc nulls last limit 1"); got != "250" {
		t.Errorf("got %q", got)
	}
}

// requestsOf returns how often f downloads a file, and how many other requests it makes.
func (tr *tree) requestsOf(f func()) (downloads, others int) {
	downloads, all := tr.bucket.Requests("GET /b/logs/"), tr.bucket.Requests("")
	f()
	downloads = tr.bucket.Requests("GET /b/logs/") - downloads
	return downloads, tr.bucket.Requests("") - all - downloads
}

// wantCostOfCount returns a check that a task reads each file about once, and lists about as much as a count of t.
func (tr *tree) wantCostOfCount() func(name string, task func()) {
	_, counting := tr.requestsOf(func() { tr.want("select count(*) from t where id = 'req0003'", "1") })
	return func(name string, task func()) {
		tr.Helper()
		downloads, listings := tr.requestsOf(task)
		if downloads > archivedFiles+mostMatches || listings > 2*counting+100 {
			tr.Errorf("%s: %d downloads and %d listings, where a count lists %d times", name, downloads, listings, counting)
		}
	}
}

func TestSearchWithLimitCostsLikeCount(t *testing.T) {
	for name, archive := range searchedArchives() {
		t.Run(name, func(t *testing.T) {
			tr := archive.create(t)
			check := tr.wantCostOfCount()
			for _, c := range []struct{ sql, want string }{
				{"select n from t where id = 'req0003' order by ts desc nulls last limit 100", "3"},
				{"select n from t where id = 'req0390' order by ts limit 100", "390"},
				{"select n from t where id = 'req0003' limit 100", "3"},
				{"select max(ts) is null, min(ts) is null from t where id = 'req9999'", "true | true"},
				{"select n from t where n % 150 = 0 order by ts desc nulls last limit 2", "300\n150"},
			} {
				check(c.sql, func() { tr.want(c.sql, c.want) })
			}
		})
	}
}

func TestNamedFilesAreNotProbed(t *testing.T) {
	tr := searchedArchives()["hourly partitions"].create(t)
	var paths []string
	for n := range 50 {
		paths = append(paths, start.Add(time.Duration(n)*time.Hour).Format("'ROOT/"+hive+"'"))
	}
	sql := "select id from t where `$path` in (" + strings.Join(paths, ", ") + ") order by ts desc nulls last limit 100"
	if downloads, _ := tr.requestsOf(func() { tr.run(sql) }); downloads != len(paths) {
		t.Errorf("%d downloads for %d files", downloads, len(paths))
	}
}

func TestLogsViewCostsLikeCount(t *testing.T) {
	for _, name := range []string{"hourly partitions", "projected accounts"} {
		t.Run(name, func(t *testing.T) {
			tr := searchedArchives()[name].create(t)
			check := tr.wantCostOfCount()
			planner := logview.Planner{Conn: tr.conn, Now: start, Small: 1 << 20}
			for query, records := range map[string]int{"req0003": 1, "zebra": 0} {
				check(query, func() {
					plan, err := planner.Plan(t.Context(), logview.Search{Table: "t", Range: "all", Query: query}, 1<<30)
					if err != nil {
						t.Fatal(err)
					}
					if plan.Histogram != "" {
						tr.run(plan.Histogram)
					}
					tr.want("select count(*) from ("+plan.Records+") r", fmt.Sprint(records))
				})
			}
		})
	}
}

// TestListingInBulkKeepsTheOrder uses buckets with short pages, so that a folder often lies across two of them.
func TestListingInBulkKeepsTheOrder(t *testing.T) {
	for name, archive := range searchedArchives() {
		t.Run(name, func(t *testing.T) {
			tr := archive.create(t)
			tr.bucket.PageSize = 37
			for _, order := range []string{"ts desc nulls last, n desc", "ts, n"} {
				var want []string
				for i := range 150 {
					if order == "ts, n" {
						want = append(want, fmt.Sprint(i))
					} else {
						want = append(want, fmt.Sprint(archivedFiles-1-i))
					}
				}
				tr.want("select n from t order by "+order+" limit 150", want...)
			}
		})
	}
}
