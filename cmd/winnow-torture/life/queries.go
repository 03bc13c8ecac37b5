package life

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// recipe holds the random seeds from which a query is built. Queries with the same shape seed read the same columns in the same way.
type recipe struct {
	shape   uint64 // columns, operators and clauses
	values  uint64 // literals
	window  uint64 // range of time
	session uint64 // user and settings
}

const recipesPerTable = 4

func (g *Generator) newRecipe() recipe {
	return recipe{g.Uint64(), g.Uint64(), g.Uint64(), g.Uint64()}
}

// query returns a query on the current table. It is either a new query or a recent one, often with one part changed.
func (g *Generator) query() Query {
	t := g.table
	if len(t.recipes) < recipesPerTable {
		t.recipes = append(t.recipes, g.newRecipe())
	}
	r := &t.recipes[g.IntN(len(t.recipes))]
	switch g.IntN(12) {
	case 0:
		*r = g.newRecipe()
	case 1, 2, 3:
		r.values = g.Uint64()
	case 4, 5:
		r.window = g.Uint64()
	case 6, 7:
		once := *r
		once.session = g.Uint64()
		return g.build(once)
	}
	return g.build(*r)
}

// draft is a query under construction. The random choices for its shape are independent of those for its literals and its time range.
type draft struct {
	*table
	shape, values, window dice
	partial               bool
}

func (g *Generator) build(r recipe) Query {
	d := &draft{table: g.table, shape: newDice(r.shape), values: newDice(r.values), window: newDice(r.window)}
	q := newSession(newDice(r.session))
	q.Settings = append(q.Settings, "set winnow.split.bytes="+pick(d.shape, "1500", "6000", "20000", "33554432", "33554432"))
	from := d.name
	if d.shape.oneIn(30) && (d.format == csv || d.format == jsonLines) { // their files name the columns; inferring them takes as long as 20 steps
		from, q.User = "'"+d.folder+"'", Admin
	}
	q.SQL, q.Ordered = d.statement(from, pick(d.shape, g.tables...).name)
	q.Partial = d.partial
	// Each dialect has its own quotes for identifiers.
	if slices.Contains(q.Settings, athena) {
		q.SQL = strings.ReplaceAll(q.SQL, "`", `"`)
	}
	return q
}

const athena = "set winnow.dialect=athena"

func newSession(d dice) Query {
	q := Query{User: Admin}
	if d.oneIn(4) {
		q.User = pick(d, limitedUsers[:]...)
	}
	for _, s := range []struct {
		oneIn int
		text  string
	}{
		{4, "set time zone '" + pick(d, "Europe/Berlin", "America/Los_Angeles", "Asia/Kolkata") + "'"},
		{4, "set winnow.on_bad_file=" + pick(d, "skip", "salvage")},
		{6, "set hive.query.results.cache.nontransactional.tables.enabled=false"},
		{12, "set hive.lazysimple.extended_boolean_literal=true"},
		{12, "set hive.default.nulls.last=false"},
		{20, Strict},
		{40, CacheOff},
		{6, athena},
	} {
		if d.oneIn(s.oneIn) {
			q.Settings = append(q.Settings, s.text)
		}
	}
	return q
}

// Strict is the setting for strict mode.
const Strict = "set winnow.strict=true"

// CacheOff is the setting of a query that must not use the cache.
const CacheOff = "set winnow.cache=false"

