package answertest

import (
	"fmt"
	"slices"
	"testing"
)

func TestCorrelatedSubqueries(t *testing.T) { compare(t, (*world).correlated) }

// A relation is a FROM clause, or a query with the one column v. Its rows depend on those of the enclosing queries.
type relation struct {
	sql  string
	rows func(outer *scope) []*scope
}

func (r relation) String() string { return r.sql }

func (r relation) values(outer *scope) []any {
	return each(r.rows(outer), func(s *scope) any { return s.row["v"] })
}

func queryOf(sql string, values func(outer *scope) []any) relation {
	return relation{sql, func(outer *scope) []*scope {
		return each(values(outer), func(v any) *scope { return &scope{row: row{"v": v}} })
	}}
}

// as makes a FROM clause of a query.
func (r relation) as(alias string) relation {
	return relation{fmt.Sprintf("(%s) %s", r, alias), func(outer *scope) []*scope {
		return each(r.rows(outer), func(s *scope) *scope { return &scope{alias, s.row, outer} })
	}}
}

func (r relation) where(condition expression) relation {
	return relation{fmt.Sprintf("%s where %s", r, condition), func(outer *scope) []*scope {
		return filter(r.rows(outer), condition.holds)
	}}
}

// join joins a relation that has the given alias. kind is "join" or "left join".
func (r relation) join(kind string, right relation, alias string, on expression) relation {
	return relation{fmt.Sprintf("%s %s %s on %s", r, kind, right, on), func(outer *scope) (rows []*scope) {
		for _, left := range r.rows(outer) {
			found := filter(right.rows(left), on.holds)
			if found == nil && kind == "left join" {
				found = []*scope{{alias, nil, left}}
			}
			rows = append(rows, found...)
		}
		return rows
	}}
}

func (r relation) selecting(list ...expression) statement {
	want := each(r.rows(nil), func(s *scope) []any { return evalAll(list, s) })
	return statement{sql: fmt.Sprintf("select %s from %s", commas(list), r), want: want, keys: len(list)}
}

func (w *world) alias() string {
	w.aliases++
	return fmt.Sprint("t", w.aliases)
}

func (w *world) scan(alias string) relation {
	t := pick(w, w.small...)
	return relation{w.name(t) + " " + alias, func(outer *scope) []*scope { return scopes(alias, t.rows, outer) }}
}

func (w *world) correlated() statement {
	w.aliases = 0
	from, id, outer := w.scan("o"), ref("o", "id"), []string{"o"}
	switch w.IntN(10) {
	case 0, 1:
		return from.where(w.predicate(outer)).selecting(id)
	case 2:
		other := pick(w, w.condition("o"), w.predicate(outer))
		return from.where(connect(w.predicate(outer), pick(w, "and", "or"), other)).selecting(id)
	case 3, 4:
		return from.selecting(id, w.predicate(outer))
	case 5, 6: // Without id, equal outer rows have to stay apart.
		return from.selecting(pick(w, id, ref("o", "k")), w.scalar(outer))
	case 7:
		q := w.subquery(outer)
		s := from.selecting(id, onlyValue(q))
		s.fails = slices.ContainsFunc(from.rows(nil), func(o *scope) bool { return len(q.rows(o)) > 1 })
		return s
	}
	lateral, v := w.subquery(outer).as("l"), ref("l", "v")
	lateral.sql = "lateral " + lateral.sql
	always := expression{"true", func(*scope) any { return true }}
	on := pick(w, always, w.comparison(v, w.operator(), w.integer("o")))
	return from.join(pick(w, "join", "left join"), lateral, "l", on).selecting(id, v)
}

// predicate returns a condition with a subquery. outer has the aliases of the enclosing queries, the innermost last.
func (w *world) predicate(outer []string) expression {
	x, op := w.integer(outer[len(outer)-1]), w.operator()
	if w.oneIn(5) {
		return w.comparison(x, op, w.scalar(outer))
	}
	q := w.subquery(outer)
	quantified := func(words, op string, some bool) expression {
		return expression{fmt.Sprintf("(%s %s (%s))", x, words, q), func(s *scope) any {
			return decide(some, each(q.values(s), func(v any) any { return w.relate(x.eval(s), op, v) })...)
		}}
	}
	exists := expression{fmt.Sprintf("exists (%s)", q), func(s *scope) any { return len(q.rows(s)) > 0 }}
	e := pick(w, exists, not(exists), quantified("in", "=", true), quantified("not in", "<>", false),
		quantified(op+" any", op, true), quantified(op+" all", op, false))
	return pick(w, e, e, e, not(e))
}

func onlyValue(q relation) expression {
	return expression{"(" + q.sql + ")", func(s *scope) any { return append(q.values(s), nil)[0] }}
}

// scalar returns a subquery of at most one row.
func (w *world) scalar(outer []string) expression {
	from, v, _ := w.dependent(outer)
	if w.oneIn(4) {
		return onlyValue(w.limited(from, v, 1))
	}
	return onlyValue(w.aggregated(from, v, nil, outer))
}

// correlation returns a condition that relates the rows of a table to those of the enclosing queries.
func (w *world) correlation(alias string, outer []string) expression {
	other, op := pick(w, outer...), pick(w, "=", w.operator(), w.operator())
	if w.oneIn(12) {
		op = "is not distinct from"
	}
	switch w.IntN(8) {
	case 0, 1:
		more := pick(w, w.correlation(alias, outer), w.condition(alias), w.condition(other))
		return connect(w.correlation(alias, outer), pick(w, "and", "and", "or"), more)
	case 2, 3:
		name := pick(w, "s", "d", "big", "dt", "m", "id")
		return w.comparison(ref(alias, name), op, ref(other, name))
	}
	return w.comparison(w.integer(alias), op, w.integer(other))
}

