package enginetest_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/winnowdb/winnow/cluster/instance"
	"github.com/winnowdb/winnow/cluster/instance/enginetest"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/scaletest"
)

// TestRulesOff: the rows of testdata/rules.txtar do not change when a rule of the optimizer is left out, nor on two workers.
func TestRulesOff(t *testing.T) {
	ar, err := txtar.ParseFile(filepath.Join("..", "..", "..", "testdata", "rules.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	var setup, queries []string
	for _, f := range ar.Files {
		text := strings.ReplaceAll(string(f.Data), "$DIR", dir)
		switch f.Name {
		case "setup":
			setup = statementsOf(text)
		case "queries":
			queries = statementsOf(text)
		default:
			enginetest.Write(t, dir, txtar.File{Name: f.Name, Data: []byte(text)})
		}
	}
	conn := enginetest.Connect(t, dir)
	for _, sql := range setup {
		if _, _, err := enginetest.Rows(conn, sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
	}
	want := make([]string, len(queries))
	for i, sql := range queries {
		if want[i] = enginetest.SortedRows(t, conn, sql); want[i] == "" && !strings.Contains(sql, "1 > 2") {
			t.Errorf("%s: no rows, which shows nothing", sql)
		}
	}
	two := enginetest.ConnectTo(t, enginetest.Open(t, enginetest.Config(dir), instance.Cluster{
		Members: member.Fixed{{Name: "a", Slots: 1}, {Name: "b", Slots: 1}},
	}))
	for i, sql := range queries {
		if got := enginetest.SortedRows(t, two, sql); got != want[i] {
			t.Errorf("%s on two workers:\n%swant:\n%s", sql, got, want[i])
		}
	}
	var all []string
	for _, r := range optimize.Rules() {
		if !slices.Contains(all, r.Name) {
			all = append(all, r.Name)
		}
	}
	planOf := func(t *testing.T, sql string) string {
		plan, _, err := enginetest.Rows(conn, "explain extended "+sql)
		if err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		return plan
	}
	plans := make([]string, len(queries))
	for i, sql := range queries {
		plans[i] = planOf(t, sql)
	}
	checkWithout := func(t *testing.T, off string) {
		enginetest.SortedRows(t, conn, "set winnow.rules.off="+off)
		for i, sql := range queries {
			if planOf(t, sql) == plans[i] { // the rule does not apply
				continue
			}
			if got := enginetest.SortedRows(t, conn, sql); got != want[i] {
				t.Errorf("%s without %s:\n%swant:\n%s", sql, off, got, want[i])
			}
		}
	}
	checkWithout(t, strings.Join(all, ","))
	for _, rule := range all {
		t.Run(rule, func(t *testing.T) {
			scaletest.Sample(t)
			checkWithout(t, rule)
		})
	}
}

func statementsOf(text string) []string {
	var out []string
	for s := range strings.SplitSeq(text, ";\n") {
		if s = strings.TrimSpace(s); s != "" {
			out = append(out, s)
		}
	}
	return out
}
