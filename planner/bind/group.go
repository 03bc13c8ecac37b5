package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// grouping holds the GROUP BY keys and the aggregate calls of a SELECT. The expressions of the SELECT are first bound against the source rows, with a
// placeholder column for each aggregate. The method rewrite then makes them refer to the output of the aggregation.
type grouping struct {
	s        *block
	explicit bool // the SELECT has GROUP BY or HAVING
	keys     []groupKey
	calls    []logical.AggCall
	sets     [][]int // grouping sets as indexes of keys; nil: one set with all keys
	gid      logical.Field
	source   map[uint32]bool // columns of the source rows

	totals     int             // how often the grouping set () was written; sets has it once
	subqueries []boundSubquery // in the keys

	known  expr.Set         // the keys over the source rows
	byHash map[uint64][]int // the indexes of calls, by their arguments and filters
}

// groupKey is an expression of GROUP BY.
type groupKey struct {
	raw expr.Expr     // over the source rows
	out logical.Field // its column after the grouping
}

// active reports whether the SELECT groups its rows.
func (g *grouping) active() bool { return g.explicit || len(g.calls) > 0 }

// aggregate adds a call and returns its column. Equal calls share one column.
func (g *grouping) aggregate(f *funcs.Aggregate, e *ast.Call) (expr.Expr, error) {
	var check logical.AggCall
	call, t, err := g.s.sourcePlace("the arguments of aggregate "+dialect.PlainName(f.Name)).aggregateCall(f, e, &check)
	if err != nil {
		return nil, err
	}
	x := g.column(call)
	if check.Name != "" {
		x = meaning.Checked(x, g.column(check))
	}
	return resultOf(x, t, e.Span())
}

// column adds call, unless g has an equal one, and returns its column.
func (g *grouping) column(call logical.AggCall) expr.Expr {
	hash := expr.Hash(call.Args...) + expr.Hash(call.Filter)
	for _, i := range g.byHash[hash] {
		if c := g.calls[i]; sameCall(c, call) {
			return c.Out.Column(call.At)
		}
	}
	g.byHash[hash] = append(g.byHash[hash], len(g.calls))
	g.calls = append(g.calls, call)
	return call.Out.Column(call.At)
}

func sameCall(a, b logical.AggCall) bool {
	if a.Name != b.Name || a.Distinct != b.Distinct || (a.Filter == nil) != (b.Filter == nil) || !slices.EqualFunc(a.Args, b.Args, expr.Interchangeable) {
		return false
	}
	return (a.Filter == nil || expr.Equal(a.Filter, b.Filter)) && !slices.ContainsFunc(a.Args, expr.IsVolatile)
}

// callText returns the name of an aggregate's column in EXPLAIN.
func callText(c logical.AggCall) string {
	if s := logical.DescribeCall(c); len(s) <= 60 {
		return s
	}
	return c.Name
}

// aggregateArgs binds the arguments of the aggregate call e.
func (p *exprContext) aggregateArgs(f *funcs.Aggregate, e *ast.Call) ([]expr.Expr, error) {
	if e.Star {
		if f.Name != "count" {
			return nil, diag.At(e.Span(), diag.Syntax, "%s(*) is not allowed; only count accepts *", dialect.PlainName(f.Name))
		}
		if !e.Distinct {
			return nil, nil
		}
		return p.starColumns(&ast.Star{Pos: e.Pos})
	}
	if len(e.Args) == 0 && f.Name == "count" {
		return nil, diag.At(e.Span(), diag.Syntax, "count takes * or an argument")
	}
	if len(e.Args) == 1 && f.Name == "count" {
		if !e.Distinct && ast.Equal(e.Args[0], &ast.Star{}) { // count(all *), count(* order by a)
			return nil, nil
		}
		if star, ok := e.Args[0].(*ast.Star); ok { // count(distinct *), count(t.*)
			return p.starColumns(star)
		}
	}
	args, err := p.exprs(e.Args)
	if err != nil {
		return nil, err
	}
	for i, a := range args {
		args[i] = p.b.foldArgument(a)
	}
	return args, nil
}

// rewrite converts e from an expression over the source rows to an expression over the output of the aggregation. It returns an error if e uses a source
// column outside of a grouping key.
func (g *grouping) rewrite(e expr.Expr) (expr.Expr, error) {
	if i := g.known.Index(e); i >= 0 {
		return g.keys[i].out.Column(e.Span()), nil
	}
	if c, ok := e.(*expr.Column); ok && g.source[c.ID] {
		g.wantKeysAsText(c)
		return nil, diag.At(c.At, diag.Type, "expression not in GROUP BY key: %s", c.Name).
			WithHint("add it to GROUP BY, or take one value of the group: max(%s)", c.Name)
	}
	out, err := mapChildren(e, g.rewrite)
	if call, ok := e.(*expr.Call); ok && err != nil && call.Captured > 0 { // a key may be inside a lambda
		return expr.MapOpened(call, g.s.id, g.rewrite)
	}
	return out, err
}

func (g *grouping) rewriteAll(list []expr.Expr) error {
	for i, e := range list {
		x, err := g.rewrite(e)
		if err != nil {
			return err
		}
		list[i] = x
	}
	return nil
}

