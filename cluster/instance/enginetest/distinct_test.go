package enginetest_test

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// TestSeveralDistincts: with enough slots no task gets all rows, and the results are those of the plan in which one does.
func TestSeveralDistincts(t *testing.T) {
	dir := t.TempDir()
	cfg := enginetest.Config(dir)
	cfg.Slots = 4
	conn := enginetest.ConnectTo(t, enginetest.Open(t, cfg, instance.Cluster{}))
	var text []byte
	for i := range 500 {
		text = fmt.Appendf(text, "%x,%d\n", i%170, i%61)
	}
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: text})
	ask := func(sql string) string { return enginetest.SortedRows(t, conn, sql) }
	ask("create external table t (n int, s string) row format delimited fields terminated by ',' location '" + dir + "/t'")
	const all = `select count(*), sum(n), median(n), count(distinct s), count(distinct n, s), sum(distinct n), avg(distinct n),
		sum(distinct s), avg(distinct cast(n as decimal(9, 2))), count(distinct null), count(distinct 1), count(distinct n > 5),
		count(distinct cast(s as char(1))), count(distinct cast(s as varchar(1))), count(distinct cast(from_unixtime(n) as timestamp)),
		count(distinct array(n)), count(distinct named_struct('a', s)), count(distinct map(s, n)), count(distinct n / 2),
		count(distinct s) filter (where n < 9), count(distinct array(s)) filter (where n < 0) from t`
	for _, sql := range []string{all, all + " where n < 0"} {
		if plan := ask("explain extended " + sql); strings.Contains(plan, "Aggregate complete") {
			t.Errorf("one task gets all rows:\n%s", plan)
		}
		got := ask(sql)
		ask("set winnow.rules.off=distinct")
		if want := ask(sql); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
		ask("set winnow.rules.off=")
	}
}
