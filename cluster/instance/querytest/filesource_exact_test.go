package querytest

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	hourly = " (ts timestamp) partitioned by (year string, month string, day string, hour string) " +
		"stored as jsonfile location 'ROOT'"
	declared = " tblproperties ('winnow.time.column'='ts')"
)

// inOneHour is a time that the condition oneHour selects.
var inOneHour = start.Add(58 * time.Hour)

// newLateTree returns 100 hourly files, and one that has another row of oneHour more than a day later.
func newLateTree(t *testing.T, layout string) *tree {
	tr := newTree(t, false)
	tr.putHours(layout, 100, 0)
	tr.put(start.Add(92*time.Hour).Format(layout)+"-late.json", event(inOneHour))
	return tr
}

// wantFrom is like want, and checks how many files the query reads, from their store or from a cache.
func (tr *tree) wantFrom(files int64, sql, row string) {
	tr.Helper()
	got, summary, err := enginetest.Rows(tr.conn, strings.ReplaceAll(sql, "ROOT", tr.root))
	if err != nil {
		tr.Fatalf("%s: %v", sql, err)
	}
	stats := summary.Stats
	if read := stats.Files + stats.FilesCached + stats.FilesReused; got != row+"\n" || read > files {
		tr.Errorf("%s: got %q from %d files, want %s from at most %d", sql, got, read, row, files)
	}
	tr.warns(strings.Join(stats.Warnings, "\n"), "winnow.time", false)
}

func TestOnlyExploringGuesses(t *testing.T) {
	const path, stored, chosen = "'ROOT'", "create external table t" + hourly, "; set winnow.time.infer=true"
	for _, c := range []struct {
		setup, from string
		guesses     bool
	}{
		{"select 1", path, true},
		{"create temporary table t like file 'ROOT'", "t", true},
		{stored + chosen, "t", true},
		{stored, "t", false},
		{"create external table t like file 'ROOT'", "t", false},
		{"create temporary external table t" + hourly, "t", false},
		{"set winnow.time.infer=false", path, false},
		{"set winnow.strict=true", path, false},
		{"set winnow.strict=true" + chosen, path, false},
		{"create view v as select * from 'ROOT'", "v", false},
		{"create table t as select * from 'ROOT'" + oneHour, "t", false},
		{"select 1", "(select `$time` from 'ROOT' where day >= '03') named", false},
	} {
		t.Run(c.setup, func(t *testing.T) {
			tr := newLateTree(t, hive)
			for sql := range strings.SplitSeq(c.setup, ";") {
				tr.run(sql)
			}
			want := map[bool]string{true: "1", false: "2"}[c.guesses]
			tr.warns(tr.want("select count(*) from "+c.from+oneHour, want), "skipped 98 unseen files", c.guesses)
		})
	}
}

func TestWhatIsSeenOverrulesTheGuess(t *testing.T) {
	for _, layout := range []string{hive, plain, flat} {
		tr := newLateTree(t, layout)
		tr.run("set winnow.cache=true")
		const count = "select count(*) from 'ROOT'"
		tr.want(count+" where ts > '2024-03-04 20:00:00'", "8")
		tr.warns(tr.want(count+oneHour, "2"), "skipped 88 unseen files", true)
		tr.want("select count(ts) from 'ROOT'", "101")
		tr.wantFrom(2, count+oneHour, "2")
		tr.put(start.Add(200*time.Hour).Format(layout), event(inOneHour))
		tr.wantFrom(3, count+oneHour, "3")
	}
}

func TestOneFullReadMakesAnHourCheap(t *testing.T) {
	const apache = `{"ts":"02/Jan/2006:15:04:05 -0700"}`
	for name, c := range map[string]struct{ columns, record, clauses, setting string }{
		"timestamp": {"ts timestamp", `{"ts":"2006-01-02 15:04:05"}`, "", ""},
		"ISO":       {"ts string", `{"ts":"2006-01-02T15:04:05Z"}`, "", ""},
		"Apache":    {"ts string", apache, "", ""},
		"strict":    {"ts string", apache, "", "winnow.strict=true"},
		"in a zone": {"ts string", apache, "", "time zone 'Europe/London'"},
		"epoch":     {"ts bigint", `{"ts":UNIX}`, "", ""},
		"clock":     {"`date` date, `time` string", `{"date":"2006-01-02","time":"15:04:05"}`, "", ""},
		"struct":    {"e struct<n:int,ts:string>", `{"e":` + apache + `}`, "tblproperties ('winnow.time.event'='e.ts')", ""},
		"map":       {"e map<string,string>", `{"e":` + apache + `}`, "tblproperties ('winnow.time.event'='e.ts')", ""},
	} {
		t.Run(name, func(t *testing.T) {
			tr := newTree(t, false)
			for i := range 60 {
				at := start.Add(time.Duration(i) * time.Hour)
				tr.put(fmt.Sprint(i, ".json"), strings.Replace(at.Format(c.record), "UNIX", fmt.Sprint(at.Unix()), 1))
			}
			tr.run("set winnow.cache=true")
			tr.run("create external table t (" + c.columns + ") stored as jsonfile location 'ROOT' " + c.clauses)
			if c.setting != "" {
				tr.run("set " + c.setting)
			}
			tr.run("analyze table t compute statistics")
			tr.wantFrom(1, "select count(*) from t"+oneHour, "1")
			tr.wantFrom(2, "select count(*) from t where `$time` >= (select max(`$time`) from t)", "1")
			tr.wantFrom(2, "select min(`$time`), max(`$time`) from t", "2024-03-01 00:30:00 | 2024-03-03 11:30:00")
			tr.wantFrom(1, "select `$time` from t order by 1 desc limit 1", "2024-03-03 11:30:00")
		})
	}
}