// statement returns a query with a deterministic set of rows, and reports whether their order is deterministic too.
func (d *draft) statement(from, other string) (sql string, ordered bool) {
	where := d.where()
	switch d.shape.IntN(20) {
	case 0, 1:
		return fmt.Sprintf("select count(*) from %s%s", from, where), false
	case 2, 3:
		return fmt.Sprintf("select %s from %s%s", d.list(d.aggregate), from, where), false
	case 4, 5, 6:
		return fmt.Sprintf("select %s, %s from %s%s group by 1", d.key(), d.list(d.aggregate), from, where), false
	case 7:
		return fmt.Sprintf("select distinct %s from %s%s", d.list(d.key), from, where), false
	case 8, 9:
		d.partial = true
		first := pick(d.shape, "ts", "ts", "n", "f", "id", "price", d.key())
		return fmt.Sprintf("select %s as a, %s as b from %s%s order by a %s, b limit %d", first, d.key(), from, where,
			pick(d.shape, "desc", "asc", "desc nulls first", "asc nulls first", "desc nulls last"), pick(d.values, 1, 3, 3, 20)), true
	case 10:
		d.partial = true
		return fmt.Sprintf("select count(*) from (select %s as a from %s%s limit %d) s", d.key(), from, where, pick(d.values, 1, 7, 100)), false
	case 11:
		d.partial = true
		key := pick(d.shape, "id", "id", "n", "ts", "f")
		return fmt.Sprintf("select count(*), count(b.k), min(a.status) from %s a %s (select %s as k from %s where n = %d) b on a.%[3]s = b.k", from,
			pick(d.shape, "join", "join", "left join", "right join"), key, other, d.values.IntN(20*hours)), false
	case 12:
		d.partial = true
		key := pick(d.shape, "id", "n", "status")
		return fmt.Sprintf("select %s from %s where %s %s (select %[3]s from %[2]s where %[5]s)", d.list(d.aggregate), from, key, pick(d.shape, "in", "in", "not in"), d.term()), false
	case 13:
		return fmt.Sprintf("select * from %s%s", from, where), false
	case 14, 15, 16, 17: // a dashboard, whose tasks return little
		return fmt.Sprintf("select %s, %s from %s where %s group by 1", pick(d.shape, "status", "ok", "hour(ts)"), d.aggregate(), from, d.timeRange()), false
	}
	return fmt.Sprintf("select %s from %s%s", d.list(d.output), from, where), false
}

func (d *draft) list(item func() string) string {
	items := []string{item()}
	for len(items) < 3 && d.shape.oneIn(2) {
		items = append(items, item())
	}
	return strings.Join(items, ", ")
}

// key returns an expression that can be grouped and sorted.
func (d *draft) key() string {
	keys := []string{"status", "status", "status", "ok", "id", "n", "f", "price", "msg", "ts", "n % 3", "hour(ts)", "date_trunc('hour', ts)", "cast(ts as date)",
		"from_unixtime(epoch - epoch % 3600)", "length(msg)", "`$path`"}
	if d.hourly {
		keys = append(keys, "dt", "hr", "hr")
	}
	if d.format.nests() {
		keys = append(keys, "req.host", "req.size", "element_at(attrs, 'k')", "element_at(attrs, 'j')", "cardinality(tags)")
	}
	return pick(d.shape, keys...)
}

func (d *draft) output() string {
	switch {
	case d.shape.oneIn(5):
		return pick(d.shape, "`$raw`", "`$raw`", "`$file_size`", "`$file_modified_time`", "block__offset__inside__file")
	case d.shape.oneIn(3) && d.format.nests():
		return pick(d.shape, "req", "tags", "attrs")
	}
	return d.key()
}

// aggregate returns an aggregate whose value does not depend on the order of rows. The sums of fractions are exact.
func (d *draft) aggregate() string {
	if d.shape.oneIn(2) {
		return fmt.Sprintf(pick(d.shape, "min(%s)", "max(%s)", "count(%s)", "count(distinct %s)"), d.key())
	}
	return pick(d.shape, "count(*)", "count(*)", "sum(n % 1000)", "sum(floor(f * 4) % 64)", "avg(status % 1000)", "sum(cast(price as decimal(20,2)))", "count_if(status = 200)")
}

func (d *draft) where() string {
	var terms []string
	if d.shape.oneIn(3) {
		terms = append(terms, d.timeRange())
	}
	if !d.shape.oneIn(3) {
		terms = append(terms, d.condition(2))
	}
	if terms == nil {
		return ""
	}
	return " where " + strings.Join(terms, " and ")
}

func (d *draft) condition(depth int) string {
	if depth == 0 {
		return d.term()
	}
	switch d.shape.IntN(8) {
	case 0:
		return "(" + d.condition(depth-1) + " or " + d.condition(depth-1) + ")"
	case 1:
		return "(" + d.condition(depth-1) + " and " + d.condition(depth-1) + ")"
	case 2:
		return "not (" + d.condition(depth-1) + ")"
	}
	return d.term()
}

// instant returns a random time within the period that the archive covers, often the time at which a file begins.
func instant(d dice) time.Time {
	return timeOf(d.IntN(hours + 1)).Add(pick(d, 0, 0, 0, time.Second, -time.Second, 30*time.Minute))
}

