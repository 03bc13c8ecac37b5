package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op/window/rowpattern"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// rowPattern is a row pattern that is being bound.
type rowPattern struct {
	logical.RowPattern
	b        *binder
	def      *ast.RowPattern
	sets     map[string][]int32 // the variables that a variable or subset stands for
	own      map[uint32]bool    // the IDs of columns that do not come from the input
	measures []expr.Expr        // those of def, over the output of the window
}

var matchOutputs = map[ast.MatchOutput]winnowpb.RowPattern_Output{
	"":                winnowpb.RowPattern_WINDOW,
	ast.OneRow:        winnowpb.RowPattern_ONE_ROW,
	ast.AllRows:       winnowpb.RowPattern_ALL_ROWS,
	ast.OmitEmpty:     winnowpb.RowPattern_OMIT_EMPTY,
	ast.WithUnmatched: winnowpb.RowPattern_WITH_UNMATCHED,
}

var matchSkips = map[ast.MatchSkip]winnowpb.RowPattern_Skip{
	ast.SkipPastLast: winnowpb.RowPattern_PAST_LAST,
	ast.SkipToNext:   winnowpb.RowPattern_TO_NEXT,
	ast.SkipToFirst:  winnowpb.RowPattern_TO_FIRST,
	ast.SkipToLast:   winnowpb.RowPattern_TO_LAST,
}

// rowPattern binds def over the rows of p.
func (p *exprContext) rowPattern(def *ast.RowPattern) (r *rowPattern, err error) {
	r = &rowPattern{b: p.b, def: def, sets: map[string][]int32{}, RowPattern: logical.RowPattern{
		Output: matchOutputs[def.Output], Skip: matchSkips[def.Skip], Seek: def.Seek, Text: def.Search(),
		Classifier: p.b.field("", "classifier()", datatype.String),
		Number:     p.b.field("", "match_number()", datatype.BigInt),
	}}
	r.own = map[uint32]bool{r.Classifier.ID: true, r.Number.ID: true}
	if r.Term, err = r.term(def.Term); err != nil {
		return nil, err
	}
	if _, err := rowpattern.Compile(r.Term); err != nil {
		return nil, diag.Place(err, def.Term.Span())
	}
	if err := r.bindSubsets(); err != nil {
		return nil, err
	}
	if r.SkipTo = r.sets[def.SkipTo.Name]; r.SkipTo == nil && def.SkipTo.Name != "" {
		return nil, r.noVariable(def.SkipTo)
	}
	if err := r.bindDefines(p); err != nil {
		return nil, err
	}
	return r, r.bindMeasures(p)
}

// maxVariables limits the variables of a row pattern.
const maxVariables = 1000

// term converts t and declares its variables.
func (r *rowPattern) term(t *ast.PatternTerm) (*winnowpb.PatternTerm, error) {
	pb := &winnowpb.PatternTerm{Kind: winnowpb.PatternTerm_Kind(t.Kind), Min: t.Min, Max: t.Max, Reluctant: t.Reluctant}
	isAnchor := t.Kind == ast.TermStart || t.Kind == ast.TermEnd
	switch name := t.Variable.Name; {
	case isAnchor && r.Output == winnowpb.RowPattern_WINDOW:
		return nil, diag.At(t.Span(), diag.Syntax, "the pattern of a window cannot have ^ or $")
	case t.Kind == ast.TermExclusion && r.Output == winnowpb.RowPattern_WITH_UNMATCHED:
		return nil, diag.At(t.Span(), diag.Syntax, "{- … -} cannot be combined with WITH UNMATCHED ROWS")
	case t.Kind != ast.TermVariable:
	case r.sets[name] != nil:
		pb.Variable = r.sets[name][0]
	case len(r.Variables) == maxVariables:
		return nil, diag.At(t.Span(), diag.Limit, "the pattern has more than %d variables", maxVariables)
	default:
		pb.Variable = int32(len(r.Variables))
		r.sets[name] = []int32{pb.Variable}
		r.Variables = append(r.Variables, name)
		r.Defines = append(r.Defines, expr.Bool(true))
	}
	for _, part := range t.Terms {
		x, err := r.term(part)
		if err != nil {
			return nil, err
		}
		pb.Terms = append(pb.Terms, x)
	}
	return pb, nil
}

func (r *rowPattern) noVariable(v ast.Variable) error {
	err := diag.At(v.Span(), diag.Unknown, "the pattern has no variable %q", v.Name)
	err.Hint = diag.DidYouMean(v.Name, r.Variables)
	return err
}

func (r *rowPattern) bindSubsets() error {
	for _, s := range r.def.Subsets {
		name := s.Name.Name
		if r.sets[name] != nil {
			return diag.At(s.Name.Span(), diag.Exists, "%q is already a pattern variable or subset", name)
		}
		for _, member := range s.Members {
			v := slices.Index(r.Variables, member.Name)
			if v < 0 {
				return r.noVariable(member)
			}
			r.sets[name] = append(r.sets[name], int32(v))
		}
	}
	return nil
}

