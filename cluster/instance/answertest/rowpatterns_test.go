package answertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// TestRowPatterns compares MATCH_RECOGNIZE and patterns in windows with a matcher that tries every way in turn.
func TestRowPatterns(t *testing.T) {
	compare(t, func(w *world) statement {
		for {
			if s, ok := w.patternStatement(); ok {
				return s
			}
		}
	})
}

// naiveSteps is the work after which the naive matcher gives up, and another statement is generated.
const naiveSteps = 60_000

// A trial is a partial match in a partition or frame.
type trial struct {
	rows     []row
	start    int
	number   int64
	labels   []byte
	excluded []bool
	defines  map[byte]func(*trial) bool
	steps    int
}

// A patternTerm calls then for each way to match, in the order of preference, until it returns true.
type patternTerm struct {
	sql      string
	nullable bool
	match    func(m *trial, then func() bool) bool
}

func variableTerm(label byte, excluded bool) patternTerm {
	return patternTerm{string(label), false, func(m *trial, then func() bool) bool {
		n := len(m.labels)
		if m.steps += 1 + n/8; m.start+n == len(m.rows) || m.steps > naiveSteps {
			return false
		}
		m.labels, m.excluded = append(m.labels, label), append(m.excluded[:n], excluded)
		if m.defines[label](m) && then() {
			return true
		}
		m.labels = m.labels[:n]
		return false
	}}
}

func (a patternTerm) followedBy(b patternTerm) patternTerm {
	return patternTerm{a.sql + " " + b.sql, a.nullable && b.nullable, func(m *trial, then func() bool) bool {
		return a.match(m, func() bool { return b.match(m, then) })
	}}
}

func (a patternTerm) or(b patternTerm) patternTerm {
	either := func(m *trial, then func() bool) bool { return a.match(m, then) || b.match(m, then) }
	return patternTerm{"(" + a.sql + " | " + b.sql + ")", a.nullable || b.nullable, either}
}

func (w *world) repeated(a patternTerm) patternTerm {
	quantifier := pick(w, "*", "*", "+", "+", "{2,}", "?", "{2}", "{1,3}", "{,12}")
	if a.nullable { // the standard leaves the repetition of empty matches open to interpretation
		quantifier = pick(w, "?", "{2}")
	}
	bounds := map[string][2]int{
		"*": {0, -1}, "+": {1, -1}, "{2,}": {2, -1}, "?": {0, 1}, "{2}": {2, 2}, "{1,3}": {1, 3}, "{,12}": {0, 12},
	}[quantifier]
	reluctant := pick(w, "", "", "?")
	var from func(m *trial, n int, then func() bool) bool
	from = func(m *trial, n int, then func() bool) bool {
		more := func() bool { return n != bounds[1] && a.match(m, func() bool { return from(m, n+1, then) }) }
		done := func() bool { return n >= bounds[0] && then() }
		if reluctant != "" {
			return done() || more()
		}
		return more() || done()
	}
	match := func(m *trial, then func() bool) bool { return from(m, 0, then) }
	return patternTerm{"(" + a.sql + ")" + quantifier + reluctant, a.nullable || bounds[0] == 0, match}
}

func (w *world) patternTerm(depth int, excluded bool) patternTerm {
	part := func() patternTerm { return w.patternTerm(depth-1, excluded) }
	switch kind := w.IntN(24); {
	case depth == 0 || kind < 3:
		return variableTerm("ABC"[w.IntN(3)], excluded)
	case kind < 12:
		return w.repeated(part())
	case kind < 16:
		return part().followedBy(part())
	case kind < 21:
		return part().or(part())
	case kind == 21:
		a, b := part(), part()
		both := a.followedBy(b).or(b.followedBy(a))
		both.sql = "permute(" + a.sql + ", " + b.sql + ")"
		return both
	case kind == 22 && !excluded:
		a := w.patternTerm(depth-1, true)
		a.sql = "{- " + a.sql + " -}"
		return a
	}
	sql := pick(w, "^", "$", "()")
	return patternTerm{sql, true, func(m *trial, then func() bool) bool {
		at := m.start + len(m.labels)
		return (sql != "^" || at == 0) && (sql != "$" || at == len(m.rows)) && then()
	}}
}

// A matchOperand is an integer or NULL, which is computed when seen rows of the match are visible.
type matchOperand struct {
	sql   string
	value func(m *trial, seen int) any
}

// positions returns those of the first n rows of the match that belong to a variable, the subset U, or any.
func (m *trial) positions(variable string, n int) (list []int) {
	for i, label := range m.labels[:n] {
		if variable == "" || variable[0] == label || variable == "U." && label != 'B' {
			list = append(list, i)
		}
	}
	return list
}

