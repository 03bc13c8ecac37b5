package bind

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file binds the arguments and clauses of an aggregate, for groups and windows alike.

// aggregateForm is a call while its clauses are turned into a function of plans and its arguments.
type aggregateForm struct {
	f     *funcs.Aggregate
	args  []expr.Expr
	keys  []expr.Expr // of ORDER BY or WITHIN GROUP
	order []vec.Order
}

// aggregateCall binds a call of f, whose arguments have the context p. The caller passes its column and t to resultOf.
// If check is not nil, it may be set to another call over the same rows, whose column is for meaning.Checked.
func (p *exprContext) aggregateCall(
	f *funcs.Aggregate, e *ast.Call, check *logical.AggCall,
) (call logical.AggCall, t arrow.DataType, err error) {
	b := p.b
	form, err := p.aggregateForm(f, e)
	if err != nil {
		return call, nil, err
	}
	f = form.f
	if b.callsHives(e) {
		f = funcs.FindAggregate(dialect.PlainName(f.Name))
	}
	if err := b.widenReals(e, form.args); err != nil {
		return call, nil, err
	}
	casts := func(args []funcs.Arg) ([]arrow.DataType, error) {
		bound, err := f.Bind(args)
		return bound.Casts, err
	}
	args, checked, err := meaning.AggregateArguments(form.args, funcs.UsesOf(f.Name), casts, check != nil)
	if err == nil {
		args, err = mapAll(args, meaning.Present)
	}
	if err == nil && e.Distinct && !f.IgnoresDistinct {
		args, err = mapAll(args, meaning.Canonical)
	}
	if err != nil {
		return call, nil, err
	}
	bound, err := f.Bind(expr.Args(args))
	if err != nil {
		return call, nil, diag.Place(err, e.Span())
	}
	if bound.Plain {
		f = funcs.FindAggregate(dialect.PlainName(f.Name))
	}
	b.warnRoundedAverage(f.Name, args)
	call = logical.AggCall{Name: f.Name, Distinct: e.Distinct && !f.IgnoresDistinct, At: e.Span()}
	if call.Args, err = expr.CastArgs(args, bound.Casts, e.Span()); err != nil {
		return call, nil, err
	}
	if call.Filter, err = p.aggregateFilter(f, e, call.Args); err != nil {
		return call, nil, err
	}
	if checked != nil {
		*check = b.orderCheck(checked, call.Filter)
	}
	if f.UsesOrder && len(form.keys) > 0 {
		call.Name = funcs.Ordering{Keys: form.order, Distinct: call.Distinct}.Of(f).Name
		for i, key := range form.keys {
			if key, err = meaning.AggregateKey(key, form.order[i].Desc); err != nil {
				return call, nil, err
			}
			call.Args = append(slices.Clip(call.Args), key)
		}
		isSet := f.IgnoresDistinct && bound.Type.ID() == arrow.LIST
		call.Distinct = e.Distinct || isSet // so that repeated rows are not kept for the sort
	}
	call.Out = b.resultField(callText(call), bound.Type, call.Args...)
	return call, b.aggregateType(f, args, bound.Type), nil
}

// resultOf returns the value of an aggregate or a window function with the output x, as the type t.
func resultOf(x expr.Expr, t arrow.DataType, at diag.Span) (expr.Expr, error) {
	x, err := meaning.NewCast(x, t, at)
	if err != nil {
		return nil, err
	}
	return meaning.Result(x)
}

// realArguments has the aggregates that return real in Trino if these arguments are real.
var realArguments = map[string][]int{
	"sum": {0}, "avg": {0}, "geometric_mean": {0}, "approx_percentile": {0}, "numeric_histogram": {1},
	"corr": {0, 1}, "covar_pop": {0, 1}, "covar_samp": {0, 1}, "regr_slope": {0, 1}, "regr_intercept": {0, 1},
}

// aggregateType returns the dialect's type for a result that is computed as t.
func (b *binder) aggregateType(f *funcs.Aggregate, args []expr.Expr, t arrow.DataType) arrow.DataType {
	deciding := realArguments[b.usualName(f.Name)]
	isOther := func(i int) bool { return args[i].Type().ID() != arrow.FLOAT32 }
	if b.d.Functions == "" || deciding == nil || slices.ContainsFunc(deciding, isOther) {
		return t
	}
	return datatype.MapLeaves(t, func(arrow.DataType) arrow.DataType { return datatype.Float })
}

// aggregateFilter returns the condition of FILTER and IGNORE NULLS, or nil.
func (p *exprContext) aggregateFilter(f *funcs.Aggregate, e *ast.Call, args []expr.Expr) (filter expr.Expr, err error) {
	if e.Nulls == ast.NullsRespect && f.KeepsNulls == 0 {
		p.b.warn(warning.NoEffect.Newf("RESPECT NULLS has no effect: %s skips NULLs", e.Name.Name()))
	}
	if e.Filter != nil {
		filter, err = p.condition(e.Filter)
	}
	if err != nil || e.Nulls != ast.NullsIgnore || f.KeepsNulls == 0 {
		return filter, err
	}
	m := build(e.Span())
	present := m.Call("isnotnull", args[f.KeepsNulls-1])
	if filter != nil {
		present = m.Call("and", filter, present)
	}
	return present, m.Err
}

// returnsSeveral reports whether e is max(x, n), max_by(x, y, n), or the same with min.
func returnsSeveral(e *ast.Call) bool {
	n, ok := map[string]int{"max": 2, "min": 2, "max_by": 3, "min_by": 3}[e.Name.Name()]
	return ok && len(e.Args) == n
}

