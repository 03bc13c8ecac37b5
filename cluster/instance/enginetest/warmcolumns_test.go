package enginetest_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// repetitiveEvents returns JSON records whose strings repeat, with NULLs at each level. Some have a bad value if dirty is set.
func repetitiveEvents(r *rand.Rand, n int, dirty bool) []byte {
	rarity, distinct := []int{4, 200, 1 << 30}[r.IntN(3)], []int{1, 4, 40}[r.IntN(3)]
	orNull := func(format string, args ...any) string {
		if r.IntN(rarity) == 0 {
			return "null"
		}
		return fmt.Sprintf(format, args...)
	}
	word := func() string {
		return orNull(`"%s"`, strings.Repeat([]string{"a", "é", "1"}[r.IntN(3)], r.IntN(distinct+1)))
	}
	var b bytes.Buffer
	for i := range n {
		small := orNull("%d", r.IntN(7)-3)
		if dirty && i%100 == 0 {
			small = `"bad"`
		}
		nested := orNull(`{"op":%s,"n":%s,"sub":%s}`, word(), orNull("%d", r.IntN(5)), orNull(`{"w":%s}`, word()))
		fmt.Fprintf(&b, `{"id":%d,"s":%s,"v":%s,"small":%s,"d":%s,"c":%s,"m":%s}`+"\n",
			i, word(), word(), small, orNull("%.2f", r.NormFloat64()), nested, orNull(`{"k":%s}`, word()))
	}
	return b.Bytes()
}

// Queries of cached columns work on codes of dictionaries and on packed numbers. They must return the rows and the
// counts of bad values that the text gives.
func TestWarmColumnsAgreeWithText(t *testing.T) {
	conditions := []string{
		"true", "X = 'a'", "X <> ''", "X in ('a', '11', 'éé')", "X like '%aa%'", "X > 'a'", "X is null", "X is not null",
		"length(X) > 1", "(X = 'a' or X is null)", "X rlike '^é'", "X + 0 > 5", "small <> 0", "small in (-1, 2)", "small < 40000",
		"c.n >= 2", "c.n in (1, 3)", "d > 0.5", "id % 50 = 0", "(X like 'é%' or X like '%1' or s like '%a')",
	}
	values := []string{"X", "X", "length(X)", "upper(X)", "X = ''", "if(small > 0, X, 'no')", "coalesce(X, s)", "c", "c.sub", "c.n", "d"}
	shapes := []string{
		"select id, %s, %s from TABLE where %s and %s",
		"select a, b, count(*), max(small) from (select %s a, %s b, small from TABLE where %s and %s) t group by a, b",
		"select g, count(distinct a), min(a), max(a), max_by(a, id), min_by(s, id) " +
			"from (select id %% 50 g, %s a, id, s from TABLE " +
			"where %[3]s and %[4]s) t group by g",
	}
	for seed := range uint64(scaletest.Count(t, 2)) {
		r, dir := rand.New(rand.NewPCG(seed, 0)), t.TempDir()
		pick := func(of ...string) string { return of[r.IntN(len(of))] }
		draw := func(of []string) string {
			return strings.ReplaceAll(pick(of...), "X", pick("s", "v", "c.op", "c.sub.w", "m['k']"))
		}
		for i, n := range []int{700, 5, 60, 600} {
			enginetest.Write(t, dir, txtar.File{Name: fmt.Sprint("data/", i), Data: repetitiveEvents(r, n, r.IntN(3) == 0)})
		}
		conn := enginetest.Connect(t, dir)
		enginetest.SortedRows(t, conn, "set hive.query.results.cache.nontransactional.tables.enabled=false")
		for _, cached := range []bool{false, true} {
			enginetest.SortedRows(t, conn, fmt.Sprintf(`create external table cached_%t (id int, s string, v varchar(50), small smallint,
				d double, c struct<op:string,n:int,sub:struct<w:string>>, m map<string,string>)
				stored as jsonfile location '%s/data' tblproperties ('winnow.cache'='%[1]t')`, cached, dir))
		}
		var fromCache int64
		for range 40 {
			sql := fmt.Sprintf(pick(shapes...), draw(values), draw(values), draw(conditions), draw(conditions))
			want, text, err := enginetest.Rows(conn, strings.Replace(sql, "TABLE", "cached_false", 1))
			if err != nil {
				t.Fatalf("%s: %v", sql, err)
			}
			for range 3 { // the second read fills the cache
				got, warm, err := enginetest.Rows(conn, strings.Replace(sql, "TABLE", "cached_true", 1))
				if err != nil || enginetest.Sort(got) != enginetest.Sort(want) {
					t.Fatalf("seed %d, %s: the rows differ; error %v", seed, sql, err)
				}
				if readAll := warm.Stats.RowsRead == text.Stats.RowsRead; readAll && warm.Stats.BadValues != text.Stats.BadValues {
					t.Fatalf("seed %d, %s: %d bad values, want %d", seed, sql, warm.Stats.BadValues, text.Stats.BadValues)
				}
				fromCache += warm.Stats.FilesCached
			}
		}
		if fromCache < 100 {
			t.Errorf("seed %d: only %d files came from the cache", seed, fromCache)
		}
	}
}
