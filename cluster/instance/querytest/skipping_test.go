package querytest

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/settings"
)

// rig has a folder and two sessions, of which the second uses no cache.
type rig struct {
	*testing.T
	coord         *coord.Coordinator
	dir           string
	cached, plain *coord.Conn
}

func newRig(t *testing.T, change ...func(*coord.Config)) *rig {
	// Files are an hour old as soon as they are written.
	later := func(cfg *coord.Config) { cfg.Machine.Now = func() time.Time { return time.Now().Add(time.Hour) } }
	c, _ := coordtest.New(t, append(change, later)...)
	r := &rig{t, c, t.TempDir(), c.Connect("ann"), c.Connect("ann")}
	r.run(r.cached, "set "+settings.ResultCache.Key+"=false")
	r.run(r.plain, "set winnow.cache=false")
	return r
}

func (r *rig) write(name, text string) {
	path := filepath.Join(r.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		r.Fatal(err)
	}
}

// run returns the rows of a statement in sorted order.
func (r *rig) run(conn *coord.Conn, sql string) (string, coord.Summary) {
	r.Helper()
	res, err := conn.Query(r.Context(), strings.ReplaceAll(sql, "$DIR", r.dir))
	if err != nil {
		r.Fatalf("%s: %v", sql, err)
	}
	defer res.Close()
	var rows []string
	for {
		rec, err := res.Next(r.Context())
		if errors.Is(err, io.EOF) {
			slices.Sort(rows)
			return strings.Join(rows, "\n"), res.Summary()
		} else if err != nil {
			r.Fatalf("%s: %v", sql, err)
		}
		for i := range int(rec.NumRows()) {
			var cells []string
			for _, c := range rec.Columns() {
				cells = append(cells, cellOf(c, i))
			}
			rows = append(rows, strings.Join(cells, " | "))
		}
		rec.Release()
	}
}

func cellOf(a arrow.Array, i int) string {
	if a.DataType().ID() == arrow.DECIMAL128 && a.IsValid(i) { // Arrow cannot print our timestamps
		return datatype.Text(a, i)
	}
	return a.ValueStr(i)
}

// skipped runs a query, compares its rows with those of a run without caches, and returns how many files it has skipped.
func (r *rig) skipped(sql string) int64 {
	r.Helper()
	got, sum := r.run(r.cached, sql)
	if want, _ := r.run(r.plain, sql); got != want {
		r.Fatalf("%s\ngot:\n%s\nwant:\n%s", sql, got, want)
	}
	return sum.Stats.FilesSkipped
}

// logs creates the table t. File i of 6 has n from 10*i to 10*i+2.
func (r *rig) logs() {
	for i := range 6 {
		var b strings.Builder
		for k := range 3 {
			fmt.Fprintf(&b, `{"n":%d,"id":"%c%d","at":"2024-03-0%dT0%d:00:00Z","s":{"u":{"f":%[1]d},"g":"x"},"m":{"k":"v%[3]d"},"msg":"disk%[3]d is full"}`+"\n",
				10*i+k, "amz"[k], i, i+1, k)
		}
		r.write(fmt.Sprintf("t/p=%d/f%d.json", i/3, i), b.String())
	}
	r.run(r.cached, `create external table t (n int, id string, at string, s struct<g:string,u:struct<f:int>>, m map<string,string>, msg string)
		partitioned by (p int) stored as jsonfile location '$DIR/t'`)
}

