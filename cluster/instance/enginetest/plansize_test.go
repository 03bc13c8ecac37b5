package enginetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// With this many steps, a plan that doubles with each of them does not fit in any memory.
const manySteps = 40

func nestedSteps(format string) string {
	text := "s"
	for range manySteps {
		text = strings.Replace(format, "@", text, 1)
	}
	return text
}

func TestPlansGrowWithTheirStatements(t *testing.T) {
	t.Parallel()
	conn := enginetest.Connect(t, t.TempDir())
	for _, sql := range []string{
		"create table t (s string) partitioned by (p int)",
		"insert into t values ('b', 1)",
		"create temporary macro clean(x string) if(x like 'x%', substr(x, 2), x)",
	} {
		enginetest.SortedRows(t, conn, sql)
	}
	chain, grouped := "with c0 as (select s from t)", "with c0 as (select s from t)"
	for i := range manySteps {
		const step = ", c%d as (select %s case when s like '%%x%%' then replace(s, 'x', '') else s end s from c%d)"
		chain += fmt.Sprintf(step, i+1, "", i)
		grouped += fmt.Sprintf(step, i+1, "distinct", i)
	}
	last := fmt.Sprintf(", c as (select s from c%d) ", manySteps)
	for name, sql := range map[string]string{
		"filter":   chain + last + "select s from c where s = 'b' or s = 'c'",
		"distinct": grouped + last + "select s from c where s = 'b'",
		"extreme":  chain + last + "select max(s) from c",
		"group":    chain + last + "select s from c group by s",
		"top":      chain + last + "select s from c order by s limit 1",
		"join":     chain + last + "select s from c join (select 'b' k) d on s = k",
		"subquery": "select (" + strings.Replace(chain, "s from t", "max(s) s from t where p = o.p", 1) + last +
			"select s from c) from t o",
		"derived": "select " + strings.Repeat("(select if(s like '%x%', upper(s), s) s from ", manySteps) +
			"(select max(s) s from t where p = o.p)" + strings.Repeat(")", manySteps) + " from t o",
		"semijoin": chain + last + "select s from c where s in (select s from t)",
		"case":     "select " + nestedSteps("case @ when 'a' then 'a' when 'b' then 'b' end") + " from t",
		"between":  "select " + nestedSteps("if(@ between 'a' and 'c', 'b', 'z')") + " from t",
		"in":       "select " + nestedSteps("if(@ in (s, upper(s)), 'b', 'z')") + " from t",
		"coalesce": "select " + nestedSteps("coalesce(@, upper(s))") + " from t",
		"macro":    "select " + nestedSteps("clean(@)") + " from t",
	} {
		for _, dialect := range []string{"hive", "athena"} {
			t.Run(name+" "+dialect, func(t *testing.T) {
				enginetest.SortedRows(t, conn, "set winnow.dialect = "+dialect)
				if got := strings.TrimSpace(enginetest.SortedRows(t, conn, sql)); got != "b" {
					t.Errorf("got %q, want b", got)
				}
			})
		}
	}
}
