package enginetest_test

import (
	"os"
	"strings"
	"testing"
	"time"
)

func (o *office) backfill(day int) letter {
	o.Helper()
	at := time.Date(2026, 12, day, 6, 0, 0, 0, time.UTC)
	if _, err := o.engine.Reports.Backfill(o.Context(), "q", at, at.Add(time.Hour), false); err != nil {
		o.Fatal(err)
	}
	return o.runDue()
}

func TestScheduledOverwriteOfWorksheet(t *testing.T) {
	o := officeWithGap(t)
	o.sql("create external table top (day string, n bigint) stored by 'xlsx' location '$DIR/top.xlsx'")
	o.define(", 'attach'='xlsx', 'chart'='bar'", "insert overwrite table top select day, sum(n) from d where day = '@' group by day")
	wantDay := func(day string) {
		t.Helper()
		o.wantRows(o.root, "select * from top", day+" | 2\n")
	}
	l := o.backfill(2)
	o.want(l, "text/plain", "2026-12-02")
	if book, err := os.ReadFile(o.dir + "/top.xlsx"); err != nil || l["top.xlsx"] != string(book) {
		t.Errorf("the workbook is not attached: %v", err)
	}
	o.want(o.backfill(3), "text/plain", "no files for the period", "was not changed")
	wantDay("2026-12-02")
	o.want(o.backfill(4), "text/plain", "2026-12-04", "!2026-12-02")
	wantDay("2026-12-04")
	var console strings.Builder
	o.engine.Reports.Console = &console
	l = o.backfill(1)
	if !strings.Contains(console.String(), "keeps the rows of a later run") {
		t.Errorf("the console has %q", console.String())
	}
	o.want(l, "text/plain", "keeps the rows of a later run")
	if l["top.xlsx"] != "" || l["q-2026-12-01-0600.xlsx"] == "" {
		t.Error("an outdated run must attach its own rows")
	}
	wantDay("2026-12-04")
	o.run(1) // on purpose
	wantDay("2026-12-01")
}

func TestOverwriteWithoutAnyFiles(t *testing.T) {
	o := officeWithGap(t)
	o.sql(`create external table top (n bigint) stored by 'xlsx' location '$DIR/top.xlsx';
		create external table csv (n bigint) stored by 'csv' location '$DIR/top.csv'`)
	const count = " select count(*) from one where n not in (select n from blocked)"
	o.define(", 'attach'='xlsx'", "insert overwrite table top"+count)
	o.wantSubject("an empty list beside the logs", o.run(1), "Traffic")
	if err := os.Remove(o.dir + "/one/a"); err != nil {
		t.Fatal(err)
	}
	o.want(o.run(2), "text/plain", "no files", "was not changed")
	o.wantRows(o.root, "select * from top", "1\n")
	o.define("", "insert overwrite table csv"+count)
	o.run(2)
	o.wantRows(o.root, "select * from csv", "0\n")
}

func TestOverwriteWithFilesOnlyInALookupTable(t *testing.T) {
	for from, want := range map[string]string{
		"rotated join one using (n)":                            "7\n",
		"one join rotated using (n)":                            "7\n",
		"rotated left join one using (n)":                       "7\n",
		"rotated where n not in (select n from one)":            "7\n",
		"one left join rotated using (n)":                       "1\n",
		"one where n not in (select n from rotated)":            "1\n",
		"one join blocked using (n)":                            "0\n",
		"(select n from one union all select n from rotated) u": "1\n",
	} {
		t.Run(from, func(t *testing.T) {
			o := officeWithGap(t)
			o.file("rotated/_SUCCESS", "")
			o.sql(`create external table rotated (n int) location '$DIR/rotated';
				create external table top (n bigint) stored by 'xlsx' location '$DIR/top.xlsx'; insert into top values (7)`)
			o.define("", "insert overwrite table top select count(*) from "+from)
			o.run(1)
			o.wantRows(o.root, "select * from top", want)
		})
	}
}

func TestOverwriteThatReadsItsOpenWorkbook(t *testing.T) {
	o := newOffice(t)
	o.sql(`create external table top (n int) stored by 'xlsx' location '$DIR/top.xlsx'; insert into top values (1), (2);
		create external table other (n int) stored by 'xlsx' location '$DIR/other.xlsx'; create view v as select * from top`)
	o.file("~$top.xlsx", "")
	for _, query := range []string{
		"select * from top", "select 1 where 1 in (select n from v)", "select * from '$DIR/top.xlsx'",
	} {
		o.define(", 'retries'='0'", "insert overwrite table top "+query)
		o.want(o.run(1), "text/plain", "reads it while it is open")
	}
	o.sql("insert overwrite table other select * from top")
	if err := os.Remove(o.dir + "/~$top.xlsx"); err != nil {
		t.Fatal(err)
	}
	o.sql("insert overwrite table top select * from top where n > 1")
	o.wantRows(o.root, "select * from top", "2\n")
}
