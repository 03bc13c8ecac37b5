package answertest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestGuardedExpressions(t *testing.T) { compare(t, (*world).guarded) }

// TestHazardsFail shows that TestGuardedExpressions would notice an expression that runs on a malformed row.
func TestHazardsFail(t *testing.T) {
	for _, dialect := range []string{"hive", "athena"} {
		t.Run(dialect, func(t *testing.T) {
			w := newWorld(t, 0, dialect)
			for _, h := range filter(w.hazards(), func(h hazard) bool { return !h.lenient }) {
				sql := fmt.Sprintf("select %s from %s", h.of(h.column), w.name(w.table(100)))
				if err := w.check(statement{sql: sql, fails: true}); err != nil {
					t.Errorf("%s: %v", sql, err)
				}
			}
		})
	}
}

// A hazard computes z from a column, written as @, and fails if z is 0.
type hazard struct {
	column, sql string
	lenient     bool // it returns NULL instead of failing
}

func (h hazard) of(operand string) string { return strings.ReplaceAll(h.sql, "@", operand) }

func (w *world) hazards() []hazard {
	list := []hazard{
		{"digits", "cast(@ as integer)", !w.athena},
		{"z", "cast(60 / (60 / @) as integer)", !w.athena},
		{"z", "(@ + 60 % @)", !w.athena},
		{"pair", w.spelled("cast(split(@, '-')[1] as int)", "try_cast(split(@, '-')[2] as integer)"), !w.athena},
		{"stamp", "day(cast(@ as date))", !w.athena},
	}
	if w.athena {
		return append(list,
			hazard{column: "z", sql: "array[1, 2, 3, 4, 5][@]"},
			hazard{column: "doc", sql: "try_cast(json_extract_scalar(json_parse(@), '$[0]') as integer)"},
			hazard{column: "stamp", sql: "day(date_parse(@, '%Y-%m-%d'))"})
	}
	return append(list,
		hazard{column: "z", sql: "if(assert_true(coalesce(@, 1) > 0) is null, @, 0)"},
		hazard{column: "z", sql: "(@ + 0 * size(sequence(1, 5, @)))"},
		hazard{column: "digits", sql: "if(assert_true(coalesce(@, '') <> 'bad') is null, cast(@ as int), 0)"})
}

// guards are true if z is positive. Their costs differ, because cheap conditions tend to be evaluated first.
var guards = []string{
	"z <> 0",
	"z in (1, 2, 3, 4, 5)",
	"digits <> 'bad'",
	"doc like '[%'",
	"length(stamp) = 10",
	"regexp_like(lower(pair), '^a-[0-9]+$')",
	"try_cast(digits as integer) is not null",
	"(z = 1 or digits between '2' and '5')",
	"case when z = 0 then false else pair is not null end",
}

