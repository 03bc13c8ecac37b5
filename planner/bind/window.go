package bind

import (
	"cmp"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// windows holds the window calls of a SELECT. Each call produces a column.
type windows struct {
	s        *block
	calls    []windowCall
	patterns []patternWindow
	byHash   map[uint64][]int // the indexes of calls, by their expressions
}

// windowCall is a call with its window.
type windowCall struct {
	call        logical.WindowCall
	partitionBy []expr.Expr
	orderBy     []logical.SortKey
}

// isFrameFunction reports whether a function depends only on the frame. The window operator computes these itself.
func isFrameFunction(name string) bool {
	return name == "first_value" || name == "last_value" || name == "nth_value"
}

// windowCall binds f(…) OVER (…) and returns its column.
func (p *exprContext) windowCall(e *ast.Call) (expr.Expr, error) {
	if p.windows == nil {
		err := diag.At(e.Span(), diag.Syntax, "window function %s is not allowed in %s", e.Name.Name(), p.clause)
		if p.clause == "WHERE" || p.clause == "HAVING" {
			err.Hint = "use QUALIFY"
		}
		return nil, err
	}
	inner := *p
	inner.clause, inner.windows, inner.aliasFirst = "a window function", nil, nil
	if p.aliasesHideColumns() {
		inner.aliasFirst = p.aliasFirst
	} else if p.aliases != nil {
		// In ORDER BY and QUALIFY, OVER can also use an alias, unless it is a window call itself.
		inner.aliases = func(name string) expr.Expr {
			x := p.aliases(name)
			if x == nil || p.windows.in(x) {
				return nil
			}
			return x
		}
	}
	return p.windows.add(e, &inner)
}

// add binds call e. p is the context of its parts.
func (w *windows) add(e *ast.Call, p *exprContext) (expr.Expr, error) {
	def, err := w.definition(e.Over, 0)
	if err != nil {
		return nil, err
	}
	p.warnQuotedArgument(e)
	c := windowCall{}
	for _, x := range def.PartitionBy {
		p.warnQuotedName(x)
		k, err := p.windowPart(len(e.Over.PartitionBy) == 0).expr(x)
		if err == nil {
			k, err = meaning.GroupKey(k)
		}
		if err != nil {
			return nil, err
		}
		if _, constant := k.(*expr.Literal); !constant {
			c.partitionBy = append(c.partitionBy, k)
		}
	}
	for _, o := range def.OrderBy {
		p.warnQuotedName(o.Expr)
		k, err := p.windowPart(len(e.Over.OrderBy) == 0).expr(o.Expr)
		if err == nil {
			err = mustOrder(k, "ORDER BY")
		}
		if err == nil && hasRangeOffset(def.Frame) {
			k, err = meaning.RangeKey(k)
		}
		if err != nil {
			return nil, err
		}
		c.orderBy = append(c.orderBy, w.s.sortKey(k, o))
	}
	var checks []windowCall
	if def.Pattern != nil {
		c.orderBy, err = meaning.SortKeys(c.orderBy, len(c.orderBy))
	} else {
		c.orderBy, checks, err = p.b.windowOrder(c)
	}
	if err != nil {
		return nil, err
	}
	p.neighbour = func(e *ast.Call) (expr.Expr, error) {
		inner, call := *p, *e
		inner.windows, inner.neighbour = w, nil
		call.Over = &ast.Window{Pos: e.Pos, PartitionBy: def.PartitionBy, OrderBy: def.OrderBy}
		return inner.windowCall(&call)
	}
	if def.Pattern != nil || e.Measure {
		if x, err := w.overPattern(e, def, c, p); x != nil || err != nil {
			return x, err
		}
	}
	var check logical.AggCall
	t, err := p.windowed(e, &c.call, &check)
	if err != nil {
		return nil, err
	}
	if err := p.frame(def, &c); err != nil {
		return nil, err
	}
	if check.Name != "" {
		own := windowCall{overFrame(check), c.partitionBy, c.orderBy}
		own.call.Frame = c.call.Frame
		checks = append(checks, own)
	}
	x := w.column(c, e.Span())
	for _, check := range checks {
		x = meaning.Checked(x, w.column(check, e.Span()))
	}
	return resultOf(x, t, e.Span())
}

// column adds c, unless w has an equal call, and returns its column.
func (w *windows) column(c windowCall, at diag.Span) expr.Expr {
	hash := c.windowHash() + expr.Hash(c.call.Exprs()...)
	for _, i := range w.byHash[hash] {
		if known := w.calls[i]; c.sameAs(known) {
			return known.call.Out.Column(at)
		}
	}
	w.byHash[hash] = append(w.byHash[hash], len(w.calls))
	w.calls = append(w.calls, c)
	return c.call.Out.Column(at)
}

func hasRangeOffset(f *ast.Frame) bool {
	return f != nil && f.Unit == ast.FrameRange && (f.From.Offset != nil || f.To.Offset != nil)
}

// windowPart returns the context of PARTITION BY or ORDER BY. If it is inherited from WINDOW, columns hide aliases.
func (p *exprContext) windowPart(inherited bool) *exprContext {
	part := *p
	if inherited {
		part.aliasFirst = nil
	}
	return &part
}

// in reports whether e reads a window call.
func (w *windows) in(e expr.Expr) bool {
	made := w.columns()
	return slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return made[id] })
}

