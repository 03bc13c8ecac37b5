package bind

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// recursiveUnion returns the body of c if it is a UNION whose second operand reads c, and otherwise nil.
func recursiveUnion(c *cte) *ast.SetOp {
	union, ok := c.def.Query.Body.(*ast.SetOp)
	if !ok || !c.def.Recursive || union.Op != ast.Union {
		return nil
	}
	if !readsTable(&ast.Query{With: c.def.Query.With, Body: union.Right}, c.def.Name.Name) {
		return nil
	}
	return union
}

// readsTable reports whether q reads the table called name where no WITH in q hides it.
func readsTable(q *ast.Query, name string) (found bool) {
	ast.Walk(q, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Table:
			found = found || n.Path == "" && len(n.Name.Parts) == 1 && n.Name.Name() == name
		case *ast.Query:
			if i := slices.IndexFunc(n.With, func(c ast.CTE) bool { return c.Name.Name == name }); i >= 0 {
				reads := func(c ast.CTE) bool { return !c.Recursive && readsTable(c.Query, name) }
				found = found || slices.ContainsFunc(n.With[:i+1], reads)
				return false
			}
		}
		return !found
	})
	return found
}

// recursion evaluates a recursive CTE by iteration. Each step reads the rows that the previous step produced.
type recursion struct {
	*binder
	cte    *cte
	union  *ast.SetOp
	fields []logical.Field
	steps  Steps
	count  int   // of steps
	total  int64 // of rows
}

const (
	rowsPerLiteral = 1 << 16
	maxWidenings   = 8 // a type such as that of array(x) could grow for ever
)

// stepwise returns a plan with the rows of the recursive CTE c.
func (b *binder) stepwise(c *cte, union *ast.SetOp) (logical.Node, error) {
	if union.ByName {
		return nil, diag.At(union.Span(), diag.Unsupported, "WITH RECURSIVE does not support UNION BY NAME").WithHint("leave out BY NAME")
	}
	q := c.def.Query
	step, err := b.query(&ast.Query{With: q.With, Body: union.Left}, queryCtx{outer: c.outer, with: c.with})
	if err != nil {
		return nil, err
	}
	r := &recursion{binder: b, cte: c, union: union, fields: slices.Clone(step.Fields())}
	for i, name := range c.def.Columns[:min(len(c.def.Columns), len(r.fields))] {
		r.fields[i].Name, r.fields[i].Title = name.Name, name.Typed
	}
	if err := r.widenTypes(); err != nil {
		return nil, err
	}
	// The clauses after the UNION are bound first, because a LIMIT without an order ends the iteration.
	all := &logical.Union{Out: b.renewed(r.fields)}
	out, err := b.ordered(all, q, queryCtx{with: c.with})
	if err != nil {
		return nil, err
	}
	limit, limited := out.(*logical.Limit)
	limited = limited && limit.Input == all && limit.Count >= 0
	if r.steps, err = b.newSteps(step, !union.All, c.def.Span()); err != nil {
		return nil, err
	}
	defer r.steps.End()
	for {
		added, err := r.run(step)
		if err != nil {
			return nil, err
		}
		if added == 0 || limited && r.total-limit.Offset >= limit.Count {
			all.In, err = r.since(0, rowsPerLiteral)
			return out, err
		}
		last, err := r.since(r.count-1, int(added))
		if err != nil {
			return nil, err
		}
		if step, err = r.next(last[0]); err != nil {
			return nil, err
		}
	}
}

// next binds the step that follows the given rows.
func (r *recursion) next(rows logical.Node) (logical.Node, error) {
	defer func(parts, macros int) { r.parts, r.innerMacros = parts, macros }(r.parts, r.innerMacros) // a plan of its own
	def := r.cte.def
	own := &cte{def: &ast.CTE{Pos: def.Pos, Name: def.Name}, id: r.id(), node: rows}
	with := &ctes{list: []*cte{own}, outer: r.cte.with}
	step, err := r.query(&ast.Query{With: def.Query.With, Body: r.union.Right}, queryCtx{outer: r.cte.outer, with: with})
	if err == nil && len(step.Fields()) != len(r.fields) {
		return nil, diag.At(r.union.Span(), diag.Type,
			"both sides of UNION must have the same number of columns, but they have %d and %d",
			len(r.fields), len(step.Fields()))
	}
	return step, err
}

