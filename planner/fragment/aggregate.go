package fragment

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// aggregate plans the aggregation n. It runs in one phase if rows with equal keys are already in the same task. Otherwise each task aggregates its own
// rows, and the partial states are merged after an exchange. With DISTINCT, the exchange must precede the aggregation,
// unless mergesDistinct.
func (c *cutter) aggregate(n *logical.Aggregate) (*stageBuilder, error) {
	if sets, ok := n.Input.(*logical.GroupingSets); ok && sets.Merged {
		return c.rollup(n, sets)
	}
	in, err := c.cut(n.Input)
	if err != nil {
		return nil, err
	}
	keys, err := c.toProtos(n.Keys, in.columns())
	if err != nil {
		return nil, err
	}
	distinct := false
	for _, call := range n.Calls {
		distinct = distinct || call.Distinct
	}
	if in.distribution != single && distinct {
		switch {
		case c.mergesDistinct(n, in, keys):
			return c.twoPhase(n, in, keys)
		case len(keys) == 0:
			in = c.gather(in, nil)
		case len(n.Always) > 0:
			in = c.repartition(in, keys)
		default:
			in = c.hash(in, keys)
		}
	}
	// The task that owns the hash partition of the keys adds a group that exists without rows.
	if in.distribution == single || distinct || len(keys) > 0 && in.satisfies(keys) && len(n.Always) == 0 {
		return c.complete(n, in, keys)
	}
	return c.twoPhase(n, in, keys)
}

// mergesDistinct reports whether each task sends only its distinct arguments to those that compute n. They arrive in
// another order, which a collected list would show.
func (c *cutter) mergesDistinct(n *logical.Aggregate, in *stageBuilder, keys []*winnowpb.Expr) bool {
	mayShowOrder := func(call logical.AggCall) bool {
		return call.Distinct && (len(call.Args) == 0 || !call.Traits().IgnoresOrder)
	}
	switch {
	case !c.cfg.MergeDistinct || slices.ContainsFunc(n.Calls, mayShowOrder):
		return false
	case len(keys) > 0:
		return in.distribution == splits && !in.satisfies(keys)
	}
	// With two slots, one task that receives all rows keeps up. But the partial states of logs are worth caching.
	return c.cfg.Slots > 2 || scansText(in.root)
}

// scansText reports whether n or an operator below it in its stage reads text files.
func scansText(n *winnowpb.Node) bool {
	if scan := n.GetScan(); scan != nil {
		return serde.HasRecords(scan.Format)
	}
	return slices.ContainsFunc(n.Inputs, scansText)
}

func (c *cutter) complete(n *logical.Aggregate, in *stageBuilder, keys []*winnowpb.Expr) (*stageBuilder, error) {
	agg := &winnowpb.Aggregate{Phase: winnowpb.Aggregate_COMPLETE, Keys: keys}
	for _, call := range n.Calls {
		pb, err := c.aggCall(call, in.columns())
		if err != nil {
			return nil, err
		}
		agg.Calls = append(agg.Calls, pb)
	}
	p, node := c.on(in, n.Fields())
	p.partitioning = in.partitioning.renamed(n.Keys, n.Out)
	node.Op = &winnowpb.Node_Aggregate{Aggregate: agg}
	return p, c.always(n, in, agg)
}

// always copies n.Always to agg, the operator message for n. n.Always holds the keys of the group that is output even if there are no input rows.
func (c *cutter) always(n *logical.Aggregate, in *stageBuilder, agg *winnowpb.Aggregate) (err error) {
	if agg.Always, err = c.toProtos(n.Always, logical.SchemaOf(nil)); err == nil && in.distribution != single {
		agg.Partitions = uint32(c.cfg.Partitions)
	}
	return err
}

func (c *cutter) twoPhase(n *logical.Aggregate, in *stageBuilder, keys []*winnowpb.Expr) (*stageBuilder, error) {
	p, final, err := c.partial(n, in, keys)
	if err != nil {
		return nil, err
	}
	return c.final(n, p, final)
}

// rollup is like twoPhase, but for an aggregate over grouping sets. Each task groups its rows by all keys and computes the sets from these groups.
func (c *cutter) rollup(n *logical.Aggregate, sets *logical.GroupingSets) (*stageBuilder, error) {
	in, err := c.cut(sets.Input)
	if err != nil {
		return nil, err
	}
	position := map[uint32]int{}
	for i, key := range slices.Backward(n.Keys) {
		if col, ok := key.(*expr.Column); ok {
			position[col.ID] = i
		}
	}
	id, all := position[sets.ID.ID], *n
	all.Keys, all.Out = slices.Clone(n.Keys), slices.Delete(slices.Clone(n.Out), id, id+1)
	pb := &winnowpb.GroupingSets{}
	for k, f := range sets.Out {
		at := position[f.ID]
		if all.Keys[at] = (&expr.Column{ID: sets.Keys[k], Name: f.Name, T: f.T}); at > id {
			at--
		}
		pb.Keys = append(pb.Keys, uint32(at))
	}
	for i, set := range sets.Sets {
		s := &winnowpb.GroupingSets_Set{GroupingId: sets.GID[i]}
		for _, k := range set {
			s.Keys = append(s.Keys, pb.Keys[k])
		}
		pb.Sets = append(pb.Sets, s)
	}
	keys, err := c.toProtos(slices.Delete(all.Keys, id, id+1), in.columns())
	if err != nil {
		return nil, err
	}
	p, final, err := c.partial(&all, in, keys)
	if err != nil {
		return nil, err
	}
	pb.Merge = &winnowpb.Aggregate{Phase: winnowpb.Aggregate_MERGE, Keys: slices.Clone(final.Keys)}
	for _, call := range final.Calls {
		if int(call.Args[0].GetColumn()) == len(keys)+len(pb.Merge.Calls) { // the first call with this state
			pb.Merge.Calls = append(pb.Merge.Calls, call)
		}
	}
	final.Keys = slices.Insert(final.Keys, id, column(len(p.fields), n.Out[id]))
	p, node := c.on(p, append(slices.Clone(p.fields), n.Out[id]))
	node.Op = &winnowpb.Node_GroupingSets{GroupingSets: pb}
	return c.final(n, p, final)
}