// columns returns the IDs of the columns that the windows add.
func (w *windows) columns() map[uint32]bool {
	ids := map[uint32]bool{}
	for _, c := range w.calls {
		ids[c.call.Out.ID] = true
	}
	for _, r := range w.patterns {
		maps.Copy(ids, r.own)
	}
	return ids
}

// definition returns def with its references to named windows of the WINDOW clause resolved.
func (w *windows) definition(def *ast.Window, depth int) (*ast.Window, error) {
	if !def.Base.Given() {
		return def, nil
	}
	if depth > len(w.s.sel.Windows) {
		return nil, diag.At(def.Base.Span(), diag.Syntax, "window %q refers to itself", def.Base.Name)
	}
	var names []string
	for _, d := range w.s.sel.Windows {
		names = append(names, d.Name.Name)
		if d.Name.Name != def.Base.Name {
			continue
		}
		base, err := w.definition(d.Window, depth+1)
		if err != nil {
			return nil, err
		}
		out := *base
		if len(def.PartitionBy) > 0 {
			out.PartitionBy = def.PartitionBy
		}
		if len(def.OrderBy) > 0 {
			out.OrderBy = def.OrderBy
		}
		if def.Frame != nil {
			out.Frame, out.Pattern = def.Frame, def.Pattern
		}
		return &out, nil
	}
	err := diag.At(def.Base.Span(), diag.Unknown, "window %q is not defined", def.Base.Name)
	err.Hint = diag.DidYouMean(def.Base.Name, names)
	return nil, err
}

func (c windowCall) sameAs(d windowCall) bool {
	a, b := c.call, d.call
	return a.Name == b.Name && a.Distinct == b.Distinct && a.IgnoreNulls == b.IgnoreNulls && c.sameWindow(d) &&
		slices.EqualFunc(a.Args, b.Args, expr.Interchangeable) && sameFrame(a.Frame, b.Frame) &&
		(a.Filter == nil) == (b.Filter == nil) && (a.Filter == nil || expr.Equal(a.Filter, b.Filter))
}

func sameFrame(a, b logical.Frame) bool {
	return a.Unit == b.Unit && sameBound(a.Start, b.Start) && sameBound(a.End, b.End) && a.Exclude == b.Exclude
}

func sameBound(a, b logical.FrameBound) bool {
	return a.Kind == b.Kind && (a.Offset == nil) == (b.Offset == nil) && (a.Offset == nil || expr.Equal(a.Offset, b.Offset))
}

// sameWindow reports whether the calls have the same partitions and order.
func (c windowCall) sameWindow(d windowCall) bool {
	return slices.EqualFunc(c.partitionBy, d.partitionBy, expr.Equal) && slices.EqualFunc(c.orderBy, d.orderBy, func(a, b logical.SortKey) bool {
		return a.Descending == b.Descending && a.NullsFirst == b.NullsFirst && expr.Equal(a.Expr, b.Expr)
	})
}

// windowHash returns the same number for calls that have the sameWindow.
func (c windowCall) windowHash() uint64 {
	keys := slices.Clone(c.partitionBy)
	for _, k := range c.orderBy {
		keys = append(keys, k.Expr)
	}
	return expr.Hash(keys...)
}

