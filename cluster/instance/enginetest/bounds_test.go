package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// daysAndHours makes the table t with the days 1 to 12 and NULL, of three hours each. rows specifies how many rows the files of a partition have, after
// their header; -1 is a file without bytes.
func daysAndHours(t *testing.T, rows func(day, hour int) []int) *coord.Conn {
	dir := t.TempDir()
	write := func(name, text string) { enginetest.Write(t, dir, txtar.File{Name: name, Data: []byte(text)}) }
	for day := range 13 {
		for hour := range 3 {
			folder := fmt.Sprintf("t/day=%0*d/h=%d/", 1+hour, day, hour) // 7, 07 and 007 are the same day
			if day == 0 {
				folder = fmt.Sprintf("t/day=__HIVE_DEFAULT_PARTITION__/h=%d/", hour)
			}
			write(folder+"_SUCCESS", "")
			for i, n := range rows(day, hour) {
				text := ""
				if n >= 0 {
					text = "v\n" + strings.Repeat(fmt.Sprintln(day+i), n)
				}
				write(folder+strconv.Itoa(i), text)
			}
		}
	}
	write("marks/a", "3\n9\nnine\n5\n")
	write("one/a", "8\n")
	conn := enginetest.Connect(t, dir)
	for _, sql := range []string{
		"create external table t (v int) partitioned by (day int, h int) location '$DIR/t' tblproperties ('skip.header.line.count'='1')",
		"msck repair table t",
		"create external table marks (m int) location '$DIR/marks'",
		"create external table one (m int) location '$DIR/one'",
		"create view sums as select day, sum(v) v from t group by day",
	} {
		enginetest.SortedRows(t, conn, strings.ReplaceAll(sql, "$DIR", dir))
	}
	return conn
}

// TestValuesFirstReadLess: the summary has the files, partitions and bad values of all plans of a statement, also from the result cache.
func TestValuesFirstReadLess(t *testing.T) {
	conn := daysAndHours(t, func(day, hour int) []int {
		if day == 12 {
			return []int{-1, 0}[:hour]
		}
		return []int{2, 2}
	})
	for _, c := range []struct {
		sql, rows              string
		files, partitions, bad int64
	}{
		{"select count(*) from t where day > (select max(m) from marks)", "24", 14, 10, 1},
		{"select count(*) from t where day > (select max(m) from marks where m > 99)", "0", 1, 1, 1},
		{"select count(*) from t join one on day between m and m + 1", "24", 13, 7, 0},
		{"with s as (select min(m) a, max(m) b from marks) select count(*) from t where day > (select a from s) and day < (select b - 4 from s)", "12", 7, 4, 1},
		{"select min(day) from t", "1", 1, 3, 0},
		{"select max(day) from t where h = 1 and day < 12", "11", 1, 1, 0},
		{"select max(day) from t", "11", 5, 15, 0},
		{"select count(distinct day) from t", "11", 13, 39, 0},
	} {
		for _, cache := range []string{"false", "true", "true"} {
			enginetest.SortedRows(t, conn, "set winnow.cache="+cache)
			rows, sum, err := enginetest.Rows(conn, c.sql)
			if err != nil {
				t.Fatal(err)
			}
			if st := sum.Stats; strings.TrimSpace(rows) != c.rows || cache == "false" && st.Files != c.files || int64(sum.PartitionsKept) != c.partitions || st.BadValues != c.bad {
				t.Errorf("%s: %q, %s", c.sql, rows, coord.Describe(sum))
			}
		}
	}
}