// widenTypes makes room in the columns for the values of the later steps.
func (r *recursion) widenTypes() error {
	for changed, round := true, 0; changed && round < maxWidenings; round++ {
		step, err := r.next(&logical.Values{Out: r.renewed(r.fields)})
		if err != nil {
			return err
		}
		changed = false
		for i, f := range step.Fields() {
			t, err := r.widened(r.fields[i], f.T)
			if err != nil {
				return diag.Place(err, r.union.Span())
			}
			if !r.union.All { // the steps compare the rows as they are
				t = meaning.CanonicalType(t)
			}
			changed = changed || !datatype.Equal(t, r.fields[i].T) || !meaning.SameMeanings(t, r.fields[i].T)
			r.fields[i].T = t
		}
	}
	return nil
}

// widened returns the type of a column that also gets values of the type next.
func (r *recursion) widened(column logical.Field, next arrow.DataType) (arrow.DataType, error) {
	t := funcs.WithRoomFor(column.T, next)
	both := func(is func(arrow.DataType) bool) bool { return is(t) && is(next) }
	switch {
	case t.ID() == arrow.NULL, both(datatype.IsInteger), datatype.Equal(t, next):
		return funcs.CommonBranch(t, next)
	case both(datatype.IsText) && !datatype.Equal(t, next):
		return datatype.String, nil
	case both(datatype.IsNumeric) && datatype.IsInteger(t):
		r.warn(warning.SuspiciousSQL.Newf("column %s of recursive query %s is an integer, so it loses the fractions of "+
			"later steps; cast it in the first part", column.Name, r.cte.def.Name.Name))
	}
	return t, nil
}

// run computes a step, and returns the number of its new rows. UNION ends a cycle by not producing rows again.
func (r *recursion) run(step logical.Node) (int64, error) {
	name := r.cte.def.Name
	if most := settings.MaxRecursion.Get(r.env.Session.Settings); int64(r.count) > most {
		return 0, diag.At(name.Span(), diag.Limit, "recursive query %s did not finish within %d iterations", name.Name, most).
			WithHint("the recursive part must eventually return no rows; winnow.max.recursion sets the limit")
	}
	types := make([]arrow.DataType, len(r.fields))
	for i, f := range r.fields {
		types[i] = f.T
	}
	step, err := r.castTo(step, types, r.union.Right.Span())
	if err != nil {
		return 0, err
	}
	if !r.union.All {
		step = r.distinct(step)
	}
	added, err := r.runStep(r.steps, step, r.cte.def.Span())
	r.count++
	r.total += added
	return added, err
}

// since returns at least one plan. Together they have the rows of the steps from first on.
func (r *recursion) since(first, perLiteral int) (parts []logical.Node, err error) {
	rows, err := r.steps.Inline(first)
	if err != nil {
		return nil, err
	}
	if rows == nil {
		scan := &logical.Scan{Table: r.steps.Table(first), ID: r.id(), At: r.cte.def.Span()}
		for i, f := range r.renewed(r.fields) {
			scan.Columns = append(scan.Columns, logical.ScanColumn{Field: f, Source: logical.Data, Index: i})
		}
		return []logical.Node{scan}, nil
	}
	for at := 0; at == 0 || at < rows.Len(); at += perLiteral {
		parts = append(parts, r.given(array.NewSlice(rows, int64(at), int64(min(rows.Len(), at+perLiteral)))))
	}
	return parts, nil
}

// renewed returns fields with new IDs.
func (b *binder) renewed(fields []logical.Field) []logical.Field {
	out := make([]logical.Field, len(fields))
	for i, f := range fields {
		f.ID = b.id()
		out[i] = f
	}
	return out
}

// given returns a plan that produces rows, which are structs.
func (r *recursion) given(rows arrow.Array) logical.Node {
	offsets := memory.NewBufferBytes(arrow.Int32Traits.CastToBytes([]int32{0, int32(rows.Len())}))
	t, buffers := datatype.Array(rows.DataType()), []*memory.Buffer{nil, offsets}
	list := &expr.Literal{Value: array.MakeFromData(array.NewData(t, 1, buffers, []arrow.ArrayData{rows.Data()}, 0, 0))}
	return &logical.Generate{Input: single().node, Function: "inline", Args: []expr.Expr{list}, Out: r.renewed(r.fields)}
}
