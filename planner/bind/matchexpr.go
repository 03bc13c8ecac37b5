package bind

import (
	"math"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// matchContext is the context of an expression in DEFINE or MEASURES. As in Trino, navigation applies to each column
// in its argument, so prev(a + b) is prev(a) + prev(b).
type matchContext struct {
	pattern *rowPattern
	tested  int32 // the variable that is being defined, or inMeasures
	nav     logical.Navigation
	inside  *matchCall // the enclosing navigation or aggregate, or nil
	perRow  bool       // columns are read row by row, and the enclosing call selects the rows
}

const inMeasures = -1

// matchCall is a navigation or aggregate, in which all columns must have the same variable.
type matchCall struct {
	name      string
	hasColumn bool
	variables []int32
	nested    ast.Expr // the argument of PREV or NEXT, which may be FIRST or LAST
}

// enter returns p with the context m.
func (m matchContext) enter(p *exprContext, clause string) *exprContext {
	inner := *p
	inner.match, inner.clause = &m, clause
	inner.groups, inner.windows, inner.neighbour = nil, nil, nil
	return &inner
}

// outside returns p without its matchContext.
func (p *exprContext) outside() *exprContext {
	plain := *p
	plain.match = nil
	return &plain
}

func (m matchContext) values() *[]logical.MatchValue {
	if m.tested == inMeasures {
		return &m.pattern.Measures
	}
	return &m.pattern.Operands
}

// expr binds e if it has a special meaning in a row pattern, and returns nil otherwise.
func (m matchContext) expr(p *exprContext, e ast.Expr) (expr.Expr, error) {
	switch e := e.(type) {
	case *ast.Name:
		if p.params[e.Parts[0].Name] == nil {
			return m.name(p, e.Parts)
		}
	case *ast.Call:
		if e.Over == nil {
			return m.call(p, e)
		}
	case *ast.InQuery, *ast.Exists, *ast.Quantified, *ast.Subquery:
		return m.subquery(p, e)
	}
	return nil, nil
}

// set returns the variables that a name stands for, or nil. Its case matters only if several names differ in nothing
// else.
func (r *rowPattern) set(name ast.Ident) (variables []int32) {
	if exact := r.sets[name.Standard()]; exact != nil {
		return exact
	}
	for other, set := range r.sets {
		if !strings.EqualFold(other, name.Name) {
			continue
		}
		if variables != nil {
			return nil
		}
		variables = set
	}
	return variables
}

func (m matchContext) name(p *exprContext, parts []ast.Ident) (expr.Expr, error) {
	at := spanOf(parts)
	var variables []int32
	if len(parts) > 1 {
		if variables = m.pattern.set(parts[0]); variables != nil {
			parts = parts[1:]
		}
	}
	x, err := p.name(parts)
	if err != nil {
		return nil, err
	}
	if ids := expr.Columns(x); len(ids) == 0 || p.scope.outer.has(ids[0]) { // it is the same in all rows
		return x, nil
	}
	return m.read(x, variables), m.inside.use(variables, at)
}

// use notes that c, which may be nil, has a column with the given variables.
func (c *matchCall) use(variables []int32, at diag.Span) error {
	if c == nil {
		return nil
	}
	if c.hasColumn && !slices.Equal(c.variables, variables) {
		return diag.At(at, diag.Syntax, "all columns in %s must have the same pattern variable", c.name)
	}
	c.hasColumn, c.variables = true, variables
	return nil
}

// read returns the value of x in the row to which m navigates among the rows of variables.
func (m matchContext) read(x expr.Expr, variables []int32) expr.Expr {
	if m.perRow {
		return x
	}
	m.nav.Variables = variables
	hasTested := m.tested != inMeasures && (variables == nil || slices.Contains(variables, m.tested))
	if hasTested && !m.nav.First && m.nav.Skip == 0 {
		m.nav.Variables = nil
		if m.nav.Shift == 0 && !m.pattern.own[expr.Columns(x)[0]] {
			return x // left to rowPattern.detach
		}
	}
	return m.pattern.pick(m.values(), x, m.nav)
}

func (m matchContext) call(p *exprContext, e *ast.Call) (expr.Expr, error) {
	name := e.Name.Name()
	if e.Semantics == "final" {
		if m.tested != inMeasures {
			return nil, diag.At(e.Span(), diag.Syntax, "FINAL is not allowed in DEFINE")
		}
		m.nav.Final = true
	}
	switch {
	case name == "first", name == "last":
		return m.navigate(p, e)
	case e.Semantics != "":
		if !p.b.isAggregateCall(e) {
			return nil, diag.At(e.Span(), diag.Syntax, "RUNNING and FINAL apply only to first, last and aggregates")
		}
		plain := *e
		plain.Semantics = ""
		return m.enter(p, p.clause).expr(&plain)
	case name == "prev", name == "next":
		return m.navigate(p, e)
	case name == "classifier":
		return m.classifier(e)
	case name == "match_number":
		if m.pattern.Output == winnowpb.RowPattern_WINDOW {
			return nil, diag.At(e.Span(), diag.Syntax, "match_number is not allowed in a window")
		}
		m.nav = logical.Navigation{}
		return m.read(m.pattern.Number.Column(e.Span()), nil), plainArguments(e, 0, 0, "no arguments")
	case name != "count" && (e.Star || slices.ContainsFunc(e.Args, isStarArgument)):
		return nil, diag.At(e.Span(), diag.Syntax, "in %s, only count accepts *", p.clause)
	}
	return nil, nil
}

func isStarArgument(e ast.Expr) bool {
	_, ok := e.(*ast.Star)
	return ok
}

// plainArguments checks that e has a number of arguments in the given range, and no clauses.
func plainArguments(e *ast.Call, least, most int, want string) error {
	isOrdered := len(e.OrderBy) > 0 || len(e.WithinGroup) > 0
	if e.Star || e.Distinct || e.Filter != nil || isOrdered || e.Nulls != ast.NullsUnsaid {
		return diag.At(e.Span(), diag.Syntax, "%s cannot have *, DISTINCT, FILTER, ORDER BY or IGNORE NULLS", e.Name.Name())
	}
	if len(e.Args) < least || len(e.Args) > most {
		return diag.At(e.Span(), diag.Type, "%s takes %s", e.Name.Name(), want)
	}
	return nil
}

// variablesOf resolves the argument of classifier, or the qualifier of a star.
func (r *rowPattern) variablesOf(name []ast.Ident) ([]int32, error) {
	if variables := r.set(name[0]); variables != nil && len(name) == 1 {
		return variables, nil
	}
	return nil, r.noVariable(ast.Variable{Pos: ast.Pos(spanOf(name)), Name: strings.ToUpper(text(name))})
}

func (m matchContext) classifier(e *ast.Call) (_ expr.Expr, err error) {
	if err := plainArguments(e, 0, 1, "at most one pattern variable"); err != nil {
		return nil, err
	}
	var variables []int32
	if len(e.Args) == 1 {
		name, ok := e.Args[0].(*ast.Name)
		if !ok {
			return nil, diag.At(e.Args[0].Span(), diag.Type, "classifier takes a pattern variable")
		}
		if variables, err = m.pattern.variablesOf(name.Parts); err != nil {
			return nil, err
		}
	}
	return m.read(m.pattern.Classifier.Column(e.Span()), variables), m.inside.use(variables, e.Span())
}

// navigate binds a call of PREV, NEXT, FIRST or LAST.
func (m matchContext) navigate(p *exprContext, e *ast.Call) (expr.Expr, error) {
	if err := plainArguments(e, 1, 2, "an expression and an optional number of rows"); err != nil {
		return nil, err
	}
	name := e.Name.Name()
	direction := map[string]int32{"prev": -1, "next": 1}[name]
	if m.inside == nil {
		m.inside = &matchCall{name: name}
	} else if direction != 0 || m.inside.nested != ast.Expr(e) {
		return nil, diag.At(e.Span(), diag.Syntax, "%s is not allowed inside %s", name, m.inside.name).
			WithHint("only first or last can be nested, directly in prev or next")
	}
	rows := direction * direction
	if len(e.Args) == 2 {
		var err error
		if rows, err = p.outside().rowCount(e.Args[1], name); err != nil {
			return nil, err
		}
	}
	if direction == 0 {
		m.nav.First, m.nav.Skip = name == "first", rows
	} else {
		m.nav.Shift, m.inside.nested = direction*rows, e.Args[0]
	}
	x, err := m.enter(p, p.clause).expr(e.Args[0])
	if err == nil && !m.inside.hasColumn {
		err = diag.At(e.Span(), diag.Syntax, "the argument of %s must contain a column or classifier()", name)
	}
	return x, err
}

// rowCount binds the second argument of a navigation function.
func (p *exprContext) rowCount(e ast.Expr, function string) (int32, error) {
	x, err := p.expr(e)
	if err != nil {
		return 0, err
	}
	n, ok := expr.IntOf(expr.Fold(x, p.b.env.Session))
	if !ok || n < 0 || n > math.MaxInt32 {
		return 0, diag.At(e.Span(), diag.Type, "the offset of %s must be a constant from 0 to %d", function, math.MaxInt32)
	}
	return int32(n), nil
}

// aggregate binds an aggregate over the rows of the variable that its arguments name.
func (m matchContext) aggregate(p *exprContext, f *funcs.Aggregate, e *ast.Call) (_ expr.Expr, err error) {
	if m.inside != nil {
		return nil, diag.At(e.Span(), diag.Syntax, "%s is not allowed inside %s", e.Name.Name(), m.inside.name)
	}
	m.inside, m.perRow = &matchCall{name: e.Name.Name()}, true
	call := *e
	if len(e.Args) == 1 && isStarArgument(e.Args[0]) {
		table := e.Args[0].(*ast.Star).Table
		if e.Distinct || len(table) == 0 || !ast.Equal(e.Args[0], &ast.Star{Table: table}) {
			return nil, diag.At(e.Span(), diag.Syntax, "in %s, * is allowed only as count(*) or count(variable.*)", p.clause)
		}
		if m.inside.variables, err = m.pattern.variablesOf(table); err != nil {
			return nil, err
		}
		m.inside.hasColumn = true
		call.Args, call.Star = nil, true
	}
	bound, t, err := m.enter(p, p.clause).aggregateCall(f, &call, nil)
	if err != nil {
		return nil, err
	}
	over := overFrame(bound)
	for _, param := range p.params {
		if col, ok := param.(*expr.Column); ok && (windowCall{call: over}).reads(map[uint32]bool{col.ID: true}) {
			return nil, diag.At(e.Span(), diag.Syntax, "an aggregate cannot read the parameter of a lambda around it")
		}
	}
	m.nav.Variables = m.inside.variables
	return resultOf(m.pattern.aggregate(m.values(), over, m.nav), t, e.Span())
}

// subquery joins a subquery to the input, and reads its result like a column of the input.
func (m matchContext) subquery(p *exprContext, e ast.Expr) (expr.Expr, error) {
	operand := m
	operand.inside, operand.perRow = &matchCall{name: "a comparison with a subquery"}, true
	inner := operand.enter(p, p.clause)
	readsMatch := false
	inner.attach = func(a subqueryJoin) {
		readsMatch = readsMatch || a.reads(m.pattern.own)
		p.attach(a)
	}
	x, err := inner.subquery(e)
	if err != nil {
		return nil, err
	}
	if readsMatch {
		return nil, diag.At(e.Span(), diag.Unsupported, "classifier() and match_number() cannot be compared with a subquery")
	}
	if operand.inside.hasColumn {
		err = m.inside.use(operand.inside.variables, e.Span())
	}
	return expr.Rewrite(x, func(x expr.Expr) expr.Expr {
		if _, ok := x.(*expr.Column); ok {
			return m.read(x, operand.inside.variables)
		}
		return x
	}), err
}
