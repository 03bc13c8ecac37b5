package querytest

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/scaletest"
	"github.com/winnowdb/winnow/proto/warning"
)

// These tests cover the scans that the branches of a union share.

const unionFiles = 6

// newUnionRig adds the table log and its view seen. Each of its three days has two files.
func newUnionRig(t *testing.T, workers int) *estimateRig {
	var cluster instance.Cluster
	if workers > 0 {
		cluster.Members = member.Fixed{{Name: "a", Slots: 1}, {Name: "b", Slots: 1}}[:workers]
	}
	r := newEstimateRig(t, cluster)
	for file := range unionFiles {
		day := fmt.Sprint("2024-03-0", 1+file/2)
		r.put(fmt.Sprintf("log/day=%s/%d.json", day, file), 40, func(i int) string {
			ts, text := fmt.Sprintf(`"%s %02d:00:00"`, day, i%24), fmt.Sprint(i%7)
			if i == 13 {
				ts, text = "null", "7 up"
			}
			return fmt.Sprintf(`{"ts":%s,"n":%d,"name":"a%d","text":%q,"u":{"x":%d,"y":"y%d"},"m":{"k":"%[5]d","l":"%[6]d"},`+
				`"body":"{\"p\":%[5]d,\"q\":%[6]d}"}`+"\n", ts, file*40+i, i%11, text, i%3, i%5)
		})
	}
	r.run(`create external table log (ts timestamp, n int, name string, text string, u struct<x:int,y:string>,
		m map<string,string>, body string) partitioned by (day string) stored as jsonfile location 's3://b/log'
		tblproperties ('winnow.time.column'='ts', 'winnow.time.pattern'='yyyy-MM-dd')`)
	r.run("create view seen as select * from log where n <> 5")
	return r
}

// unionOf joins n copies of a query, in which # stands for the number of the copy.
func unionOf(n int, operator, query string) string {
	branches := make([]string, n)
	for i := range branches {
		branches[i] = strings.ReplaceAll(query, "#", fmt.Sprint(i))
	}
	return strings.Join(branches, " "+operator+" ")
}

func unionAll(n int, query string) string { return unionOf(n, "union all", query) }

func TestUnionReadsOnce(t *testing.T) {
	const search, count = "select n from log where name = 'a#'", "select count(*) from log where name = 'a#'"
	for _, workers := range []int{0, 2} {
		r := newUnionRig(t, workers)
		r.run("create table found (n int)")
		for sql, want := range map[string]int{
			unionAll(10, search):                                      6,
			unionOf(10, "union", search):                              6,
			unionAll(10, "select max(ts) from log where name = 'a#'"): 6,
			unionAll(10, count):                                       6,
			unionAll(10, "select * from seen where u.x = #"):          6,
			unionAll(3, "select name, sum(n) from log group by 1 union all select u.y, n from seen"):    6,
			unionAll(3, "select n + 1 from ("+search+" union select u.x from log where n = #) t"):       6,
			unionAll(3, search+" and `$time` >= '2024-03-03 05:00:00'"):                                 2,
			unionAll(3, search+" and day = '2024-03-01' union all "+search+" and day < '2024-03-02'"):   2,
			unionAll(3, search+" and day = '2024-03-01' union all "+search+" and day = '2024-03-02'"):   4,
			unionAll(3, search) + " union all select n from log where name = 'a1' and rand() < 2":       12,
			unionAll(3, search) + " union all select n from log tablesample (bucket 1 out of 2 on n)":   12,
			unionAll(3, search) + " union all (select n from log where name = 'absent' limit 5)":        12,
			unionAll(3, search) + " order by 1 limit 5":                                                 6,
			unionAll(3, search+" and n not in (select id from traces where ms = 1 and id is not null)"): 7, // one is a sample
			"insert into found " + unionAll(10, search):                                                 6,
		} {
			if got := r.gets(sql); got != want {
				t.Errorf("%d workers: %.200s: %d downloads, want %d", workers, sql, got, want)
			}
		}
		const byPath = "select n from 's3://b/log' where name = 'a#'"
		if got, want := r.gets(unionAll(10, byPath)), r.gets(unionAll(1, byPath)); got != want {
			t.Errorf("%d workers: %d downloads by path, want %d", workers, got, want)
		}
	}
}

