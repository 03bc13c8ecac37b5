package bind

import (
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/habit"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
)

// exprContext is the context of an expression: what its names mean, and which calls are allowed.
type exprContext struct {
	b      *binder
	clause string // for messages: "WHERE"
	scope  *scope
	with   *ctes
	// aliases returns the expression of an alias, or nil. If aliasFirst is set, an alias shadows a column of the same name.
	aliases    func(name string) expr.Expr
	aliasFirst func(name ast.Ident) bool
	groups     *grouping // nil: aggregates are not allowed
	keysOf     *grouping // the grouping whose key this expression is, or nil
	windows    *windows  // nil: window calls are not allowed
	// lastResort binds a name that is neither a column nor a synonym, or returns nil. It may be nil.
	lastResort func(parts []ast.Ident) (expr.Expr, error)
	// neighbour binds lag and lead without OVER. Hive allows that inside another window function, whose window they use. It may be nil.
	neighbour func(*ast.Call) (expr.Expr, error)
	// attach joins a subquery to the rows over which the expression is computed. If it is nil, subqueries are not allowed.
	attach func(subqueryJoin)
	values decorrelate.OuterValues // values of the rows to which attach joins, or nil
	params map[string]expr.Expr    // arguments of the macro, within its body
	match  *matchContext           // nil outside DEFINE and MEASURES
}

// expr binds e.
func (p *exprContext) expr(e ast.Expr) (expr.Expr, error) {
	defer p.b.ascend()
	if err := p.b.descend(); err != nil {
		return nil, err
	}
	x, err := p.tracingOperands(e)
	if err != nil {
		return nil, withUsage(err, e)
	}
	return p.bounded(x)
}

func (p *exprContext) exprByKind(e ast.Expr) (expr.Expr, error) {
	e = p.defaultPartition(e)
	defer p.checkComparison(e)()
	if p.match != nil {
		if x, err := p.match.expr(p, e); x != nil || err != nil {
			return x, err
		}
	}
	switch e := e.(type) {
	case *ast.Literal:
		x, err := p.b.literal(e)
		return p.b.watched(e, x), err
	case *ast.Interval:
		p.b.keepDigits(e.Value)
		return p.interval(e)
	case *ast.Name:
		return p.name(e.Parts)
	case *ast.Param:
		return p.param(e)
	case *ast.Unary:
		return p.unary(e)
	case *ast.Binary:
		if e.Op.IsArrow() {
			x, _, err := p.arrow(e)
			return x, err
		}
		p.b.noteSample(e)
		return p.binary(e)
	case *ast.Logical:
		args, err := p.exprs(e.Args)
		if err != nil {
			return nil, err
		}
		return meaning.NewCall(string(e.Op), args, e.Span())
	case *ast.Between:
		return p.between(e)
	case *ast.InList:
		return p.inList(e)
	case *ast.Like:
		return p.like(e)
	case *ast.Is:
		return p.is(e)
	case *ast.Case:
		return p.caseExpr(e)
	case *ast.Cast:
		return p.cast(e)
	case *ast.Extract:
		return p.extract(e)
	case *ast.RoundTo:
		name := "floor_unit"
		if e.Ceil {
			name = "ceil_unit"
		}
		return p.callOf(name, e.Span(), e.X, &ast.Literal{Pos: e.Pos, Kind: ast.LitString, Text: e.Unit})
	case *ast.Trim:
		return p.trim(e)
	case *ast.Call:
		return p.leveledCall(e)
	case *ast.Index:
		return p.callOf("index", e.Span(), e.X, e.I)
	case *ast.Field:
		x, err := p.expr(e.X)
		if err != nil {
			return nil, err
		}
		return p.b.fieldsOf(x, []ast.Ident{e.Name})
	case *ast.InQuery, *ast.Exists, *ast.Quantified, *ast.Subquery:
		return p.subquery(e)
	case *ast.Tuple:
		args, err := p.exprs(e.Items)
		if err != nil {
			return nil, err
		}
		return meaning.NewCall("struct", args, e.Span())
	case *ast.Lambda:
		return nil, diag.At(e.Span(), diag.Syntax, "a lambda (->) can only be the last argument of a function that takes one, such as transform(a, x -> x + 1)")
	case *ast.Star:
		return nil, diag.At(e.Span(), diag.Syntax, "* is allowed only in a select list or in count(*)")
	}
	return nil, diag.At(e.Span(), diag.Internal, "expression %T", e)
}