// protections are queries for id, k and {x} of those rows of {t} in which z is positive. {x} and {hazard} depend on
// the column t.{c}. {u} is a copy of {t}, and {n} is the number of the rows.
var protections = []string{
	"select id, k, {x} from {t} t where {guard}",
	"select id, k, {x} from {t} t where id >= 0 and {guard}",
	"select id, k, {x} from {t} t where {guard} and {hazard} > 0",
	"select id, k, {x} from {t} t where {hazard} > 0 and {guard}",
	"select id, k, {x} from {t} t where not ({bad} or {hazard} < 0)",
	"select id, k, {x} from {t} t where ({guard} and {hazard} > 2) or (z > 0 and {hazard} <= 2)",
	"select id, k, {x} from {t} t where {guard} and {hazard} in (select z from {u})",
	"select id, k, {x} from {t} t where {guard} and exists (select 1 from {u} u where u.z >= {hazard})",
	"select id, k, {x} from {t} t where {hazard} > 0 and id in (select id from {u} where {guard})",
	"select id, k, {x} from {t} t join (select id as good from {u} where {guard}) u on id = good where {hazard} > 0",
	"select id, k, {x} from {t} t join (select distinct z as other from {u}) u on {hazard} = other where {guard}",
	"select id, k, {x} from {t} t group by id, k, t.{c} having {hazard} > 0 and count_if({guard}) > 0",
	"select id, k, {x} from {t} t where {hazard} > 0 and id not in (select id from {u} where {bad})",
	"select id, k, {x} from {t} t where {hazard} > 0 and (select count(*) from {u} u where u.id = t.id and {guard}) > 0",
	"select id, k, {x} from {t} t left join (select id b from {u} where {bad}) u on id = b where {hazard} > 0 and b is null",
	"select id, k, {x} from (select id b from {u} where {bad}) u right join {t} t on id = b where {hazard} > 0 and b is null",
	"select id, k, {x} from (select *, min(z) over (partition by {c}) low from {t}) t where {hazard} > 0 and low > 0",
	"select distinct id, k, {x} from {t} t where {guard}",
	"select id, k, {x} from (select * from {t} where {guard}) t where id >= 0",
	"select id, k, {x} from (select *, {guard} as ok from {t}) t where ok",
	"select id, k, {x} from {t} t where {guard} group by id, k, t.{c}",
	"select id, k, {x} from {t} t group by id, k, t.{c} having count_if({guard}) > 0",
	"select id, k, {x} from (select id, k, max({c}) as {c} from {t} u group by id, k having sum(u.z) <> 0) t",
	"select id, k, {x} from {t} t qualify min(z) over (partition by {c}) > 0",
	"select id, k, {x} from (select *, row_number() over (order by z desc nulls last) as r from {t}) t where r <= {n}",
	"select id, k, {x} from (select * from {t} order by z desc nulls last limit {n}) t",
	"select id, k, {x} from {t} t join (select id as other from {u}) u on id = other and {guard}",
	"select id, k, {x} from {t} t join (select id as good from {u} where {guard}) u on id = good",
	"select id, k, {x} from (select distinct {c} as good from {u} where {guard}) u join {t} t on {c} = good",
	"select id, k, {x} from (select * from {t} where {guard}) t join (select distinct {c} from {u}) u on t.{c} = u.{c}",
	"select t.id, t.k, {x} from {t} t join {u} u on t.id = u.id and t.z + u.z > 0",
	"select id, k, {x} from {t} t left join (select id as good from {u} where {guard}) u on id = good where good >= 0",
	"select id, k, {x} from {t} t left semi join (select id as good from {u} where {guard}) u on id = good",
	"select id, k, {x} from {t} t where {c} in (select {c} from {u} where {guard})",
	"select id, k, {x} from {t} t where exists (select 1 from {u} u where u.id = t.id and {guard})",
	"select id, k, {x} from {t} t where (select count(*) from {u} u where u.id = t.id and {guard}) > 0",
	"select id, k, {x} from {t} t where z > (select count(*) from {u} where id < 0)",
	"select id, k, {x} from {t} t where id not in (select id from {u} where {bad})",
	"select id, k, {x} from {t} t where not exists (select 1 from {u} u where u.id = t.id and {bad})",
	"select id, k, {x} from {t} t left join (select id as bad from {u} where {bad}) u on id = bad where bad is null",
	"select id, k, {x} from (select id, k, {c} from {t} except select id, k, {c} from {u} where {bad}) t",
	"select id, k, {x} from (select id, k, {c} from {t} where {guard} except select id, k, {c} from {u} where {bad}) t",
	"select id, k, {x} from (select id, k, {c} from {t} intersect select id, k, {c} from {u} where {guard}) t",
	"select id, k, {x} from {t} t where id < 5 and {guard} union all select id, k, {x} from {u} t where {guard} and id > 4",
}

// conditionals are {x} if z is positive, and otherwise NULL.
var conditionals = []string{
	"case when {guard} then {x} end",
	"case when {bad} then null when {x} > 2 then {x} else {x} end",
	"if({guard}, {x}, null)",
	"if({guard} and {x} > 0, z, null)",
	"if({bad} or {x} < 0, null, z)",
	"max({x}) filter (where {guard}) over (partition by id)",
	"nullif(coalesce(if({bad}, -1, null), {x}), -1)",
}

