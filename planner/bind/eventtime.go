package bind

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file gives tables and views the hidden columns $time and $time_utc.

var timeNames = []string{eventtime.Name, eventtime.UTCName}

// noteTime sets b.timed if n names the event time.
func (b *binder) noteTime(n ast.Node) {
	ast.Walk(n, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Name:
			b.timed = b.timed || slices.Contains(timeNames, n.Parts[len(n.Parts)-1].Name)
		case *ast.Literal: // in double quotes it may be meant as a name
			b.timed = b.timed || n.Text == eventtime.Name
		}
		return !b.timed
	})
}

// whyNoTime explains why a table of s has no event time although a column is named like one. It may return "".
func (s *scope) whyNoTime() (why string) {
	isTable := slices.ContainsFunc(s.cols, func(c column) bool { return c.Hidden && c.Name == eventtime.Path })
	if !isTable || slices.ContainsFunc(s.cols, func(c column) bool { return c.Name == eventtime.Name }) {
		return ""
	}
	for _, c := range s.cols {
		why = cmp.Or(why, eventtime.WhyNot(c.Name, c.T))
	}
	return why
}

// timeField returns a new field for timeNames[i] of t. A column of t with that name takes precedence.
func (b *binder) timeField(t *catalog.Table, alias string, i int) logical.Field {
	f := b.field(alias, timeNames[i], datatype.Timestamp)
	f.Hidden = true
	if t.Has(f.Name) {
		f.Name = ""
	}
	return f
}

// timeValues returns the expressions of timeNames over fields, the readable columns of t. It returns nil if they do
// not hold the time. unsure is set if the zone of a timestamp would have to be taken from a record that is not there.
func (b *binder) timeValues(t *catalog.Table, fields []logical.Field) (values []expr.Expr, unsure bool) {
	e := eventtime.Of(t)
	row := func(name string) expr.Expr {
		if name == eventtime.Record && (t.Handler != "" || t.Version != nil || !serde.HasRecords(t.Format.Reader())) {
			return nil
		}
		if i := slices.IndexFunc(fields, func(f logical.Field) bool { return f.Name == name }); i >= 0 {
			c := fields[i].Column(diag.Span{})
			c.T = datatype.WithoutMeaning(c.T)
			return c
		}
		unsure = unsure || name == eventtime.Record
		return nil
	}
	lacks := func(s eventtime.Source) bool {
		return slices.ContainsFunc(s, func(f eventtime.Field) bool { return row(f.Column) == nil })
	}
	if e == nil || lacks(e.Sources[0]) {
		return nil, false
	}
	e.Sources = slices.DeleteFunc(e.Sources, lacks)
	local, err := e.Expr(row, b.env.Session.Zone)
	if err == nil {
		var utc expr.Expr
		if utc, err = e.UTCExpr(row, b.env.Session.Zone); err == nil {
			return []expr.Expr{local, utc}, unsure
		}
	}
	b.warn(warning.TimeColumn.Newf("the event time of %s cannot be computed: %v", t.FullName(), err))
	return nil, false
}

// addTime adds the event time to a scan.
func (b *binder) addTime(n *logical.Scan) {
	if !b.timed {
		return
	}
	values, _ := b.timeValues(n.Table, n.Fields())
	for i, x := range values {
		source := logical.EventTime + logical.ColumnSource(i)
		n.Columns = append(n.Columns, logical.ScanColumn{Field: b.timeField(n.Table, n.Alias, i), Source: source, Value: x})
	}
}

// restrictScan removes the columns that a user may not read from a scan. The event time stays if its columns do.
func (b *binder) restrictScan(n *logical.Scan, denied func(logical.Field) bool) {
	n.Columns = slices.DeleteFunc(n.Columns, func(c logical.ScanColumn) bool {
		return c.Value != nil || !c.Field.Hidden && denied(c.Field)
	})
	b.addTime(n)
	needed := n.TimeInputs()
	n.Columns = slices.DeleteFunc(n.Columns, func(c logical.ScanColumn) bool {
		return c.Field.Hidden && c.Value == nil && !slices.Contains(needed, c.Field.ID)
	})
	for i, c := range n.Columns {
		if c.Field.Hidden && c.Value == nil {
			n.Columns[i].Field.Name = ""
		}
	}
}