func (p *exprContext) exprs(list []ast.Expr) ([]expr.Expr, error) {
	out := make([]expr.Expr, len(list))
	for i, e := range list {
		x, err := p.expr(e)
		if err != nil {
			return nil, err
		}
		out[i] = x
	}
	return out, nil
}

// callOf binds a call of the scalar function that has the given name in the current dialect.
func (p *exprContext) callOf(name string, at diag.Span, args ...ast.Expr) (expr.Expr, error) {
	bound, err := p.exprs(args)
	if err != nil {
		return nil, err
	}
	m := build(at)
	if x := p.b.textOverload(m, p.b.own(name), bound); x != nil || m.Err != nil {
		return x, m.Err
	}
	return p.b.callOnSampled(name, bound, func(args []expr.Expr) (expr.Expr, error) {
		return p.b.newCall(p.b.own(name), args, at)
	})
}

// own returns winnow's internal name for the scalar function that has the given name in the current dialect.
func (b *binder) own(name string) string {
	if b.d.Functions != "" && funcs.FindScalar(b.d.Functions+name) != nil {
		return b.d.Functions + name
	}
	return name
}

// usualName is the reverse of own.
func (b *binder) usualName(name string) string { return strings.TrimPrefix(name, b.d.Functions) }

// condition binds e as a boolean.
func (p *exprContext) condition(e ast.Expr) (expr.Expr, error) {
	x, err := p.expr(e)
	if err != nil {
		return nil, err
	}
	return p.boolean(x)
}

// boolean casts x to boolean, as Hive does in conditions.
func (p *exprContext) boolean(x expr.Expr) (expr.Expr, error) {
	if datatype.IsNested(x.Type()) || datatype.Equal(x.Type(), datatype.Date) || datatype.IsTimestamp(x.Type()) {
		return nil, diag.At(x.Span(), diag.Type, "%s takes a boolean, not %s", p.clause, datatype.Name(x.Type()))
	}
	return meaning.NewCast(x, datatype.Bool, x.Span())
}

// conjuncts binds the conjuncts of a condition.
func (p *exprContext) conjuncts(e ast.Expr) ([]expr.Expr, error) {
	var out []expr.Expr
	for _, part := range splitAnd(e, nil) {
		bind := p.condition
		if b, ok := part.(*ast.Between); ok && !b.Not {
			bind = func(ast.Expr) (expr.Expr, error) { return p.inRange(b) }
		}
		x, err := bind(part)
		if err != nil {
			return nil, err
		}
		out = append(out, x)
	}
	return out, nil
}

// splitAnd appends the conjuncts of e to list.
func splitAnd(e ast.Expr, list []ast.Expr) []ast.Expr {
	if not, ok := e.(*ast.Unary); ok && not.Op == ast.OpNot {
		if again, ok := not.X.(*ast.Unary); ok && again.Op == ast.OpNot { // it would hide the key of a join
			return splitAnd(again.X, list)
		}
	}
	if l, ok := e.(*ast.Logical); ok && l.Op == ast.OpAnd {
		for _, a := range l.Args {
			list = splitAnd(a, list)
		}
		return list
	}
	return append(list, e)
}

// name binds the name of a column, which may be followed by struct fields.
func (p *exprContext) name(parts []ast.Ident) (expr.Expr, error) {
	first := parts[0].Name
	if x, ok := p.params[first]; ok {
		return p.b.fieldsOf(x, parts[1:])
	}
	if len(parts) == 1 && first == "grouping__id" && p.groups != nil && (p.groups.sets != nil || len(p.scope.match(parts)) == 0) {
		return p.groups.groupingID(parts[0].Span())
	}
	bare := p.aliases != nil && len(parts) == 1 || p.aliases != nil && len(p.scope.match(parts[:2])) == 0
	if bare && p.aliasFirst != nil && p.aliasFirst(parts[0]) {
		if x := p.aliases(first); x != nil {
			return p.b.fieldsOf(x, parts[1:])
		}
	}
	col, fields, ok, err := p.scope.resolve(parts)
	if err != nil {
		if key, isKey := p.onlyKey(parts); isKey {
			return p.b.fieldsOf(p.scope.read(key, spanOf(parts)), parts[1:])
		}
		return nil, err
	}
	if ok {
		name := parts[:len(parts)-len(fields)]
		if p.passesWithheld(name, col) {
			return nil, diag.At(spanOf(name), diag.Unknown, "no column %q in the tables of the subquery", text(name)).
				WithHint("to refer to a column of the enclosing query, qualify it with its table alias")
		}
		if p.b.paths > 0 && len(p.scope.match(name)) == 0 {
			p.notePassedPaths(name)
		}
		if err := p.b.checkRepeated(p.scope.column(col.ID), col.At); err != nil {
			return nil, err
		}
		p.warnPassedSynonym(name, col)
		return p.b.fieldsOf(col, fields)
	}
	if bare && !p.b.redefines(p.scope, first) {
		if x := p.aliases(first); x != nil {
			return p.b.fieldsOf(x, parts[1:])
		}
	}
	if len(parts) == 1 && slices.Contains(plainCalls, first) {
		return meaning.NewCall(first, nil, parts[0].Span())
	}
	if p.clause == onlyConstants {
		return nil, diag.At(spanOf(parts), diag.Syntax, "column %q is not allowed in %s", text(parts), p.clause)
	}
	return p.synonym(parts)
}

