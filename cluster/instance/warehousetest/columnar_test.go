package warehousetest

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

func TestRowGroupsArePruned(t *testing.T) {
	a := newTimedArchive(t)
	a.run(a.root, "create table packed (n int, s string, ts timestamp) stored as parquet")
	for _, rows := range []string{
		"(1, 'aa', '2024-01-01 01:00:00'), (3, 'ac', '2024-01-01 02:00:00')",
		"(5, 'ba', '2024-01-02 01:00:00'), (7, 'bc', '2024-01-02 02:00:00')",
		"(9, null, '2024-01-03 01:00:00'), (9, null, null)",
	} {
		a.run(a.root, "insert into packed values "+rows)
	}
	for _, dialect := range []string{"hive", "athena"} {
		a.run(a.root, "set winnow.dialect="+dialect)
		for _, c := range []struct {
			condition, count string
			read             int64
		}{
			{"n = 2", "0", 2},
			{"n <> 9", "4", 4},
			{"n in (8, 4, 7, 0)", "1", 2},
			{"n not in (4, 9)", "4", 4},
			{"n = 1 or s is null", "3", 4},
			{"s like 'a%'", "2", 2},
			{"s like '%c'", "2", 4},
			{"s like 'aa%' escape 'a'", "2", 6},
			{"cast(ts as date) = date '2024-01-02'", "2", 2},
		} {
			count, summary, err := enginetest.Rows(a.root, "select count(*) from packed where "+c.condition)
			if read := summary.Stats.GetRowsRead(); err != nil || strings.TrimSpace(count) != c.count || read > c.read {
				t.Errorf("%s: %+v: counted %q in %d rows: %v", dialect, c, count, read, err)
			}
		}
	}
}

func TestDoctorOpensFooters(t *testing.T) {
	a := newTimedArchive(t)
	a.run(a.root, "create external table packed stored as parquet as select 1 n")
	for format, want := range map[string]string{"parquet": "[]", "orc": "not an ORC file"} {
		a.run(a.root, "alter table packed set fileformat "+format)
		found, err := a.root.Browser().Doctor(t.Context(), "packed")
		if err != nil || !strings.Contains(fmt.Sprint(found), want) {
			t.Errorf("%s: %q, %v", format, found, err)
		}
	}
}

func TestNarrowScansDownloadWhatTheyReport(t *testing.T) {
	bucket := enginetest.StartBucket(t)
	p := processIn(t, t.TempDir())
	p.do(`set winnow.cache=false; create table t (a int, s string) partitioned by (p int) location 's3://b/t';
		insert into t values (1, 'text', 1); alter table t set fileformat parquet;
		insert into t select 1, sha2(cast(i as string), 512), 2 from (select explode(sequence(1, 10000)) i) s`)
	var downloaded atomic.Int64
	bucket.Before(func(_ http.ResponseWriter, r *http.Request) bool {
		var first, last int64
		if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-%d", &first, &last); err == nil {
			downloaded.Add(last + 1 - first)
		} else {
			downloaded.Add(int64(len(bucket.Object(strings.TrimPrefix(r.URL.Path, "/b/")))))
		}
		return false
	})
	for _, value := range []string{"sum(a)", "count(*)"} {
		downloaded.Store(0)
		rows, summary, err := enginetest.Rows(p.conn, "select "+value+" from t")
		if err != nil || rows != "10001\n" {
			t.Fatalf("%s is %q: %v", value, rows, err)
		}
		if got, reported := downloaded.Load(), summary.Stats.GetBytesRead(); got > 100_000 || got != reported {
			t.Errorf("%s downloaded %d bytes and reported %d", value, got, reported)
		}
	}
}