func TestSecondQuerySkips(t *testing.T) {
	for _, c := range []struct {
		sql           string
		first, second int64
	}{
		{"select id from t where n between 11 and 20", 0, 4},
		{"select n from t where id = 'm3'", 0, 5},
		{"select n from t where id in ('m3', 'm4', 'q')", 0, 4},
		{"select n from t where at like '2024-03-02%'", 0, 5},
		{"select n from t where from_iso8601_timestamp(at) >= timestamp '2024-03-06 00:00:00'", 0, 5},
		{"select s.g from t where s.u.f = 21", 0, 5},
		{"select n from t where m['k'] = 'v2'", 0, 5},
		{"select n from t where p = 0 or n = 41", 0, 2},
		{"select n from t where n is null", 0, 6},
		{"select n from t where n + 1 <= cast(null as int) or n = 0", 0, 0}, // the sum may fail
		{"select n from t where n not in (1, null)", 0, 6},
		{"select n from t where search(msg, 'disk3')", 0, 0},
		{"select n from t where `$path` like '%f4.json'", 5, 5},
		{"select n from t where `$path` like '%f4.json' or n = 0", 0, 4},
		{"select n from t where `$file_size` = 0", 6, 6},
		{"select count(*), max(id) from t where n > 99", 0, 6},
		{"select p, count(*) from t where n > 99 group by rollup (p)", 0, 6},
		{"select p, count(distinct id) from t where n > 41 group by p", 0, 4},
		{"select a.n, b.n from t a full join (select n from t where n > 99) b on a.n = b.n", 0, 6},
		{"select a.n, b.n from (select n from t where n > 99) a right join t b on a.n = b.n", 0, 6},
		{"select n from t where n not in (select n from t where id = 'q')", 0, 6},
		{"select n, id from t order by n desc limit 4", 0, 4},
		{"select id from t order by at, n limit 2 offset 1", 0, 5},
		{"select id from t order by s.u.f desc limit 1", 0, 5},
		{"select id from t order by -n limit 1", 0, 0},
		{"select id from t order by n limit 100", 0, 0},
	} {
		t.Run(c.sql, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.logs()
			if first, second := r.skipped(c.sql), r.skipped(c.sql); first != c.first || second != c.second {
				t.Errorf("skipped %d and then %d files, want %d and %d", first, second, c.first, c.second)
			}
		})
	}
}

func TestStatisticsFollowChanges(t *testing.T) {
	r := newRig(t)
	r.logs()
	const sql = "select id from t where n = 21"
	expect := func(what string, want int64) {
		t.Helper()
		if got := r.skipped(sql); got != want {
			t.Errorf("%s: skipped %d files, want %d", what, got, want)
		}
	}
	expect("first", 0)
	plan, _ := r.run(r.cached, "explain "+sql)
	if !strings.Contains(plan, ", files 1, ") || !strings.Contains(plan, "skip default.t: files 5, ") {
		t.Errorf("explain:\n%s", plan)
	}
	if reads, err := r.cached.EstimateScans(t.Context(), sql); err != nil || reads[0].Files != 1 || reads[0].SkippedFiles != 5 {
		t.Errorf("price: %+v, %v", reads, err)
	}
	r.write("t/p=0/f0.json", `{"n":21,"id":"new"}`)
	r.write("t/p=1/f9.json", `{"n":1}`)
	expect("after a file was replaced and one was added", 4)
	expect("again", 5)
	r.run(r.cached, "create table copy as select * from t where n = 99")
	if rows, _ := r.run(r.cached, "select count(*) from copy"); rows != "0" {
		t.Errorf("a copy of no rows has %s", rows)
	}
	r.run(r.cached, "alter table t change n n bigint")
	expect("with another type", 0)
	for _, property := range []string{"'strict'='true'", "'strict'='false', 'winnow.cache'='false'"} {
		r.run(r.cached, "alter table t set tblproperties ("+property+")")
		expect(property, 0)
		expect(property, 0)
	}
}

