package aggregate

import (
	"cmp"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
)

// newGroupBytes returns the size of the states of a group without rows.
func (s *aggSpec) newGroupBytes(env *op.Env) (n int64) {
	for i, c := range s.calls {
		if c.sharedState == i {
			state := c.bound.New(env.Funcs)
			state.Grow(1)
			n += state.Size()
		}
	}
	return n
}

// admitGroups accounts for the groups that some rows have added, before their states are filled. A state can be far
// larger than a row, so it also adapts the number of rows of the next step.
func (a *aggregate) admitGroups(rows, groups int) error {
	bytes := int64(groups) * a.groupBytes
	a.keyBatch.Adapt(int64(rows), 0, a.table.keyBytes+bytes)
	a.table.unmeasured += bytes
	if bytes <= op.SkewFactor*op.BatchBytes(a.Env.Budget) {
		return nil
	}
	a.workspace.Add(bytes)
	return op.CheckTotal(a.Env.Budget, "an aggregation")
}

// checkMemory spills the group table, or starts emitting it, if it has exceeded the memory budget. rows is the number of rows just added.
func (a *aggregate) checkMemory(rows int) error {
	if a.partialInput && a.table.hasDistinct() {
		rows = a.Env.BatchRows // one state has many values
	}
	if a.unmeasured += rows; 2*a.unmeasured < a.Env.BatchRows && a.table.unmeasured < op.BatchBytes(a.Env.Budget) {
		return nil
	}
	a.unmeasured, a.table.unmeasured = 0, 0
	a.workspace.Set(a.table.workspace())
	a.memory.Set(a.table.size())
	a.firstSize = cmp.Or(a.firstSize, a.memory.Bytes())
	if !a.memory.ShouldSpill() {
		return nil
	}
	if err := a.memory.Err(); err != nil {
		return err
	}
	oneGroup := len(a.keys) == 0 || a.depth > 0 && a.table.n == 1
	divisible := !oneGroup || a.table.hasDistinct()
	// A state of a fixed size would be as large again after the next row.
	keepsGrowing := a.memory.Bytes() > 2*a.firstSize+op.BatchBytes(a.Env.Budget)
	switch {
	case a.partialOutput && (divisible || keepsGrowing):
		return a.output(partialOf)
	case a.depth < op.MaxSpillDepth && divisible:
		return a.spill()
	}
	return a.memory.LimitError("an aggregation")
}

// reserveResults charges what the table has gained since it was measured, before its results are computed.
func (a *aggregate) reserveResults() error {
	a.workspace.Set(a.table.workspace())
	a.memory.Set(a.table.size())
	return op.CheckTotal(a.Env.Budget, "an aggregation")
}

// workspace returns the memory that computing the results needs besides size. The calls take turns.
func (g *groupTable) workspace() (most int64) {
	if g.spec.partialOutput {
		return 0
	}
	for _, s := range g.states {
		most = max(most, funcs.Workspace(s))
	}
	return most
}
