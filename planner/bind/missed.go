package bind

import (
	"errors"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/decorrelate"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// noteMissed tells Guesses where to look first if s has failed at an unknown name: in the rows of FROM that meet those
// conditions of WHERE which need neither that name nor another query.
func (s *block) noteMissed(failed error) {
	d, ok := errors.AsType[*diag.Error](failed)
	hasGuesses := s.env.Guesses != nil && s.env.Guesses.Any()
	if !ok || d.Missing == "" || !hasGuesses {
		return
	}
	rows := s.input
	if rows == nil { // FROM has the name
		table := unnested(s.sel.From)
		if table == nil {
			return
		}
		rel, err := s.from(table, fromCtx{with: s.ctx.with})
		if err != nil {
			return
		}
		rows, s.scope = rel.node, &scope{cols: rel.cols}
	}
	if s.sel.Where != nil {
		for _, part := range splitAnd(s.sel.Where, nil) {
			if hasSubquery(part) { // binding it again at each level would take exponential time
				continue
			}
			cond, err := s.sourcePlace("WHERE").condition(part)
			if err != nil {
				continue
			}
			if f := (&logical.Filter{Input: rows, Conds: []expr.Expr{cond}}); len(decorrelate.OuterColumns(f)) == 0 {
				rows = f
			}
		}
	}
	if rows, err := s.binder.finish(rows); err == nil && len(decorrelate.OuterColumns(rows)) == 0 {
		s.env.Guesses.Missed(rows)
	}
}

// unnested returns the table whose rows from expands with LATERAL VIEW or UNNEST, or nil.
func unnested(from ast.TableRef) *ast.Table {
	for expands := false; ; expands = true {
		switch ref := from.(type) {
		case *ast.LateralView:
			from = ref.Left
		case *ast.Unnest:
			from = ref.Left
		case *ast.Table:
			if expands {
				return ref
			}
			return nil
		default:
			return nil
		}
	}
}
