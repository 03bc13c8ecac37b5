package fragment

import (
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// addTimes tells a scan how to compute the event time, if it decodes the fields of that time anyway.
func (c *cutter) addTimes(n *logical.Scan, spec *winnowpb.Scan) error {
	recorded := eventtime.Recorded(n.Table)
	inUTC := c.timeIn(n, recorded, (*eventtime.Time).Expr, time.UTC)
	if inUTC == nil {
		return scantimes.Attach(spec, nil)
	}
	if n.Pruned != nil && n.Pruned.Filter.Times != nil {
		spec.Time = &winnowpb.TimeColumn{Column: uint32(n.Table.ColumnIndex(recorded.Sources[0][0].Column))}
	}
	event, zone := eventtime.Of(n.Table), c.cfg.Session.Zone
	times := []expr.Expr{inUTC}
	if local := c.timeIn(n, event, (*eventtime.Time).Expr, zone); local != nil {
		if !eventtime.IsUTC(zone) || !expr.Equal(local, inUTC) {
			times = append(times, local)
		}
	}
	if !eventtime.IsUTC(zone) {
		if instant := c.timeIn(n, event, (*eventtime.Time).UTCExpr, zone); instant != nil && filtersUse(n, instant) {
			times = append(times, instant)
		}
	}
	var list []*winnowpb.Expr
	for _, e := range times {
		list = append(list, expr.ToPlan(e))
	}
	return scantimes.Attach(spec, list)
}

func filtersUse(n *logical.Scan, value expr.Expr) (used bool) {
	for _, f := range n.Filters {
		expr.Walk(f, func(e expr.Expr) bool {
			used = used || expr.Equal(e, value)
			return !used
		})
	}
	return used
}

// timeForm builds $time or $time_utc.
type timeForm func(*eventtime.Time, eventtime.Row, *time.Location) (expr.Expr, error)

// timeIn returns a form of e over the columns of a scan, or nil if the scan does not decode all that it needs.
func (c *cutter) timeIn(n *logical.Scan, e *eventtime.Time, form timeForm, zone *time.Location) expr.Expr {
	lacks := func(f eventtime.Field) bool { return holder(n, f) < 0 }
	if e == nil || c.cfg.Session == nil || slices.ContainsFunc(slices.Concat(e.Sources...), lacks) {
		return nil
	}
	complete := true
	value, err := form(e, func(name string) expr.Expr {
		switch name {
		case eventtime.Path:
			return hiddenColumn(n, logical.FileName, datatype.String)
		case eventtime.Modified:
			return hiddenColumn(n, logical.FileModified, datatype.Timestamp)
		case eventtime.Record:
			record := hiddenColumn(n, logical.Line, datatype.String)
			complete = record != nil || !serde.HasRecords(n.Table.Format.Reader())
			return record
		}
		return dataColumn(n, name)
	}, zone)
	if err != nil || !complete { // the binder warns the queries that use such a time
		return nil
	}
	return expr.Fold(expr.Rewrite(value, func(e expr.Expr) expr.Expr { return entryAsColumn(n, e) }), c.cfg.Session)
}

// holder returns the index of the column of a scan that has all of a field, or -1. A map has to be read by entry.
func holder(n *logical.Scan, f eventtime.Field) int {
	index := n.Table.ColumnIndex(f.Column)
	return slices.IndexFunc(n.Columns, func(c logical.ScanColumn) bool {
		if c.Source != logical.Data || c.Index != index {
			return false
		}
		if c.Entry {
			return slices.Equal(c.Path, f.Path)
		}
		return decodesField(c.Field.T, c.Path, f.Path)
	})
}

// decodesField reports whether the decoded parts of a value of type t include a whole field of its structs.
func decodesField(t arrow.DataType, decoded, path []string) bool {
	if len(path) == 0 {
		return len(decoded) == 0
	}
	s, isStruct := t.(*arrow.StructType)
	below, wanted := colbuf.FieldsBelow(decoded, path[0])
	return isStruct && wanted && slices.ContainsFunc(s.Fields(), func(f arrow.Field) bool {
		return strings.EqualFold(f.Name, path[0]) && decodesField(f.Type, below, path[1:])
	})
}

func columnAt(n *logical.Scan, i int) expr.Expr {
	return &expr.Column{ID: n.Columns[i].Field.ID, Index: i, T: n.Columns[i].Field.T}
}

// dataColumn returns a data column of a scan. For a map, it returns a stand-in that entryAsColumn replaces.
func dataColumn(n *logical.Scan, name string) expr.Expr {
	index := n.Table.ColumnIndex(name)
	if t := n.Table.Columns[index].Type; t.ID() == arrow.MAP {
		return &expr.Column{Name: name, T: t}
	}
	isColumn := func(c logical.ScanColumn) bool { return c.Source == logical.Data && c.Index == index }
	return columnAt(n, slices.IndexFunc(n.Columns, isColumn))
}

func entryAsColumn(n *logical.Scan, e expr.Expr) expr.Expr {
	call, ok := e.(*expr.Call)
	if !ok || call.Name != "element_at" {
		return e
	}
	m, isColumn := call.Args[0].(*expr.Column)
	key, isLiteral := call.Args[1].(*expr.Literal)
	if !isColumn || !isLiteral {
		return e
	}
	return columnAt(n, holder(n, eventtime.Field{Column: m.Name, Path: []string{datatype.Text(key.Value, 0)}}))
}

// hiddenColumn returns a hidden column of a scan, or else one of scantimes.FileColumns, or nil.
func hiddenColumn(n *logical.Scan, source logical.ColumnSource, t arrow.DataType) expr.Expr {
	for i, c := range slices.Backward(n.Columns) { // the names that times use come after their synonyms
		if c.Source == source && datatype.Equal(c.Field.T, t) {
			return columnAt(n, i)
		}
	}
	if i := slices.Index(scantimes.FileColumns[:], winnowpb.ScanColumn_Source(source)); i >= 0 {
		return &expr.Column{Index: len(n.Columns) + i, T: t}
	}
	return nil
}
