package querytest

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/settings"
)

// TestSmallShufflesNeedFewerTasks compares with a fixed size of splits, which gives each partition its own task.
func TestSmallShufflesNeedFewerTasks(t *testing.T) {
	dir := t.TempDir()
	var text []byte
	for i := range 3000 {
		text = fmt.Appendln(text, i)
	}
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: text})
	config := enginetest.Config(dir)
	config.Slots = 3 // fewer than a shuffle has partitions
	engine := enginetest.Open(t, config, instance.Cluster{})
	usual, fixed := enginetest.ConnectTo(t, engine), enginetest.ConnectTo(t, engine)
	enginetest.SortedRows(t, usual, "create external table t (n int) location '"+dir+"/t'")
	enginetest.SortedRows(t, fixed, "set "+settings.SplitBytes.Key+"=1000000")
	run := func(conn *coord.Conn, sql string) (rows string, tasks int) {
		countTasks := func() int { return len(strings.Fields(enginetest.SortedRows(t, conn, "select task from sys.tasks"))) }
		before := countTasks()
		rows = enginetest.SortedRows(t, conn, sql)
		return rows, countTasks() - before
	}
	for sql, coalesces := range map[string]bool{
		"select n % 50, sum(n) from t group by 1":                         true,
		"select n, count(*) from t group by 1":                            true,
		"select n, rank() over (partition by n % 7 order by n) from t":    true,
		"select * from t a full join t b on a.n = b.n * 2":                true,
		"select n, (select max(n) from t) from t where n < 40 group by n": true,
		"select n % 50, rand(1) from t group by 1":                        false,
		"select n, count(*) from t where n % 2 > 5 group by rollup (n)":   false,
	} {
		got, tasks := run(usual, sql)
		want, allTasks := run(fixed, sql)
		if got != want || (tasks < allTasks) != coalesces || tasks < config.Slots {
			t.Errorf("%s: %d of %d tasks; same rows: %t", sql, tasks, allTasks, got == want)
		}
	}
}
