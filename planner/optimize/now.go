package optimize

import (
	"cmp"
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/warning"
)

// compareWithNow puts timestamps on the clock of the session where they meet the current time. Readers convert a time
// with an offset to UTC, while the current time is that of the session. All other uses see the timestamp unchanged.
//
// Only its record shows whether a timestamp had an offset. So each column on the way from the scan to the comparison
// gets a twin with the converted value. The twin of a nested column is the record itself.
func compareWithNow(_ context.Context, env *Env, n logical.Node) (logical.Node, error) {
	if !usesNow(n) {
		return n, nil
	}
	flow := &nowFlow{
		columns: map[uint32]clocks{}, exprs: map[expr.Expr]clocks{}, values: map[uint32][]expr.Expr{},
		meeting: map[*expr.Call]bool{}, met: set{}, zone: env.Session.Zone,
	}
	if _, err := rewriteUses(n, flow.visit); err != nil || len(flow.meeting) == 0 {
		return n, err
	}
	t := &twinner{nowFlow: flow, env: env, twins: map[uint32]logical.Field{}, made: set{}}
	n, err := rewriteUses(n, func(n logical.Node) (logical.Node, error) {
		n = t.node(n)
		return n, t.Err
	})
	if err != nil {
		return nil, err
	}
	if flow.unsure && env.WarnValues != nil {
		env.WarnValues(warning.TimeColumn.Newf("a timestamp is compared with the current time in the time zone %s "+
			"without being converted, so the result is shifted if it was written with an offset or in another zone: "+
			"use `$time`, or compare the column with the current time alone, directly on its table", flow.zone))
	}
	return t.arranged(n, nil), nil
}

// offsetSource names the column with the record, if it only serves to show offsets.
const offsetSource = "$record"

type twinner struct {
	expr.Builder
	*nowFlow
	env   *Env
	twins map[uint32]logical.Field // by the ID of the original
	made  set                      // the IDs of the twins
}

// node returns n with twins, given that its inputs have theirs.
func (t *twinner) node(n logical.Node) logical.Node {
	switch n := n.(type) {
	case *logical.Scan:
		return t.scan(n)
	case *logical.Union:
		return t.union(n)
	case *logical.Shared:
		return t.shared(n)
	case *logical.GroupingSets:
		return t.groupingSets(n)
	case *logical.SetOp, *logical.Write:
		return overInputs(n, func(in logical.Node) logical.Node { return t.arranged(in, nil) })
	}
	out := logical.MapExprs(n, func(e expr.Expr) expr.Expr { return t.convert(e, false) })
	switch out := out.(type) {
	case *logical.Project:
		for i, e := range n.(*logical.Project).Exprs {
			if value := t.twinValue(out.Out[i], e); value != nil {
				out.Exprs, out.Out = append(out.Exprs, value), append(slices.Clip(out.Out), t.twin(out.Out[i]))
			}
		}
	case *logical.Aggregate:
		t.aggregate(n.(*logical.Aggregate), out)
	case *logical.Generate:
		return t.generate(out)
	case *logical.Window:
		calls := out.Calls
		for _, call := range n.(*logical.Window).Calls {
			if call.Args = t.twinArgs(call.Out, call.Args); call.Args != nil {
				call.Out = t.twin(call.Out)
				calls = append(calls, call)
			}
		}
		return &logical.Window{
			Input: out.Input, PartitionBy: out.PartitionBy, OrderBy: out.OrderBy, Calls: calls, Pattern: out.Pattern,
		}
	}
	return out
}

func (t *twinner) needsTwin(f logical.Field) bool {
	return t.met[f.ID] && t.columns[f.ID]&(ofStored|untraced) == ofStored
}

func (t *twinner) twin(f logical.Field) logical.Field {
	twin, ok := t.twins[f.ID]
	if !ok {
		twin = logical.Field{ID: t.env.NewID(), Name: f.Name, T: f.T}
		if datatype.IsNested(f.T) {
			twin.Name, twin.T = offsetSource, datatype.String
		}
		t.twins[f.ID], t.made[twin.ID] = twin, true
	}
	return twin
}