func (r *rowPattern) bindDefines(p *exprContext) error {
	defined := map[int]bool{}
	for _, d := range r.def.Defines {
		v := slices.Index(r.Variables, d.Variable.Name)
		if v < 0 {
			return r.noVariable(d.Variable)
		}
		if defined[v] {
			return diag.At(d.Variable.Span(), diag.Exists, "the variable %q is defined twice", d.Variable.Name)
		}
		defined[v] = true
		m := matchContext{pattern: r, tested: int32(v)}
		cond, err := m.enter(p, "DEFINE").condition(d.Cond)
		if err != nil {
			return err
		}
		r.Defines[v] = r.detach(cond, func(input expr.Expr) expr.Expr {
			return r.pick(&r.Operands, input, logical.Navigation{})
		})
	}
	return nil
}

func (r *rowPattern) bindMeasures(p *exprContext) error {
	p = matchContext{pattern: r, tested: inMeasures}.enter(p, "MEASURES")
	for _, it := range r.def.Measures {
		x, err := p.expr(it.Expr)
		if err != nil {
			return err
		}
		if r.Output == winnowpb.RowPattern_WINDOW || r.Output == winnowpb.RowPattern_WITH_UNMATCHED {
			m, number := build(it.Span()), r.pick(&r.Measures, r.Number.Column(it.Span()), logical.Navigation{})
			if x = m.When(m.Call("isnotnull", number), x, expr.Null(x.Type())); m.Err != nil {
				return m.Err
			}
		}
		r.measures = append(r.measures, x)
	}
	return nil
}

// detach replaces the parts of e that read the input with the results of f. The parts are as large as they can be
// without the risk of an error, so that a condition on a long text is computed before the rows are sorted.
func (r *rowPattern) detach(e expr.Expr, f func(expr.Expr) expr.Expr) expr.Expr {
	var part func(e expr.Expr) (expr.Expr, error)
	part = func(e expr.Expr) (expr.Expr, error) {
		ids := expr.Columns(e)
		onlyInput := len(ids) > 0 && !slices.ContainsFunc(ids, func(id uint32) bool { return r.own[id] })
		if onlyInput && !expr.CanFail(e) && !expr.IsVolatile(e) {
			return f(e), nil
		}
		return mapChildren(e, part)
	}
	e, _ = part(r.b.foldArgument(e)) // part has no errors
	return e
}

// column returns the column of the pattern that has the values of e.
func (r *rowPattern) column(e expr.Expr) expr.Expr {
	col, isColumn := e.(*expr.Column)
	if isColumn && r.own[col.ID] {
		return e
	}
	i := slices.IndexFunc(r.Inputs, func(x expr.Expr) bool { return expr.Equal(x, e) })
	if i < 0 {
		name := expr.Print(e)
		if !isColumn {
			name = "(" + name + ")"
		}
		i = len(r.Inputs)
		r.Inputs = append(r.Inputs, e)
		r.Columns = append(r.Columns, r.b.field("", name, e.Type()))
	}
	return r.Columns[i].Column(e.Span())
}

// pick adds the value of e in one row of the match to a list, and returns its column.
func (r *rowPattern) pick(to *[]logical.MatchValue, e expr.Expr, nav logical.Navigation) expr.Expr {
	call := logical.WindowCall{Args: []expr.Expr{r.column(e)}, Out: r.b.resultField("", e.Type(), e), At: e.Span()}
	return r.add(to, logical.MatchValue{WindowCall: call, Navigation: nav})
}

// aggregate adds a call over rows of the match to a list, and returns its column.
func (r *rowPattern) aggregate(to *[]logical.MatchValue, call logical.WindowCall, nav logical.Navigation) expr.Expr {
	call.Args = logical.MapList(call.Args, func(e expr.Expr) expr.Expr { return r.detach(e, r.column) })
	if call.Filter != nil {
		call.Filter = r.detach(call.Filter, r.column)
	}
	return r.add(to, logical.MatchValue{WindowCall: call, Navigation: nav})
}

func (r *rowPattern) add(to *[]logical.MatchValue, v logical.MatchValue) expr.Expr {
	for _, known := range *to {
		sameCall := windowCall{call: v.WindowCall}.sameAs(windowCall{call: known.WindowCall})
		if sameCall && v.Navigation.Equal(known.Navigation) {
			return known.Out.Column(v.At)
		}
	}
	v.Out.Name = r.NameOf(v)
	r.own[v.Out.ID] = true
	*to = append(*to, v)
	return v.Out.Column(v.At)
}

// build returns the window that searches input. A projection below it computes the inputs of the pattern.
func (r *rowPattern) build(input logical.Node, partitionBy []expr.Expr, orderBy []logical.SortKey) logical.Node {
	below := renamed(input, slices.Clone(input.Fields())).(*logical.Project)
	pattern := r.RowPattern
	pattern.Inputs = logical.MapList(r.Inputs, func(e expr.Expr) expr.Expr { return r.b.computeIn(below, e) })
	return &logical.Window{Input: below, PartitionBy: partitionBy, OrderBy: orderBy, Pattern: &pattern}
}

// computeIn adds e to a projection that passes all its input on, and returns the column for e.
func (b *binder) computeIn(n *logical.Project, e expr.Expr) *expr.Column {
	if col, ok := e.(*expr.Column); ok {
		return col
	}
	f := b.fieldFor("", expr.Print(e), e)
	n.Exprs, n.Out = append(n.Exprs, e), append(n.Out, f)
	return f.Column(e.Span())
}