// withTime adds the event time to rel, which is the view t or the part of t that a user may see. If rel shows the
// columns of the time of a scan unchanged, it gets that time, which prunes. Otherwise the time is computed from the
// values that rel shows.
func (b *binder) withTime(t *catalog.Table, rel relation, alias string) relation {
	if !b.timed {
		return rel
	}
	p := &logical.Project{Input: rel.node}
	for _, c := range rel.cols {
		if !c.Hidden {
			p.Exprs, p.Out = append(p.Exprs, c.Column(diag.Span{})), append(p.Out, c.Field)
		}
	}
	var values []expr.Expr
	ownTime := t.Kind == catalog.View && eventtime.Declared(t)
	if c := b.carryTime(rel.node); c != nil && c.through(p) != nil && !ownTime {
		p.Input, values = c.node, c.times
	} else {
		var unsure bool
		if values, unsure = b.timeValues(t, p.Out); unsure {
			b.warn(warning.TimeColumn.Newf("it is not known whether the times of %s were written with an offset, "+
				"such as Z or +02:00, so they are assumed to be in %s: if they were, use the time zone UTC",
				t.Name, b.env.Session.Zone))
		}
	}
	for i := range p.Out {
		p.Out[i].ID = b.id()
	}
	for i, x := range values {
		p.Exprs, p.Out = append(p.Exprs, x), append(p.Out, b.timeField(t, alias, i))
	}
	return relation{node: p, cols: columnsOf(p, alias)}
}

// carried is a plan that also returns the event time of its scan.
type carried struct {
	node    logical.Node
	times   []expr.Expr // the columns of node for timeNames
	sources []uint32    // the columns of node that reveal the time
	same    []uint32    // the columns of node that equal $time
}

// copies returns the IDs of the outputs of p that are one of the given columns.
func copies(p *logical.Project, ids ...uint32) (out []uint32) {
	for i, x := range p.Exprs {
		if col, ok := x.(*expr.Column); ok && slices.Contains(ids, col.ID) {
			out = append(out, p.Out[i].ID)
		}
	}
	return out
}

// through returns the outputs of p that reveal the time, or nil if p does not show it.
func (c *carried) through(p *logical.Project) (sources []uint32) {
	for _, f := range p.Out {
		if !f.Hidden && slices.Contains(copies(p, c.same...), f.ID) {
			return []uint32{f.ID}
		}
	}
	for _, id := range c.sources {
		shown := copies(p, id)
		if shown == nil {
			return nil
		}
		sources = append(sources, shown[0])
	}
	return sources
}

// carryTime returns n with the event time of its scan, or nil if n hides or changes the columns of that time.
func (b *binder) carryTime(n logical.Node) *carried {
	switch n := n.(type) {
	case *logical.Scan:
		return scanTime(n)
	case *logical.Filter, *logical.Sort, *logical.Limit, *logical.Window, *logical.Generate, *logical.Join:
		in := slices.Clone(n.Inputs())
		c := b.carryTime(in[0])
		if c == nil {
			return nil
		}
		if len(in) > 1 {
			other := b.carryTime(in[1])
			if other != nil && logical.HasField(n.Fields(), other.sources[0]) { // names must decide between them
				return nil
			}
		}
		in[0] = c.node
		c.node = n.With(in...)
		return c
	case *logical.Project:
		c := b.carryTime(n.Input)
		if c == nil || c.through(n) == nil {
			return nil
		}
		p := &logical.Project{Input: c.node, Exprs: slices.Concat(n.Exprs, c.times), Barrier: n.Barrier}
		out := &carried{node: p, sources: c.through(n), same: copies(n, c.same...)}
		p.Out, out.times = b.appendTimes(n.Out)
		return out
	case *logical.Union:
		return b.unionTime(n)
	}
	return nil
}

func scanTime(n *logical.Scan) *carried {
	c, inputs := &carried{node: n}, n.TimeInputs()
	for _, col := range n.Columns {
		if col.Source == logical.EventTime {
			c.same = []uint32{col.Field.ID}
		}
		if col.Value != nil {
			c.times = append(c.times, col.Field.Column(diag.Span{}))
		} else if !col.Field.Hidden && slices.Contains(inputs, col.Field.ID) {
			c.sources = append(c.sources, col.Field.ID)
		}
	}
	if c.times == nil {
		return nil
	}
	return c
}

func (b *binder) unionTime(n *logical.Union) *carried {
	u := *n
	u.In = nil
	out := &carried{node: &u}
	for _, in := range n.In {
		c := b.carryTime(in)
		if c == nil || len(c.node.Fields()) != len(n.Out)+len(timeNames) {
			return nil
		}
		u.In = append(u.In, c.node)
		for i, f := range in.Fields() {
			if slices.Contains(c.sources, f.ID) {
				out.sources = append(out.sources, n.Out[i].ID)
			}
		}
	}
	u.Out, out.times = b.appendTimes(n.Out)
	return out
}

// appendTimes returns fields with new ones for timeNames, and the expressions that read those.
func (b *binder) appendTimes(fields []logical.Field) (all []logical.Field, times []expr.Expr) {
	all = slices.Clone(fields)
	for i := range timeNames {
		f := b.timeField(&catalog.Table{}, "", i)
		all, times = append(all, f), append(times, f.Column(diag.Span{}))
	}
	return all, times
}
