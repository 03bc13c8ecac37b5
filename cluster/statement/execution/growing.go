package execution

import (
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// allowGrowth sets property.MayGrow for the scans of batches in the plan of n. It leaves out a table that is read
// twice, because its scans could then see different versions. An older worker ignores the property and fails with CHANGED.
func allowGrowth(n logical.Node, plan *winnowpb.Plan) {
	scans := wire.ScanNodes(plan.Stages...)
	named, planned := map[string]int{}, map[string]int{} // by table; planning may have run some scans already
	for _, scan := range optimize.Partitions(n) {
		named[scan.Table.FullName()]++
	}
	for _, scan := range scans {
		planned[scan.Table]++
	}
	for _, scan := range scans {
		isReadOnce := named[scan.Table] == 1 && planned[scan.Table] == 1
		if isReadOnce && envelope.Find(property.Envelope.Get(scan.Properties)).HasBatches() {
			scan.Properties[property.MayGrow] = "true"
		}
	}
}
