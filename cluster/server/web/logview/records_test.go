package logview

import (
	"fmt"
	"hash/crc32"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/proto/diag"
)

const csv = " row format delimited fields terminated by ',' location "

// column returns the values of a column of a query, in their order.
func (f fixture) column(sql, name string) string {
	f.Helper()
	return f.first("select concat_ws(' ', collect_list(" + name + ")) from (" + sql + ") q")
}

func TestOrder(t *testing.T) {
	f := newFixture(t, map[string]string{
		"t/app.log.2": "2026-11-01T05:10:00Z,a\n2026-11-01T05:50:00Z,b\n2026-11-01T06:10:00Z,c\n", "t/app.log.1": "2026-11-01T06:10:00Z,d\n",
		"t/app.log": "2026-11-01T06:10:00Z,e\n2026-11-01T06:50:00Z,f\n2026-11-01 02:10:00,g\n",
	}, "create external table t (ts timestamp, m string)"+csv+"'$DIR/t'", "set time zone 'America/New_York'")
	for i, name := range []string{"app.log.2", "app.log.1", "app.log"} {
		if at := time.Unix(int64(1e9+i), 0); os.Chtimes(f.dir+"/t/"+name, at, at) != nil {
			t.Fatal("the time of the file cannot be set")
		}
	}
	for table, name := range map[string]string{"t": "m", "*": "substr(text, -1)"} {
		for order, want := range map[string]string{"oldest": "a b c d e f g", "": "g f e d c b a"} {
			if sql := f.plan(Search{Table: table, Range: "all", Order: order}).Records; f.column(sql, name) != want {
				t.Errorf("%s of %s", f.column(sql, name), sql)
			}
		}
	}
}

func TestAroundAfterRotation(t *testing.T) {
	f := newFixture(t, map[string]string{"t/app.log.1": "old 1\nold 2\n", "t/app.log": "new 1\nnew 2\n", "t/other": "odd 1\nodd 2\n"},
		"create external table t (line string) location '$DIR/t'")
	for text, want := range map[string]string{"new 2": "/t/app.log", "old 2": "/t/app.log.1", "odd 2": ""} {
		sum := int64(crc32.ChecksumIEEE([]byte(text)))
		lines, err := f.Around(t.Context(), Place{Table: "t", Path: f.dir + "/t/app.log", Offset: 6, Checksum: &sum, Lines: 1})
		if want == "" && diag.KindOf(err) != diag.Changed || want != "" && (err != nil || lines.Path != f.dir+want || f.first(lines.SQL) != "0|"+text[:4]+"1") {
			t.Errorf("%s: %+v, %v", text, lines, err)
		}
	}
}

func TestAroundReadsNearBlocks(t *testing.T) {
	const width, count = 1000, 300
	short := strings.Repeat(strings.Repeat("x", width-1)+"\n", count)
	f := newFixture(t, map[string]string{"t/a": short + strings.Repeat("x", 20*width-1) + "\ny\nz\n"},
		"create external table t (line string) location '$DIR/t' tblproperties ('winnow.index'='$DIR/index')",
		"set winnow.index.block.bytes=10000")
	f.machine.Now = func() time.Time { return time.Now().Add(time.Hour) } // a new file gets no statistics
	f.first("analyze table t compute statistics for columns `$raw`")
	for _, c := range []struct {
		offsets   []int64 // the second is that of the record
		mostBytes int64
	}{
		{[]int64{149_000, 150_000, 151_000}, 60_000},
		{[]int64{299_000, 300_000, 320_000}, 60_000},
		{[]int64{300_000, 320_000, 320_002}, 350_000},
		{[]int64{320_000, 320_002}, 60_000},
	} {
		lines, err := f.Around(t.Context(), Place{Table: "t", Path: f.dir + "/t/a", Offset: c.offsets[1], Lines: 1})
		if err != nil {
			t.Fatal(err)
		}
		read, err := f.costOf(t.Context(), lines.SQL)
		got := "[" + f.column(lines.SQL, "cast(`$offset` as string)") + "]"
		if err != nil || got != fmt.Sprint(c.offsets) || read.bytes > c.mostBytes {
			t.Errorf("%+v: got %s for %d bytes, %v", c, got, read.bytes, err)
		}
	}
}

// TestNotes: tables without a time are searched where no range is set, and what is left out or assumed is said.
func TestNotes(t *testing.T) {
	f := newFixture(t, twoHours, "create external table plain (line string) location '$DIR/u'")
	if s, err := f.Latest(t.Context(), ""); err != nil || s.Table != "plain" {
		t.Errorf("the first view: %+v, %v", s, err)
	}
	f.first("create external table t " + columns + csv + "'" + f.dir + "/t'")
	f.first("create view v as select * from t")
	f.first("create view w as select max(ts) as ts, message from t group by message")
	f.first("grant select on table t to user clerk")
	clerk := f.as("clerk")
	for _, c := range []struct {
		as                fixture
		zone, table, span string
		records, notes    string
	}{
		{f, "UTC", "plain", "1h", "1", "no time range applies"},
		{f, "UTC", "*", "all", "2", "Views are not searched: v, w."},
		{f, "UTC", "*", "1h", "1", "only in All time: plain."},
		{f, "Etc/UTC", "v", "1h", "1", ""},
		{f, "Asia/Tokyo", "t", "all", "1", ""},
		{f, "Asia/Tokyo", "v", "all", "1", ""},
		{clerk, "Asia/Tokyo", "t", "all", "1", ""},
		{f, "Asia/Tokyo", "w", "all", "1", "assumed to be in Asia/Tokyo"},
	} {
		c.as.first("set time zone '" + c.zone + "'")
		plan := c.as.plan(Search{Table: c.table, Range: c.span, Text: "r77"})
		notes, records := strings.Join(plan.Notes, " "), c.as.count(plan.Records)
		if c.as.count(plan.Kinds) == "0" || records != c.records || !strings.Contains(notes, c.notes) || c.notes == "" && notes != "" {
			t.Errorf("%s, %s in %s: %s records, %q", c.table, c.span, c.zone, records, notes)
		}
	}
}

func TestFirstAndLastYear(t *testing.T) {
	f := newFixture(t, map[string]string{"t/a": "0001-01-01 00:00:00\n9999-12-31 23:59:59\n"}, "create external table t (ts timestamp) location '$DIR/t'")
	plan := f.plan(Search{Table: "t", Range: "all"})
	if got := f.first(plan.Histogram); got != "0001-01-01 00:00:00|1" || plan.Buckets.First != firstSecond || plan.To != "9999-12-31 23:59:59" {
		t.Errorf("%s of %+v", got, plan)
	}
}
