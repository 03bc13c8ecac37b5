package querytest

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/cluster/statement/coord/coordtest"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet/textsheet"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const days, hours = 6, 2

// archive has the table t, with a file for each hour and a split for each day. The result cache is off.
type archive struct {
	*testing.T
	dir           string
	cache         *diskcache.Cache
	cached, plain *coord.Conn  // plain uses no cache
	tasks         atomic.Int64 // that have started
}

func newArchive(t *testing.T, change ...func(*coord.Config)) *archive {
	a := &archive{T: t, dir: t.TempDir()}
	c, m := coordtest.New(t, append(change, func(cfg *coord.Config) {
		cfg.ResultCacheBytes, a.cache = -1, cfg.Cache
		cfg.Set.Handlers = map[string]connectors.Handler{"csv": textsheet.CSV(cfg.Set, cfg.Machine)}
	})...)
	m.Fault = func(point string) error {
		if point == "task.start" {
			a.tasks.Add(1)
		}
		return nil
	}
	m.Now = func() time.Time { return time.Now().Add(time.Minute) } // all files are settled
	a.cached, a.plain = c.Connect("ann"), c.Connect("bob")
	for i := range days * hours {
		a.write(i/hours+1, i%hours, 0)
	}
	a.set("create external table t (ts timestamp, id int, url string, n bigint) partitioned by (day int, hour int) " +
		"row format delimited fields terminated by ',' location '" + a.dir + "'")
	a.set("msck repair table t")
	a.both("set winnow.split.bytes=100000")
	a.must(a.plain, "set winnow.cache=false")
	return a
}

func (a *archive) path(day, hour int) string {
	return filepath.Join(a.dir, fmt.Sprintf("day=%d/hour=%d/a.gz", day, hour))
}

// write writes the file of an hour. It has a bad number, a text that is not UTF-8 and a short record. On day 4 a row has no time.
func (a *archive) write(day, hour, version int) {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.HuffmanOnly) // the level is valid
	at := fmt.Sprintf("2024-03-%02d %02d", day, hour)
	fmt.Fprintf(z, "%s:00:00,1,/bad,x\n%[1]s:00:00,2,/\xff,1\n%[1]s:00:00,3\n", at)
	if day == 4 {
		fmt.Fprintf(z, "no time,9,/lost,7\n")
	}
	for i := range 120 {
		fmt.Fprintf(z, "%s:%02d:00,%d,/area%d%s,%d\n", at, i/2, i%5+day, i%3, strings.Repeat("/page", 50), i*1000+day*10+hour+version)
	}
	path := a.path(day, hour)
	if err := errors.Join(z.Close(), os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, b.Bytes(), 0o644)); err != nil {
		a.Fatal(err)
	}
}

// run returns the rows of a statement in the order of their texts.
func run(conn *coord.Conn, sql string) ([]string, *winnowpb.Stats, error) {
	res, err := conn.Query(context.Background(), sql)
	if err != nil {
		return nil, nil, err
	}
	defer res.Close()
	var rows []string
	for {
		rec, err := res.Next(context.Background())
		if errors.Is(err, io.EOF) {
			slices.Sort(rows)
			return rows, res.Summary().Stats, nil
		}
		if err != nil {
			return nil, nil, err
		}
		for i := range int(rec.NumRows()) {
			row := ""
			for _, c := range rec.Columns() {
				if row += "|"; c.IsValid(i) {
					row += datatype.Text(c, i)
				}
			}
			rows = append(rows, row)
		}
		rec.Release()
	}
}

func (a *archive) must(conn *coord.Conn, sql string) ([]string, *winnowpb.Stats) {
	a.Helper()
	rows, stats, err := run(conn, sql)
	if err != nil {
		a.Fatalf("%s: %v", sql, err)
	}
	return rows, stats
}

func (a *archive) set(sql string) { a.must(a.cached, sql) }

func (a *archive) both(sql string) {
	a.must(a.cached, sql)
	a.must(a.plain, sql)
}