func TestUnionKeepsScansThatAreCheaper(t *testing.T) {
	r := newUnionRig(t, 0)
	r.bucket.Put("large/a", make([]byte, 33<<20))
	r.run("create external table large (a string, b string) location 's3://b/large'")
	r.run("create external table columns (a string, b string) stored as parquet location 's3://b/large'")
	r.run("create table small as select * from log")
	for sql, want := range map[string]int{
		unionAll(3, "select n from log where n > #") + " limit 2":                                               3,
		unionOf(3, "union", "select n from log where n > #") + " limit 2":                                       3,
		unionAll(3, "select max(n) + # from log"):                                                               3,
		unionAll(3, "select collect_list(n) from log where n > #"):                                              3,
		unionAll(3, "select n from small where n = #"):                                                          3,
		unionAll(8, "select n from small where n = #"):                                                          1,
		unionAll(8, "select n from small where n <> #"):                                                         8,
		unionAll(3, "select a from large where b = '#'") + " union all select a from large":                     2,
		unionAll(3, "select a from large where b <> '#' or a = 'x'"):                                            3,
		unionAll(3, "select a from large where b = '#' union all select a from large where a = '#' group by a"): 2,
		unionAll(3, "select a from columns where b = '#' union all select a from columns where a = '#'"):        2,
	} {
		if plan, _ := r.run("explain " + sql); strings.Count(plan, "Scan ") != want {
			t.Errorf("%s: want %d scans:\n%s", sql, want, plan)
		}
	}
}

func TestUnionUsesTheIndex(t *testing.T) {
	r := newRig(t, withoutDiskCache, withIndex(t.TempDir()))
	r.requests(20)
	r.run(r.cached, "analyze table requests compute statistics for columns `$raw`")
	searches := unionAll(100, "select id from requests where id = 'id1x#' union all "+
		"select ip from requests where msg rlike '\\\\bfault2 [a-z]+#' union all "+
		"select msg from requests where ip = '10.3.#.1' and msg <> ''")
	if got := r.skipped(searches); got != 5 {
		t.Errorf("the searches have skipped %d files, want 5 in one scan", got)
	}
	_, sum := r.run(r.cached, unionAll(8, "select count(*) + # from requests where ts > '2024-01-01'"))
	if sum.Stats.Files != 0 {
		t.Errorf("the counts have read %d files", sum.Stats.Files)
	}
}

func TestUnionReusesFragments(t *testing.T) {
	everywhere(t, func(a *archive) {
		sql := unionAll(8, "select count(*), sum(id) from t where n % 1000000 = 1001#")
		a.want(sql, 0)
		a.want(sql, days*hours)
	})
}

