package execution

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// onlyRunsHere reports whether no worker can run a plan: it reads a table "t$errors", or the workers are not upgraded
// and it has a function that the planner adds to statements that they used to run.
func (s *Statement) onlyRunsHere(p *planner.Planned) (only bool) {
	notUpgraded := member.AllEarlier(s.executor.Members.Workers())
	isErrors := func(scan *logical.Scan) bool { return scan.Table.Handler == inspect.ErrorsHandler }
	if !notUpgraded && !slices.ContainsFunc(optimize.Partitions(p.Logical), isErrors) {
		return false // spares ordinary queries the walk, which uses reflection
	}
	for _, stage := range p.Plan.Stages[:len(p.Plan.Stages)-1] { // the last always runs here
		wire.EachMessage(&winnowpb.Stage{Root: stage.Root, Output: stage.Output}, func(m proto.Message) bool {
			switch m := m.(type) {
			case *winnowpb.HandlerScan:
				only = only || m.Handler == inspect.ErrorsHandler
			case *winnowpb.Call:
				isAdded := m.Name == funcs.WrittenValue || m.Name == funcs.Assign
				only = only || isAdded && notUpgraded
			}
			return !only
		})
	}
	return only
}
