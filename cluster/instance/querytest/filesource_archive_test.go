package querytest

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

const (
	notice  = "set winnow.time.infer=false"
	oneHour = " where `$time` >= '2024-03-03 10:00:00' and `$time` < '2024-03-03 11:00:00'"
	hive    = "year=2006/month=01/day=02/hour=15/a.json"
	plain   = "2006/01/02/15/a.json"
	flat    = "E.2006-01-02-15.json"
)

var start = time.Date(2024, 3, 1, 0, 30, 0, 0, time.UTC)

// putHours writes a file with one row for each hour. Its name is later than its row by shift.
func (tr *tree) putHours(layout string, hours int, shift time.Duration) (last time.Time) {
	for i := range hours {
		last = start.Add(time.Duration(i) * time.Hour)
		tr.put(last.Add(shift).Format(layout), event(last))
	}
	return last
}

func (tr *tree) wantWithin(requests int, sql string, rows ...string) {
	tr.Helper()
	before := tr.bucket.Requests("")
	tr.want(sql, rows...)
	if n := tr.bucket.Requests("") - before; n > requests {
		tr.Errorf("%s took %d requests, want at most %d", sql, n, requests)
	}
}

func (tr *tree) warns(warnings, text string, want bool) {
	tr.Helper()
	if strings.Contains(warnings, text) != want {
		tr.Errorf("want %q %t in the warnings %q", text, want, warnings)
	}
}

func TestCheckOfLaterSortKeyReadsFewFiles(t *testing.T) {
	tr := newTree(t, true)
	last := tr.putHours(plain, 500, 0).Format(time.DateTime)
	tr.run("create external table t (ts timestamp, port string) stored as jsonfile location 'ROOT' " +
		"tblproperties ('recursive'='true', 'winnow.order.port'='text')")
	tr.run("set winnow.time.infer=true")
	tr.wantWithin(100, "select ts from t order by `$time` desc, port limit 1", last)
}

func TestFewRowsCostFewRequests(t *testing.T) {
	const table = "create external table t (ts timestamp) %s stored as jsonfile location 'ROOT' tblproperties (%s)"
	for name, c := range map[string]struct{ layout, partitions, props string }{
		"declared": {hive, "partitioned by (year string, month string, day string, hour string)", "'winnow.time.column'='ts'"},
		"inferred": {plain, "", "'recursive'='true'"},
		"flat":     {flat, "", "'winnow.time.column'='$time', 'winnow.layout'='E.{yyyy}-{MM}-{dd}-{HH}*'"},
		"projected": {plain, "partitioned by (dt string)", "'winnow.time.column'='ts', 'projection.enabled'='true', " +
			"'projection.dt.type'='date', 'projection.dt.format'='yyyy/MM/dd/HH', 'projection.dt.interval'='1', " +
			"'projection.dt.interval.unit'='hours', 'projection.dt.range'='2024/01/01/00,2024/12/01/00', " +
			"'storage.location.template'='ROOT/${dt}'"},
	} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, true)
			last := tr.putHours(c.layout, 2200, 0).Format(time.DateTime)
			tr.run(fmt.Sprintf(table, c.partitions, c.props))
			tr.run("set winnow.time.infer=true")
			tr.wantWithin(60, "select count(*) from t"+oneHour, "1")
			tr.wantWithin(100, "select ts from t order by `$time` desc limit 1", last)
			tr.wantWithin(100, "select min(`$time`) from t", start.Format(time.DateTime))
			tr.wantWithin(60, "tail 1 select ts from t", last)
			tr.want("tail 1 select ts from t where hour(ts) = 20", "2024-05-30 20:30:00")
			if c.partitions != "" {
				tr.wantWithin(30, "select count(*) from (select * from t limit 2) few", "2")
			}
		})
	}
}

func TestFollowingWatchesTheNewestFolders(t *testing.T) {
	tr := newTree(t, true)
	last := tr.putHours(plain, 2200, 0)
	tr.run("create temporary table t like file 'ROOT'")
	res, err := tr.conn.Query(t.Context(), "tail 0 follow select ts from t")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Close()
	added := []time.Time{last.Add(-time.Hour), last.AddDate(1, 0, 0)}
	for _, at := range added {
		tr.put(at.Format("2006/01/02/15/b.json"), event(at))
	}
	for len(added) > 0 {
		rec, err := res.Next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for i := range int(rec.NumRows()) {
			if got := datatype.Text(rec.Column(0), i); got != added[0].Format(time.DateTime) {
				t.Fatalf("got %s, want %s", got, added[0])
			}
			added = added[1:]
		}
		rec.Release()
	}
	tr.warns(strings.Join(res.Summary().Stats.Warnings, "\n"), "only the newest folders", true)
}

func TestPatternListsItsStart(t *testing.T) {
	tr := newTree(t, true)
	tr.bucket.PageSize = 10
	tr.putHours(flat, 1000, 0)
	tr.wantWithin(40, "select count(*) from 'ROOT/E.2024-{03-31,04-01}-05*'", "2")
}