func TestUnionBelowMasks(t *testing.T) {
	rules, err := privileges.ParseRules([]byte(`{"tables": [
		{"user": "bob", "table": "t", "filter": "n < 20", "columns": [{"name": "id", "mask": "'-'"}]}]}`))
	if err != nil {
		t.Fatal(err)
	}
	policy := &privileges.Policy{Admins: []string{"ann"}, Rules: rules}
	r := newRig(t, func(cfg *coord.Config) { cfg.Rights = func() *privileges.Policy { return policy } })
	r.logs()
	r.run(r.cached, "grant select on table t to user bob")
	got, _ := r.run(r.coord.Connect("bob"), unionAll(8, "select n, id from t where n = #1 or id = 'a0'"))
	if want := "1 | -\n11 | -"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTailFollowsEachBranch(t *testing.T) {
	r := newRig(t)
	r.logs()
	sql := "tail 3 " + unionAll(8, "select n from t where n > #")
	got, _ := r.run(r.plain, sql)
	r.run(r.plain, "set winnow.rules.off=union")
	if want, _ := r.run(r.plain, sql); got != want || got == "" {
		t.Errorf("got %q, want %q", got, want)
	}
}

// randomBranch returns a query with a string and a number.
func randomBranch(r *rand.Rand, from, files string) string {
	var conds []string
	for range r.IntN(3) {
		conds = append(conds, strings.ReplaceAll(pick(r,
			"name = 'a#'", "n % 9 = #", "n > #0", "u.x <> #", "u.y in ('y#', 'y1')", "m['k'] = '#'", "text > #", "name = 'A#'",
			"get_json_object(body, '$.p') = '#'", "`$raw` like '%a#%'", "(n < # or day = '2024-03-02')", "ts is null",
			"(n <> 7 and assert_true(n <> 7) is null)", "n in (select id from traces where id < #0)", "hour(ts) = #",
		), "#", fmt.Sprint(r.IntN(5))))
	}
	rest := " from " + from + " where " + strings.Join(append(conds, files), " and ")
	text := pick(r, "name", "u.y", "m['l']", "get_json_object(body, '$.q')", "body", "cast(day as string)", "`$path`", "'x'")
	number := pick(r, "n", "u.x", "1", "length(to_json(u))", "length(to_json(m))")
	switch r.IntN(8) {
	case 0:
		return "select 'all', count(*)" + rest
	case 1:
		return "select " + text + ", " + pick(r, "sum(", "count(distinct ") + number + ")" + rest + " group by 1"
	case 2:
		return "(select " + text + ", " + number + rest + " order by 1, 2 limit 3)"
	}
	return "select " + text + ", " + number + rest
}

// TestRandomUnions compares the rows and the kinds of warnings with those of separate scans.
func TestRandomUnions(t *testing.T) {
	rigs := []*estimateRig{newUnionRig(t, 0), newUnionRig(t, 2)}
	rigs[1].run("set winnow.cache=true")
	shared := 0
	for seed := range scaletest.Count(t, 80) {
		r, rig := rand.New(rand.NewPCG(uint64(seed), 5)), rigs[seed%2]
		files := func() string {
			return pick(r, "true", "true", "day > '2024-03-01'", "day >= '2024-03-02'", "ts < '2024-03-02 07:00:00'",
				"`$time` >= '2024-03-03'", "`$path` like '%1.json'")
		}
		from, usual := pick(r, "log", "log", "'s3://b/log'"), files()
		sql := randomBranch(r, from, usual)
		for range 1 + r.IntN(6) {
			sql += pick(r, " union all ", " union all ", " union ") + randomBranch(r, from, pick(r, usual, usual, files()))
		}
		outcome := func(off string) (rows string, codes []warning.Code) {
			rig.run("set winnow.rules.off=" + off)
			rows, sum, err := enginetest.Rows(rig.conn, "select * from ("+sql+") t(s, n) order by 1, 2")
			if err != nil {
				t.Fatalf("seed %d without %s: %s: %v", seed, off, sql, err)
			}
			for _, w := range sum.Stats.WarningList() {
				if !w.IsNote() {
					codes = append(codes, w.Code)
				}
			}
			slices.Sort(codes)
			return rows, slices.Compact(codes)
		}
		want, wantCodes := outcome("union")
		got, codes := outcome("zip") // a rule that does not apply
		if got != want || !slices.Equal(codes, wantCodes) {
			t.Errorf("seed %d: %s\ngot %v\n%.300s\nwant %v\n%.300s", seed, sql, codes, got, wantCodes, want)
		}
		if plan, _ := rig.run("explain " + sql); strings.Contains(plan, "Shared") {
			shared++
		}
	}
	if shared == 0 {
		t.Error("no scan was shared")
	}
}