// timeRange returns a SQL condition that selects a range of time. The start of the range is chosen by d.window.
func (d *draft) timeRange() string {
	from := instant(d.window)
	to := from.Add(time.Duration(pick(d.shape, 1, 3, 5, 24)) * time.Hour)
	if d.hourly && d.shape.oneIn(4) {
		return fmt.Sprintf("(dt > '%s' or dt = '%[1]s' and hr >= %d)", from.Format(time.DateOnly), from.Hour())
	}
	if d.shape.oneIn(6) {
		return fmt.Sprintf("epoch between %d and %d", from.Unix(), to.Unix())
	}
	return fmt.Sprintf("%s >= timestamp '%s' and %[1]s < timestamp '%[3]s'", d.timeExpression(), from.Format(time.DateTime), to.Format(time.DateTime))
}

func (d *draft) timeExpression() string {
	return pick(d.shape, "ts", "ts", "ts", "ts", "ts", "date_trunc('hour', ts)", "ts + interval '90' minute", "cast(ts as date)", "cast(from_unixtime(epoch) as timestamp)",
		"from_utc_timestamp(ts, 'Europe/Berlin')", "to_utc_timestamp(ts, 'Europe/Berlin')", "cast(ts as timestamp)")
}

// operand returns a SQL expression and a function that generates random literals to compare it with.
func (d *draft) operand() (string, func() string) {
	v := d.values
	switch n := d.shape.IntN(14); {
	case n < 3:
		return pick(d.shape, "id", "id", "id", "lower(id)"), func() string {
			return "'" + pick(v, idOf(v.IntN(ids)), idOf(v.IntN(ids)), "r0001", "", "r00", "zz") + "'"
		}
	case n < 6:
		return pick(d.shape, "n", "n", "n", "n + 1", "-n", "cast(n as double)", "n / 2"), func() string {
			return fmt.Sprint(v.IntN(20*hours), pick(v, "", "", "", "", ".5", ".0", "e0"))
		}
	case n < 8:
		return "status", func() string { return fmt.Sprint(pick(v, 200, 404, 500+v.IntN(hours), 500+v.IntN(hours))) }
	case n == 8:
		return "f", func() string {
			return pick(v, fmt.Sprint(float64(v.IntN(8*hours))/4), fmt.Sprint(v.IntN(2*hours)), "0", "1e30", "cast('NaN' as double)")
		}
	case n == 9:
		return "price", func() string { return fmt.Sprintf("%d.%s", v.IntN(hours), pick(v, "5", "50", "05", "005")) }
	case n == 10 && d.format.nests():
		return "req.size", func() string { return fmt.Sprint(v.IntN(10 * hours)) }
	case n == 11 && d.format.nests():
		return pick(d.shape, "req.host", "element_at(attrs, 'j')"), func() string { return fmt.Sprintf("'%s%d'", pick(v, "h", ""), v.IntN(hours)) }
	}
	prefix := pick(d.shape, "timestamp ", "timestamp ", "")
	return d.timeExpression(), func() string { return prefix + "'" + instant(v).Format(time.DateTime) + "'" }
}

func (d *draft) term() string {
	v := d.values
	word := pick(v, pick(v, words[:]...), pick(v, rareWords[:]...), pick(v, rareWords[:]...), idOf(v.IntN(ids)))
	operand, literal := d.operand()
	switch d.shape.IntN(20) {
	case 0, 1, 2, 3:
		return operand + " = " + literal()
	case 4, 5:
		return fmt.Sprintf("%s %s (%s, %s)", operand, pick(d.shape, "in", "in", "not in"), literal(), pick(v, literal(), literal(), "null"))
	case 6:
		return fmt.Sprintf("%s between %s and %s", operand, literal(), literal())
	case 7, 8:
		return pick(d.shape, operand, "ok", "msg") + pick(d.shape, " is null", " is not null")
	case 9, 10:
		return fmt.Sprintf("search(%s, '%s%s')", pick(d.shape, "msg", "`$raw`"), word, pick(v, "", "", " again", " error"))
	case 11, 12:
		return fmt.Sprintf("%s like '%s'", pick(d.shape, "msg", "msg", "lower(msg)", "`$raw`", "id"), strings.Replace(pick(v, "%W%", "% W %", "% W", "W%", "% W_again"), "W", word, 1))
	case 13:
		return pick(d.shape, "ok", fmt.Sprintf("`$path` like '%%%d%%.log%%'", v.IntN(10)), fmt.Sprintf("`$file_size` > %d", v.IntN(4000)), "coalesce(n, 0) = 0", "n > status")
	}
	return operand + pick(d.shape, " < ", " <= ", " > ", " >= ", " <> ") + literal()
}