// TestValuesFirst: the rules bounds and firstrow change neither rows nor errors.
func TestValuesFirst(t *testing.T) {
	choices := map[string][]string{
		"$OP": {">", ">=", "<", "=", "<>", "<=>"},
		"$ROW": {"(select max(m) m from marks)", "(select min(m) m from marks where m > 99)", "(select 4 m)", "one", "marks", "(select m from marks where m > 99)",
			"(select m from marks order by m desc limit 1)", "(select max(m) m from marks having count(*) > 99)", "(select max(day) - 3 m from t)",
			"(select count(*) % 12 m from t where day > (select m from one))", "(select a.m - b.m m from (select max(m) m from marks) a, (select 2 m) b)"},
		"$VALUE": {"(select m from $ROW x)", "coalesce((select m from $ROW x), 6)", "greatest((select m from $ROW x), (select m from $ROW x)) - 1"},
		"$T":     {"t", "t", "sums", "(select day + 1 as day, v from t union all select m, m from marks)"},
		"$JOIN":  {"join", "left join", "right join", "full join"},
		"$KEY":   {"day", "h", "day * 10 + h", "concat(day, '-', h)", "nullif(day, 12)", "-day", "day is null"},
		"$WHERE": {"", "", "where h = 1", "where day < 7 or h = 0", "where day > 99", "where v > 5", "where day $OP $VALUE"},
	}
	queries := []string{
		"select day, v from $T a where day $OP $VALUE",
		"select day, v, $VALUE from $T a where day between $VALUE and $VALUE or day = 1",
		"select * from $T a $JOIN $ROW b on day $OP m",
		"select * from $ROW b $JOIN $T a on day $OP m",
		"select * from $T a $JOIN $ROW b on true where day $OP coalesce(m, 3)",
		"select * from one o $JOIN (select * from $T a, $ROW b where day $OP m) c on c.day = o.m",
		"select b.m, count(*) from one o, marks k, $ROW b, $T a where a.day $OP b.m and a.v = k.m group by b.m",
		"select * from $ROW b where exists (select 1 from $T a where day $OP m)",
		"select * from $T a where not exists (select 1 from $ROW b where day $OP m)",
		"select * from $T a where day in (select m from $ROW b) and day not in (select m - 1 from $ROW b)",
		"with s as (select * from $ROW x) select day, s.m from $T a, s where day $OP s.m and v <= (select max(m) + 2 from s)",
		"with c as (select * from $T a where day $OP $VALUE) select * from c where day = (select max(day) from c)",
		"with r as (select cast(rand() * 12 as int) m) select count(*) from t, r where day = r.m and day <> (select m from r)",
		"select max($KEY), min($KEY) from t $WHERE",
		"select distinct $KEY from t $WHERE",
		"select count(distinct $KEY), max(day) from t $WHERE",
		"select h, min(day), count(distinct day) from t $WHERE group by h with rollup",
		"select distinct day from (select day from t $WHERE union all select h from t) u",
	}
	for seed := range scaletest.Count(t, 1) {
		r := rand.New(rand.NewPCG(uint64(seed), 1))
		conn := daysAndHours(t, func(int, int) []int {
			return [][]int{nil, {-1}, {0}, {0, -1}, {0, 0, 1}, {3, 2}}[r.IntN(6)]
		})
		enginetest.SortedRows(t, conn, "set winnow.split.bytes="+[]string{"1000000", "4"}[seed%2])
		for i := range 2 * len(queries) {
			sql := queries[i%len(queries)]
			for at := strings.Index(sql, "$"); at >= 0; at = strings.Index(sql, "$") {
				for name, list := range choices {
					if rest, ok := strings.CutPrefix(sql[at:], name); ok {
						sql = sql[:at] + list[r.IntN(len(list))] + rest
						break
					}
				}
			}
			var got [2]string
			for k, off := range []string{"", "bounds,firstrow"} {
				enginetest.SortedRows(t, conn, "set winnow.rules.off="+off)
				rows, _, err := enginetest.Rows(conn, sql)
				if got[k] = enginetest.Sort(rows); err != nil {
					if got[k] = err.Error(); !strings.Contains(got[k], "more than one row") {
						t.Errorf("seed %d: %s: %v", seed, sql, err)
					}
				}
			}
			if got[0] != got[1] {
				t.Errorf("seed %d: %s:\n%s\nwithout the rules:\n%s", seed, sql, got[0], got[1])
			}
		}
	}
}