// windowed binds the function of e and its arguments into call, and returns the type to which the result is cast.
// check is as for aggregateCall.
func (p *exprContext) windowed(e *ast.Call, call *logical.WindowCall, check *logical.AggCall) (t arrow.DataType, err error) {
	agg := p.b.aggregateNamed(e.Name.Name())
	if agg == nil {
		err = p.windowFunction(e, call)
		return call.Out.T, err
	}
	c, t, err := p.aggregateCall(agg, e, check)
	if err == nil {
		*call = overFrame(c)
	}
	return t, err
}

// overFrame returns c as a call for a frame or a match.
func overFrame(c logical.AggCall) logical.WindowCall {
	for i, x := range c.Args {
		if c.Filter != nil && (expr.CanFail(x) || expr.ChecksCasts(x)) { // a window computes the arguments of all rows
			whens := []expr.When{{Cond: c.Filter, Then: x}}
			c.Args[i] = &expr.Case{Whens: whens, Else: expr.Null(x.Type()), T: x.Type(), At: x.Span()}
		}
	}
	return logical.WindowCall{Name: c.Name, Args: c.Args, Distinct: c.Distinct, Filter: c.Filter, Out: c.Out, At: c.At}
}

// windowFunction is windowed for a function that is no aggregate.
func (p *exprContext) windowFunction(e *ast.Call, call *logical.WindowCall) error {
	name := e.Name.Name()
	call.At, call.IgnoreNulls = e.Span(), e.Nulls == ast.NullsIgnore
	if e.Distinct || e.Star || e.Filter != nil || len(e.WithinGroup) > 0 {
		return diag.At(e.Span(), diag.Syntax, "%s cannot have *, DISTINCT, FILTER or WITHIN GROUP", name)
	}
	if len(e.OrderBy) > 0 {
		return diag.At(e.OrderBy[0].Span(), diag.Syntax, "%s cannot have ORDER BY among its arguments", name).
			WithHint("write it inside OVER (…)")
	}
	args, err := p.exprs(e.Args)
	if err != nil {
		return err
	}
	for i := range args {
		args[i] = p.b.foldArgument(args[i])
	}
	if skipsNulls := call.IgnoreNulls || (len(args) == 2 && expr.IsTrue(args[1])); skipsNulls {
		if args, err = mapAll(args, meaning.Present); err != nil {
			return err
		}
	}
	if isFrameFunction(name) {
		return p.frameFunction(e, name, args, call)
	}
	f := cmp.Or(funcs.FindWindow(p.b.d.Functions+name), funcs.FindWindow(name))
	if p.b.callsHives(e) {
		f = funcs.FindWindow(name)
	}
	if f != nil && call.IgnoreNulls {
		if f.NotNull == "" {
			p.b.warn(warning.NoEffect.Newf("IGNORE NULLS has no effect on %s", name))
		}
		f, call.IgnoreNulls = cmp.Or(funcs.FindWindow(f.NotNull), f), false
	}
	if f == nil {
		if funcs.FindScalar(name) != nil {
			return diag.At(e.Span(), diag.Syntax, "%s is not a window function", name)
		}
		return noFunction("window function", e.Name, functionNames("window", "aggregate"))
	}
	hasDefault := len(args) == 3 && (name == "lag" || name == "lead")
	if hasDefault && (p.b.d.Functions != "" || meaning.HasMixed(args[0])) {
		if args[0], err = withRoomForDefault(args[0], args[2].Type()); err != nil {
			return err
		}
	}
	args, err = meaning.Arguments(args, funcs.Returned.Each, func(args []funcs.Arg) ([]arrow.DataType, error) {
		bound, err := f.Bind(args)
		return bound.Casts, err
	})
	if err != nil {
		return err
	}
	bound, err := f.Bind(expr.Args(args))
	if err != nil {
		return diag.Place(err, e.Span())
	}
	if call.Args, err = expr.CastArgs(args, bound.Casts, e.Span()); err != nil {
		return err
	}
	call.Name, call.Out = f.Name, p.b.resultField(p.b.usualName(f.Name), bound.Type, args...)
	return nil
}

// withRoomForDefault casts x to its common type with the default of lag or lead, as Trino does. Where Trino has none,
// the default is cast instead, as in Hive.
func withRoomForDefault(x expr.Expr, other arrow.DataType) (expr.Expr, error) {
	t, err := funcs.CommonBranch(x.Type(), other)
	areAlike := datatype.IsText(x.Type()) == datatype.IsText(other) || meaning.HasMixed(x)
	if err != nil || !areAlike {
		return x, nil
	}
	return meaning.NewCast(x, t, x.Span())
}