func TestAnalyze(t *testing.T) {
	r := newRig(t)
	r.logs()
	r.write("t/p=1/new.json", `{"n":7}`)
	if err := os.Chtimes(filepath.Join(r.dir, "t/p=1/new.json"), time.Time{}, time.Now().Add(2*time.Hour)); err != nil {
		t.Fatal(err)
	}
	r.run(r.cached, "create table packed (n int) stored as parquet")
	const columns = " compute statistics for columns"
	for _, c := range []struct {
		analyze, outcome, warning, query string
		skipped                          int64
	}{
		{"t compute statistics", "", "has no effect", "select n from t where search(`$raw`, 'DISK1')", 0},
		{"t partition (p = 0)" + columns + " `$raw`", "analyzed 3 files; 0 already had", "", "select n from t where search(`$raw`, 'DISK1')", 2},
		{"t partition (p)" + columns + " `$raw`", "analyzed 3 files; 3 already had", "1 file of default.t changed", "select n from t where `$raw` like '%\"disk1 %'", 5},
		{"t" + columns + " `$raw`, p", "analyzed 0 files; 6 already had", "1 file", "select n from t where search(`$raw`, 'disk1 disk2')", 6},
		{"t partition (p = 0)" + columns + " m, id", "analyzed 3 files", "skips m", "select n from t where id > 'z1'", 2},
		{"t" + columns, "analyzed 6 files", "1 file", "select n from t where s.u.f = 11 or search(msg, 'disk4')", 4},
		{"t" + columns + " nope", "", "no such column", "", 0},
		{"t partition (n = 1)" + columns, "", "n is not one of its partition columns", "", 0},
		{"packed" + columns, "", "Parquet", "", 0},
	} {
		_, sum := r.run(r.cached, "analyze table "+c.analyze)
		warnings := strings.Join(sum.Stats.Warnings, "\n")
		if !strings.HasPrefix(sum.Outcome, c.outcome) || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("%s: %q, with the warnings %q", c.analyze, sum.Outcome, warnings)
		}
		if c.query != "" {
			if got := r.skipped(c.query); got != c.skipped {
				t.Errorf("%s: then %d files are skipped, want %d", c.analyze, got, c.skipped)
			}
		}
	}
	if _, sum := r.run(r.plain, "analyze table t"+columns); !strings.Contains(strings.Join(sum.Stats.Warnings, ""), "cache, which is disabled") {
		t.Errorf("without a cache: %q", sum.Stats.Warnings)
	}
}

