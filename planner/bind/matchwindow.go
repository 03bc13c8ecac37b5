package bind

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// patternWindow is a window whose frames are the matches of a row pattern.
type patternWindow struct {
	*rowPattern
	keys windowCall // its partitions and order
}

// overPattern binds a measure or a function over the window def, whose partitions and order are in keys. It returns
// nil for a function such as rank, which ignores its frame.
func (w *windows) overPattern(e *ast.Call, def *ast.Window, keys windowCall, p *exprContext) (expr.Expr, error) {
	name := e.Name.Name()
	if def.Pattern == nil {
		return nil, noMeasure(e)
	}
	r, err := w.pattern(def, keys, p)
	if err != nil {
		return nil, err
	}
	if e.Measure {
		named := func(it ast.SelectItem) bool { return it.Alias.Name == name }
		i := slices.IndexFunc(def.Pattern.Measures, named)
		if i < 0 {
			return nil, noMeasure(e)
		}
		if slices.ContainsFunc(def.Pattern.Measures[i+1:], named) {
			return nil, diag.At(e.Name.Span(), diag.Unknown, "the window has several measures %q", name)
		}
		return r.measures[i], nil
	}
	if funcs.FindWindow(name) != nil {
		return nil, nil
	}
	var call logical.WindowCall
	t, err := p.windowed(e, &call, nil)
	if err != nil {
		return nil, err
	}
	if name == "nth_value" && len(expr.Columns(call.Args[1])) > 0 {
		return nil, diag.At(e.Args[1].Span(), diag.Unsupported, "over a row pattern, nth_value takes a constant number")
	}
	return resultOf(r.aggregate(&r.Measures, call, logical.Navigation{}), t, e.Span())
}

func noMeasure(e *ast.Call) error {
	return diag.At(e.Name.Span(), diag.Unknown, "the window has no measure %q", e.Name.Name()).
		WithHint("a function needs parentheses before OVER")
}

// pattern binds the row pattern of def on its first use.
func (w *windows) pattern(def *ast.Window, keys windowCall, p *exprContext) (*rowPattern, error) {
	for _, known := range w.patterns {
		if known.def == def.Pattern && known.keys.sameWindow(keys) {
			return known.rowPattern, nil
		}
	}
	rows := *p
	rows.params = nil // the pattern is shared with uses outside a lambda
	r, err := rows.rowPattern(def.Pattern)
	if err != nil {
		return nil, err
	}
	if err := p.frame(def, &keys); err != nil {
		return nil, err
	}
	r.Frame = keys.call.Frame
	keys = windowCall{partitionBy: slices.Clone(keys.partitionBy), orderBy: slices.Clone(keys.orderBy)}
	w.patterns = append(w.patterns, patternWindow{r, keys})
	return r, nil
}

// regroup rewrites w to refer to the output of the aggregation g.
func (w patternWindow) regroup(g *grouping) (err error) {
	w.RowPattern = *w.Map(func(e expr.Expr) expr.Expr {
		if err == nil {
			e, err = g.rewrite(e)
		}
		return e
	})
	if err != nil {
		return err
	}
	return (&windows{calls: []windowCall{w.keys}}).regroup(g)
}
