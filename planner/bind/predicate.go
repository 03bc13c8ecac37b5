package bind

import (
	"cmp"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// comparedValues returns the operands of a comparison.
func (b *binder) comparedValues(m *exprBuilder, op ast.Op, args ...expr.Expr) []expr.Expr {
	if op == ast.OpEq { // no word equals a value
		return b.comparedBy(m, meaning.AllowWords, op, args...)
	}
	return b.comparedBy(m, meaning.WarnOfWords, op, args...)
}

func (b *binder) comparedBy(m *exprBuilder, rule meaning.WordRule, op ast.Op, args ...expr.Expr) []expr.Expr {
	args = b.comparedAsWritten(m, b.comparedFractions(args...))
	if op == ast.OpEq || op == ast.OpNe {
		b.adviseOnQuotes(args)
		args = b.equatedWithWords(m, op, args)
	} else if m.Err == nil {
		args, m.Err = meaning.BesideDates(string(op), args, b.isNestedJSON)
		b.meanings = b.meanings || slices.ContainsFunc(args, meaning.Has)
		if meaning.AreOrderedTexts(args) {
			return args
		}
	}
	if !slices.ContainsFunc(args, meaning.Has) {
		return args
	}
	use := funcs.Compared
	if op == ast.OpEq || op == ast.OpNe {
		use = funcs.Equated
	}
	args = logical.MapList(args, func(x expr.Expr) expr.Expr { // a constant shows whether it is a word
		_, isExtracted := x.Type().(*datatype.Extracted) // folding would drop that meaning
		if !datatype.IsText(x.Type()) || isExtracted || len(expr.Columns(x)) > 0 {
			return x
		}
		return expr.Fold(x, b.env.Session)
	})
	args, err := meaning.Compared(args, use, rule)
	m.Err = cmp.Or(m.Err, err)
	return args
}

// isNestedJSON reports whether x is from below the top level of inferred JSON, where a time does not get a type.
func (b *binder) isNestedJSON(x expr.Expr) bool {
	if call, ok := x.(*expr.Call); ok && funcs.ParsesJSON(call.Name) {
		return b.isJSON(call.Args[0])
	}
	isNested := func(p place) bool { return len(p.steps) > 1 }
	return slices.ContainsFunc(b.placesOf(x), isNested)
}

// between binds x BETWEEN lo AND hi where its result is used as a value. It is two comparisons, except that in Hive's
// dialect the result is NULL if lo is NULL, even if x > hi.
func (p *exprContext) between(e *ast.Between) (expr.Expr, error) {
	args, err := p.exprs([]ast.Expr{e.X, e.Lo, e.Hi})
	if err != nil {
		return nil, err
	}
	m := build(e.Span())
	args = p.b.comparedValues(m, ast.OpLe, args...)
	in := p.b.inBounds(m, args)
	_, constant := args[1].(*expr.Literal)
	if mayBeNull := !constant || expr.IsNull(args[1]); mayBeNull && p.b.d.Functions == "" {
		in = m.When(m.Call("isnull", args[1]), expr.Null(datatype.Bool), in)
	}
	if e.Not {
		in = m.Call("not", in)
	}
	return in, m.Err
}

// inRange binds x BETWEEN lo AND hi in a condition, where NULL counts as false, so that both comparisons can be pushed down.
func (p *exprContext) inRange(e *ast.Between) (expr.Expr, error) {
	defer p.checkComparison(e)()
	args, err := p.exprs([]ast.Expr{e.X, e.Lo, e.Hi})
	if err != nil {
		return nil, err
	}
	m := build(e.Span())
	args = p.b.comparedValues(m, ast.OpLe, args...)
	in := p.b.withWrittenTimes(m, p.b.inBounds(m, args))
	return in, m.Err
}

// inBounds returns args[0] >= args[1] and args[0] <= args[2].
func (b *binder) inBounds(m *exprBuilder, args []expr.Expr) expr.Expr {
	return m.Call("and", b.order(m, ">=", args[0], args[1]), b.order(m, "<=", args[0], args[2]))
}

// order is exprBuilder.order with the dialect's operator. Within rows and arrays, all dialects order NaN last.
func (b *binder) order(m *exprBuilder, op string, x, y expr.Expr) expr.Expr {
	if m.Err == nil && !datatype.IsNested(x.Type()) && !datatype.IsNested(y.Type()) {
		op = b.own(op)
	}
	return m.order(op, x, y)
}

// order returns x op y for <, <=, > and >=. Rows and arrays are compared by the first pair of elements that differ; a NULL before that pair makes the
// result NULL. A row constructor such as (a, b) is expanded into comparisons of its fields, so that the conditions can prune partitions and skip files.
func (m *exprBuilder) order(op string, x, y expr.Expr) expr.Expr {
	if m.Err != nil {
		return nil
	}
	if !datatype.IsNested(x.Type()) && !datatype.IsNested(y.Type()) {
		return m.Call(op, x, y)
	}
	a, _ := x.Type().(*arrow.StructType)
	b, _ := y.Type().(*arrow.StructType)
	expands := a != nil && b != nil && (isRow(x) || isRow(y)) && !nestsDeeper(a, maxExpandedRows)
	if !expands || expr.IsVolatile(x) || expr.IsVolatile(y) {
		return m.Call(op, m.Call("compare_parts", x, y), expr.Int(0))
	}
	if a.NumFields() != b.NumFields() {
		m.Err = diag.At(m.At, diag.Type, "a row of %d values cannot be compared with a row of %d", a.NumFields(), b.NumFields())
		return nil
	}
	xs, ys := m.fields(x), m.fields(y)
	last := len(xs) - 1
	out := m.order(op, xs[last], ys[last])
	for i := last - 1; i >= 0; i-- {
		out = m.Call("and", m.order(op[:1]+"=", xs[i], ys[i]), m.Call("or", m.order(op[:1], xs[i], ys[i]), out))
	}
	return out
}

// maxExpandedRows is the nesting of rows up to which order expands them. Each level doubles the comparisons.
const maxExpandedRows = 5

// nestsDeeper reports whether t has more than the given levels of structs.
func nestsDeeper(t arrow.DataType, levels int) bool {
	row, ok := t.(*arrow.StructType)
	deeper := func(f arrow.Field) bool { return nestsDeeper(f.Type, levels-1) }
	return ok && (levels == 0 || slices.ContainsFunc(row.Fields(), deeper))
}

// isRow reports whether x is (a, b) or ROW(a, b).
func isRow(x expr.Expr) bool {
	c, ok := x.(*expr.Call)
	return ok && c.Name == "struct" && len(c.Args) > 0
}

// fields returns an expression for each field of x, which is a struct.
func (m *exprBuilder) fields(x expr.Expr) []expr.Expr {
	if isRow(x) {
		return slices.Clone(x.(*expr.Call).Args)
	}
	var out []expr.Expr
	for _, f := range x.Type().(*arrow.StructType).Fields() {
		out = append(out, m.Call("getfield", x, expr.String(f.Name)))
	}
	return out
}

func (p *exprContext) like(e *ast.Like) (expr.Expr, error) {
	x, err := p.expr(e.X)
	if err != nil {
		return nil, err
	}
	patterns, err := p.exprs(e.Patterns)
	if err == nil {
		x, err = meaning.Matched(x, patterns)
	}
	if err != nil {
		return nil, err
	}
	var escape []expr.Expr
	if e.Escape != nil {
		if escape, err = p.exprs([]ast.Expr{e.Escape}); err != nil {
			return nil, err
		}
	} else {
		for _, pat := range patterns {
			p.b.checkHabits(string(e.Op), x, pat)
		}
	}
	m := build(e.Span())
	if p.b.d.IsAthena() && e.Op != ast.OpRLike {
		x = p.b.padded(m, x)
	}
	isPlain := escape == nil && p.b.d.IsAthena() && e.Op != ast.OpRLike
	if e.Quant != "" && e.Op == ast.OpLike && escape == nil && !isPlain { // of its own: a NULL among the patterns makes it NULL
		like := m.Call("like"+string(e.Quant), append([]expr.Expr{x}, patterns...)...)
		if e.Not {
			like = m.Call("not", like)
		}
		return like, m.Err
	}
	each := make([]expr.Expr, len(patterns))
	for i, pat := range patterns {
		if isPlain {
			each[i] = p.b.plainLike(m, e.Op, x, pat)
		} else {
			each[i] = m.Call(string(e.Op), append([]expr.Expr{x, pat}, escape...)...)
		}
	}
	if m.Err != nil {
		return nil, m.Err
	}
	out := each[0]
	if len(each) > 1 {
		op := "or"
		if e.Quant == ast.LikeAll {
			op = "and"
		}
		out = m.Call(op, each...)
	}
	if e.Not {
		out = m.Call("not", out)
	}
	return out, m.Err
}

func (p *exprContext) is(e *ast.Is) (expr.Expr, error) {
	name := "is"
	if e.Not {
		name = "isnot"
	}
	what := e.What
	if what == ast.IsUnknown {
		what = ast.IsNull
	}
	return p.callOf(name+string(what), e.Span(), e.X)
}