// onlyKey returns the column that an ambiguous name means after GROUP BY, if only one of its candidates is a key.
// Hive resolves such names against the keys; Trino does not.
func (p *exprContext) onlyKey(parts []ast.Ident) (column, bool) {
	isQualified := len(parts) > 1 && len(p.scope.match(parts[:2])) > 0
	if p.groups == nil || isQualified || p.b.d.Name == dialect.Athena.Name {
		return column{}, false
	}
	keys := slices.DeleteFunc(p.scope.match(parts[:1]), func(c column) bool {
		return p.groups.known.Index(p.scope.read(c, diag.Span{})) < 0
	})
	if len(keys) != 1 {
		return column{}, false
	}
	return keys[0], true
}

// plainCalls are functions that can also be called without parentheses, unless a column has the same name.
var plainCalls = []string{
	"current_date", "current_timestamp", "localtimestamp", "current_time", "localtime",
	"current_user", "current_catalog", "current_schema", "current_path",
}

// onlyConstants is the text that error messages use in place of a clause name when an expression may not reference columns.
const onlyConstants = "a constant expression"

// fieldsOf returns an expression that reads a nested struct field of x. names is the path to the field.
func (b *binder) fieldsOf(x expr.Expr, names []ast.Ident) (expr.Expr, error) {
	for _, n := range names {
		var err error
		if x, err = b.member(x, n); err != nil {
			return nil, err
		}
	}
	return x, nil
}

func (p *exprContext) unary(e *ast.Unary) (expr.Expr, error) {
	switch {
	case e.Op == ast.OpNot:
		return p.callOf("not", e.Span(), e.X)
	case p.b.d.Literals && isLeastBigint(e):
		return expr.NewLiteral(int64(math.MinInt64), datatype.BigInt, e.Span())
	case e.Op == ast.OpNeg:
		return p.callOf("negative", e.Span(), e.X)
	case e.Op == ast.OpBitNot:
		return p.callOf("~", e.Span(), e.X)
	case funcs.FindScalar("positive") != nil:
		return p.callOf("positive", e.Span(), e.X)
	}
	return p.expr(e.X)
}

// binary binds a chain of operators in a loop, since long chains are nested on the left.
func (p *exprContext) binary(e *ast.Binary) (expr.Expr, error) {
	chain := []*ast.Binary{e}
	for {
		left, ok := chain[len(chain)-1].L.(*ast.Binary)
		if !ok || left.Op.IsArrow() {
			break
		}
		chain = append(chain, left)
	}
	last := chain[len(chain)-1]
	if lt, ok := last.L.(*ast.Tuple); ok && len(chain) == 1 {
		if rt, ok := last.R.(*ast.Tuple); ok && (e.Op == ast.OpEq || e.Op == ast.OpNe) {
			return p.tuples(lt, rt, e.Op == ast.OpNe, e.Span())
		}
	}
	x, err := p.expr(last.L)
	for i := len(chain) - 1; i >= 0 && err == nil; i-- {
		var y expr.Expr
		c, isCall := x.(*expr.Call)
		beginsChain := isCall && c.Name == "concat" && !p.b.isJSON(c) && c.At.Start == chain[i].Span().Start
		if beginsChain && chain[i].Op == ast.OpConcat {
			// a || b || c is one call, however long the chain.
			operands := []ast.Expr{chain[i].R}
			for ; i > 0 && chain[i-1].Op == ast.OpConcat; i-- {
				operands = append(operands, chain[i-1].R)
			}
			x, err = p.longerConcat(c, operands, chain[i].Span())
		} else if e, ok := chain[i].R.(*ast.Interval); ok && e.Unit == "" && (chain[i].Op == ast.OpAdd || chain[i].Op == ast.OpSub) {
			x, err = p.b.shift(x, chain[i].Op, e, chain[i].Span())
		} else if y, err = p.expr(chain[i].R); err == nil {
			x, err = p.b.operator(chain[i].Op, x, y, chain[i].Span())
		}
	}
	return x, err
}

