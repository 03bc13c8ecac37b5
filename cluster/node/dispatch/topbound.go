package dispatch

import (
	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// sharesBound reports whether the tasks of s return the first rows of a scan, of which only the first overall are
// needed. An attempt may fail after it has offered a bound, so the next one must find the same rows.
func sharesBound(s *winnowpb.Stage) bool {
	if s.Root.GetSort().GetLimit() == 0 {
		return false
	}
	n := s.Root.Inputs[0]
	for n.GetProject() != nil || n.GetFilter() != nil {
		n = n.Inputs[0]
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
