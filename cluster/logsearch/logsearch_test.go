package logsearch

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestTimes finds the record of 10:30 in Berlin, and not that of an hour before, however a table keeps its times.
func TestTimes(t *testing.T) {
	const declared = " tblproperties ('winnow.time.column'='%s')"
	for i, c := range []struct{ column, early, late, more string }{
		{"ts timestamp", "2024-05-01 09:30:00", "2024-05-01 10:30:00", ""},
		{"created timestamp", "2024-05-01T07:30:00Z", "2024-05-01T04:30:00-04:00", ""},
		{"ts timestamp with local time zone", "2024-05-01 07:30:00 UTC", "2024-05-01 08:30:00 UTC", ""},
		{"ts string", "2024-05-01T09:30:00", "2024-05-01T10:30:00", ""},
		{"moment string", "2024-05-01T07:30:00Z", "2024-05-01T08:30:00Z", fmt.Sprintf(declared, "moment")},
		{"`time` string", "[01/May/2024:07:30:00 +0000]", "[01/May/2024:10:30:00 +0200]", ""},
		{"ts timestamp", "2024-05-01T10:30:00Z", "2024-05-01 10:30:00", ""},
		{"ts timestamp", "2024-05-01 08:30:00", "2024-05-01T08:30:00Z", ""},
		{"ts string", "2024-05-01T10:30:00Z", "2024-05-01 10:30:00", ""},
		{"ts string", "2024-05-01 08:30:00", "2024-05-01T04:30:00-04:00", ""},
		{"`time` string", "May  1 09:30:00", "May  1 10:30:00", ""},
		{"ts timestamp", "01/May/2024:07:30:00 +0000", "01/May/2024:08:30:00 +0000", " tblproperties ('timestamp.formats'='dd/MMM/yyyy:HH:mm:ss Z')"},
		{"log string, ts timestamp", "09:30:00 a,2024-05-01T07:30:00Z", "10:30:00.000 b,2024-05-01T08:30:00.000Z", ""},
		{"log string, ts timestamp", "07:30:00 a,2024-05-01T07:30:00Z", "08:30:00 b,2024-05-01T08:30:00Z", ""},
		{"log string, ts timestamp", "07:30:00 GMT,2024-05-01 09:30:00", "08:30:00 GMT,2024-05-01 10:30:00", ""},
		{"ts timestamp", "2024-05-01 09:30:00", "2024-05-01 10:30:00+02", ""},
		{"ts timestamp", "2024-05-01T09:30+02:00", "2024-05-01T10:30+02:00", " tblproperties ('winnow.exact'='true')"},
		{"ts double", "1714548600.5", "1714552200.5", ""},
		{"ms bigint", "1714548600000", "1714552200000", " tblproperties ('winnow.time.column'='ms', 'winnow.time.example'='1714548600000')"},
		{"`date` date, `time` string", "2024-05-01,09:30:00", "2024-05-01,10:30:00", ""},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			dir := t.TempDir()
			enginetest.Write(t, dir, txtar.File{Name: "t/dt=2024-05-01/a", Data: []byte(c.early + "\n" + c.late + "\n")})
			if changed := time.Date(2025, 2, 1, 0, 0, 0, 0, time.UTC); os.Chtimes(dir+"/t/dt=2024-05-01/a", changed, changed) != nil {
				t.Fatal("the time of the file cannot be set")
			}
			session := client.Embedded{Conn: enginetest.Connect(t, dir)}
			run := func(sql string) [][]string {
				res, err := run(t.Context(), session, sql)
				if err != nil {
					t.Fatalf("%s: %v", sql, err)
				}
				return res.rows
			}
			run("set time zone 'Europe/Berlin'")
			run("create external table t (" + c.column + ") partitioned by (dt string) row format delimited fields terminated by ',' location '" + dir + "/t'" + c.more)
			for round, dialect := range []string{"hive", "athena", "hive", "athena"} {
				run("set winnow.dialect=" + dialect)
				table, err := Open(t.Context(), session, "", "t")
				if oldServer := round >= 2; oldServer && err == nil {
					table.Time, table.Instant = "", ""
					err = table.DeriveTime(t.Context(), session, false)
				}
				if err != nil {
					t.Fatal(err)
				}
				if got := run("select " + table.Instant + " from t where `$offset` > 0"); len(got) != 1 || !strings.HasPrefix(got[0][0], "2024-05-01 08:30:00") {
					t.Errorf("%s: the instant is %q by %s", dialect, got, table.Instant)
				}
				since := time.Date(2024, 5, 1, 10, 0, 0, 0, time.UTC)
				sql, err := Search{Since: since, Until: since.Add(time.Hour)}.Records([]*Table{table})
				if err != nil {
					t.Fatal(err)
				}
				if rows := run(sql); len(rows) != 1 || rows[0][4] != c.late || !strings.HasPrefix(rows[0][0], "2024-05-01 10:30:00") {
					t.Errorf("%s: got %q from %s", dialect, rows, sql)
				}
			}
		})
	}
}

func TestWholeWords(t *testing.T) {
	for p, want := range map[Pattern]string{
		{Text: "abc"}:                                       "",
		{Text: "abc", WholeWords: true}:                     "abc",
		{Text: "GET /Shop/cart HTTP"}:                       "shop cart",
		{Text: "10.0.0.1", WholeWords: true}:                "10 0 0 1",
		{Text: "10.0.0.1", Syntax: Basic, WholeWords: true}: "",
		{Text: "a\nb", WholeWords: true}:                    "",
	} {
		if got := p.wholeWords(); got != want {
			t.Errorf("%+v has the words %q, want %q", p, got, want)
		}
	}
}