func (p *exprContext) aggregateForm(f *funcs.Aggregate, e *ast.Call) (*aggregateForm, error) {
	args, err := p.aggregateArgs(f, e)
	if err != nil {
		return nil, err
	}
	form := &aggregateForm{f: f, args: args}
	for _, o := range slices.Concat(e.OrderBy, e.WithinGroup) {
		x, err := p.expr(o.Expr)
		if err != nil {
			return nil, err
		}
		form.keys = append(form.keys, x)
		form.order = append(form.order, vec.Order{Desc: o.Desc, NullsFirst: p.b.sortKey(x, o).NullsFirst})
	}
	if form.keys, err = mapAll(form.keys, meaning.Values); err != nil {
		return nil, err
	}
	switch name := e.Name.Name(); {
	case len(args) == 0:
	case returnsSeveral(e):
		form.f = p.b.aggregateNamed("several " + strings.TrimSuffix(name, "_by"))
	case strings.Contains(name, "percentile") && len(form.keys) > 0:
		err = p.b.orderedPercentile(form, e)
	case name == "listagg", name == "string_agg", name == "group_concat":
		err = form.concatenate(e)
	}
	return form, err
}

// orderedPercentile turns percentile_cont(p) WITHIN GROUP (ORDER BY x) into Hive's percentile_cont(x, p[, 0]), where 0
// means DESC. ORDER BY among the arguments does the same, unless it sorts by something else than the values.
func (b *binder) orderedPercentile(form *aggregateForm, e *ast.Call) error {
	name, x := e.Name.Name(), form.keys[0]
	isExact := !strings.Contains(name, "approx")
	hasValues := len(e.WithinGroup) == 0 && len(form.args) > 1
	values, err := meaning.Values(form.args[0])
	switch {
	case err != nil:
		return err
	case hasValues && (!isExact || !expr.Equal(x, values)):
		return nil
	case hasValues:
	case len(form.keys) > 1:
		return diag.At(e.Span(), diag.Syntax, "WITHIN GROUP of %s must order by one expression, not %d", name, len(form.keys))
	default:
		form.args = slices.Insert(form.args, 0, x)
	}
	becomesNumber := x.Type().ID() == arrow.NULL || datatype.IsText(x.Type()) && b.d.Functions == ""
	switch {
	case name == "percentile_disc" && !datatype.IsNumeric(x.Type()) && !becomesNumber:
		form.f = funcs.FindAggregate(funcs.PercentileOfOrder)
	case form.order[0].Desc && !isExact:
		return diag.At(e.Span(), diag.Unsupported, "DESC in WITHIN GROUP of %s is not supported", name)
	case form.order[0].Desc:
		form.args = append(form.args, expr.Int(0))
	}
	return nil
}

// concatenate completes the form of listagg and its relatives.
func (form *aggregateForm) concatenate(e *ast.Call) error {
	m, x, isOrdered := build(e.Span()), form.args[0], len(form.keys) > 0
	if isOrdered && !datatype.IsText(x.Type()) && !datatype.IsInteger(x.Type()) { // written as array_join writes them
		text := m.Call("array_join", m.Call("array", x), expr.String(""))
		form.args[0] = m.When(m.Call("isnotnull", x), text, expr.Null(datatype.String))
	}
	needsSeparator := e.Truncate != nil || isOrdered && e.Name.Name() == "string_agg"
	if needsSeparator && len(form.args) == 1 {
		form.args = append(form.args, expr.String(""))
	}
	if e.Truncate != nil && len(form.args) == 2 {
		counts := expr.Int(0)
		if e.Truncate.Count {
			counts = expr.Int(1)
		}
		form.f = funcs.FindAggregate(funcs.TruncatedList)
		form.args = append(form.args, expr.String(e.Truncate.Filler), counts)
	}
	return m.Err
}

// composedAggregate rewrites the calls that are expressions over other aggregates, which get all their clauses. It
// returns nil for other calls.
func (p *exprContext) composedAggregate(e *ast.Call) (ast.Expr, error) {
	w, inner, last := writer{e.Pos}, *e, len(e.Args)-1
	switch {
	case p.macro(e.Name) != nil:
		return nil, nil
	case e.Name.Name() == "reduce_agg": // the states of aggregates cannot call lambdas
		if len(e.Args) != 4 || e.Nulls == ast.NullsRespect {
			return nil, diag.At(e.Span(), diag.Type, "reduce_agg takes a value, an initial state and two lambdas, and skips NULLs")
		}
		inner.Name, inner.Args, inner.Nulls = w.name("array_agg"), e.Args[:1], ast.NullsIgnore
		return w.call("reduce", &inner, e.Args[1], e.Args[2]), nil
	case returnsSeveral(e) && p.b.cutsAfterwards(e.Args[last]):
		inner.Args = append(slices.Clone(e.Args[:last]), w.number(strconv.Itoa(math.MaxInt32)))
		return w.call("slice", &inner, w.number("1"), e.Args[last]), nil
	}
	return p.hypothetical(e)
}

// isAggregateCall reports whether e computes one value for a group.
func (b *binder) isAggregateCall(e *ast.Call) bool {
	name := e.Name.Name()
	return e.Over == nil && (b.aggregateNamed(name) != nil || name == "reduce_agg" || len(e.WithinGroup) > 0)
}

// cutsAfterwards reports whether e cannot be the n of the aggregate max(x, n): it is known only at the end, or is 0,
// which Hive's dialect allows.
func (b *binder) cutsAfterwards(e ast.Expr) (found bool) {
	if n, ok := literalInt(e); ok {
		return n == 0 && b.d.Functions == ""
	}
	ast.Walk(e, func(n ast.Node) bool {
		call, ok := n.(*ast.Call)
		found = found || ok && b.isAggregateCall(call)
		return !found
	})
	return found
}
