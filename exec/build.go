// Package exec builds the operator tree of a task from its plan. The operators themselves are in the packages below exec/op. Package worker
// runs the tree and sends its rows on.
//
// Read Build first.
package exec

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/aggregate"
	"github.com/winnowdb/winnow/exec/op/concat"
	"github.com/winnowdb/winnow/exec/op/filejob"
	"github.com/winnowdb/winnow/exec/op/join"
	"github.com/winnowdb/winnow/exec/op/row"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/op/sorting"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/exec/op/window"
	"github.com/winnowdb/winnow/exec/op/write"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// maxDepth is how deep operators may nest.
const maxDepth = 2000

// Build returns the operator tree for n, a plan node of the task that env describes. The caller must close the operator.
func Build(env *op.Env, n *winnowpb.Node) (op.Operator, error) {
	env.Budget.BoundBuffers()
	return build(env, n, &selfTimer{}, 0, false)
}

// build is Build for a node at the given depth. If selections is true, the operator may return batches of type vec.Selection.
func build(env *op.Env, n *winnowpb.Node, m *selfTimer, depth int, selections bool) (op.Operator, error) {
	if depth > maxDepth {
		return nil, diag.Errorf(diag.Limit, "the plan nests deeper than %d operators", maxDepth)
	}
	inputs := neededInputs(env.Task, n)
	in := make([]op.Operator, len(inputs))
	closeAll := func() {
		for _, o := range in {
			if o != nil {
				o.Close() // the first error matters
			}
		}
	}
	below, belowEnv := m, env
	if _, ok := n.Op.(*winnowpb.Node_Transform); ok {
		below, belowEnv = &selfTimer{}, env.WithOwnQuota() // another goroutine pulls its input
	}
	for i, c := range inputs {
		o, err := build(belowEnv, c, below, depth+1, !env.Plain && takesSelections(n, i))
		if err != nil {
			closeAll()
			return nil, err
		}
		in[i] = o
	}
	own, values := *env, *env.Funcs
	own.Budget = env.Budget.Part(env.Budget.Limit())
	own.Funcs, values.Budget = &values, own.Budget.Part(own.Budget.Limit())
	o, err := newOperator(&own, n, in)
	if err != nil {
		closeAll()
		return nil, err
	}
	name := strings.TrimPrefix(fmt.Sprintf("%T", n.Op), "*winnowpb.Node_")
	return &profiled{Operator: o, env: &own, timer: m, gather: !selections, stats: winnowpb.NodeStats{Node: n.Id, Name: name}}, nil
}

// fewBranches is the size up to which a union is built whole, so that branches without files have statistics too.
const fewBranches = 16

// neededInputs returns the inputs of n, without the branches of a large union that have no rows in this task. Each
// branch has tasks of its own, so building all of them in every task would take quadratic time.
func neededInputs(task *winnowpb.Task, n *winnowpb.Node) []*winnowpb.Node {
	if n.GetFileJob() != nil { // it reads the files of its scan itself
		return nil
	}
	if n.GetUnion() == nil || len(n.Inputs) <= fewBranches {
		return n.Inputs
	}
	hasSplits := map[uint32]bool{}
	for _, split := range task.GetSplits() {
		hasSplits[split.ScanId] = true
	}
	return slices.DeleteFunc(slices.Clone(n.Inputs), func(n *winnowpb.Node) bool {
		for len(n.Inputs) == 1 && (n.GetProject() != nil || n.GetFilter() != nil) {
			n = n.Inputs[0]
		}
		return n.GetScan() != nil && !hasSplits[n.GetScan().ScanId]
	})
}

// takesSelections reports whether the given input of n may return vec.Selection batches, whose selected rows have not been copied yet. The operator must
// not retain such batches, because they hold more memory than their rows need.
func takesSelections(n *winnowpb.Node, input int) bool {
	switch n.Op.(type) {
	case *winnowpb.Node_Filter, *winnowpb.Node_Project, *winnowpb.Node_Limit:
		return true
	case *winnowpb.Node_Join:
		return input == 0
	case *winnowpb.Node_Window:
		return window.OnlyFilters(n.GetWindow())
	case *winnowpb.Node_Aggregate:
		phase := n.GetAggregate().Phase
		return phase == winnowpb.Aggregate_PARTIAL || phase == winnowpb.Aggregate_COMPLETE
	}
	return false
}

