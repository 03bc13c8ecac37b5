package optimize

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/logical"
)

// A condition that can fail may rely on others to remove the bad rows first, as a cast relies on a test of the text.
// Within one list of conjuncts the evaluator sees to that. Between nodes, such a condition keeps its place whenever it
// would pass something that removes rows, and only a copy moves on (expr.Tentative). The copy prunes and filters like
// the original, but keeps the rows for which it fails.

// needsGuard reports whether cond can fail the statement.
func needsGuard(cond expr.Expr) bool { return !expr.IsTentative(cond) && expr.CanFail(cond) }

// staying collects the conditions that remain at a node while others move below it.
type staying []expr.Expr

// pass returns what moves down in place of cond. removes is set if the node, or a later condition that stays, removes rows.
func (s *staying) pass(cond expr.Expr, removes bool) expr.Expr {
	overtakes := removes || len(*s) > 0
	if !overtakes || !needsGuard(cond) {
		return cond
	}
	*s = append(*s, cond)
	return expr.Tentative(cond)
}

// dropsRows reports whether n, a node with one input, may return nothing for a row or a partition.
func dropsRows(n logical.Node) bool {
	switch n := n.(type) {
	case *logical.Generate:
		return !n.Outer
	case *logical.Window:
		return n.Pattern != nil
	}
	return false
}

// withoutCopies removes the tentative conditions that another one makes needless.
func withoutCopies(conds []expr.Expr) (out []expr.Expr) {
	if !slices.ContainsFunc(conds, expr.IsTentative) {
		return append(out, conds...)
	}
	have := expr.SetOf(slices.DeleteFunc(slices.Clone(conds), expr.IsTentative))
	for _, c := range conds {
		if _, isNew := have.Add(c); isNew || !expr.IsTentative(c) {
			out = append(out, c)
		}
	}
	return out
}

// linkedColumns returns the classes of columns whose inputs are joined by conds, directly or through other inputs.
func linkedColumns(inputs []logical.Node, conds []expr.Expr) *equivalences {
	linked := &equivalences{parent: map[uint32]uint32{}}
	for _, in := range inputs {
		fields := in.Fields()
		for _, f := range fields {
			linked.unite(f.ID, fields[0].ID)
		}
	}
	for _, c := range conds {
		ids := expr.Columns(c)
		for _, id := range ids {
			linked.unite(id, ids[0])
		}
	}
	return linked
}

// firstLink reports whether cond joins inputs of the inner joins in n that neither n nor the earlier conditions join, as in
// FROM a, b WHERE …. It is then their join condition, which nothing precedes.
func firstLink(n logical.Node, earlier []expr.Expr, cond expr.Expr) bool {
	ids := expr.Columns(cond)
	if len(ids) < 2 {
		return false
	}
	if j, ok := n.(*logical.Join); ok && j.Kind != logical.Inner && j.Kind.ByLeftRow() && logical.Output(j.Left).Covers(cond) {
		return firstLink(j.Left, earlier, cond)
	}
	inputs, on := flatten(n, nil, nil)
	linked := linkedColumns(inputs, append(on, earlier...))
	apart := slices.ContainsFunc(ids, func(id uint32) bool { return !linked.equal(id, ids[0]) })
	return apart && covers(n.Fields(), cond)
}

// guardingInputs returns a bit for each input that must be joined before cond is tested: those that the earlier
// conditions join to the inputs that it reads.
func guardingInputs(inputs []logical.Node, earlier []expr.Expr, cond expr.Expr) (bits uint64) {
	linked := linkedColumns(inputs, earlier)
	for _, id := range failingColumns(cond) {
		for i, in := range inputs {
			if fields := in.Fields(); len(fields) > 0 && linked.equal(fields[0].ID, id) {
				bits |= 1 << i
			}
		}
	}
	return bits
}

// failingColumns returns the columns whose values may make cond fail.
func failingColumns(cond expr.Expr) (ids []uint32) {
	operands := []expr.Expr{cond}
	if call, ok := cond.(*expr.Call); ok && call.Name == "=" {
		operands = call.Args
	}
	for _, e := range operands {
		if expr.CanFail(e) {
			ids = append(ids, expr.Columns(e)...)
		}
	}
	return ids
}