// twinValue returns the value of the twin of the column f, whose own value is e, or nil if it gets none.
func (t *twinner) twinValue(f logical.Field, e expr.Expr) expr.Expr {
	if !t.needsTwin(f) {
		return nil
	}
	_, isColumn := e.(*expr.Column)
	if mayBeMask := !isColumn && t.env.hidesData(); mayBeMask { // its values in several zones would reveal the time
		t.unsure = t.unsure || t.of(e)&offClock != 0
		return nil
	}
	if datatype.IsNested(f.T) {
		return t.recordOf(e)
	}
	if value := t.convert(e, true); value != e {
		return value
	}
	return nil
}

func (t *twinner) twinArgs(out logical.Field, args []expr.Expr) []expr.Expr {
	if len(args) > 0 {
		if value := t.twinValue(out, args[0]); value != nil {
			return slices.Concat([]expr.Expr{value}, args[1:])
		}
	}
	return nil
}

// recordOf returns the record that the nested value e is from, or nil.
func (t *twinner) recordOf(e expr.Expr) expr.Expr {
	for _, id := range expr.Columns(e) {
		if twin := t.twins[id]; twin.Name == offsetSource {
			return twin.Column(e.Span())
		}
	}
	return nil
}

// convert returns e with twins where it meets the current time. meets says that e itself does.
func (t *twinner) convert(e expr.Expr, meets bool) expr.Expr {
	meets = meets && t.of(e)&ofStored != 0
	if col, ok := e.(*expr.Column); ok {
		if twin, ok := t.twins[col.ID]; ok && meets && !datatype.IsNested(col.T) {
			return twin.Column(col.At)
		}
		return e
	}
	call, _ := e.(*expr.Call)
	if meets && call != nil && datatype.IsTimestamp(call.T) {
		switch from := call.Args[0]; {
		case parsesTime(call) && t.of(from)&ofStored == 0:
			return t.onSessionClock(e, "", from)
		case datatype.IsNested(from.Type()) && t.recordOf(from) != nil:
			return t.onSessionClock(e, "", t.recordOf(from))
		}
	}
	return expr.MapChildren(e, func(child expr.Expr) expr.Expr { return t.convert(child, meets || t.meeting[call]) })
}

// onSessionClock converts the timestamp x as $time would be. text is what it was read from, or nil.
func (t *twinner) onSessionClock(x expr.Expr, zone string, text expr.Expr) expr.Expr {
	converted, err := eventtime.Converted(x, zone, text, t.env.Session.Zone)
	if t.Err = cmp.Or(t.Err, err); err != nil {
		return x
	}
	return converted
}

func hasRecords(s *logical.Scan) bool {
	return s.Table.Handler == "" && s.Table.Version == nil && serde.HasRecords(s.Table.Format.Reader())
}

func (t *twinner) scan(s *logical.Scan) logical.Node {
	event := eventtime.Of(s.Table)
	if t.meetsEventTime(s, event) {
		s = new(*s)
		s.Divides = divider(s, t.env.Session)
	}
	wider := new(*s)
	var record expr.Expr
	if hasRecords(s) {
		record = addColumn(t.env, wider, offsetSource, logical.Line)
	}
	n := t.extended(s, s.Fields(), func(i int, column expr.Expr) expr.Expr {
		switch c := s.Columns[i]; {
		case c.Source == logical.EventTimeUTC:
			return t.onSessionClock(column, "UTC", nil)
		case !datatype.IsNested(c.Field.T):
			return t.onSessionClock(column, event.ZoneOf(c.Field.Name), record)
		case eventtime.IsUTC(t.env.Session.Zone):
			return nil
		}
		return record
	})
	if n == s {
		return s
	}
	return n.With(wider)
}

