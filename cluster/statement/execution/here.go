package execution

import (
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// onlyRunsHere reports whether no worker can run a plan, because its tasks read a handler of this process.
func onlyRunsHere(p *planner.Planned) (only bool) {
	for _, stage := range p.Plan.Stages[:len(p.Plan.Stages)-1] { // the last always runs here
		wire.EachNode(stage.Root, func(n *winnowpb.Node) {
			only = only || isOwnHandler(n.GetHandlerScan().GetHandler())
		})
	}
	return only
}

func isOwnHandler(name string) bool { return name == doctor.ErrorsHandler || name == StepsHandler }
