package commands

import (
	"cmp"
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// keepZone declares the zone of the event time of the new table t, if query copies it unchanged. Only the records
// or the properties of the source tell the zone, and the copy has neither. from is the result of sourceFields.
func (s *Statement) keepZone(ctx context.Context, t *catalog.Table, query logical.Node, from []int) {
	if t.Handler != "" || eventtime.Declared(t) {
		return
	}
	originsOf := originsIn(query, t, from)
	e := copiedTime(t, originsOf)
	if e == nil || e.Zone != "" {
		return
	}
	switch zones := s.zonesOfAll(ctx, e, originsOf); {
	case len(zones) > 1:
		s.Warn(warning.TimeColumn.Newf("the times in %s of %s come from different time zones, which the copy cannot "+
			"tell apart: select `$time` or `$time_utc` instead", e, t.FullName()))
	case len(zones) == 1 && zones[0] != "":
		if t.Props == nil {
			t.Props = map[string]string{}
		}
		e.Zone = zones[0]
		t.Props[property.EventTime.Key] = e.String()
		t.Props[property.CopiedZone.Key] = e.Zone
	}
}

// checkZone warns if query, which returns the data columns of t in order, writes event times that t will take for
// those of another zone. If keepZone has chosen that zone, t loses it instead, as the new rows are the likelier to matter.
func (s *Statement) checkZone(ctx context.Context, tx *transaction, t *catalog.Table, query logical.Node) {
	e, session := eventtime.Of(t), s.Session.Zone.String()
	if eventtime.IsUTC(s.Session.Zone) {
		session = "UTC"
	}
	if e == nil || t.Handler != "" || e.Zone != property.CopiedZone.Get(t.Props) {
		return
	}
	own := cmp.Or(e.Zone, session)
	if own == "UTC" && session == "UTC" {
		return
	}
	from := make([]int, len(t.Columns))
	for i := range from {
		from[i] = i
	}
	zones := s.zonesOfAll(ctx, e, originsIn(query, t, from))
	other := slices.IndexFunc(zones, func(zone string) bool { return cmp.Or(zone, session) != own })
	switch {
	case other < 0:
	case e.Zone == "":
		s.Warn(warning.TimeColumn.Newf("the times in %s are written in %s, but will be taken for times in %s: "+
			"select `$time` instead, or state the zone in the table property winnow.time.event", e, zones[other], own))
	default:
		next := t.Clone()
		delete(next.Props, property.EventTime.Key)
		delete(next.Props, property.CopiedZone.Key)
		isDone := func(c catalog.Change) bool { // by another target of the statement
			earlier, ok := c.(catalog.ReplaceTable)
			return ok && earlier.Old.FullName() == t.FullName()
		}
		if !slices.ContainsFunc(tx.changes, isDone) {
			tx.change(catalog.ReplaceTable{Old: t, New: next})
		}
		s.Warn(warning.TimeColumn.Newf("%s was a copy of times in %s, but the new ones may not be, so all are now taken "+
			"to be in the session's zone: otherwise set the property winnow.time.event to '%s'", t.FullName(), own, e))
	}
}

// origins returns the stored fields that a field of a copy repeats, or nil if it is computed.
type origins func(eventtime.Field) []logical.StoredField

// originsIn returns the origins for t, whose leading columns are those of query at the positions from.
func originsIn(query logical.Node, t *catalog.Table, from []int) origins {
	lineage := logical.LineageOf(query)
	return func(f eventtime.Field) []logical.StoredField {
		i := slices.IndexFunc(t.AllColumns()[:len(from)], func(c catalog.Column) bool { return c.Name == f.Column })
		if i < 0 {
			return nil
		}
		return lineage.Of(query.Fields()[from[i]].Column(diag.Span{}), f.Path)
	}
}

// zonesOfAll is zonesOf for the origins of e. A computed time is in the session's zone.
func (s *Statement) zonesOfAll(ctx context.Context, e *eventtime.Time, originsOf origins) (zones []string) {
	for _, f := range slices.Concat(e.Sources...) {
		if isUnixTime := datatype.IsNumeric(f.Type); isUnixTime {
			continue
		}
		stored := originsOf(f)
		if stored == nil {
			return []string{""}
		}
		for _, o := range stored {
			zones = append(zones, s.zonesOf(ctx, o, datatype.IsTimestamp(f.Type))...)
		}
	}
	return slices.Compact(zones)
}

// copiedTime returns the event time of the copy t. Where its names and types lead to no time or to another stored
// field, that is the column which repeats the event time of the source.
func copiedTime(t *catalog.Table, originsOf origins) *eventtime.Time {
	e := eventtime.Of(t)
	if e != nil {
		stored := originsOf(e.Sources[0][0])
		if stored == nil || slices.ContainsFunc(stored, isEventTime) || property.TimeColumn.Get(t.Props) != "" {
			return e
		}
	}
	for _, c := range t.Columns {
		f := eventtime.Field{Column: c.Name, Type: c.Type}
		if datatype.IsTimestamp(c.Type) && slices.ContainsFunc(originsOf(f), isEventTime) {
			return &eventtime.Time{Sources: []eventtime.Source{{f}}}
		}
	}
	return e
}

func isEventTime(f logical.StoredField) bool {
	e := eventtime.Of(f.Table)
	return e != nil && slices.Contains(e.Fields(), eventtime.Field{Column: f.Column, Path: f.Path}.Name())
}

// zonesOf returns the zones in which a scan returns the times of f. "" stands for that of the session.
func (s *Statement) zonesOf(ctx context.Context, f logical.StoredField, isTimestamp bool) []string {
	t, declared := f.Table, ""
	if f.Column == eventtime.UTCName {
		return []string{"UTC"}
	}
	if isEventTime(f) {
		declared = eventtime.Of(t).Zone
	}
	hasRecords := t.Handler == "" && t.Version == nil && serde.HasRecords(t.Format.Reader())
	if !isTimestamp || !hasRecords || declared == "UTC" {
		return []string{declared}
	}
	with, without, err := doctor.SampleOffsets(ctx, s.Set, t, eventtime.Field{Column: f.Column, Path: f.Path})
	switch {
	case err != nil:
		s.Warn(warning.TimeColumn.Newf("the copy of %s may lose its time zone: %v", f.Column, err))
	case with && without:
		return []string{"UTC", declared}
	case with:
		return []string{"UTC"}
	}
	return []string{declared}
}