// frameFunction binds first_value(x[, true]), last_value(x[, true]) and nth_value(x, n).
func (p *exprContext) frameFunction(e *ast.Call, name string, args []expr.Expr, call *logical.WindowCall) error {
	call.Name = name
	switch {
	case name == "nth_value" && len(args) == 2:
		x, err := p.b.nthRow(args[1], e.Args[1].Span())
		if err != nil {
			return err
		}
		args[1] = x
	case name != "nth_value" && len(args) == 2:
		// The second argument is Hive's older form of IGNORE NULLS.
		if !expr.IsTrue(args[1]) && !expr.IsFalse(args[1]) {
			return diag.At(e.Args[1].Span(), diag.Type, "the second argument of %s must be true or false", name)
		}
		call.IgnoreNulls = call.IgnoreNulls || expr.IsTrue(args[1])
		args = args[:1]
	case name == "nth_value" || len(args) != 1:
		return diag.At(e.Span(), diag.Type, "%s does not accept %d arguments", name, len(args))
	}
	call.Args, call.Out = args, p.b.resultField(name, args[0].Type(), args...)
	return nil
}

var frameBounds = map[ast.BoundKind]logical.BoundKind{
	ast.UnboundedPreceding: logical.UnboundedPreceding, ast.Preceding: logical.Preceding, ast.CurrentRow: logical.CurrentRow,
	ast.Following: logical.Following, ast.UnboundedFollowing: logical.UnboundedFollowing,
}

var exclusions = map[ast.Exclusion]logical.Exclusion{
	ast.ExcludeCurrentRow: logical.ExcludeCurrentRow, ast.ExcludeGroup: logical.ExcludeGroup, ast.ExcludeTies: logical.ExcludeTies,
}

// frame binds the frame of a window call. The default frame extends from the start of the partition to the last peer of the current row. Without ORDER
// BY, it is the whole partition.
func (p *exprContext) frame(def *ast.Window, c *windowCall) error {
	f := &c.call.Frame
	if def.Frame == nil {
		*f = logical.Frame{Unit: logical.Rows, End: logical.FrameBound{Kind: logical.UnboundedFollowing}}
		if len(c.orderBy) > 0 {
			*f = logical.Frame{Unit: logical.Range, End: logical.FrameBound{Kind: logical.CurrentRow}}
		}
		return nil
	}
	if funcs.FindWindow(c.call.Name) != nil {
		// Hive accepts a frame here and ignores it.
		*f = logical.Frame{Unit: logical.Rows, End: logical.FrameBound{Kind: logical.UnboundedFollowing}}
		return nil
	}
	switch def.Frame.Unit {
	case ast.FrameRange:
		f.Unit = logical.Range
	case ast.FrameGroups:
		f.Unit = logical.Groups
	}
	f.Exclude = exclusions[def.Frame.Exclude]
	var err error
	if f.Start, err = p.bound(def.Frame.From, f.Unit, c.orderBy); err != nil {
		return err
	}
	if f.End, err = p.bound(def.Frame.To, f.Unit, c.orderBy); err != nil {
		return err
	}
	if f.Start.Kind > f.End.Kind || f.Start.Kind == logical.UnboundedFollowing || f.End.Kind == logical.UnboundedPreceding {
		return diag.At(def.Frame.Span(), diag.Syntax, "invalid window frame: it ends before it starts")
	}
	return nil
}

