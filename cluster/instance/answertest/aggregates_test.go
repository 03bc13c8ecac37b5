package answertest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/funcs"
)

func TestAggregates(t *testing.T) {
	compare(t, func(w *world) statement { return pick(w, w.grouped, w.windowed)() })
}

func TestEveryAggregateHasAModel(t *testing.T) {
	var known []string
	for _, m := range models {
		known = append(known, strings.Fields(m.names)...)
	}
	for doc := range funcs.Docs() {
		for _, name := range append([]string{doc.Name}, doc.Aliases...) {
			if doc.Kind == "aggregate" && !slices.Contains(known, name) {
				t.Errorf("add %s to the list in models_test.go", name)
			}
		}
	}
}

// A call is an aggregate over rows of the table t.
type call struct {
	sql string
	of  func(rows []*scope) any
}

func (c call) String() string { return c.sql }

var placeholder = regexp.MustCompile(`\$\w+`)

// argument returns an expression for a placeholder in the arguments of a model.
func (w *world) argument(kind string) expression {
	column := func(names ...string) expression { return ref("t", pick(w, names...)) }
	switch kind {
	case "$int":
		return w.integer("t")
	case "$bits":
		return column("n", "big")
	case "$positive":
		return column("f")
	case "$weight":
		return plus(coalesce(column("k"), constant(0)), constant(1))
	case "$finite":
		return pick(w, w.integer("t"), column("f", "m"))
	case "$number":
		return pick(w, w.integer("t"), column("f", "m"), column("d", "id"))
	case "$bool":
		return w.condition("t")
	case "$string":
		return pick(w, column("s"), strict("lower(%s)", column("s"), func(s string) any { return strings.ToLower(s) }))
	case "$word":
		return coalesce(column("digits"), expression{"'none'", func(*scope) any { return "none" }})
	case "$sketch": // of the one value of k
		sketches := "(select k, approx_set(k) as sketch from (values (0), (1), (2), (3)) v(k) group by k) s"
		return expression{"(select s.sketch from " + sketches + " where s.k = t.k)", column("k").eval}
	case "$key":
		return pick(w, w.integer("t"), w.argument("$string"), column("big", "dt", "m", "c"))
	case "$any":
		return pick(w, w.argument("$key"), w.argument("$key"), column("d"))
	}
	panic("unknown placeholder " + kind)
}

// call returns an aggregate with random clauses. over is nil outside of windows.
func (w *world) call(over *window) call {
	m := pick(w, filter(models, func(m model) bool { return m.only != w.spelled("athena", "hive") })...)
	if w.oneIn(5) { // The engine has the most special cases for these.
		m = pick(w, commonModels...)
	}
	in := input{world: w, name: pick(w, strings.Fields(m.names)...)}
	sql := placeholder.ReplaceAllStringFunc(m.args, func(kind string) string {
		in.args = append(in.args, w.argument(kind))
		return in.args[len(in.args)-1].sql
	})
	sql = listLiteral.ReplaceAllString(sql, w.spelled("array($1)", "array[$1]"))
	unique := len(in.args) > 0 && !m.noDistinct && w.oneIn(4)
	var keys ordering
	switch {
	case m.withinGroup:
		key := w.sortKey(w.argument("$finite"))
		in.args, in.descending = []expression{key.expression}, key.descending
		sql += ") within group (order by " + key.String()
	case len(in.args) == 0 || !w.oneIn(3):
	case !unique:
		keys = w.totalOrder("t")
	case strings.HasPrefix(m.args, "$"): // With DISTINCT, the keys must be arguments.
		keys = each(in.args, w.sortKey)
	}
	if unique {
		sql = "distinct " + sql
	}
	if keys != nil {
		sql += " order by " + commas(keys)
	}
	sql = in.name + "(" + sql + ")"
	keep := func(*scope) bool { return true }
	if w.oneIn(3) {
		condition := w.condition("t")
		sql += " filter (where " + condition.sql + ")"
		keep = condition.holds
	}
	in.ordered = keys != nil
	if in.ordered && slices.Contains([]string{"percentile", "percentile_cont", "percentile_disc"}, in.name) {
		in.descending = keys[0].descending && keys[0].sql == in.args[0].sql
	}
	if over != nil {
		sql += over.String()
		in.framed = over.total && !unique
	}
	return call{fmt.Sprintf(cmp.Or(m.read, "%s"), sql), func(rows []*scope) any {
		in.rows = each(keys.sort(filter(rows, keep)), func(s *scope) []any { return evalAll(in.args, s) })
		if unique {
			in.rows = distinct(in.rows)
		}
		return m.of(in)
	}}
}

var listLiteral = regexp.MustCompile(`\[(.*?)\]`)

// source returns a FROM clause for the table t, and its rows. Now and then the table has the given larger size.
func (w *world) source(large int) (string, []*scope) {
	t := pick(w, w.small...)
	if w.oneIn(20) {
		t = w.table(large)
	}
	sql, rows := w.name(t)+" t", scopes("t", t.rows, nil)
	if w.oneIn(3) {
		condition := w.condition("t")
		return sql + " where " + condition.sql, filter(rows, condition.holds)
	}
	return sql, rows
}

// grouped aggregates a whole table, groups, or the groups of a rollup.
func (w *world) grouped() statement {
	from, rows := w.source(5000)
	calls := []call{w.call(nil)}
	for w.oneIn(2) {
		calls = append(calls, w.call(nil))
	}
	keys := []expression{ref("t", pick(w, "k", "s", "d", "big")), ref("t", pick(w, "c", "dt", "z"))}[:w.IntN(3)]
	s := statement{keys: len(keys) + 1}
	fewest := len(keys)
	switch {
	case len(keys) == 0:
		s.sql = fmt.Sprintf("select 0, %s from %s", commas(calls), from)
	case w.oneIn(4):
		fewest = 0
		s.sql = fmt.Sprintf("select %s, grouping(%[1]s), %s from %s group by rollup (%[1]s)",
			commas(keys), commas(calls), from)
	default:
		s.sql = fmt.Sprintf("select %s, 0, %s from %s group by %[1]s", commas(keys), commas(calls), from)
	}
	for n := fewest; n <= len(keys); n++ {
		groups := [][]*scope{rows}
		if n > 0 {
			groups = groupBy(rows, func(r *scope) any { return evalAll(keys[:n], r) })
		}
		for _, group := range groups {
			values := make([]any, len(keys))
			for i, key := range keys[:n] {
				values[i] = key.eval(group[0])
			}
			values = append(values, int64(1)<<(len(keys)-n)-1)
			s.want = append(s.want, append(values, each(calls, func(c call) any { return c.of(group) })...))
		}
	}
	return s
}

// windowed aggregates frames, of one window or of several.
func (w *world) windowed() statement {
	from, rows := w.source(150)
	want := each(rows, func(r *scope) []any { return []any{r.row["id"]} })
	var calls []call
	over := w.window()
	for len(calls) == 0 || w.oneIn(2) {
		c := w.call(&over)
		calls = append(calls, c)
		frames := over.frames(rows)
		for i, r := range rows {
			want[i] = append(want[i], c.of(frames[r]))
		}
		over = pick(w, over, w.window())
	}
	return statement{sql: fmt.Sprintf("select t.id, %s from %s", commas(calls), from), want: want, keys: 1}
}
