package bind

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// relation is a bound item of a FROM clause: a plan node and the columns that it exposes.
type relation struct {
	node logical.Node
	cols []column
	// index is that of cols, or of their start, within a chain of joins or lateral views. It may be nil.
	index *columnIndex
}

// indexed returns the index for a scope that begins with the columns of r.
func (r relation) indexed() *columnIndex { return (&scope{cols: r.cols, index: r.index}).indexed() }

// fromCtx is the context of a part of FROM.
type fromCtx struct {
	outer *scope    // of the enclosing query
	with  *ctes     // names of WITH
	feeds bool      // the rows go to TRANSFORM in the order of the subquery
	left  *relation // the common source of a multi-insert, or nil
}

// from binds a part of FROM.
func (b *binder) from(ref ast.TableRef, c fromCtx) (relation, error) {
	switch ref := ref.(type) {
	case *ast.Table:
		return b.table(ref, c)
	case *ast.SubqueryTable:
		return b.subqueryTable(ref, c)
	case *ast.Join:
		return b.joins(ref, c)
	case *ast.LateralView:
		return b.lateralView(ref, c)
	case *ast.Unnest:
		return b.unnest(ref, c)
	case *ast.FuncTable:
		return b.funcTable(ref, c)
	case *ast.UniqueJoin:
		return b.uniqueJoin(ref, c)
	case *ast.MatchRecognize:
		return b.matchRecognize(ref, c)
	case *ast.Pivot:
		return b.pivot(ref, c)
	}
	return relation{}, diag.At(ref.Span(), diag.Internal, "%T in FROM", ref)
}

// single returns a relation with one row and no columns. It is the input of a SELECT without FROM.
func single() relation {
	return relation{node: &logical.Values{Rows: [][]expr.Expr{{}}}}
}

// subqueryTable binds (select …) alias.
func (b *binder) subqueryTable(t *ast.SubqueryTable, c fromCtx) (relation, error) {
	if err := b.count(t.Span()); err != nil {
		return relation{}, err
	}
	n, err := b.query(t.Query, queryCtx{outer: c.outer, with: c.with, feeds: c.feeds})
	if err != nil {
		return relation{}, err
	}
	rel := relation{node: n, cols: columnsOf(n, t.Alias.Name)}
	if err := b.rename(rel.cols, t.Columns, t.Span()); err != nil {
		return relation{}, err
	}
	unlike(rel.cols, listedAliases(t.Columns, t.Query))
	return b.sampled(rel, t.Sample)
}

// rename renames cols to the names in AS t(a, b). Without names they stay unchanged.
func (b *binder) rename(cols []column, names []ast.Ident, at diag.Span) error {
	if len(names) == 0 {
		return nil
	}
	shown := 0
	for i := range cols {
		if cols[i].Hidden {
			continue
		}
		if shown < len(names) {
			cols[i].Name, cols[i].Title = names[shown].Name, names[shown].Typed
		}
		shown++
	}
	if shown != len(names) {
		return diag.At(spanOf(names), diag.Type, "%d column names are given for %d columns", len(names), shown)
	}
	return nil
}

// sampled adds TABLESAMPLE to a subquery.
func (b *binder) sampled(rel relation, s *ast.Sample) (relation, error) {
	if s == nil {
		return rel, nil
	}
	sample, err := b.sample(s, rel)
	if err != nil {
		return relation{}, err
	}
	if sample.Bytes > 0 {
		return relation{}, diag.At(s.Span(), diag.Unsupported, "TABLESAMPLE with a size works for tables, not for subqueries").
			WithHint("use a number of rows or a percentage")
	}
	rel.node = &logical.SampleRows{Input: rel.node, Sample: *sample}
	return rel, nil
}

// sample binds TABLESAMPLE (…) over the columns of rel.
func (b *binder) sample(s *ast.Sample, rel relation) (*logical.Sample, error) {
	out := &logical.Sample{}
	switch s.Kind {
	case ast.SamplePercent, ast.SampleEach:
		if s.Percent < 0 || s.Percent > 100 {
			return nil, diag.At(s.Span(), diag.Syntax, "the sample size must be 0 to 100 percent, not %g", s.Percent)
		}
		out.Percent = s.Percent
	case ast.SampleRows:
		out.Rows = s.N
	case ast.SampleBytes:
		out.Bytes = s.N
	case ast.SampleBucket:
		if s.N < 1 || s.N > s.Buckets {
			return nil, diag.At(s.Span(), diag.Syntax, "invalid TABLESAMPLE: there is no bucket %d out of %d", s.N, s.Buckets)
		}
		out.Bucket, out.Buckets = int(s.N), int(s.Buckets)
	}
	p := &exprContext{b: b, clause: "TABLESAMPLE", scope: &scope{cols: rel.cols}}
	for _, e := range s.On {
		x, err := p.expr(e)
		if err != nil {
			return nil, err
		}
		if !expr.IsVolatile(x) { // ON rand() is the same as no ON: a random bucket
			out.On = append(out.On, x)
		}
	}
	return out, nil
}
