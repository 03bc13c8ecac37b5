package bind

import (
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

// unnest binds UNNEST(…), Athena's form of LATERAL VIEW.
func (b *binder) unnest(u *ast.Unnest, c fromCtx) (relation, error) {
	left := single()
	if u.Left != nil {
		var err error
		if left, err = b.from(u.Left, c); err != nil {
			return relation{}, err
		}
	}
	if err := b.count(u.Span()); err != nil {
		return relation{}, err
	}
	p := &exprContext{b: b, clause: "UNNEST", scope: &scope{cols: left.cols, outer: c.outer}, with: c.with}
	p.joinTo(&left.node)
	args, err := p.exprs(u.Exprs)
	if err != nil {
		return relation{}, err
	}
	gen, err := withContainers(b, args, u.Columns, meaning.WarnOfWords, func(args []expr.Expr) (*unnesting, error) {
		gen := &unnesting{b: b, left: left, ref: u}
		if err := gen.elements(args); err != nil {
			return nil, err
		}
		return gen, b.rename(gen.out, u.Columns, u.Span())
	})
	if err != nil {
		return relation{}, err
	}
	shown := gen.out
	for i := range shown {
		shown[i].Qualifier = u.Alias.Name
	}
	return relation{node: gen.node, cols: append(slices.Clone(left.cols), shown...)}, nil
}

// unnesting builds the plan for UNNEST. The plan generates one row per element position and then reads the elements at that position.
type unnesting struct {
	b    *binder
	left relation
	ref  *ast.Unnest
	node logical.Node
	out  []column
	// whole is set if AS has a name for each argument, so an element that is a row stays one column.
	whole bool
}

// wholeRows reports whether each element of the array a becomes a single column, instead of being expanded into one column per struct field.
func (g *unnesting) wholeRows(a expr.Expr) bool {
	s, ok := a.Type().(*arrow.ListType).Elem().(*arrow.StructType)
	return !ok || g.keeps(s)
}

// keeps reports whether an array element of struct type s remains a single column instead of being expanded into its fields. In Hive's dialect, a struct
// with only one field is expanded, so that its alias names that field.
func (g *unnesting) keeps(s *arrow.StructType) bool {
	if g.whole && s.NumFields() == 1 {
		g.b.warnOldForm("UNNEST of rows with one field")
	}
	return g.whole && (s.NumFields() > 1 || g.b.d.TrinoForms)
}

// elements sets g.node and g.out to the plan and the columns that unnest args, which are arrays or maps.
func (g *unnesting) elements(args []expr.Expr) error {
	// As in Trino, a row becomes a column per field, and a map a column of keys and one of values. If AS has fewer names, rows stay whole.
	named := len(g.ref.Columns)
	if g.ref.Ordinality {
		named--
	}
	for _, a := range args {
		if a.Type().ID() == arrow.MAP {
			named-- // a map has two columns
		}
	}
	g.whole = named == len(args)
	if len(args) == 1 && !g.ref.Ordinality {
		name := "explode"
		if isArrayOfStructs(args[0]) && !g.wholeRows(args[0]) {
			name = "inline"
		}
		n, err := g.function(g.left.node, name, args)
		if err != nil {
			return err
		}
		g.node, g.out = n, unqualified(n.Out)
		return nil
	}
	return g.zip(args)
}

// zip pairs the elements of arrays by position. Shorter arrays are padded with NULL.
func (g *unnesting) zip(given []expr.Expr) error {
	at := g.ref.Span()
	var args []expr.Expr
	for _, a := range given {
		if a.Type().ID() == arrow.MAP {
			m := build(at)
			args = append(args, m.Call("map_keys", a), m.Call("map_values", a))
			if m.Err != nil {
				return m.Err
			}
			continue
		}
		args = append(args, a)
	}
	for _, a := range args {
		if a.Type().ID() != arrow.LIST {
			return diag.At(a.Span(), diag.Type, "UNNEST with several arguments or WITH ORDINALITY takes arrays and maps, not %s", datatype.Name(a.Type()))
		}
	}
	if len(args) == 1 {
		n, err := g.function(g.left.node, "posexplode", args)
		if err != nil {
			return err
		}
		return g.project(n, []expr.Expr{n.Out[1].Column(at)})
	}
	m := build(at)
	list := logical.Positions((*expr.Builder)(m), args)
	if m.Err != nil {
		return m.Err
	}
	n, err := g.function(g.left.node, "posexplode", []expr.Expr{list})
	if err != nil {
		return err
	}
	elements := make([]expr.Expr, len(args))
	for i, a := range args {
		elements[i] = m.Call("index", a, n.Out[0].Column(at))
	}
	if m.Err != nil {
		return m.Err
	}
	return g.project(n, elements)
}

// project adds elements, and their 1-based ordinal, to the columns of n's input.
func (g *unnesting) project(n *logical.Generate, elements []expr.Expr) error {
	at := g.ref.Span()
	p := &logical.Project{Input: n}
	for _, f := range n.Input.Fields() {
		p.Exprs, p.Out = append(p.Exprs, f.Column(at)), append(p.Out, f)
	}
	add := func(name string, e expr.Expr) {
		f := g.b.fieldFor("", name, e)
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, f)
		g.out = append(g.out, column{Field: f})
	}
	for _, e := range elements {
		s, ok := e.Type().(*arrow.StructType)
		if !ok || g.keeps(s) {
			add("col", e)
			continue
		}
		for _, f := range s.Fields() {
			m := build(at)
			field := m.Call("getfield", e, expr.String(f.Name))
			if m.Err != nil {
				return m.Err
			}
			add(f.Name, field)
		}
	}
	if g.ref.Ordinality {
		m := build(at)
		number := m.Cast(m.Call("+", n.Out[0].Column(at), expr.Int(1)), datatype.BigInt)
		if m.Err != nil {
			return m.Err
		}
		add("ordinality", number)
	}
	g.node = p
	return nil
}

func (g *unnesting) function(input logical.Node, name string, args []expr.Expr) (*logical.Generate, error) {
	f := funcs.FindTable(name)
	if f == nil {
		return nil, diag.At(g.ref.Span(), diag.Unknown, "unknown table function %q", name)
	}
	bound, err := f.Bind(expr.Args(args))
	if err != nil {
		return nil, diag.Place(err, g.ref.Span())
	}
	if args, err = expr.CastArgs(args, bound.Casts, g.ref.Span()); err != nil {
		return nil, err
	}
	n := &logical.Generate{Input: input, Function: f.Name, Args: args, Outer: g.ref.Outer, At: g.ref.Span()}
	for _, c := range bound.Columns {
		n.Out = append(n.Out, g.b.field("", c.Name, c.Type))
	}
	g.b.traceGenerated(n)
	return n, nil
}

func unqualified(fields []logical.Field) []column {
	cols := make([]column, len(fields))
	for i, f := range fields {
		cols[i] = column{Field: f}
	}
	return cols
}