// newOperator returns the operator of one node over its inputs. A new kind of node needs a case here and in arity.
func newOperator(env *op.Env, n *winnowpb.Node, in []op.Operator) (op.Operator, error) {
	if want := arity(n); want >= 0 && len(in) != want {
		return nil, diag.Errorf(diag.Internal, "plan: %T has %d inputs", n.Op, len(in))
	}
	//exhaustive:winnowpb.Node
	switch n.Op.(type) {
	case *winnowpb.Node_Scan:
		return scan.New(env, n)
	case *winnowpb.Node_HandlerScan:
		if n.GetHandlerScan().GetHandler() == supplied.Handler {
			return supplied.New(env, n)
		}
		return scan.NewHandler(env, n)
	case *winnowpb.Node_FileJob:
		rows, err := filejob.New(env, n)
		if err != nil {
			return nil, err
		}
		return supplied.Of(env, n, n.GetFileJob().Columns, rows)
	case *winnowpb.Node_Values:
		return row.NewValues(env, n)
	case *winnowpb.Node_Exchange:
		return row.NewExchange(env, n)
	case *winnowpb.Node_Filter:
		return row.NewFilter(env, n, in[0])
	case *winnowpb.Node_Project:
		return row.NewProject(env, n, in[0])
	case *winnowpb.Node_Aggregate:
		return aggregate.New(env, n, in[0])
	case *winnowpb.Node_GroupingSets:
		return aggregate.NewGroupingSets(env, n, in[0])
	case *winnowpb.Node_Join:
		return join.New(env, n, in[0], in[1])
	case *winnowpb.Node_Sort:
		return sorting.New(env, n, in[0])
	case *winnowpb.Node_Limit:
		return row.NewLimit(env, n, in[0])
	case *winnowpb.Node_Window:
		return window.New(env, n, in[0])
	case *winnowpb.Node_Union:
		return row.NewUnion(n, in)
	case *winnowpb.Node_SetOp:
		return join.NewSetOp(env, n, in[0], in[1])
	case *winnowpb.Node_Generate:
		return row.NewGenerate(env, n, in[0])
	case *winnowpb.Node_Transform:
		return row.NewTransform(env, n, in[0])
	case *winnowpb.Node_Write:
		if n.GetWrite().Concatenate {
			return concat.New(env, n, in[0], scan.New)
		}
		return write.New(env, n, in[0])
	case *winnowpb.Node_EnforceSingleRow:
		return row.NewEnforceSingleRow(env, in[0]), nil
	case *winnowpb.Node_Sample:
		return row.NewSample(env, n, in[0])
	}
	return nil, diag.Errorf(diag.Internal, "plan: no operator for %T", n.Op)
}

// arity returns how many inputs a node has, or -1 for any number.
func arity(n *winnowpb.Node) int {
	//exhaustive:winnowpb.Node
	switch n.Op.(type) {
	case *winnowpb.Node_Scan, *winnowpb.Node_HandlerScan, *winnowpb.Node_Values, *winnowpb.Node_Exchange,
		*winnowpb.Node_FileJob:
		return 0
	case *winnowpb.Node_Join, *winnowpb.Node_SetOp:
		return 2
	case *winnowpb.Node_Union:
		return -1
	case *winnowpb.Node_Filter, *winnowpb.Node_Project, *winnowpb.Node_Aggregate, *winnowpb.Node_GroupingSets, *winnowpb.Node_Sort,
		*winnowpb.Node_Limit, *winnowpb.Node_Window, *winnowpb.Node_Generate, *winnowpb.Node_Transform, *winnowpb.Node_Write,
		*winnowpb.Node_EnforceSingleRow, *winnowpb.Node_Sample:
		return 1
	}
	return -1
}
