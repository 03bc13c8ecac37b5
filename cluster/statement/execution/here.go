package execution

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// onlyRunsHere reports whether no worker can run a plan: it reads a handler of this process, or the workers are not upgraded
// and it has a function that the planner adds to statements that they used to run.
func (s *Statement) onlyRunsHere(p *planner.Planned) (only bool) {
	notUpgraded := member.AllEarlier(s.executor.Members.Workers())
	readsHere := func(scan *logical.Scan) bool { return isOwnHandler(scan.Table.Handler) }
	if !notUpgraded && !slices.ContainsFunc(optimize.Partitions(p.Logical), readsHere) {
		return false // spares ordinary queries the walk, which uses reflection
	}
	for _, stage := range p.Plan.Stages[:len(p.Plan.Stages)-1] { // the last always runs here
		wire.EachMessage(&winnowpb.Stage{Root: stage.Root, Output: stage.Output}, func(m proto.Message) bool {
			switch m := m.(type) {
			case *winnowpb.HandlerScan:
				only = only || isOwnHandler(m.Handler)
			case *winnowpb.Call:
				isAdded := m.Name == funcs.WrittenValue || m.Name == funcs.Assign
				only = only || isAdded && notUpgraded
			}
			return !only
		})
	}
	return only
}

func isOwnHandler(name string) bool { return name == doctor.ErrorsHandler || name == StepsHandler }
