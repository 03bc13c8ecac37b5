package optimize

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
)

// pushFurther lets conditions pass full joins and grouping sets. Pushdown does that only from this rule on, because
// they must count as derived conditions (logical.Scan.Stated).
func pushFurther(ctx context.Context, env *Env, n logical.Node) (logical.Node, error) {
	logical.Walk(n, func(n logical.Node) bool {
		j, isJoin := n.(*logical.Join)
		if _, hasSets := n.(*logical.GroupingSets); hasSets || (isJoin && j.Kind == logical.Full) {
			env.pushesFurther = true
		}
		return !env.pushesFurther
	})
	if !env.pushesFurther {
		return n, nil
	}
	return pushDerived(ctx, env, withStated(n))
}

// belowSets returns cond over the input of n. ok is false unless it reads only keys that are in every grouping set.
func belowSets(n *logical.GroupingSets, cond expr.Expr) (_ expr.Expr, ok bool) {
	return expr.Inline(cond, func(c *expr.Column) expr.Expr {
		key := logical.SchemaOf(n.Out).Index(c.ID)
		if slices.ContainsFunc(n.Sets, func(set []int) bool { return !slices.Contains(set, key) }) {
			return nil
		}
		moved := *c
		moved.ID = n.Keys[key]
		return &moved
	})
}

// belowFullJoin returns those of conds that read only merged keys of j, such as coalesce(a.day, b.day) or a column of
// USING, in terms of one side. Rows that match have equal keys, so such a condition removes both of them or neither.
func belowFullJoin(j *logical.Join, side int, conds []expr.Expr) (moved []expr.Expr) {
	for _, cond := range conds {
		onlyKeys := !expr.IsVolatile(cond)
		var move func(expr.Expr) expr.Expr
		move = func(e expr.Expr) expr.Expr {
			if keys := mergedKeys(j, e); keys != nil {
				return keys[side]
			}
			if _, isColumn := e.(*expr.Column); isColumn {
				onlyKeys = false
			}
			return expr.MapChildren(e, move)
		}
		if own := move(cond); onlyKeys {
			moved = append(moved, unobtrusive(own))
		}
	}
	return moved
}

// mergedKeys returns the left and the right key of j whose coalesce e is, or nil.
func mergedKeys(j *logical.Join, e expr.Expr) []expr.Expr {
	if operatorOf(e) != "coalesce" || !exact(e.Type()) || readsZones(e, j) {
		return nil
	}
	merges := func(keys ...expr.Expr) bool { return slices.EqualFunc(coalesced(e), coalesced(keys...), expr.Equal) }
	for _, on := range j.On {
		l, r, ok := sides(on, logical.Output(j.Left), logical.Output(j.Right))
		if ok && datatype.Equal(l.Type(), e.Type()) && datatype.Equal(r.Type(), e.Type()) && (merges(l, r) || merges(r, l)) {
			return []expr.Expr{l, r}
		}
	}
	return nil
}

// coalesced returns list with each call of coalesce replaced by its arguments.
func coalesced(list ...expr.Expr) (flat []expr.Expr) {
	for _, e := range list {
		if operatorOf(e) == "coalesce" {
			flat = append(flat, coalesced(expr.Children(e)...)...)
		} else {
			flat = append(flat, e)
		}
	}
	return flat
}