// longerConcat returns the call c with more arguments.
func (p *exprContext) longerConcat(c *expr.Call, operands []ast.Expr, at diag.Span) (expr.Expr, error) {
	more, err := p.exprs(operands)
	if err != nil {
		return nil, err
	}
	return meaning.NewCall(c.Name, slices.Concat(c.Args, more), at)
}

// operator binds x op y.
func (b *binder) operator(op ast.Op, x, y expr.Expr, at diag.Span) (expr.Expr, error) {
	m := build(at)
	if slices.Contains([]ast.Op{ast.OpEq, ast.OpNe, ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe}, op) {
		both := b.comparedValues(m, op, x, y)
		x, y = both[0], both[1]
		b.warnRoundedParam(x, y)
	}
	if op == ast.OpDistinct || op == ast.OpSame || op == ast.OpNullEq {
		both := b.equatedWithWords(m, op, []expr.Expr{x, y})
		x, y = both[0], both[1]
	}
	if op == ast.OpBitXor {
		b.checkHabits(habit.Caret, x, y)
	}
	if op == ast.OpDivide && b.d.Functions != "" {
		both, err := b.withIntegers([]expr.Expr{x, y})
		if err != nil {
			return nil, err
		}
		x, y = both[0], both[1]
	}
	var e expr.Expr
	switch op {
	case ast.OpConcat:
		both, err := b.withArrays(b.own("concat"), []expr.Expr{x, y})
		if err != nil {
			return nil, err
		}
		if e = b.textOverload(m, b.own("concat"), both); e == nil {
			e = m.Call(b.own("concat"), both...)
		}
	case ast.OpDistinct:
		e = m.Call("not", m.Call("<=>", b.comparedFractions(m.unpadded(x, y), m.unpadded(y, x))...))
	case ast.OpSame:
		e = m.Call("<=>", b.comparedFractions(m.unpadded(x, y), m.unpadded(y, x))...)
	case ast.OpEq, ast.OpNe, ast.OpLt, ast.OpLe, ast.OpGt, ast.OpGe:
		switch equal := b.equality(x); {
		case op != ast.OpEq && op != ast.OpNe:
			e = b.order(m, string(op), m.unpadded(x, y), m.unpadded(y, x))
		case equal == "=":
			e = m.Call(b.own(string(op)), m.unpadded(x, y), m.unpadded(y, x))
		case op == ast.OpEq:
			e = m.Call(equal, x, y)
		default:
			e = m.Call("not", m.Call(equal, x, y))
		}
	default:
		return b.newCall(b.own(string(op)), exactOperands(op, x, y), at)
	}
	return e, m.Err
}

// tuples binds (a, b) = (c, d).
func (p *exprContext) tuples(l, r *ast.Tuple, not bool, at diag.Span) (expr.Expr, error) {
	if len(l.Items) != len(r.Items) {
		return nil, diag.At(at, diag.Type, "a row of %d values cannot be compared with a row of %d", len(l.Items), len(r.Items))
	}
	x, err := p.exprs(l.Items)
	if err != nil {
		return nil, err
	}
	y, err := p.exprs(r.Items)
	if err != nil {
		return nil, err
	}
	m := build(at)
	eq := p.b.allEqual(m, x, y)
	if not {
		eq = m.Call("not", eq)
	}
	return eq, m.Err
}

// equality returns the internal name of the = function for x. Some dialects use a separate function for arrays, maps and structs, in which nested NULLs
// affect the result.
func (b *binder) equality(x expr.Expr) string {
	if datatype.IsNested(x.Type()) {
		return b.own("=")
	}
	return "="
}

// equal returns x = y for the forms that imply it, such as IN and USING. Words are allowed where NULL counts as false.
func (b *binder) equal(m *exprBuilder, rule meaning.WordRule, x, y expr.Expr) expr.Expr {
	return m.Call(b.own("="), b.comparedBy(m, rule, ast.OpEq, x, y)...)
}