func TestLimitedUserLearnsNothingFromStatistics(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [{"user": "bob", "table": "t", "filter": "n < 20", "columns": [{"name": "id", "mask": "'-'"}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	policy := &privileges.Policy{Admins: []string{"ann"}, Rules: rules}
	r := newRig(t, func(cfg *coord.Config) { cfg.Rights = func() *privileges.Policy { return policy } })
	r.logs()
	r.run(r.cached, "grant select, insert on table t to user bob")
	bob := r.coord.Connect("bob")
	const analyze = "analyze table t compute statistics for columns"
	if _, sum := r.run(bob, analyze); sum.Outcome != "" || sum.Stats.Files != 0 || !strings.Contains(strings.Join(sum.Stats.Warnings, ""), "may not read all") {
		t.Errorf("bob's ANALYZE: %q, %v", sum.Outcome, sum.Stats)
	}
	r.run(bob, "select * from t where id = '-'")
	r.run(r.cached, analyze)
	// No file has this value, and the limit must not show that.
	r.run(bob, "set winnow.max.scan.bytes=1")
	res, err := bob.Query(t.Context(), "select count(*) from t where msg = 'absent'")
	if err == nil {
		_, err = res.Next(t.Context())
		res.Close()
	}
	if diag.KindOf(err) != diag.Limit {
		t.Errorf("bob's query with a limit: %v", err)
	}
	r.run(bob, "set winnow.max.scan.bytes=0")
	for sql, want := range map[string]string{
		"select count(*) from t where id = '-'": "6", "select count(*) from t where id = 'm1'": "0", "select n from t order by n desc limit 1": "12",
	} {
		if got, sum := r.run(bob, sql); got != want || sum.Stats.FilesSkipped != 0 {
			t.Errorf("%s: %q, want %q; %d files are shown as skipped", sql, got, want, sum.Stats.FilesSkipped)
		}
		if reads, _ := bob.EstimateScans(t.Context(), sql); reads != nil {
			t.Errorf("%s: bob sees the estimate %v", sql, reads)
		}
	}
}

func TestAnalyzeWarnsIfNothingIsKept(t *testing.T) {
	r := newRig(t, func(cfg *coord.Config) {
		var err error
		if cfg.Cache, err = diskcache.New(t.TempDir(), 1, time.Now); err != nil {
			t.Fatal(err)
		}
	})
	r.logs()
	_, sum := r.run(r.cached, "analyze table t compute statistics for columns n")
	if got := strings.Join(sum.Stats.Warnings, "\n"); !strings.Contains(got, "6 files of default.t were not stored") {
		t.Errorf("got the warnings %q", got)
	}
}

// TestRandomQueries compares results over small and cut files with those without caches.
func TestRandomQueries(t *testing.T) {
	queries := scaletest.Count(t, 60)
	r, random := newRig(t), rand.New(rand.NewPCG(1, 60))
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	names := []string{"i", "d", "c", "s", "ts", "x"}
	value := func(column, near int) string {
		n := near + random.IntN(3)
		switch names[column] {
		case "d":
			return pick(fmt.Sprint(n-4, ".5"), fmt.Sprint(n-4), fmt.Sprint(n-4), "NaN", "-0.0")
		case "c":
			return fmt.Sprint("c", n, pick("", " "))
		case "s":
			return fmt.Sprint(strings.Repeat("é", near%2*40), " w", n, pick("", " end"))
		case "ts":
			return fmt.Sprintf("2024-03-%02d 10:00:00", n+1)
		}
		return fmt.Sprint(n - 4)
	}
	for file := range 8 {
		var b strings.Builder
		for range 1 + file%3*4 {
			for column := range names {
				if v := value(column, file); random.IntN(12) > 0 {
					b.WriteString(v + ",")
				} else {
					b.WriteString(pick(`\N,`, "?,"))
				}
			}
			b.WriteString("\n")
		}
		r.write(fmt.Sprintf("t/p=%d/f%d", file/4, file), b.String())
	}
	r.run(r.cached, `create external table t (i tinyint, d double, c char(4), s string, ts timestamp, x decimal(5,1), rest string)
		partitioned by (p int) row format delimited fields terminated by ',' location '$DIR/t'`)
	r.run(r.cached, "set winnow.split.bytes=400")
	r.run(r.plain, "set winnow.split.bytes=400")
	r.run(r.cached, "analyze table t compute statistics for columns s, `$raw`")
	var cond func(depth int) string
	cond = func(depth int) string {
		if depth > 0 && random.IntN(2) == 0 {
			return fmt.Sprintf("%s(%s %s %s)", pick("", "", "not "), cond(depth-1), pick("and", "or"), cond(depth-1))
		}
		column := random.IntN(len(names))
		name := names[column]
		literal := func() string {
			v := value(column, random.IntN(8))
			if _, err := strconv.Atoi(v); err == nil {
				return v
			}
			return "'" + v + "'"
		}
		word := fmt.Sprint("w", random.IntN(10))
		compared := name + pick(" = ", " = ", " <> ", " < ", " >= ", " <=> ") + literal()
		return pick(compared, compared, compared, name+pick(" is null", " is not null"), name+" in ("+literal()+", "+literal()+")",
			pick("p = 1", "`$path` like '%f3'", "`$file_size` > 400"), pick("search(s, '"+word+"')", "s like '% "+word+" %'", "search(`$raw`, '"+word+" END')"))
	}
	skipped := int64(0)
	for range queries {
		sql := "select i, d, c, s, rand(1) from t where " + cond(2)
		if random.IntN(5) == 0 {
			sql = fmt.Sprintf("select i, s from t order by %s %s nulls %s, i, s limit %d", pick(names...), pick("asc", "desc"), pick("first", "last"), 1+random.IntN(9))
		}
		skipped += r.skipped(sql)
	}
	if skipped < int64(queries) {
		t.Errorf("%d queries have skipped only %d files", queries, skipped)
	}
}
