package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/warning"
)

// session runs the statements of a session in the warehouse in dir, and returns the session with its actual results.
func session(t *testing.T, dir, text string) string {
	t.Helper()
	s := suites["sessions"]
	script := s.parse(text, s.sessionStep)
	s.open(t, dir, nil).runAll(t, script.steps)
	for _, st := range script.steps {
		st.want = st.got.text
		st.codes = codesOf(st.got.warnings)
	}
	return script.String()
}

// TestSkippingFilesKeepsOffsets has one file for each time. Statistics skip most of them, but not one that gives advice.
func TestSkippingFilesKeepsOffsets(t *testing.T) {
	dir := t.TempDir()
	for day := 1; day <= 9; day++ {
		const record = `{"day":%d,"ts":"2024-05-0%[1]dT10:00:00Z","p":{"at":"2024-05-0%[1]d 00:30:00+02:00"}}` + "\n"
		name := fmt.Sprintf("t/%c.json", 'a'+day)
		enginetest.Write(t, dir, txtar.File{Name: name, Data: fmt.Appendf(nil, record, day)})
		if err := os.Chtimes(filepath.Join(dir, name), time.Time{}, time.Unix(1.72e9, 0)); err != nil {
			t.Fatal(err)
		}
	}
	conn := enginetest.Connect(t, t.TempDir())
	enginetest.SortedRows(t, conn, "set time zone 'Europe/Berlin'")
	enginetest.SortedRows(t, conn, "create external table t like file '"+filepath.Join(dir, "t")+"'")
	enginetest.SortedRows(t, conn, "analyze table t compute statistics for columns")
	for _, c := range []struct {
		where, days string
		skipped     int64
		advises     bool
	}{
		{"p.at >= '2024-05-08 00:00:00'", "9", 7, true},
		{"p.at >= timestamp '2024-05-08 00:00:00'", "9", 7, true},
		{"p.at >= '2024-05-08 12:00:00'", "9", 8, false},
		{"unix_timestamp(ts) between 1714723200 and 1714723201", "3", 8, true},
	} {
		days, summary, err := enginetest.Rows(conn, "select day from t where "+c.where)
		if err != nil {
			t.Fatal(err)
		}
		advises := len(summary.Stats.WarningList().WithCode(warning.SuspiciousSQL)) > 0
		if strings.TrimSpace(days) != c.days || summary.Stats.FilesSkipped != c.skipped || advises != c.advises {
			t.Errorf("%v: got the days %q, %d skipped files, advice %v", c, days, summary.Stats.FilesSkipped, advises)
		}
	}
}

// TestReportInS3 writes a report over the last one, in a store that cannot move files.
func TestReportInS3(t *testing.T) {
	enginetest.StartBucket(t)
	const want = `> insert overwrite directory 's3://b/report' select 1
> set winnow.force.overwrite=true
> insert overwrite directory 's3://b/report' select 2
> create external table report (n int) location 's3://b/report'
> select * from report
2
`
	if got := session(t, t.TempDir(), want); got != want {
		t.Error(firstDifference(want, got))
	}
}

// TestLoadConvertsFromAnyPath loads text into a table that is Parquet by default, by paths that are not canonical.
func TestLoadConvertsFromAnyPath(t *testing.T) {
	bucket, dir := enginetest.StartBucket(t), t.TempDir()
	t.Chdir(dir)
	for _, name := range []string{"in/a", "in/b c"} {
		bucket.Put(name, []byte("1\n"))
		enginetest.Write(t, dir, txtar.File{Name: name, Data: []byte("10\n")})
	}
	const want = `> set winnow.dialect=athena
> create table t (n int)
> load data inpath 's3a://b/in/' into table t
> load data inpath './in/' into table t
> select sum(n) from t
22
`
	if got := session(t, dir, want); got != want {
		t.Error(firstDifference(want, got))
	}
}

// TestRelativeLocations keeps each kind of location absolute, so that the folder from which one asks does not matter.
func TestRelativeLocations(t *testing.T) {
	dir := t.TempDir()
	for i, want := range []string{`> create database d location 'd'
> create table d.t as select 1 as n
> create table made location 'made' as select 2 as n
> create table p (n int) partitioned by (k int)
> alter table p set location 'p'
> alter table p add partition (k=1) location 'one' partition (k=2)
> alter table p partition (k=2) set location 'two'
> insert into p values (4, 1), (8, 2), (16, 3)
`, `> select sum(n) from (select n from d.t union all select n from made union all select n from p)
31
`} {
		t.Chdir(t.TempDir())
		if got := session(t, dir, want); got != want {
			t.Errorf("session %d: %s", i, firstDifference(want, got))
		}
	}
}
