package instance_test

import (
	"fmt"
	"net/http"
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
