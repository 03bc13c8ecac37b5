package dispatch

import (
	"slices"

	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// sharesBound reports whether the tasks of s return the first rows of a scan, of which only the first overall are
// needed. An attempt may fail after it has offered a bound, so the next one must find the same rows.
func sharesBound(s *winnowpb.Stage) bool {
	if s.Root.GetSort().GetLimit() == 0 {
		return false
	}
	var computed []*winnowpb.Expr // above the scan, so only for the rows that the bound leaves
	for _, key := range s.Root.GetSort().Keys {
		computed = append(computed, key.Expr)
	}
	n := s.Root.Inputs[0]
	for ; n.GetProject() != nil || n.GetFilter() != nil; n = n.Inputs[0] {
		computed = append(computed, n.GetProject().GetExprs()...)
		if filter := n.GetFilter(); filter != nil {
			computed = append(computed, filter.Predicate)
		}
	}
	if exprs, err := expr.AllFromProto(computed); err != nil || slices.ContainsFunc(exprs, expr.MayComplain) {
		return false // the tasks report err
	}
	return n.GetScan() != nil && n.GetScan().Limit == 0 && resultcache.Repeatable(s.Root)
}

// boundShare returns op.Env.Top for an attempt in this process.
func (it *taskState) boundShare() *op.BoundShare {
	if !it.stage.sharesBound {
		return nil
	}
	return &op.BoundShare{Best: &it.stage.bound, MayBorrow: it.cached.MayDefer()}
}
