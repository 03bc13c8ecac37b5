package querytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// outcome returns the rows of a query, its counts of bad data and its warnings.
func (r *rig) outcome(conn *coord.Conn, sql string) (text string, filesRead int64) {
	r.Helper()
	rows, sum := r.run(conn, sql)
	var warnings []string
	for _, w := range sum.Stats.WarningList() {
		warnings = append(warnings, fmt.Sprintln(w.Code, w.File, w.Column, w.Count))
	}
	slices.Sort(warnings)
	return fmt.Sprintln(rows, sum.Stats.BadRows, sum.Stats.BadValues, warnings), sum.Stats.Files
}

// counted compares the outcome of a query with that of a full scan, and returns how many files it has read.
func (r *rig) counted(sql string) int64 {
	r.Helper()
	got, files := r.outcome(r.cached, sql)
	if want, _ := r.outcome(r.plain, sql); got != want {
		r.Errorf("%s\ngot:\n%s\nwant:\n%s", sql, got, want)
	}
	return files
}

func (r *rig) setBoth(statement string) {
	r.run(r.cached, statement)
	r.run(r.plain, statement)
}

func TestCountsComeFromTheIndex(t *testing.T) {
	index := t.TempDir()
	r := newRig(t, withIndex(index))
	for i, times := range [][2]string{{"01T01", "01T02"}, {"01T23", "02T01"}, {"02T03", "02T04"}, {"03T05", "03T05"}} {
		const lines = `{"ts":"2024-03-%s:10:00Z","n":1}` + "\n" + `{"ts":"2024-03-%s:20:00Z","n":2}` + "\n"
		r.write(fmt.Sprintf("t/p=%d/%d.json", i/2, i), fmt.Sprintf(lines, times[0], times[1]))
	}
	r.write("odd/p=0/offset", `{"ts":"2024-03-01T10:00:00+02:00"}`)
	r.write("odd/p=0/null", `{"ts":"2024-03-01 10:00:00"}`+"\n{}")
	r.write("odd/p=0/bad", `{"ts":"soon"}`)
	r.write("odd/p=0/corrupt", "{}\nat main")
	r.write("odd/p=0/plain.gz", `{"ts":"2024-03-01 10:00:00"}`)
	r.write("untimed/p=0/a", `{"n":1}`)
	other := r.elsewhere(withoutDiskCache, withIndex(index))
	for _, table := range [][3]string{
		{"t", "ts timestamp, n int", "t"}, {"texts", "ts string, n int", "t"},
		{"odd", "ts timestamp", "odd"}, {"untimed", "n int", "untimed"},
	} {
		const ddl = "create external table %s (%s) partitioned by (p int) stored as jsonfile location '$DIR/%s'"
		r.run(r.cached, fmt.Sprintf(ddl, table[0], table[1], table[2]))
		other.run(other.cached, fmt.Sprintf(ddl, table[0], table[1], table[2]))
	}
	r.run(r.cached, "select max(ts) from t") // the cache has the times before the index does
	for _, table := range []string{"t", "texts", "odd", "untimed", "'$DIR/t'", "t"} {
		r.run(r.cached, "analyze table "+table+" compute statistics for columns `$raw`")
	}
	for _, c := range []struct {
		sql  string
		read int64
	}{
		{"select count(*), count(1) from t", 0},
		{"select count(*), count(ts), min(ts), max(ts) from t", 0},
		{"select p, `$path`, count(*) from t group by 1, 2", 0},
		{"select to_date(ts), count(*) from t group by 1", 1},
		{"select date_trunc('hour', ts), count(*) from t group by 1", 3},
		{"select concat(year(ts), '/', month(ts)), count(*) from t group by 1", 0},
		{"select time_bucket(interval '1' day, `$time`), count(*) from t where `$time` > '2024-01-01' group by 1", 1},
		{"select count(*) from t where ts >= '2024-03-02'", 1},
		{"select count(*) from t where n > 0", 4},
		{"select count(n) from t", 4},
		{"select count(*) from texts where ts like '2024-%' and substr(ts, 1, 7) in ('2024-03', '2024-04')", 0},
		{"select count(distinct ts) from t", 4},
		{"select count(*) from t where rand() < 2", 4},
		{"select substr(ts, 1, 10), count(*) from texts group by 1", 1},
		{"select to_date(ts), count(*) from texts group by 1", 1},
		{"select to_date(`$time`), count(*) from texts group by 1", 1},
		{"select to_date(`$path`), count(*) from t group by 1", 4},
		{"select count(*) from '$DIR/t'", 0},
		{"select to_date(`$time`), count(*) from '$DIR/t' where `$time` > '2024-01-01' group by 1", 1},
		{"select count(*) from untimed", 0},
		{"select count(*) from odd", 1},
		{"select to_date(ts), count(*), count(ts) from odd group by 1", 3},
		{"select count(*) from odd where `$time` > '2024-01-01'", 4},
		{"set time zone 'Asia/Tokyo'", 0},
		{"select to_date(ts), count(*) from t group by 1", 1},
		{"select to_date(`$time`), count(*) from t where `$time` > '2024-01-01' group by 1", 1},
		{"set winnow.dialect=athena", 0},
		{"select date_trunc('day', ts), cast(ts as date), count(*), max(ts) from t group by 1, 2", 1},
		{"select date(from_iso8601_timestamp(ts)), count(*) from texts group by 1", 1},
		{"set winnow.strict=true", 0},
		{"select count(*) from t", 4},
	} {
		if got := other.counted(c.sql); got != c.read {
			t.Errorf("%s: read %d files, want %d", c.sql, got, c.read)
		}
	}
}