// damage describes the bad data that a query has reported.
func damage(s *winnowpb.Stats) string {
	texts := slices.Clone(s.Warnings)
	for _, b := range s.Bad {
		texts = append(texts, fmt.Sprint(b.Table, b.Column, b.File, b.Count))
	}
	slices.Sort(texts)
	return fmt.Sprint(s.BadRows, s.BadValues, s.BadUtf8, s.ExtraFields, s.RowsRead, s.BytesDecoded, texts)
}

// want runs sql with and without caches. The results must be equal, and the outputs over that many files reused.
func (a *archive) want(sql string, reused int64) {
	a.Helper()
	got, stats := a.must(a.cached, sql)
	want, plain := a.must(a.plain, sql)
	if !slices.Equal(got, want) {
		a.Errorf("%s returns %q, and without caches %q", sql, got, want)
	}
	if stats.FilesSkipped == 0 && damage(stats) != damage(plain) { // a skipped file reports nothing
		a.Errorf("%s reports %s, and without caches %s", sql, damage(stats), damage(plain))
	}
	if stats.FilesReused != reused || plain.FilesReused != 0 || stats.Files+stats.FilesCached+stats.FilesSkipped+reused != plain.Files {
		a.Errorf("%s reuses %d files, want %d of %d", sql, stats.FilesReused, reused, plain.Files)
	}
}

func TestSlidingWindowsComputeTheirEdges(t *testing.T) {
	everywhere(t, slidingWindowsComputeTheirEdges)
}

func slidingWindowsComputeTheirEdges(a *archive) {
	for _, sql := range []string{
		"select split(url, '/')[1], count(*), sum(n) from t where %s group by 1",
		"select day, min(n), max(url) from t where %s and id <> 4 group by day",
		"select day, count(distinct id) from t where %s group by day",
		"select count(distinct id) from t where %s",
		"select count(*), count(distinct id), sum(distinct n %% 7) from t where %s",
		"select id %% 2, percentile(id, 0.5), count(distinct id, hour), count(distinct n %% 3) from t where %s group by 1",
		"select b.k, count(*), count(distinct id) from t join (values (1), (3)) b (k) on id > b.k where %s group by 1",
		"select percentile(id, 0.5), avg(n) from t where %s",
		"select id, count(*) from t where %s group by rollup(id)",
		"select n, url from t where %s order by n desc nulls last limit 3",
		"select part, count(*) from t lateral view explode(array(id, n %% 2)) x as part where %s group by part",
	} {
		a.want(fmt.Sprintf(sql, "day between 1 and 5"), 0)
		a.want(fmt.Sprintf(sql, "day between 2 and 6"), 4*hours)
		a.want(fmt.Sprintf(sql, "ts between '2024-03-01 00:30:00' and '2024-03-06 00:10:00'"), 0)
		a.want(fmt.Sprintf(sql, "ts between '2024-03-02 00:45:00' and '2024-03-06 01:10:00'"), 3*hours)
	}
}

func TestRowsWithoutTimeDecideAboutReuse(t *testing.T) {
	a := newArchive(t)
	a.want("select count(*) from t where ts >= '2024-01-01' or ts < '2023-01-01'", 0)
	a.want("select count(*) from t where ts >= '2024-01-02' or ts < '2023-01-01'", days*hours)
	a.want("select count(*) from t where ts is null or ts >= '2024-01-01'", 0)
	a.want("select count(*) from t where ts is null or ts >= '2024-01-02'", days*hours)
}

func TestWhatIsTheSameTask(t *testing.T) { everywhere(t, whatIsTheSameTask) }