// equalsAsKey reports whether x = y, for a y of type t, is true for all values that a join takes as the same key.
func (b *binder) equalsAsKey(x expr.Expr, t arrow.DataType) bool {
	hasNaN := b.d.Functions != "" && datatype.IsFloating(x.Type()) && datatype.IsFloating(t)
	return b.equality(x) == "=" && !hasNaN
}

// allEqual returns x[0] = y[0] AND x[1] = y[1] …
func (b *binder) allEqual(m *exprBuilder, x, y []expr.Expr) expr.Expr {
	eqs := make([]expr.Expr, len(x))
	for i := range x {
		eqs[i] = b.equal(m, meaning.WarnOfWords, x[i], y[i])
	}
	if m.Err != nil {
		return nil
	}
	return m.All(eqs)
}

func (p *exprContext) caseExpr(e *ast.Case) (expr.Expr, error) {
	var operand, els expr.Expr
	var err error
	if e.Operand != nil {
		if operand, err = p.expr(e.Operand); err != nil {
			return nil, err
		}
	}
	whens := make([]expr.When, len(e.Whens))
	for i, w := range e.Whens {
		cond, err := p.expr(w.Cond)
		if err != nil {
			return nil, err
		}
		if operand != nil {
			m, both := build(w.Cond.Span()), exactParams([]expr.Expr{operand, cond})
			if cond = p.b.equal(m, meaning.AllowWords, both[0], both[1]); m.Err != nil {
				return nil, m.Err
			}
		}
		then, err := p.expr(w.Then)
		if err != nil {
			return nil, err
		}
		whens[i] = expr.When{Cond: cond, Then: then}
	}
	if e.Else != nil {
		if els, err = p.expr(e.Else); err != nil {
			return nil, err
		}
	}
	return p.b.newCase(whens, els, e.Span())
}

// extracted maps EXTRACT units to functions, for the units whose function has a different name.
var extracted = map[string]string{"week": "weekofyear", "dow": "dayofweek", "doy": "dayofyear", "epoch": "unix_timestamp"}

func (p *exprContext) extract(e *ast.Extract) (expr.Expr, error) {
	name := e.Unit
	if f, ok := extracted[name]; ok {
		name = f
	}
	if name == "dayofweek" && p.b.d.Functions != "" {
		name = "day_of_week" // from Monday on
	}
	x, err := p.callOf(name, e.Span(), e.X)
	if err != nil {
		return nil, err
	}
	return p.b.widePart(x)
}

func (p *exprContext) trim(e *ast.Trim) (expr.Expr, error) {
	name := map[string]string{"leading": "ltrim", "trailing": "rtrim"}[strings.ToLower(e.Side)]
	if name == "" {
		name = "trim"
	}
	if e.Chars == nil {
		return p.callOf(name, e.Span(), e.X)
	}
	return p.callOf(name, e.Span(), e.X, e.Chars)
}

func (p *exprContext) cast(e *ast.Cast) (expr.Expr, error) {
	if x, err := p.castToTextAlias(e); x != nil || err != nil {
		return x, err
	}
	t, err := Type(p.b.withPrecision(e.Type))
	if err != nil {
		return nil, hinted(err, habit.TypeHint(ast.Print(e.Type)))
	}
	if hasDecimal(t) {
		p.b.keepDigits(e.X)
	}
	x, err := p.expr(e.X)
	if err != nil {
		return nil, err
	}
	if x, err = p.b.shapedForCast(x, t, meaning.WordRule(!e.Try)); err != nil {
		return nil, err
	}
	if e.Format == nil {
		if x, err = meaning.Operand(x, t, meaning.WordRule(!e.Try)); err != nil {
			return nil, err
		}
	}
	if x, err = p.b.beforeCast(x, e.Type, t, e.Span()); err != nil {
		return nil, err
	}
	if name := "cast"; e.Format == nil && p.b.own(name) != name {
		if e.Try {
			name = "try_cast"
		}
		return meaning.NewCall(p.b.own(name), []expr.Expr{x, expr.String(datatype.Name(t))}, e.Span())
	}
	if e.Format == nil {
		return meaning.NewCast(x, t, e.Span())
	}
	f, err := p.expr(e.Format)
	if err != nil {
		return nil, err
	}
	// The name of the type tells the function what to return.
	made, err := meaning.NewCall("cast_format", []expr.Expr{x, f, expr.String(datatype.Name(t))}, e.Span())
	if err != nil {
		return nil, err
	}
	return meaning.NewCast(made, t, e.Span())
}