func (w *world) matchOperand(semantics string) matchOperand {
	variable := pick(w, "", "A.", "B.", "C.", "U.")
	o := pick(w, w.navigation, w.navigation, w.matchAggregate)(variable, semantics)
	if semantics == "final " {
		return matchOperand{o.sql, func(m *trial, _ int) any { return o.value(m, len(m.labels)) }}
	}
	return o
}

func (w *world) navigation(variable, semantics string) matchOperand {
	end, skip, shift := pick(w, "first", "last"), pick(w, 0, 0, 0, 1, 2), pick(w, 0, 0, 0, -2, -1, 1)
	arg, isLabel := variable+"n", w.oneIn(5)
	if isLabel {
		arg = "length(replace(classifier(" + strings.TrimSuffix(variable, ".") + "), 'A', 'xyz'))"
	}
	sql := fmt.Sprintf("%s%s(%s, %d)", semantics, end, arg, skip)
	if shift < 0 {
		sql = fmt.Sprintf("prev(%s, %d)", sql, -shift)
	} else if shift > 0 {
		sql = "next(" + sql + ")"
	}
	return matchOperand{sql, func(m *trial, seen int) any {
		list := m.positions(variable, len(m.labels))
		if end == "last" {
			list = m.positions(variable, seen)
			slices.Reverse(list)
		}
		if skip >= len(list) {
			return nil
		}
		switch i := list[skip] + shift; {
		case !isLabel:
			return m.valueAt(i)
		case i < 0 || i >= len(m.labels):
			return nil
		default:
			return int64(1 + 2*bit(m.labels[i] == 'A'))
		}
	}}
}

func (m *trial) valueAt(i int) any {
	if i += m.start; i >= 0 && i < len(m.rows) {
		return m.rows[i]["n"]
	}
	return nil
}

func (w *world) matchAggregate(variable, semantics string) matchOperand {
	form := pick(w, "count(%s*)", "count(distinct %sn)", "sum(%sn)", "max(%sn)", "max_by(%sn, %[1]sid + 0 * %[1]sn)")
	return matchOperand{semantics + fmt.Sprintf(form, variable), func(m *trial, seen int) any {
		list, values, sum := m.positions(variable, seen), []int64{}, int64(0)
		for _, i := range list {
			if v, ok := m.valueAt(i).(int64); ok {
				values, sum = append(values, v), sum+v
			}
		}
		switch {
		case form == "count(%s*)":
			return int64(len(list))
		case form == "count(distinct %sn)":
			slices.Sort(values)
			return int64(len(slices.Compact(values)))
		case len(values) == 0:
			return nil
		case form == "sum(%sn)":
			return sum
		case form == "max(%sn)":
			return slices.Max(values)
		}
		return values[len(values)-1]
	}}
}

func (w *world) patternCondition() (string, func(*trial) bool) {
	if w.oneIn(4) {
		leftSQL, left := w.patternCondition()
		rightSQL, right := w.patternCondition()
		if w.oneIn(2) {
			return "(" + leftSQL + " or " + rightSQL + ")", func(m *trial) bool { return left(m) || right(m) }
		}
		return leftSQL + " and " + rightSQL, func(m *trial) bool { return left(m) && right(m) }
	}
	near := func(sql string, shift int) matchOperand {
		return matchOperand{sql, func(m *trial, seen int) any { return m.valueAt(seen - 1 + shift) }}
	}
	k := pick[int64](w, 0, 1, 3, 7, 20)
	x := pick(w, near("n", 0), near("prev(n)", -1), near("next(n, 2)", 2), w.matchOperand(""), w.matchOperand(""))
	y := pick(w, near("n", 0), matchOperand{fmt.Sprint(k), func(*trial, int) any { return k }})
	if w.oneIn(12) {
		y = matchOperand{"match_number()", func(m *trial, _ int) any { return m.number }}
	}
	op, ifNull := pick(w, "<=", "<=", ">", "<>"), !w.oneIn(3)
	return fmt.Sprintf("coalesce(%s %s %s, %t)", x.sql, op, y.sql, ifNull), func(m *trial) bool {
		a, hasA := x.value(m, len(m.labels)).(int64)
		b, hasB := y.value(m, len(m.labels)).(int64)
		if !hasA || !hasB {
			return ifNull
		}
		return op == "<=" && a <= b || op == ">" && a > b || op == "<>" && a != b
	}
}

// A patternQuery is a random statement with a row pattern.
type patternQuery struct {
	statement
	trial
	term     patternTerm
	measures []matchOperand
	output   string // "" in a window
	skip     string
	seek     string
	ahead    int // rows of a frame after the first
}

