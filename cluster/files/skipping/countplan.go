package skipping

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// countPlan describes a stage that does nothing but count the rows of the scan and find their first and last times,
// by keys and filters that depend only on the event time and the listing. Its expressions refer to Scan.columns.
type countPlan struct {
	schema        *arrow.Schema // of the stage: the keys, and then the partial state of each call
	keys, filters []expr.Expr
	calls         []countCall
	uniform       []expr.Expr // those that must have one value in a file range
	inputs        []*column   // that they read
	times         []*column   // the inputs that the listing does not know
	// needsTimes says that the rows without a time must be read, since they cause a warning or have their own time.
	needsTimes bool
}

// countCall is a call of count, min or max.
type countCall struct {
	arg     expr.Expr // a constant for count(*)
	extreme *column   // the argument of min or max
	largest bool
}

// planCounts sets s.counts if the shared index can compute the output of the stage for some file ranges.
func (s *Scan) planCounts(stage *winnowpb.Stage, filters []expr.Expr) (err error) {
	root := stage.Root
	isTrusted := s.index != nil && s.trusted == allStatistics && !s.analyze && !scan.NoticesKeys(s.spec)
	if !isTrusted || stage.Limited || s.spec.Limit > 0 || !s.isPartialAggregate(root) {
		return nil
	}
	p := &countPlan{}
	if p.schema, err = op.SchemaOf(root.Schema); err != nil {
		return err
	}
	for _, cond := range filters {
		p.filters = append(p.filters, p.adapt(s, cond))
	}
	for _, key := range root.GetAggregate().Keys {
		e, err := overScan(root, key)
		if err != nil {
			return err
		}
		p.keys = append(p.keys, p.adapt(s, e))
	}
	p.uniform = slices.Concat(p.filters, p.keys)
	for _, call := range root.GetAggregate().Calls {
		if ok, err := p.addCall(s, root, call); !ok {
			return err
		}
	}
	if !p.findInputs(s) {
		return nil
	}
	s.counts = p
	if s.recorded != nil {
		s.recorded.decides = true // so that recordAgain notices late rows, as a task would
	}
	return nil
}

// isPartialAggregate reports whether n is the first phase of an aggregation, with only projections above the scan.
func (s *Scan) isPartialAggregate(n *winnowpb.Node) bool {
	if n.GetAggregate().GetPhase() != winnowpb.Aggregate_PARTIAL || len(n.Schema) == 0 {
		return false
	}
	for n = n.Inputs[0]; n.GetProject() != nil; {
		n = n.Inputs[0]
	}
	return n.GetScan() == s.spec
}

// overScan returns an expression of n in terms of the input of the projections below n.
func overScan(n *winnowpb.Node, encoded *winnowpb.Expr) (expr.Expr, error) {
	e, err := expr.FromProto(encoded)
	below := n.Inputs[0]
	if err != nil || below.GetProject() == nil {
		return e, err
	}
	e = expr.Rewrite(e, func(x expr.Expr) expr.Expr {
		col, ok := x.(*expr.Column)
		if !ok {
			return x
		}
		value, failed := overScan(below, below.GetProject().Exprs[col.Index])
		if failed != nil {
			err = failed
			return x
		}
		return value
	})
	return e, err
}

// adapt returns e over s.columns. It leaves out the own times of records, which matter only where the time is NULL.
func (p *countPlan) adapt(s *Scan, e expr.Expr) expr.Expr {
	isOwnTime := func(c *column) bool { return c.source.Source == winnowpb.ScanColumn_OWN_TIME }
	return expr.Rewrite(s.overColumns(e), func(e expr.Expr) expr.Expr {
		call, ok := e.(*expr.Call)
		switch {
		case !ok:
		case call.Name == funcs.HasTime:
			p.needsTimes = true
		case s.fallsBack(call) && slices.ContainsFunc(s.inputsOf(call), isOwnTime):
			p.needsTimes = true
			return call.Args[0]
		}
		return e
	})
}

// fallsBack reports whether call has the value of its first argument in the rows that have a time.
func (s *Scan) fallsBack(call *expr.Call) bool {
	switch call.Name {
	case "coalesce":
		return s.timeAt(call.Args[0]) != nil
	case "or":
		test, ok := call.Args[0].(*expr.Call)
		return ok && test.Name == "isnotnull" && s.timeAt(test.Args[0]) != nil
	}
	return false
}

// timeAt returns the time that e refers to, or nil if it is anything else.
func (s *Scan) timeAt(e expr.Expr) *column {
	if col, ok := e.(*expr.Column); ok && s.columns[col.Index].ofTime {
		return s.columns[col.Index]
	}
	return nil
}

// inputsOf returns the distinct columns that the expressions read.
func (s *Scan) inputsOf(all ...expr.Expr) (inputs []*column) {
	for _, e := range all {
		expr.Walk(e, func(e expr.Expr) bool {
			if col, ok := e.(*expr.Column); ok && !slices.Contains(inputs, s.columns[col.Index]) {
				inputs = append(inputs, s.columns[col.Index])
			}
			return true
		})
	}
	return inputs
}

// addCall adds a call of the aggregation n, and reports whether summaries can answer it.
func (p *countPlan) addCall(s *Scan, n *winnowpb.Node, call *winnowpb.AggCall) (ok bool, _ error) {
	extreme := funcs.AggregateTraits(call.Name).Extreme
	if call.Distinct || call.Filter != nil || len(call.Args) > 1 || (call.Name != "count" && extreme == 0) {
		return false, nil
	}
	c := countCall{arg: expr.Bool(true), largest: extreme == funcs.Largest}
	if len(call.Args) == 1 {
		arg, err := overScan(n, call.Args[0])
		if err != nil {
			return false, err
		}
		c.arg = p.adapt(s, arg)
	}
	time := s.timeAt(c.arg)
	if extreme != 0 {
		hasExactBounds := time != nil && datatype.IsTimestamp(time.t) && !time.isDerivable()
		if !hasExactBounds {
			return false, nil
		}
		c.extreme = time
	} else if time == nil {
		p.uniform = append(p.uniform, c.arg)
	}
	p.calls = append(p.calls, c)
	return true, nil
}

// findInputs reports whether the plan reads only times and what the listing knows.
func (p *countPlan) findInputs(s *Scan) bool {
	all := slices.Clone(p.uniform)
	for _, c := range p.calls {
		all = append(all, c.arg)
	}
	p.inputs = s.inputsOf(all...)
	p.times = slices.DeleteFunc(slices.Clone(p.inputs), (*column).ofFile)
	mayWarn := func(c *column) bool { return c.source.Source == winnowpb.ScanColumn_DATA }
	if len(p.times) == 0 {
		return !slices.ContainsFunc(s.columns, mayWarn)
	}
	return !slices.ContainsFunc(p.times, func(c *column) bool { return !c.ofTime })
}