func TestNamesAreCheckedAgainstRows(t *testing.T) {
	for name, c := range map[string]struct {
		shift   time.Duration
		warning string // "": nothing may be skipped
	}{
		"agreeing":       {0, "97 unseen files"},
		"another zone":   {-8 * time.Hour, "90 unseen files"},
		"a day late":     {20 * time.Hour, "47 unseen files"},
		"day of a copy":  {100 * time.Hour, ""},
		"only look like": {-20 * 365 * 24 * time.Hour, ""},
	} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, false)
			tr.putHours(plain, 100, c.shift)
			warnings := tr.want("select count(*) from 'ROOT'"+oneHour, "1")
			tr.warns(warnings, notice, c.warning != "")
			tr.warns(warnings, c.warning, true)
		})
	}
}

func TestLevelsAreColumns(t *testing.T) {
	tr := newTree(t, false)
	for _, name := range []string{"111122223333/lb/eu-west-1/", "444455556666/lb/us-east-1/"} {
		tr.put(name+start.Format(plain), event(start))
	}
	tr.run("create external table t like file 'ROOT'")
	tr.put("777788889999/lb/sa-east-1/2025/01/01/00/a.json", event(start))
	tr.put("111122223333/loose.json", event(start))
	tr.want("select account, region from t order by 1, 2",
		"111122223333 | eu-west-1", "111122223333 | NULL", "444455556666 | us-east-1", "777788889999 | sa-east-1")
	tr.run("create table copied (ts timestamp)")
	tr.run("insert into copied select * from 'ROOT'")
	tr.want("select count(*) from copied", "4")
}

func TestLinkedFileIsReadOnce(t *testing.T) {
	tr := newTree(t, false)
	tr.put("app-0301.log", "1\n2\n")
	if err := os.Symlink("app-0301.log", tr.root+"/current.log"); err != nil {
		t.Fatal(err)
	}
	tr.run("create external table t (n int) location 'ROOT'")
	tr.want("select sum(n) from t", "3")
}

// TestMarkersApplyToNarrowListings reads replaced files by a prefix that their tombstones do not have.
func TestMarkersApplyToNarrowListings(t *testing.T) {
	tr := newTree(t, true)
	tr.put("old.csv", "1\n")
	tr.run("create external table t (n int) location 'ROOT'")
	tr.run("set winnow.force.overwrite=true")
	tr.run("insert overwrite table t values (2)")
	tr.put("other.csv", "3\n")
	tr.run("create external table some_files (n int) location 'ROOT/o*'")
	tr.want("select n from some_files", "3")
}

func TestLinkedLevelIsReadOnce(t *testing.T) {
	tr := newTree(t, false)
	tr.putHours("web/"+plain, 3, 0)
	tr.putHours("db/"+plain, 3, 0)
	if err := os.Symlink("web", tr.root+"/latest"); err != nil {
		t.Fatal(err)
	}
	warnings := tr.want("select folder, count(*) from 'ROOT' group by 1 order by 1", "db | 3", "latest | 3")
	tr.warns(warnings, "only under the first name", true)
	tr.want("select count(*) from 'ROOT' where folder = 'web'", "3")
	tr.want("select count(*) from (select distinct * from 'ROOT') once", "3")
	tr.run("create external table t like file 'ROOT'")
	tr.run("create table copied like t")
	tr.run("insert into copied select * from t")
	tr.want("select count(*) from copied", "6")
}

func TestPathInsideTheDatePrunes(t *testing.T) {
	for path, layout := range map[string]string{"2024": plain, "2024/03/*/*/*.json": plain, "year=2024/month=03": hive} {
		tr := newTree(t, false)
		tr.putHours(layout, 100, 0)
		tr.warns(tr.want("select count(*) from 'ROOT/"+path+"'"+oneHour, "1"), notice, true)
	}
}

func TestSampleIncludesEachWriter(t *testing.T) {
	tr := newTree(t, false)
	tr.putHours("a/"+plain, 200, 0)
	tr.putHours("z/"+plain, 100, 0)
	tr.put("lax/2024/03/03/02/a.json", event(start.Add(58*time.Hour)))
	tr.warns(tr.want("select count(*) from 'ROOT'"+oneHour, "3"), notice, true)
}

func TestAzureResourceIsNoPartition(t *testing.T) {
	tr := newTree(t, false)
	tr.put("resourceId=/SITES/SHOP/y=2024/m=03/d=01/h=00/m=00/PT1H.json", `{"resourceId":"SHOP"}`)
	tr.want("select resourceid from 'ROOT'", "SHOP")
	tr.want("select resourceid_in_file from 'ROOT'", "SHOP")
}

func TestHardLinksInOtherFoldersAreCopies(t *testing.T) {
	tr := newTree(t, false)
	tr.put("monday/a.json", event(start))
	tr.put("tuesday/b.json", event(start))
	if err := os.Link(tr.root+"/monday/a.json", tr.root+"/tuesday/a.json"); err != nil {
		t.Fatal(err)
	}
	tr.warns(tr.want("select count(*) from 'ROOT'", "3"), "read twice", true)
}

func TestLinkDoesNotHideSubfolders(t *testing.T) {
	tr := newTree(t, false)
	tr.put("app/a.json", event(start))
	if err := os.Symlink("app/a.json", tr.root+"/access.json"); err != nil {
		t.Fatal(err)
	}
	tr.run("create external table t like file 'ROOT'")
	tr.put("app/b.json", event(start))
	tr.want("select count(*) from t", "2")
}