// bound binds one end of a frame.
func (p *exprContext) bound(b ast.Bound, unit logical.FrameUnit, order []logical.SortKey) (logical.FrameBound, error) {
	out := logical.FrameBound{Kind: frameBounds[b.Kind]}
	if b.Offset == nil {
		return out, nil
	}
	p.b.keepDigits(b.Offset)
	x, err := p.expr(b.Offset)
	if err != nil {
		return out, err
	}
	x = p.b.fold(x)
	if expr.IsNull(x) {
		return out, diag.At(b.Span(), diag.BadValue, "%s, not NULL", offsetRule)
	}
	out.Offset = x
	if unit != logical.Range {
		out.Offset, err = p.b.rowsOffset(x, b.Span())
		return out, err
	}
	if len(order) != 1 {
		return out, diag.At(b.Span(), diag.Syntax, "RANGE with an offset needs one ORDER BY expression, not %d", len(order))
	}
	key := &order[0].Expr
	if datatype.IsTimestampTZ((*key).Type()) && !datatype.Equal(out.Offset.Type(), datatype.YearMonth) { // only the instants matter
		if *key, err = meaning.NewCast(*key, datatype.TimestampLTZ, b.Span()); err != nil {
			return out, err
		}
	}
	if t := (*key).Type(); datatype.IsNumeric(x.Type()) && (datatype.IsTimestamp(t) || datatype.Equal(t, datatype.TimestampLTZ)) {
		// Hive interprets a numeric offset between timestamps as seconds.
		if out.Offset, err = p.interval(&ast.Interval{Pos: b.Pos, Value: b.Offset, Unit: "second"}); err != nil {
			return out, err
		}
	}
	if err := rangeOffset((*key).Type(), out.Offset.Type(), b.Span()); err != nil {
		return out, err
	}
	out.Offset, err = p.b.frameOffset(out.Offset, b.Span())
	return out, err
}

// rangeOffset returns an error if offset cannot be added to the sort key.
func rangeOffset(key, offset arrow.DataType, at diag.Span) error {
	interval := datatype.Equal(offset, datatype.DayTime) || datatype.Equal(offset, datatype.YearMonth)
	timed := datatype.Equal(key, datatype.Date) || datatype.IsTimestamp(key) || datatype.Equal(key, datatype.TimestampLTZ)
	switch {
	case datatype.IsNumeric(key) && datatype.IsNumeric(offset):
	case datatype.IsTimestampTZ(key) && interval:
	case timed && interval, interval && datatype.Equal(key, offset):
	case datatype.Equal(key, datatype.Date) && datatype.IsInteger(offset):
	default:
		return diag.At(at, diag.Type, "RANGE with an offset of type %s over %s is not supported", datatype.Name(offset), datatype.Name(key)).
			WithHint("order by a number, or by a date or timestamp with an offset such as INTERVAL '1' DAY; ROWS counts rows of any type")
	}
	return nil
}

// reads reports whether the arguments of c read one of ids.
func (c windowCall) reads(ids map[uint32]bool) bool {
	return slices.ContainsFunc(c.call.Exprs(), func(e expr.Expr) bool {
		return slices.ContainsFunc(expr.Columns(e), func(id uint32) bool { return ids[id] })
	})
}

// build adds the window calls on top of input. It creates one node per distinct window, plus an extra node for a call that uses the results of other
// calls.
func (w *windows) build(input logical.Node) logical.Node {
	done := make([]bool, len(w.calls))
	above := w.columns() // those that are not computed yet
	alike := map[uint64][]int{}
	for i, c := range w.calls {
		hash := c.windowHash()
		alike[hash] = append(alike[hash], i)
	}
	for i, c := range w.calls {
		if done[i] {
			continue
		}
		n := &logical.Window{Input: input, PartitionBy: c.partitionBy, OrderBy: c.orderBy}
		for _, j := range alike[c.windowHash()] {
			if !done[j] && c.sameWindow(w.calls[j]) && !w.calls[j].reads(above) {
				done[j] = true
				n.Calls = append(n.Calls, w.calls[j].call)
			}
		}
		for _, call := range n.Calls {
			delete(above, call.Out.ID)
		}
		input = n
	}
	for _, r := range w.patterns {
		input = r.build(input, r.keys.partitionBy, r.keys.orderBy)
	}
	return input
}

// regroup rewrites the window calls to refer to the output of the aggregation g.
func (w *windows) regroup(g *grouping) error {
	for _, r := range w.patterns {
		if err := r.regroup(g); err != nil {
			return err
		}
	}
	for i := range w.calls {
		c := &w.calls[i]
		if err := g.rewriteAll(c.call.Args); err != nil {
			return err
		}
		if err := g.rewriteAll(c.partitionBy); err != nil {
			return err
		}
		for j := range c.orderBy {
			x, err := g.rewrite(c.orderBy[j].Expr)
			if err != nil {
				return err
			}
			c.orderBy[j].Expr = x
		}
		for _, part := range []*expr.Expr{&c.call.Filter, &c.call.Frame.Start.Offset, &c.call.Frame.End.Offset} {
			if *part == nil {
				continue
			}
			x, err := g.rewrite(*part)
			if err != nil {
				return err
			}
			*part = x
		}
	}
	return nil
}