func TestAnswersFromFooters(t *testing.T) {
	p := processIn(t, t.TempDir())
	const columns = "(n int, k int, s string, f double, d decimal(9,2), day date, ts timestamp, b boolean) partitioned by (p int)"
	p.do(`set winnow.cache=false; create table plain ` + columns + ` stored as textfile;
		create table packed ` + columns + ` stored as parquet;
		insert into plain select if(i % 7 = 0 or i > 9000, null, i - 50), i div 5000, if(i % 3 = 0, null, concat('s', i)),
			if(i = 5, double('NaN'), i), i / 4, date_add('1960-01-01', i), cast(date_add('1960-01-01', i) as timestamp),
			if(i % 5 = 0, null, i > 9), i div 5000 from (select explode(sequence(1, 10000)) i) s;
		insert into packed select * from plain`)
	check := func(sql string, fromFooters bool) {
		t.Helper()
		rows, summary, err := enginetest.Rows(p.conn, fmt.Sprintf(sql, "packed"))
		want, decoded := enginetest.SortedRows(t, p.conn, fmt.Sprintf(sql, "plain")), summary.Stats.GetBytesDecoded()
		if err != nil || enginetest.Sort(rows) != want || (decoded == 0) != fromFooters {
			t.Errorf("%s: %q from %d bytes, want %q: %v", sql, rows, decoded, want, err)
		}
	}
	for sql, fromFooters := range map[string]bool{
		"select min(n), max(n), min(d), max(d), min(day), max(day), min(ts), max(ts) from %s": true,
		"select count(*), count(n), count(s), count(f), count(b), min(n), max(n) from %s":     true,
		"select p, k + 1, count(n), max(n), min(d) from %s group by p, k + 1":                 true,
		"select count(*), max(n) from %s where d >= 1250":                                     true,
		"select distinct k from %s":                                                           true,
		"select count(*), min(n) from %s where d >= 1000":                                     false,
		"select count(*) from %s where n > -100":                                              false,
		"select count(*) from %s where f > 0":                                                 false,
		"select min(s), max(s) from %s":                                                       false,
		"select min(f), max(f) from %s":                                                       false,
		"select min(abs(n)) from %s":                                                          false,
		"select count(distinct n) from %s":                                                    false,
		"select count(n) filter (where d > 9) from %s":                                        false,
		"select max(n), sum(n) from %s":                                                       false,
		"select b, max(n) from %s group by b":                                                 false,
	} {
		check(sql, fromFooters)
	}
	p.do("alter table plain change n n tinyint cascade; alter table packed change n n tinyint cascade")
	check("select min(n), max(n), count(n) from %s", false)
}

// DuckDB wrote the file. For k from 0 to 79 it has n = k - 40, big = n * 10^10 and s = 'v' || k. The first of its two row
// groups has the even k.
func TestBloomFiltersSkipRowGroups(t *testing.T) {
	file, err := filepath.Abs("testdata/bloom.parquet")
	if err != nil {
		t.Fatal(err)
	}
	p := processIn(t, t.TempDir())
	p.do(fmt.Sprintf(`set winnow.cache=false; create external table t like file '%s';
		create external table changed (n bigint, big string, s varchar(2)) stored as parquet location '%[1]s'`, filepath.ToSlash(file)))
	check := func(from string, count int, groups int64) {
		t.Helper()
		rows, summary, err := enginetest.Rows(p.conn, "select count(*) from "+from)
		if read := summary.Stats.GetRowsRead(); err != nil || rows != fmt.Sprintln(count) || read != 2048*groups {
			t.Errorf("%s: counted %q in %d rows: %v", from, rows, read, err)
		}
	}
	for k := 5; k < 78; k += 7 {
		check(fmt.Sprint("t where n = ", k-40), 52, 1)
		check(fmt.Sprint("t where big = ", int64(k-40)*1e10), 52, 1)
		check(fmt.Sprintf("t where s = 'v%d'", k), 52, 1)
	}
	check("t where s in ('v2x', 'v3x')", 0, 0)
	check("t where n in (2, 3)", 104, 2)
	check("t where n <> 2", 4096-52, 2)
	check("changed where n = 2", 52, 2)
	check("changed where s = 'v2'", 11*52, 2)
}
