package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// This file has what the DerivingRules have in common. Their conditions only save work: they lose no late row, and
// neither cause nor hide a complaint about the values that they test.

// stated returns the conditions that may prune by the dates in paths; see logical.Scan.Stated.
func (k *keyFilter) stated() logical.Conditions {
	if k.scan.Stated != nil {
		return *k.scan.Stated
	}
	return logical.Conditions{Own: k.scan.Filters, Outer: k.outer}
}

// isDerived reports whether cond, a filter of s, is not among the stated ones.
func isDerived(s *logical.Scan, cond expr.Expr) bool {
	return s.Stated != nil && !expr.Contains(s.Stated.Own, cond)
}

// withStated sets logical.Scan.Stated, before a rule derives further conditions.
func withStated(n logical.Node) logical.Node {
	outer := outerConditions(n)
	return mapScans(n, func(s *logical.Scan) { s.Stated = new((&keyFilter{scan: s, outer: outer[s.ID]}).stated()) })
}

// unobtrusive returns a form of cond that neither fails nor warns. It keeps the rows for which cond would, so that the
// join reports them if they get that far.
func unobtrusive(cond expr.Expr) expr.Expr {
	if !expr.ChecksCasts(cond) {
		return expr.Tentative(cond)
	}
	var b expr.Builder
	kept := expr.SetOf([]expr.Expr{expr.Unchecked(cond)})
	expr.Walk(cond, func(e expr.Expr) bool {
		if warnsItself := expr.ChecksCasts(expr.MapChildren(e, expr.Unchecked)); warnsItself {
			kept.Add(b.Call("isnull", expr.Unchecked(e)))
		}
		return true
	})
	if b.Err != nil {
		return expr.Bool(true)
	}
	return expr.Tentative(expr.Any(kept.List()))
}

// checkDerivedFilter refuses a scan whose required filter is only a derived one that has excluded nothing. A join with
// a whole calendar is the kind of accident that the requirement is to prevent.
func (k *keyFilter) checkDerivedFilter(ctx context.Context, p *logical.Pruned) error {
	s := k.scan
	sawAll := k.table == s.Table || len(p.Partitions) == p.Total // else its catalog or projection has chosen
	_, wasChecked := k.env.pinned[s.ID]
	if s.Stated == nil || wasChecked || k.hasExcluded.Load() || !sawAll || len(p.Partitions) <= 1 {
		return nil
	}
	written := *s
	written.Filters = s.Stated.Own
	_, err := newKeyFilter(ctx, k.env, &written, s.Stated.Outer, false)
	return err
}

// pushDerived brings new conditions to the scans. Inference cannot see through a computed column, and so repeats some
// old conditions each time; those are removed.
func pushDerived(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	n, err := applyAll(ctx, env, n, pushDown, inferPredicates, pushDown, fold)
	if err != nil {
		return nil, err
	}
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		n = n.With(n.Inputs()...)
		switch n := n.(type) {
		case *logical.Scan:
			n.Filters = withoutRepeats(n.Filters)
		case *logical.Filter:
			n.Conds = withoutRepeats(n.Conds)
		case *logical.Join:
			n.On = withoutRepeats(n.On)
		}
		return n, nil
	})
}

func withoutRepeats(conds []expr.Expr) []expr.Expr {
	var quiet, warning expr.Set // Equal does not tell them apart
	return slices.DeleteFunc(withoutCopies(conds), func(cond expr.Expr) bool {
		seen := &quiet
		if expr.ChecksCasts(cond) {
			seen = &warning
		}
		_, isNew := seen.Add(cond)
		return !isNew && !expr.IsVolatile(cond)
	})
}