// cleaning returns a query for id, k and v, and its rows. v is the result of the hazard if applied is true, and
// otherwise its column. In the rows, it is z either way.
func (w *world) cleaning(h hazard, applied bool) (string, []row) {
	x := "t." + h.column
	risky := h.of(x)
	if applied {
		x = risky
	}
	t, guard := pick(w, w.small[1:]...), pick(w, guards...)
	rows := each(t.rows, func(r row) row {
		return row{"id": r["id"], "k": r["k"], "v": when(r["z"] != int64(0), r["z"])}
	})
	var sql string
	switch {
	case applied && w.oneIn(7):
		sql = "select id, k, " + pick(w, conditionals...) + " as v from {t} t"
	case applied && w.oneIn(20):
		sql = "select id, k, sum(" + pick(w, "", "distinct ") + "{x}) filter (where {guard}) as v from {t} t group by id, k"
	default:
		sql = strings.ReplaceAll(pick(w, protections...), "{x}", "{x} as v")
		rows = slices.DeleteFunc(rows, func(r row) bool { return r["v"] == nil })
	}
	return strings.NewReplacer("{t}", w.name(t), "{u}", w.name(t), "{c}", h.column, "{x}", x, "{hazard}", risky,
		"{n}", fmt.Sprint(len(rows)), "{guard}", guard, "{bad}", "not coalesce("+guard+", false)").Replace(sql), rows
}

// guarded returns a query in which a hazard is applied only to rows that an inner query has cleaned.
func (w *world) guarded() statement {
	h, inside := pick(w, w.hazards()...), !w.oneIn(3)
	sql, rows := w.cleaning(h, inside)
	name, with, view := "cleaned", "", ""
	switch w.IntN(6) {
	case 0:
		view = sql
	case 1, 2:
		name = "(" + sql + ")"
	case 3:
		with = "with step as (" + sql + "), cleaned as (select * from step where id >= 0) "
	default:
		with = "with cleaned as (" + sql + ") "
	}
	s := w.consumer(func(alias string) (relation, expression) {
		from := relation{name + " " + alias, func(outer *scope) []*scope { return scopes(alias, rows, outer) }}
		v := ref(alias, "v")
		if !inside {
			v.sql = h.of(v.sql)
		}
		return from, v
	})
	s.sql, s.view = with+s.sql, view
	return s
}

// consumer returns a query that filters or joins the cleaned rows by the value of the hazard. use returns these two.
func (w *world) consumer(use func(alias string) (relation, expression)) statement {
	test := func(v expression) expression {
		e := w.comparison(v, w.operator(), constant(1+w.IntN(4)))
		listed := strict("(%s in (1, 3))", v, func(n int64) any { return n == 1 || n == 3 })
		return pick(w, e, e, listed, not(isNull(v)), connect(e, "or", listed))
	}
	a, av := use("a")
	b, bv := use("b")
	aID, bID, oID := ref("a", "id"), ref("b", "id"), ref("o", "id")
	kind := pick(w, "join", "join", "left join")
	byValue := w.comparison(av, pick(w, "=", w.operator()), ref("o", "z"))
	switch w.IntN(10) {
	case 0:
		other := w.comparison(ref("a", "k"), w.operator(), constant(1))
		return a.where(connect(test(av), pick(w, "and", "or"), other)).selecting(aID)
	case 1:
		return a.join(kind, w.scan("o"), "o", byValue).where(test(ref("o", "z"))).selecting(aID, oID)
	case 2:
		return w.scan("o").join(kind, a, "a", connect(byValue, "and", test(av))).selecting(oID, aID)
	case 3:
		on := pick(w, w.comparison(aID, "=", bID), w.comparison(av, "=", bv))
		return a.join(kind, b, "b", connect(on, "and", test(bv))).where(test(av)).selecting(aID, bID, av)
	case 4:
		s, more := a.where(test(av)).selecting(aID, av), b.where(test(bv)).selecting(bID, bv)
		s.sql += " union all " + more.sql
		s.want = append(s.want, more.want...)
		return s
	case 5:
		q := a.where(connect(byValue, "and", test(av)))
		exists := expression{"exists (select 1 from " + q.sql + ")", func(s *scope) any { return len(q.rows(s)) > 0 }}
		return w.scan("o").where(pick(w, exists, not(exists))).selecting(oID)
	case 6:
		return w.combined(w.projected(a, av), w.projected(b.where(test(bv)), bv)).as("g").
			where(test(ref("g", "v"))).selecting(ref("g", "v"))
	case 7:
		return w.projected(a, av).as("g").where(test(ref("g", "v"))).selecting(ref("g", "v"))
	}
	return a.where(test(av)).selecting(aID, av)
}