// partial adds the first phase of the aggregation n to the input stage. It returns the extended stage and the final-phase operator, which merges the
// partial states.
func (c *cutter) partial(n *logical.Aggregate, in *stageBuilder, keys []*winnowpb.Expr) (*stageBuilder, *winnowpb.Aggregate, error) {
	partial := &winnowpb.Aggregate{Phase: winnowpb.Aggregate_PARTIAL, Keys: keys}
	final := &winnowpb.Aggregate{Phase: winnowpb.Aggregate_FINAL}
	fields := append([]logical.Field{}, n.Out...)
	for i, f := range n.Out {
		final.Keys = append(final.Keys, column(i, f))
	}
	byHash := map[uint64][]partialState{}
	for _, call := range n.Calls {
		pb, err := c.aggCall(call, in.columns())
		if err != nil {
			return nil, nil, err
		}
		bound, err := bindAggregate(call)
		if err != nil {
			return nil, nil, err
		}
		state := partialState{call, bound.Core, column(len(fields), logical.Field{Name: call.Out.Name, T: bound.Partial})}
		hash := expr.Hash(call.Filter) + expr.Hash(call.Args[:min(1, len(call.Args))]...)
		states := byHash[hash]
		if k := slices.IndexFunc(states, state.same); k >= 0 {
			state.column = states[k].column
		} else {
			f := call.Out
			f.T = bound.Partial
			fields = append(fields, f)
			partial.Calls = append(partial.Calls, pb)
		}
		byHash[hash] = append(states, state)
		merge := &winnowpb.AggCall{Name: pb.Name, Type: pb.Type, Distinct: call.Distinct, Args: []*winnowpb.Expr{state.column}}
		for i, a := range call.Args {
			merge.ArgTypes = append(merge.ArgTypes, datatype.Name(a.Type()))
			constant := &winnowpb.Expr{}
			if pb.Args[i].GetLiteral() != nil {
				constant = pb.Args[i]
			}
			merge.ConstArgs = append(merge.ConstArgs, constant)
		}
		final.Calls = append(final.Calls, merge)
	}
	p, node := c.on(in, fields)
	node.Op = &winnowpb.Node_Aggregate{Aggregate: partial}
	return p, final, nil
}

// final adds the exchange of the partial states in p, and the operator that merges them.
func (c *cutter) final(n *logical.Aggregate, p *stageBuilder, final *winnowpb.Aggregate) (*stageBuilder, error) {
	if len(n.Keys) > 0 {
		p = c.repartition(p, final.Keys)
	} else {
		p = c.gather(p, nil)
	}
	if err := c.always(n, p, final); err != nil {
		return nil, err
	}
	p, node := c.on(p, n.Fields())
	node.Op = &winnowpb.Node_Aggregate{Aggregate: final}
	return p, nil
}

// partialState describes the exchange columns that carry the partial state of a call.
type partialState struct {
	call   logical.AggCall
	core   string
	column *winnowpb.Expr
}

// same reports whether s and o are the same state, which is then sent once.
func (s partialState) same(o partialState) bool {
	if s.core == "" || s.core != o.core || !expr.Interchangeable(s.call.Args[0], o.call.Args[0]) || expr.IsVolatile(s.call.Args[0]) {
		return false
	}
	a, b := s.call.Filter, o.call.Filter
	return a == nil && b == nil || a != nil && b != nil && expr.Equal(a, b)
}

func (c *cutter) aggCall(call logical.AggCall, fields logical.Schema) (*winnowpb.AggCall, error) {
	args, err := c.toProtos(call.Args, fields)
	if err != nil {
		return nil, err
	}
	if call.Name == "approx_distinct" { // its partial states hold hashes
		args = byInstants(args)
	}
	pb := &winnowpb.AggCall{Name: call.Name, Args: args, Distinct: call.Distinct, Type: typeName(call.Out)}
	if call.Filter != nil {
		if pb.Filter, err = c.toProto(call.Filter, fields); err != nil {
			return nil, err
		}
	}
	return pb, nil
}

// bindAggregate binds a call for the types of its arguments.
func bindAggregate(call logical.AggCall) (funcs.AggBound, error) {
	agg := funcs.FindAggregate(call.Name)
	if agg == nil {
		return funcs.AggBound{}, diag.At(call.At, diag.Unknown, "no aggregate %q", call.Name)
	}
	args := make([]funcs.Arg, len(call.Args))
	for i, a := range call.Args {
		args[i].Type = a.Type()
		if lit, ok := a.(*expr.Literal); ok {
			args[i].Const = lit.Value
		}
	}
	bound, err := agg.Bind(args)
	if err != nil || !call.Distinct {
		return bound, err
	}
	cast, err := expr.CastArgs(slices.Clone(call.Args), bound.Casts, call.At)
	var types []arrow.DataType
	for _, a := range cast {
		types = append(types, a.Type())
	}
	bound.Core, bound.Partial = "", funcs.DistinctType(types)
	return bound, err
}

func typeName(f logical.Field) string { return datatype.Name(f.T) }
