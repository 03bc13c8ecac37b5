package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// randomTable returns n lines with an id that ascends, a key, a number, a string of few values and one of many. Some stretches have no NULL.
func randomTable(r *rand.Rand, n int) []byte {
	var b []byte
	few := []string{"", "a", "b", "12", "é", "\xff\xfe", "NaN", strings.Repeat("long ", 9)}
	for id := range n {
		orNull := func(v any) any {
			if id/700%2 == 1 && r.IntN(6) == 0 {
				return `\N`
			}
			return v
		}
		b = fmt.Appendf(b, "%d|%v|%v|%v|%v\n", id, orNull(r.IntN(60)-5), orNull([]any{r.IntN(9), "NaN", "-0.0"}[r.IntN(3)]),
			orNull(few[r.IntN(len(few))]), orNull(fmt.Sprint("v", r.IntN(1+id/20))))
	}
	return b
}

// TestPlainOperators: random queries over Parquet have the same rows with the fast paths of operators and without them.
func TestPlainOperators(t *testing.T) {
	r, dir := rand.New(rand.NewPCG(5, 8)), t.TempDir()
	conn := enginetest.Connect(t, dir)
	for i, n := range []int{6000, 90} {
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("text%d/a", i), Data: randomTable(r, n)})
		enginetest.SortedRows(t, conn, fmt.Sprintf(`create external table text%d (id int, k int, d double, s string, v string)
			row format delimited fields terminated by '|' location '%s/text%[1]d'`, i, dir))
		enginetest.SortedRows(t, conn, fmt.Sprintf("create table t%d stored as parquet as select * from text%[1]d", i))
	}
	rowsWith := func(plain bool) func(string) string {
		conn := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(dir), instance.Cluster{
			Members: member.Fixed{{Name: "a", Slots: 1}},
			Runner: func(here dispatch.InProcess) dispatch.Runner {
				here.Base.Plain, here.Base.BatchRows = plain, 500
				return here
			},
		}))
		return func(sql string) string { return enginetest.SortedRows(t, conn, sql) }
	}
	fast, plain := rowsWith(false), rowsWith(true)
	pick := func(list ...string) string { return list[r.IntN(len(list))] }
	for range scaletest.Count(t, 30) {
		from, other := "t0 a", "a"
		if r.IntN(2) == 0 {
			from, other = "t0 a "+pick("join", "left join")+" t1 b on "+pick("a.k = b.k", "a.k = b.id", "a.s = b.s and a.k = b.k"), "b"
		}
		of := func(list ...string) string { return strings.ReplaceAll(pick(list...), "$", pick("a", other)) }
		condition := func() string {
			return of("$.s = 'a'", "$.s <> 'é'", "$.s is null", "$.v like '%1%'", "($.s > 'a' or $.k < 9)", "$.k in (3, 4, 50)", "a.id between 650 and 1500",
				"a.id % 97 = 0", "$.d > 4", "length($.v) < 4", "($.s = 'b' or $.s = '12' or $.s is null)", "true")
		}
		value := func() string {
			return of("$.s", "$.v", "$.k", "upper($.s)", "coalesce($.s, 'none')", "regexp_extract($.v, '([0-9])', 1)", "cast($.s as int)", "$.s = 'b'",
				"case when "+condition()+" then $.v when "+condition()+" then concat($.s, '!') end",
				"case when "+condition()+" then a.id when $.s = '12' then cast($.s as int) else $.k end")
		}
		rest := " from " + from + " where " + condition() + " and " + condition()
		sql := pick(
			"select a.id, "+value()+", "+value()+rest,
			"select a.id, a.s"+rest+" order by a.id desc, a.s limit 7",
			"select x, y, count(*), sum(z), max(w) from (select "+value()+" x, "+value()+" y, if("+condition()+", a.id, null) z, "+value()+" w"+rest+") t group by x, y",
			"select a.s, "+other+".v, count("+value()+"), sum(case when "+condition()+" then a.id end)"+rest+" group by a.s, "+other+".v",
		)
		if got, want := fast(sql), plain(sql); got != want {
			t.Fatalf("%s:\n%.900s\nwant:\n%.900s", sql, got, want)
		}
	}
}

// TestAsofJoin: ASOF JOIN finds the value that a search of all pairs finds.
func TestAsofJoin(t *testing.T) {
	r, dir := rand.New(rand.NewPCG(13, 21)), t.TempDir()
	conn := enginetest.Connect(t, dir)
	for i, n := range []int{800, 800} {
		enginetest.Write(t, dir, txtar.File{Name: fmt.Sprintf("t%d/a", i), Data: randomTable(r, n)})
		enginetest.SortedRows(t, conn, fmt.Sprintf(`create external table t%d (id int, k int, d double, s string, v string)
			row format delimited fields terminated by '|' location '%s/t%[1]d'`, i, dir))
	}
	for _, c := range [][2]string{{">=", "max"}, {">", "max"}, {"<=", "min"}, {"<", "min"}} {
		for _, value := range []string{"$.k", "$.d", "$.v", "($.id * 7 % 1000)"} {
			a, b := strings.ReplaceAll(value, "$", "a"), strings.ReplaceAll(value, "$", "b")
			left, keys := []string{"", "left"}[r.IntN(2)], []string{"", " and a.s = b.s"}[r.IntN(2)]
			rest := fmt.Sprintf("%s join t1 b on %s %s %s%s", left, a, c[0], b, keys)
			got := enginetest.SortedRows(t, conn, fmt.Sprintf("select a.id, cast(%s as string) from t0 a asof %s", b, rest))
			want := enginetest.SortedRows(t, conn, fmt.Sprintf("select a.id, cast(%s(%s) as string) from t0 a %s group by a.id", c[1], b, rest))
			// The two zeros of a double are equal, so either may be found.
			if strings.ReplaceAll(got, "-0.0", "0.0") != strings.ReplaceAll(want, "-0.0", "0.0") || got == "" {
				t.Fatalf("%s:\n%.300s\nwant:\n%.300s", rest, got, want)
			}
		}
	}
}
