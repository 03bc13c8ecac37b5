package answertest

import (
	"fmt"
	"slices"
	"strings"
)

// A scope holds the current row of each table that an expression can refer to.
type scope struct {
	alias string
	row   row
	outer *scope
}

func scopes(alias string, rows []row, outer *scope) []*scope {
	return each(rows, func(r row) *scope { return &scope{alias, r, outer} })
}

// An expression is SQL together with its meaning.
type expression struct {
	sql  string
	eval func(*scope) any
}

func (e expression) String() string      { return e.sql }
func (e expression) holds(s *scope) bool { return e.eval(s) == true }

func commas[T fmt.Stringer](list []T) string { return strings.Join(each(list, T.String), ", ") }

func evalAll(list []expression, s *scope) []any {
	return each(list, func(e expression) any { return e.eval(s) })
}

func ref(alias, name string) expression {
	return expression{alias + "." + name, func(s *scope) any {
		for s.alias != alias {
			s = s.outer
		}
		return s.row[name]
	}}
}

func constant(n int) expression {
	return expression{fmt.Sprint(n), func(*scope) any { return int64(n) }}
}

// strict applies a function that is NULL for NULL.
func strict[T any](format string, e expression, f func(T) any) expression {
	return expression{fmt.Sprintf(format, e), func(s *scope) any {
		if v := e.eval(s); v != nil {
			return f(v.(T))
		}
		return nil
	}}
}

func not(e expression) expression { return strict("(not %s)", e, func(b bool) any { return !b }) }

func isNull(e expression) expression {
	return expression{fmt.Sprintf("(%s is null)", e), func(s *scope) any { return e.eval(s) == nil }}
}

func coalesce(a, b expression) expression {
	return expression{fmt.Sprintf("coalesce(%s, %s)", a, b), func(s *scope) any {
		if v := a.eval(s); v != nil {
			return v
		}
		return b.eval(s)
	}}
}

func plus(a, b expression) expression {
	return expression{fmt.Sprintf("(%s + %s)", a, b), func(s *scope) any {
		x, xOK := a.eval(s).(int64)
		y, yOK := b.eval(s).(int64)
		return when(xOK && yOK, x+y)
	}}
}

// decide is the three-valued OR of truths if decisive is true, and their AND if it is false.
func decide(decisive bool, truths ...any) any {
	if contains(truths, decisive) {
		return decisive
	}
	return when(!contains(truths, nil), !decisive)
}

func connect(a expression, op string, b expression) expression {
	return expression{fmt.Sprintf("(%s %s %s)", a, op, b), func(s *scope) any {
		return decide(op == "or", a.eval(s), b.eval(s))
	}}
}

func (w *world) operator() string { return pick(w, "=", "=", "<>", "<", "<=", ">", ">=") }

// relate applies a comparison operator. NaN is the greatest number in Hive's dialect, and unordered in Athena's.
func (w *world) relate(a any, op string, b any) any {
	switch {
	case op == "is not distinct from":
		return order(a, b) == 0
	case a == nil || b == nil:
		return nil
	case w.athena && (isNaN(a) || isNaN(b)):
		return op == "<>"
	}
	return strings.IndexByte(op, "<=>"[order(a, b)+1]) >= 0
}

func (w *world) comparison(a expression, op string, b expression) expression {
	return expression{fmt.Sprintf("(%s %s %s)", a, op, b), func(s *scope) any {
		return w.relate(a.eval(s), op, b.eval(s))
	}}
}

// integer returns a small integer that depends on a row of the table.
func (w *world) integer(alias string) expression {
	e := ref(alias, pick(w, "k", "n", "z"))
	switch w.IntN(9) {
	case 0:
		return plus(e, constant(1))
	case 1:
		return strict("(%s %% 2)", e, func(n int64) any { return n % 2 })
	case 2:
		return coalesce(e, constant(0))
	}
	return e
}

// condition returns a condition on a row of the table.
func (w *world) condition(alias string) expression {
	switch w.IntN(9) {
	case 0:
		return connect(w.condition(alias), pick(w, "and", "or"), w.condition(alias))
	case 1:
		return not(w.condition(alias))
	case 2:
		return isNull(ref(alias, pick(w, columns...).name))
	case 3:
		return ref(alias, "c")
	case 4, 5:
		return w.comparison(ref(alias, pick(w, "d", "d", "big", "m", "id")), w.operator(), constant(w.IntN(3)))
	}
	return w.comparison(w.integer(alias), w.operator(), constant(w.IntN(4)))
}

type sortKey struct {
	expression
	descending, nullsFirst bool
	suffix                 string
}

func (k sortKey) String() string { return k.sql + k.suffix }

func (w *world) sortKey(e expression) sortKey {
	direction, nulls := pick(w, "", " desc"), pick(w, "", "", " nulls first", " nulls last")
	k := sortKey{e, direction != "", nulls == " nulls first", direction + nulls}
	if nulls == "" {
		k.nullsFirst = k.descending && !w.athena
	}
	return k
}

func (k sortKey) order(a, b any) int {
	reversed := k.descending
	if a == nil || b == nil {
		reversed = k.nullsFirst
	}
	if reversed {
		return order(b, a)
	}
	return order(a, b)
}

type ordering []sortKey

func (o ordering) order(a, b *scope) int {
	for _, k := range o {
		if c := k.order(k.eval(a), k.eval(b)); c != 0 {
			return c
		}
	}
	return 0
}

func (o ordering) sort(rows []*scope) []*scope {
	return slices.SortedStableFunc(slices.Values(rows), o.order)
}

// totalOrder returns an order of the table's rows that has no ties.
func (w *world) totalOrder(alias string) ordering {
	o := ordering{w.sortKey(ref(alias, pick(w, "n", "s", "d", "big"))), w.sortKey(ref(alias, "id"))}
	return o[w.IntN(2):]
}