// dependent returns a correlated FROM clause, with an integer to select from it and one to group it by.
func (w *world) dependent(outer []string) (from relation, v, key expression) {
	alias := w.alias()
	mayNest := w.aliases < 4
	if mayNest && w.oneIn(3) {
		from, v = w.subquery(outer).as(alias), ref(alias, "v")
		if w.oneIn(4) {
			from = from.where(w.comparison(v, w.operator(), pick(w, constant(1), w.integer(pick(w, outer...)))))
		}
		return from, v, v
	}
	from, v, key = w.scan(alias), w.integer(alias), w.integer(alias)
	condition := w.correlation(alias, outer)
	switch n := w.IntN(10); {
	case n == 0 && len(outer) == 1:
		condition = connect(condition, "and", w.predicate([]string{outer[0], alias}))
	case n == 1 && len(outer) == 1:
		right := w.alias()
		on := w.comparison(ref(alias, "k"), "=", w.integer(right))
		on = pick(w, on, connect(on, "and", w.correlation(right, outer)))
		from, v = from.join(pick(w, "join", "left join"), w.scan(right), right, on), w.integer(right)
	case n == 2:
		v = pick(w, plus, coalesce)(v, w.integer(pick(w, outer...)))
	}
	return from.where(condition), v, key
}

func (w *world) subquery(outer []string) relation {
	if w.oneIn(12) {
		return w.combined(w.subquery(outer), w.subquery(outer))
	}
	from, v, key := w.dependent(outer)
	switch w.IntN(8) {
	case 0:
		return w.aggregated(from, v, nil, outer)
	case 1, 2:
		return w.aggregated(from, v, &key, outer)
	case 3:
		return w.limited(from, v, w.IntN(4))
	case 4:
		return queryOf(fmt.Sprintf("select count(%s) over (partition by %s) as v from %s", v, key, from),
			func(s *scope) (values []any) {
				for _, group := range groupBy(from.rows(s), key.eval) {
					n := len(filter(each(group, v.eval), notNull))
					values = append(values, slices.Repeat(integers(int64(n)), len(group))...)
				}
				return values
			})
	}
	return w.projected(from, v)
}

// quantifier returns DISTINCT or nothing, and its effect.
func (w *world) quantifier() (string, func([]any) []any) {
	if w.IntN(5) < 2 {
		return "distinct ", distinct
	}
	return "", slices.Clone
}

func (w *world) projected(from relation, v expression) relation {
	word, apply := w.quantifier()
	return queryOf(fmt.Sprintf("select %s%s as v from %s", word, v, from), func(s *scope) []any {
		return apply(each(from.rows(s), v.eval))
	})
}

func (w *world) limited(from relation, v expression, limit int) relation {
	q, key, offset := w.projected(from, v), w.sortKey(constant(1)), pick(w, 0, 0, 1)
	clause := fmt.Sprint("limit ", limit)
	if offset > 0 {
		clause = w.spelled(clause+" offset 1", "offset 1 "+clause)
	}
	return queryOf(fmt.Sprintf("%s order by %s %s", q, key, clause), func(s *scope) []any {
		values := slices.SortedFunc(slices.Values(q.values(s)), key.order)
		return values[min(offset, len(values)):min(offset+limit, len(values))]
	})
}

// integerAggregate returns an aggregate of v. Its scope must have the rows of the group in the column "group".
func (w *world) integerAggregate(v expression) expression {
	name := pick(w, "count", "sum", "min", "max")
	word, apply := w.quantifier()
	if w.oneIn(4) {
		name, word, apply, v = "count", "", slices.Clone, expression{"*", constant(1).eval}
	}
	of := map[string]func(input) any{"count": count, "sum": sum, "min": best, "max": best}[name]
	return expression{fmt.Sprintf("%s(%s%s)", name, word, v), func(s *scope) any {
		values := apply(each(s.row["group"].([]*scope), v.eval))
		return of(input{world: w, name: name, ordered: true, rows: each(values, func(v any) []any { return []any{v} })})
	}}
}

// aggregated aggregates v for each key, or for all rows if key is nil.
func (w *world) aggregated(from relation, v expression, key *expression, outer []string) relation {
	operand := func() expression { return pick(w, constant(w.IntN(3)), w.integer(pick(w, outer...))) }
	result := w.integerAggregate(v)
	if w.oneIn(4) {
		result = pick(w, plus, coalesce)(result, operand())
	}
	word, apply := w.quantifier()
	sql := fmt.Sprintf("select %s%s as v from %s", word, result, from)
	if key != nil {
		sql += " group by " + key.sql
	}
	keep := func(*scope) bool { return true }
	if w.oneIn(3) {
		having := w.comparison(w.integerAggregate(v), w.operator(), operand())
		sql += " having " + having.sql
		keep = having.holds
	}
	return queryOf(sql, func(s *scope) []any {
		groups := [][]*scope{from.rows(s)}
		if key != nil {
			groups = groupBy(groups[0], key.eval)
		}
		rows := each(groups, func(group []*scope) row { return row{"group": group} })
		return apply(each(filter(scopes("", rows, s), keep), result.eval))
	})
}

func (w *world) combined(a, b relation) relation {
	op := pick(w, "union all", "union", "intersect", "except")
	sql := fmt.Sprintf("select v from %s %s select v from %s", a.as(w.alias()), op, b.as(w.alias()))
	return queryOf(sql, func(s *scope) []any {
		left, right := a.values(s), b.values(s)
		switch op {
		case "union all":
			return append(left, right...)
		case "union":
			return distinct(append(left, right...))
		}
		return filter(distinct(left), func(v any) bool { return contains(right, v) == (op == "intersect") })
	})
}