// patternStatement returns false if the statement that it has drawn is invalid, or too hard for the naive matcher.
func (w *world) patternStatement() (statement, bool) {
	const all = "all rows per match"
	q := &patternQuery{
		term:   w.patternTerm(3, false).followedBy(w.patternTerm(2, false)),
		output: pick(w, "", "", "", "one row per match", all, all+" omit empty matches", all+" with unmatched rows"),
		skip:   pick(w, "past last row", "past last row", "to next row", "to next row", pick(w, "to first B", "to last U")),
	}
	q.defines = map[byte]func(*trial) bool{}
	var defines, measures []string
	for _, label := range []byte("ABC") {
		if !strings.Contains(q.term.sql, string(label)) {
			return statement{}, false
		}
		sql, holds := w.patternCondition()
		defines, q.defines[label] = append(defines, string(label)+" as "+sql), holds
		o := w.matchOperand(pick(w, "", "running ", "final "))
		measures, q.measures = append(measures, o.sql+" as m"+string(label)), append(q.measures, o)
	}
	t := pick(w, w.small[2], w.table(60), w.table(200))
	if w.oneIn(8) { // conditions are evaluated differently after the first thousand rows
		t = w.table(2500)
	}
	head := "partition by k order by id measures " + strings.Join(measures, ", ") + ", last(id) as place"
	tail := fmt.Sprintf("pattern (%s) subset U = (A, C) define %s", q.term.sql, strings.Join(defines, ", "))
	q.sql = fmt.Sprintf("select k, seq, ma, mb, mc, place from %s match_recognize (%s, match_number() as seq %s "+
		"after match skip %s %s)", w.name(t), head, q.output, q.skip, tail)
	invalid := strings.Contains(q.output, "unmatched") && strings.Contains(tail, "{-")
	if q.output == "" {
		q.seek, q.ahead = pick(w, "initial", "seek"), pick(w, 2, 5, 15, 9999, 9999)
		q.sql = fmt.Sprintf("select k, id, ma over w, mb over w, mc over w, last_value(id) over w from %s window w as "+
			"(%s rows between current row and %d following after match skip %s %s %s)",
			w.name(t), head, q.ahead, q.skip, q.seek, tail)
		invalid = strings.ContainsAny(tail, "^$") || strings.Contains(tail, "match_number")
	}
	if invalid {
		return statement{}, false
	}
	q.keys = 6
	for _, k := range append(integers(0, 1, 2, 3), nil) {
		rows := filter(t.rows, func(r row) bool { return r["k"] == k })
		slices.SortFunc(rows, func(a, b row) int { return order(a["id"], b["id"]) })
		q.searchPartition(rows)
	}
	return q.statement, q.steps <= naiveSteps
}

func (q *patternQuery) searchPartition(rows []row) {
	q.number = 1
	resume, covered := 0, 0
	for i, r := range rows {
		q.rows, q.start, q.labels = rows, i, nil
		if q.output == "" {
			q.rows, q.start = rows[i:min(i+q.ahead+1, len(rows))], 0
		}
		offset := i - q.start
		if i < resume || !q.find() {
			if q.output == "" || strings.Contains(q.output, "unmatched") && i >= covered {
				q.want = append(q.want, []any{r["k"], when(q.output == "", r["id"]), nil, nil, nil, nil})
			}
			continue
		}
		n, allRows := len(q.labels), strings.HasPrefix(q.output, "all")
		if !allRows || n == 0 && !strings.Contains(q.output, "omit") {
			q.expect(r, n)
		}
		for j := range n {
			if allRows && !q.excluded[j] {
				q.expect(r, j+1)
			}
		}
		q.number++
		covered = max(covered, i+n)
		if n > 0 && q.skip != "to next row" {
			resume = offset + q.start + q.skipped()
		}
	}
}

func (q *patternQuery) find() bool {
	for !q.term.match(&q.trial, func() bool { return true }) {
		if q.start++; q.seek != "seek" || q.start == len(q.rows) || q.steps > naiveSteps {
			return false
		}
	}
	return true
}

// skipped returns the position in the match at which the search continues.
func (q *patternQuery) skipped() int {
	at := len(q.labels)
	switch q.skip {
	case "to first B":
		at = slices.Index(q.labels, 'B')
	case "to last U":
		at = strings.LastIndexAny(string(q.labels), "AC")
	}
	q.fails = q.fails || at <= 0
	return at
}

// expect adds an output row for the match that the search at r has found.
func (q *patternQuery) expect(r row, seen int) {
	q.steps += seen / 8
	want := []any{r["k"], q.number, nil, nil, nil, nil}
	if q.output == "" {
		want[1] = r["id"]
	}
	for i, o := range q.measures {
		want[2+i] = o.value(&q.trial, seen)
	}
	if seen > 0 {
		want[5] = q.rows[q.start+seen-1]["id"]
	}
	q.want = append(q.want, want)
}