// aggregate adds the twins of n to out. That of a key is no key, because it must not divide the groups.
func (t *twinner) aggregate(n, out *logical.Aggregate) {
	calls := slices.Clone(out.Calls)
	for i, call := range n.Calls {
		calls[i].Args = call.Args
	}
	for i, key := range n.Keys {
		calls = append(calls, logical.AggCall{Name: "max", Args: []expr.Expr{key}, Out: n.Out[i]})
	}
	for _, call := range calls {
		if call.Args = t.twinArgs(call.Out, call.Args); call.Args != nil {
			call.Out = t.twin(call.Out)
			out.Calls = append(out.Calls, call)
		}
	}
}

func (t *twinner) groupingSets(n *logical.GroupingSets) logical.Node {
	return t.extended(n, n.Out, func(i int, key expr.Expr) expr.Expr {
		value := t.twinValue(n.Out[i], groupingKeys(n)[i])
		if value == nil {
			return nil
		}
		return t.Call("if", t.Call("isnotnull", key), value, expr.Null(value.Type()))
	})
}

func (t *twinner) generate(n *logical.Generate) logical.Node {
	return t.extended(n, n.Out, func(_ int, element expr.Expr) expr.Expr {
		record := cmp.Or(logical.MapList(n.Args, t.recordOf)...)
		if datatype.IsNested(element.Type()) {
			return record
		}
		return t.onSessionClock(element, "", record)
	})
}

// extended returns n with twins for those of the given fields that need one, unless twinOf returns nil or the column.
func (t *twinner) extended(
	n logical.Node, fields []logical.Field, twinOf func(i int, column expr.Expr) expr.Expr,
) logical.Node {
	all := slices.Clip(n.Fields())
	p := &logical.Project{Input: n, Out: all, Exprs: logical.Columns(all)}
	for i, column := range logical.Columns(fields) {
		if !t.needsTwin(fields[i]) {
			continue
		}
		if value := twinOf(i, column); value != nil && value != column {
			p.Exprs, p.Out = append(p.Exprs, value), append(p.Out, t.twin(fields[i]))
		}
	}
	if len(p.Out) == len(all) {
		return n
	}
	return p
}

func (t *twinner) union(n *logical.Union) logical.Node {
	u := &logical.Union{Out: slices.Clone(n.Out)}
	var twinned []int
	for i, f := range n.Out {
		if slices.ContainsFunc(t.values[f.ID], func(e expr.Expr) bool { return t.twinValue(f, e) != nil }) {
			twinned, u.Out = append(twinned, i), append(u.Out, t.twin(f))
		}
	}
	for _, in := range n.In {
		u.In = append(u.In, t.arranged(in, twinned))
	}
	return u
}

// shared gives each use all twins of the subtree, since all must have its columns.
func (t *twinner) shared(n *logical.Shared) logical.Node {
	outer := map[uint32]logical.Field{}
	for i, f := range t.originals(n.Input) {
		outer[f.ID] = n.Out[i]
		if twin, ok := t.twins[f.ID]; ok {
			outer[twin.ID] = t.twin(n.Out[i])
		}
	}
	use := *n
	use.Out = nil
	for _, f := range n.Input.Fields() {
		use.Out = append(use.Out, outer[f.ID])
	}
	return &use
}

func (t *twinner) originals(n logical.Node) []logical.Field {
	return slices.DeleteFunc(slices.Clone(n.Fields()), func(f logical.Field) bool { return t.made[f.ID] })
}

// arranged returns the original columns of n, followed by twins for those at the given positions.
func (t *twinner) arranged(n logical.Node, twinned []int) logical.Node {
	fields := t.originals(n)
	if len(fields) == len(n.Fields()) && twinned == nil {
		return n
	}
	p := &logical.Project{Input: n, Out: fields, Exprs: logical.Columns(fields)}
	for _, i := range twinned {
		value := cmp.Or(t.twinValue(fields[i], p.Exprs[i]), p.Exprs[i])
		if datatype.IsNested(value.Type()) {
			value = expr.Null(datatype.String)
		}
		p.Exprs = append(p.Exprs, value)
		p.Out = append(p.Out, logical.Field{ID: t.env.NewID(), Name: fields[i].Name, T: value.Type()})
	}
	return p
}