func oneOf(random *rand.Rand, texts ...string) string { return texts[random.IntN(len(texts))] }

// randomTimes returns a file with some hours near a change of the clocks in Berlin. Some have a flaw.
func randomTimes(random *rand.Rand, line, layout string) string {
	at := time.Date(2024, 10, 24+random.IntN(8), random.IntN(24), 0, 0, 0, time.UTC)
	var text strings.Builder
	for range 1 + random.IntN(5) {
		at = at.Add(time.Duration(random.Int64N(int64(time.Hour))))
		fmt.Fprintf(&text, line+"\n", at.Format(layout))
	}
	if random.IntN(3) == 0 {
		flaw := oneOf(random, "", "{}", "at main", "\xff", `\N,1`, "a,b,c", `{"time":"2024-10-25 01:00:00"}`,
			fmt.Sprintf(line, "soon"), fmt.Sprintf(line, ""), fmt.Sprintf(line, "2024-10-25T01:00:00-05:00"))
		text.WriteString(flaw + "\n")
	}
	return text.String()
}

func TestRandomCounts(t *testing.T) {
	for seed := range scaletest.Count(t, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(uint64(seed), 4))
			r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
			format := []struct{ header, line, clause string }{
				{"", `{"ts":"%s","n":1}`, "stored as jsonfile"},
				{"ts,n\n", "%s,1", "row format delimited fields terminated by ','"},
				{"ts,n\n", `"%s",1`, "row format serde 'csv'"},
			}[seed%3]
			layout := oneOf(random, time.DateTime, time.RFC3339Nano, "2006-01-02T15:04:05+09:00")
			for i := range 6 {
				r.write(fmt.Sprintf("t/p=%d/%d", i/2, i), format.header+randomTimes(random, format.line, layout))
			}
			r.run(r.cached, fmt.Sprintf("create external table t (ts %s, n int) partitioned by (p int) %s "+
				"location '$DIR/t' tblproperties ('skip.header.line.count'='%d')",
				oneOf(random, "timestamp", "string"), format.clause, strings.Count(format.header, "\n")))
			table := oneOf(random, "t", "t", "'$DIR/t'")
			r.run(r.cached, "analyze table "+table+" compute statistics for columns "+oneOf(random, "`$raw`", "n"))
			for range 15 {
				r.setBoth("set time zone '" + oneOf(random, "UTC", "UTC", "Europe/Berlin", "America/Denver") + "'")
				key := oneOf(random, "'all'", "p", "`$path`", "to_date(@)", "cast(@ as date)", "month(@)", "hour(@)",
					"date_trunc('week', cast(@ as timestamp))", "substr(@, 1, 10)", "@ > '2024-10-27'", "@ is null")
				value := oneOf(random, "count(*)", "count(*), count(@)", "count(to_date(@))", "count(1), min(@), max(@)")
				// These exclude no file, since that changes the warnings.
				filter := oneOf(random, "true", "true", "p > 0", "@ > '2024-01-01'", "@ is not null")
				sql := fmt.Sprintf("select %s, %s from %s where %s group by 1", key, value, table, filter)
				r.counted(strings.ReplaceAll(sql, "@", oneOf(random, "ts", "`$time`")))
			}
		})
	}
}