// mapChildren returns e with f applied to its direct operands.
func mapChildren(e expr.Expr, f func(expr.Expr) (expr.Expr, error)) (expr.Expr, error) {
	switch x := e.(type) {
	case *expr.Call:
		c := *x
		var err error
		if c.Args, err = mapAll(x.Args, f); err != nil {
			return nil, err
		}
		return &c, nil
	case *expr.Case:
		c := *x
		c.Whens = make([]expr.When, len(x.Whens))
		var err error
		for i, w := range x.Whens {
			if c.Whens[i].Cond, err = f(w.Cond); err != nil {
				return nil, err
			}
			if c.Whens[i].Then, err = f(w.Then); err != nil {
				return nil, err
			}
		}
		if c.Else, err = f(x.Else); err != nil {
			return nil, err
		}
		return &c, nil
	}
	return e, nil
}

// build returns the aggregation of input.
func (g *grouping) build(input logical.Node) (logical.Node, error) {
	n := &logical.Aggregate{Input: input, Calls: g.calls}
	for _, k := range g.keys {
		n.Keys, n.Out = append(n.Keys, k.raw), append(n.Out, k.out)
	}
	return g.s.groupedByValue(n, g.expand)
}

// expand inserts a GroupingSets node below the aggregation n, if it has sets. It copies the key columns first, because an aggregate over a key column needs the values
// even in grouping sets that omit that key.
func (g *grouping) expand(n *logical.Aggregate) {
	if g.sets == nil {
		return
	}
	copies := &logical.Project{Input: n.Input}
	for _, f := range n.Input.Fields() {
		copies.Exprs, copies.Out = append(copies.Exprs, f.Column(diag.Span{})), append(copies.Out, f)
	}
	sets := &logical.GroupingSets{Input: copies, Sets: g.sets, ID: g.s.field("", "grouping__id", datatype.BigInt)}
	for i, key := range n.Keys {
		f := g.s.field("", n.Out[i].Name, n.Out[i].T)
		copies.Exprs, copies.Out = append(copies.Exprs, key), append(copies.Out, f)
		twin := g.s.field("", f.Name, f.T)
		sets.Keys, sets.Out = append(sets.Keys, f.ID), append(sets.Out, twin)
		n.Keys[i] = twin.Column(key.Span())
	}
	seen := map[int64]int64{}
	for _, set := range g.sets {
		id := g.idOf(set)
		sets.GID = append(sets.GID, id+seen[id]<<len(g.keys))
		seen[id]++
	}
	for i, set := range g.sets {
		if len(set) == 0 {
			n.Always = alwaysGroup(n.Keys, sets.GID[i])
		}
	}
	n.Input = sets
	n.Keys, n.Out = append(n.Keys, sets.ID.Column(diag.Span{})), append(n.Out, g.gid)
}

// alwaysGroup returns the key values of the group for the empty grouping set (): NULL for every key, followed by id as its GROUPING__ID. As in Hive 3
// and later (HIVE-17617), this group exists even if there are no input rows, as for an aggregate without GROUP BY.
func alwaysGroup(keys []expr.Expr, id int64) []expr.Expr {
	var group []expr.Expr
	for _, k := range keys {
		group = append(group, expr.Null(k.Type()))
	}
	return append(group, expr.BigInt(id))
}

// idOf returns the GROUPING__ID of a grouping set. With n keys, bit n-1-i is 1 if key i is not in the set, as in Hive 2.3 and later.
func (g *grouping) idOf(set []int) int64 {
	var id int64
	for i := range g.keys {
		id <<= 1
		if !slices.Contains(set, i) {
			id |= 1
		}
	}
	return id
}

// groupingID returns the column GROUPING__ID.
func (g *grouping) groupingID(at diag.Span) (expr.Expr, error) {
	if g.s.sel.GroupBy == nil {
		return nil, diag.At(at, diag.Syntax, "GROUPING__ID needs GROUP BY")
	}
	if g.sets == nil {
		return expr.NewLiteral(int64(0), datatype.BigInt, at)
	}
	id := g.gid.Column(at)
	if !g.repeated() {
		return id, nil
	}
	m := build(at)
	return m.Call("%", id, expr.BigInt(1<<len(g.keys))), m.Err
}

// repeated reports whether any grouping set occurs more than once. Its groups are then duplicated too, and are distinguished by extra bits of
// GROUPING__ID above the key bits.
func (g *grouping) repeated() bool {
	seen := map[int64]bool{}
	for _, set := range g.sets {
		id := g.idOf(set)
		if seen[id] {
			return true
		}
		seen[id] = true
	}
	return false
}

// groupingOf returns the value of grouping(a, b): the bits of these keys in GROUPING__ID.
func (g *grouping) groupingOf(e *ast.Call) (expr.Expr, error) {
	id, err := g.groupingID(e.Span())
	if err != nil {
		return nil, err
	}
	if len(e.Args) == 0 {
		return nil, diag.At(e.Span(), diag.Type, "the arguments of grouping() must be GROUP BY columns")
	}
	m := build(e.Span())
	var sum expr.Expr
	for _, arg := range e.Args {
		x, err := g.s.sourcePlace("grouping()").expr(arg)
		if err != nil {
			return nil, err
		}
		i := g.known.Index(x)
		if i < 0 {
			return nil, diag.At(arg.Span(), diag.Type, "%s is not in GROUP BY", expr.Print(x))
		}
		// id div 2^shift % 2
		shifted := m.Call("div", id, expr.BigInt(1<<(len(g.keys)-1-i)))
		bit := m.Call("%", shifted, expr.BigInt(2))
		if sum != nil {
			bit = m.Call("+", m.Call("*", sum, expr.BigInt(2)), bit)
		}
		sum = bit
	}
	if len(e.Args) < 32 {
		sum = m.Cast(sum, datatype.Int)
	}
	return sum, m.Err
}