func TestWhatIsSeenOverrulesTheSlack(t *testing.T) {
	tr := newLateTree(t, hive)
	tr.run("set winnow.cache=true")
	tr.run("set winnow.split.bytes=200") // so that a pruned listing has other packs
	early, late := start.AddDate(-1, 0, 0), start.AddDate(1, 0, 0)
	tr.put("year=2024/month=03/day=03/hour=01/early.json", event(early))
	tr.put("year=2024/month=03/day=03/hour=02/late.json", event(late))
	tr.put("year=2024/month=03/day=03/hour=03/none.json", `{"ts":null}`)
	tr.run("create external table t" + hourly + declared)
	tr.warns(tr.want("select min(ts) from t", start.Format(time.DateTime)), "winnow.", false)
	tr.warns(tr.want("select count(ts) from t", "103"), "winnow.", false)
	tr.wantFrom(2, "select count(*) from t"+oneHour, "2")
	tr.want("select min(ts), max(ts) from t", early.Format(time.DateTime)+" | "+late.Format(time.DateTime))
	tr.want("select ts from t order by ts desc limit 2", "NULL", late.Format(time.DateTime))
	tr.warns(tr.want("analyze t"), "early.json has rows beyond the slack", true)
}

func TestRowsWithoutTimeSortFirst(t *testing.T) {
	tr := newTree(t, false)
	last := tr.putHours(hive, 100, 0).Format(time.DateTime)
	tr.put("year=2024/month=03/day=02/hour=03/b.json", `{"ts":null}`)
	tr.run("create external table t" + hourly + declared)
	const newest = "select ts from t order by ts desc"
	tr.run("set winnow.strict=true")
	tr.wantFrom(10, newest+" nulls last limit 1", last)
	tr.wantFrom(10, "select ts from t where ts > '2024-01-01' order by ts desc limit 1", last)
	tr.want(newest+" limit 1", "NULL")
}

func TestNameOfADeliveryReachesBack(t *testing.T) {
	const key = "2006-01-02-15-04-05-ABCDEFABCDEFABCD"
	tr := newTree(t, false)
	tr.putHours(key, 100, 0)
	tr.put(inOneHour.Add(250*time.Minute).Format(key), event(inOneHour))
	tr.warns(tr.want("select count(*) from 'ROOT'"+oneHour, "2"), notice, true)
}

func TestRotatedFileReachesOverAGap(t *testing.T) {
	for _, c := range []struct{ hours, holder int }{{100, 64}, {100, 53}, {2100, 64}} {
		tr := newTree(t, c.hours > 100)
		for i := range c.hours {
			at := start.Add(time.Duration(i) * time.Hour)
			text := event(at)
			if i == c.holder {
				text += event(inOneHour)
			}
			if isMissed := i > 53 && i < 64; !isMissed {
				tr.put(at.Format("app.log-2006010215")+".web01", text)
			}
		}
		tr.warns(tr.want("select count(*) from 'ROOT'"+oneHour, "1"), notice, true)
	}
}

func TestLargeScanOffersTheDeclarationOnce(t *testing.T) {
	for layout, table := range map[string]string{hive: hourly, plain: " like file 'ROOT'"} {
		tr := newTree(t, false)
		tr.putHours(layout, 100, 0)
		tr.run("create external table t" + table)
		_, change, _ := strings.Cut(tr.want("select count(*) from t"+oneHour, "1"), "alter table")
		tr.wantFrom(100, "select count(*) from t"+oneHour, "1")
		tr.run("alter table" + change)
		tr.wantFrom(3, "select count(*) from t"+oneHour, "1")
	}
}

func TestLimitsNameBothRemedies(t *testing.T) {
	for _, limit := range []string{"winnow.max.partitions=20", "winnow.max.scan.bytes=600"} {
		tr := newLateTree(t, hive)
		tr.run("create external table t" + hourly)
		tr.run("set " + limit)
		for _, sql := range []string{"select count(*) from t" + oneHour, "select max(ts) from t"} {
			_, _, err := enginetest.Rows(tr.conn, sql)
			var d *diag.Error
			if !errors.As(err, &d) {
				t.Fatalf("%s with %s: got %v, want an error", sql, limit, err)
			}
			tr.warns(d.Hint, "winnow.time.column, or set winnow.time.infer=true", true)
		}
	}
}

func TestLargePathIsQuietOnceItIsSeen(t *testing.T) {
	tr := newTree(t, false)
	tr.putHours("2006/01/02/15.json", 2100, 0)
	tr.run("set winnow.cache=true")
	const count = "select count(*) from 'ROOT'" + oneHour
	tr.warns(tr.want(count, "1"), "of about 87 days", true)
	tr.run("create temporary table t like file 'ROOT'")
	tr.run("analyze t")
	tr.warns(tr.want(count, "1"), notice, false)
	tr.put("2024/03/01/07-late.json", event(inOneHour))
	tr.warns(tr.want(count, "1"), "skipped 1 unseen file", true)
	tr.wantFrom(2, "select count(*) from t"+oneHour, "2")
}
