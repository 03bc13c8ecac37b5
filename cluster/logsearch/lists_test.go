package logsearch

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
)

// listSession has the table t, of whose six lines some have a host of hosts.
func listSession(t *testing.T) client.Client {
	dir := t.TempDir()
	const log = "host.00007\nto host.00011 now\nHOST.00012\nhost.000133\nhost-00014\nnothing\n"
	enginetest.Write(t, dir, txtar.File{Name: "t/a", Data: []byte(log)})
	c := client.Embedded{Conn: enginetest.Connect(t, dir)}
	if _, err := run(t.Context(), c, "create external table t (s string) location '"+dir+"/t'"); err != nil {
		t.Fatal(err)
	}
	return c
}

func hosts(n int, form, separator string) string {
	all := make([]string, n)
	for i := range all {
		all[i] = strings.ReplaceAll(form, "@", fmt.Sprintf("host.%05d", i))
	}
	return strings.Join(all, separator)
}

func count(t *testing.T, c client.Client, condition string, args ...any) string {
	t.Helper()
	rows, err := c.Query(t.Context(), "select count(*) from t where "+condition, args...)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	rec, err := rows.Next(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer rec.Release()
	return rec.Column(0).ValueStr(0)
}

func TestLongListsOfPatterns(t *testing.T) {
	c, some := listSession(t), hosts(1000, "@", "\n")
	table, err := Open(t.Context(), c, "", "t")
	if err != nil {
		t.Fatal(err)
	}
	for i, test := range []struct {
		Pattern
		want     string
		searches int
	}{
		{Pattern{Text: hosts(90_000, "@", "\n")}, "3", 1}, // longer than a statement may be
		{Pattern{Text: some, IgnoreCase: true}, "4", 1},
		{Pattern{Text: some, WholeWords: true}, "2", 1},
		{Pattern{Text: some, WholeLines: true, Invert: true}, "5", 1},
		{Pattern{Text: "no.*g\n" + some, Syntax: Basic}, "5", 2},
		{Pattern{Text: some + "\n"}, "6", 2},
	} {
		condition, err := test.condition(table)
		if err != nil {
			t.Fatal(err)
		}
		condition, args := WithParameters(condition, []*Table{table})
		got, searches := count(t, c, condition, args...), strings.Count(condition, "regexp_like")
		if got != test.want || searches != test.searches {
			t.Errorf("case %d: %s lines with %d searches, want %s with %d", i, got, searches, test.want, test.searches)
		}
	}
}

func TestManyConditionsBecomeOneList(t *testing.T) {
	c := listSession(t)
	for condition, want := range map[string]string{
		hosts(400, "s like '%@%'", " or "):                       "3",
		hosts(400, "s like '%@_%'", " or "):                      "2",
		hosts(400, "s like '@%'", " or "):                        "2",
		hosts(400, "s not like '%@'", " and "):                   "5",
		hosts(400, "s ilike '@'", " or "):                        "2",
		hosts(400, "contains(s, '@')", " or "):                   "3",
		hosts(400, "s rlike '@'", " or "):                        "4",
		"s like any ('%n%g%', " + hosts(400, "'%@%'", ",") + ")": "4",
	} {
		plan, err := run(t.Context(), c, "explain select s from t where "+condition)
		if err != nil {
			t.Fatal(err)
		}
		got, searches := count(t, c, condition), strings.Count(fmt.Sprint(plan.rows), "RLIKE")
		if got != want || searches != 1 {
			t.Errorf("%.40s: %s lines with %d searches, want %s with 1", condition, got, searches, want)
		}
	}
}