func whatIsTheSameTask(a *archive) {
	const all, sql = days * hours, "select id, sum(n), max(unix_timestamp(ts)) from t where n > 5000 group by id"
	a.want(sql, 0)
	a.want(sql, all)
	a.want("select x.id as other, sum(n) + 1, max(unix_timestamp(ts)) from t x where n > 5000 group by 1 order by 2", all)
	a.want(strings.Replace(sql, "5000", "6000", 1), 0)
	a.want(sql+" having sum(n) > 0", all)

	a.write(2, 1, 1)
	a.want(sql, all-hours)
	if err := os.Remove(a.path(3, 0)); err != nil {
		a.Fatal(err)
	}
	a.want(sql, all-hours)
	a.write(3, 0, 0)
	a.want(sql, all-hours)

	for _, change := range []string{"set time zone 'Asia/Tokyo'", "set hive.datetime.formatter=SIMPLE"} {
		a.both(change)
		a.want(sql, 0)
	}
	for _, change := range []string{"set serdeproperties ('serialization.null.format'='3')", "change id id string"} {
		a.set("alter table t " + change)
		a.want(sql, 0)
	}
	a.set("alter table t set tblproperties ('comment'='logs')")
	a.want(sql, all)

	// The same folder as another partition has other values.
	const byDay = "select day, count(*) from t where day > 5 group by day"
	a.want(byDay, 0)
	for hour := range hours {
		a.set(fmt.Sprintf("alter table t partition (day=6, hour=%d) rename to partition (day=7, hour=%[1]d)", hour))
	}
	a.want(byDay, 0)

	a.set("alter table t set tblproperties ('winnow.cache'='false')")
	a.want(sql, 0)
	a.want(sql, 0)
}

// teams creates the table teams, and returns a function that replaces its rows.
func (a *archive) teams() func(rows string) {
	dir := a.TempDir()
	file := filepath.Join(dir, "teams.csv")
	write := func(rows string) {
		if err := os.WriteFile(file, []byte(rows), 0o644); err != nil {
			a.Fatal(err)
		}
	}
	a.set("create external table teams (k string, team string) row format delimited fields terminated by ',' " +
		"location '" + dir + "'")
	return write
}

func TestJoinsFollowTheirSmallTables(t *testing.T) { everywhere(t, joinsFollowTheirSmallTables) }

func joinsFollowTheirSmallTables(a *archive) {
	write := a.teams()
	const teams = "(select cast(k as int) k, team from teams) s"
	for _, rows := range []string{"3,a\n3,b\n4,a\n\\N,b\n", "3,a\n3,b\n5,a\n\\N,b\n", "3,a\n", ""} {
		write(rows)
		for _, sql := range []string{
			"select team, count(*), avg(n) from t left join " + teams + " on id = k group by 1",
			"select team, count(*), count(distinct hour) from t join " + teams + " on id = k group by 1",
			"select count(*) from t where id in (select k from " + teams + " where team = 'a')",
			"select count(*) from t where not exists (select 1 from " + teams + " where k = id)",
		} {
			a.want(sql, 0)
			if rows != "" { // else an inner join opens no file
				a.want(sql, days*hours)
			}
		}
	}
}

func TestJoinWithSpreadsheet(t *testing.T) { everywhere(t, joinWithSpreadsheet) }

func joinWithSpreadsheet(a *archive) {
	a.set("create external table s (k int) stored by 'csv' location '" + filepath.Join(a.TempDir(), "s.csv") + "'")
	for range 2 {
		a.set("insert into s values (3), (4)")
		a.want("select k, count(*) from t left join s on id = k group by 1", 0)
		a.want("select k, count(*) from t left join s on id = k group by 1", days*hours)
	}
}

func TestBroadcastValuesAreToldApart(t *testing.T) { everywhere(t, broadcastValuesAreToldApart) }

func broadcastValuesAreToldApart(a *archive) {
	for _, value := range []string{
		"double('0.0')", "double('-0.0')", "double(null)", "true", "false", "array('a', '')", "array('', 'a')",
		"array('a', null)", "map(1, 2, 3, 4)", "map(3, 4, 1, 2)", "struct(1, 2.5)", "struct(1, 2.6)",
		"timestamp '2024-01-01 00:00:00'", "timestamp '2024-01-01 00:00:01'",
	} {
		sql := "select any_value(v) from t join (values (1, " + value + "), (99, null)) s (k, v) on id = k"
		a.want(sql, 0)
		a.want(sql, days*hours)
	}
}

func TestWarningsAboutSmallTablesAreRepeated(t *testing.T) {
	everywhere(t, warningsAboutSmallTablesAreRepeated)
}

func warningsAboutSmallTablesAreRepeated(a *archive) {
	a.teams()("3,a\n4x,b\n")
	for first := range days {
		_, stats := a.must(a.cached, fmt.Sprint("select count(*) from t join teams on id = k where day > ", first))
		if !strings.Contains(fmt.Sprint(stats.CodedWarnings), "4x") {
			a.Errorf("after day %d, the warnings are %v", first, stats.CodedWarnings)
		}
	}
}

func TestWhatIsNotKept(t *testing.T) { everywhere(t, whatIsNotKept) }

func whatIsNotKept(a *archive) {
	for _, sql := range []string{
		"select n from t where n = 7010",
		"select count(*) from t where rand() < 2",
		"select count(*) from t tablesample (bucket 1 out of 2 on id)",
		"select count(*) from t a full join (select 1 as id) b on a.id = b.id",
		"select max(c) from (select n, url, count(*) c from t group by n, url) x", // too large
	} {
		a.want(sql, 0)
		a.want(sql, 0)
	}

	const sql = "select max(id) from t"
	whole, err := os.ReadFile(a.path(2, 0))
	if err == nil {
		err = os.WriteFile(a.path(2, 0), whole[:len(whole)/2], 0o644)
	}
	if err != nil {
		a.Fatal(err)
	}
	for range 2 {
		if _, _, err := run(a.cached, sql); diag.KindOf(err) != diag.BadFile {
			a.Errorf("a query of a damaged file ends with %v", err)
		}
	}
	a.both("set winnow.on_bad_file=salvage")
	for range 2 {
		if _, stats := a.must(a.cached, sql); stats.FilesReused > (days-1)*hours || !strings.Contains(damage(stats), "are kept") {
			a.Errorf("a query that salvages a file has the counters %v", stats)
		}
	}
}

func TestReusedOutputsAreCounted(t *testing.T) { everywhere(t, reusedOutputsAreCounted) }

func reusedOutputsAreCounted(a *archive) {
	const sql = "select sum(n) from t"
	a.want(sql, 0)
	rows, _ := a.must(a.cached, "explain analyze "+sql)
	if text := strings.Join(rows, "\n"); !strings.Contains(text, fmt.Sprintf("Aggregate partial  (%d tasks from the fragment cache)", days)) {
		a.Errorf("EXPLAIN ANALYZE does not say that no task ran:\n%s", text)
	}
	a.set("set winnow.max.scan.bytes=20000")
	if _, _, err := run(a.cached, sql); diag.KindOf(err) != diag.Limit {
		a.Errorf("a query beyond its limit ends with %v", err)
	}
}

func TestDamagedEntriesAreMisses(t *testing.T) {
	a := newArchive(t)
	const sql = "select id, sum(n) from t group by id"
	a.want(sql, 0)
	for _, at := range []int{10, 1000} { // in the counters of a task, and in a batch
		entries, err := filepath.Glob(filepath.Join(a.cache.Dir(), "*."+string(diskcache.Fragments)))
		if err != nil || len(entries) == 0 {
			t.Fatalf("entries %v: %v", entries, err)
		}
		for _, name := range entries {
			b, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			b[at]++
			if err := os.WriteFile(name, b, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		got, stats := a.must(a.cached, sql)
		if want, _ := a.must(a.plain, sql); !slices.Equal(got, want) || stats.FilesReused == days*hours {
			t.Errorf("with damage at %d, %d files are reused for %q, want %q", at, stats.FilesReused, got, want)
		}
		a.must(a.cached, sql)
		a.want(sql, days*hours)
	}
}
