package commands

import (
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
	lineage := logical.LineageOf(query)
	originsOf := func(f eventtime.Field) []logical.StoredField {
		i := slices.IndexFunc(t.AllColumns(), func(c catalog.Column) bool { return c.Name == f.Column })
		return lineage.Of(query.Fields()[from[i]].Column(diag.Span{}), f.Path)
	}
	e := copiedTime(t, originsOf)
	if e == nil || e.Zone != "" {
		return
	}
	var zones []string
	for _, f := range slices.Concat(e.Sources...) {
		if isUnixTime := datatype.IsNumeric(f.Type); isUnixTime {
			continue
		}
		origins := originsOf(f)
		if origins == nil {
			return
		}
		for _, o := range origins {
			zones = append(zones, s.zonesOf(ctx, o, datatype.IsTimestamp(f.Type))...)
		}
	}
	switch zones = slices.Compact(zones); {
	case len(zones) > 1:
		s.Warn(warning.TimeColumn.Newf("the times in %s of %s come from different time zones, which the copy cannot "+
			"tell apart: select `$time` or `$time_utc` instead", e, t.FullName()))
	case len(zones) == 1 && zones[0] != "":
		if t.Props == nil {
			t.Props = map[string]string{}
		}
		e.Zone = zones[0]
		t.Props[property.EventTime.Key] = e.String()
	}
}

// copiedTime returns the event time of the copy t. Where its names and types lead to no time or to another stored
// field, that is the column which repeats the event time of the source.
func copiedTime(t *catalog.Table, originsOf func(eventtime.Field) []logical.StoredField) *eventtime.Time {
	e := eventtime.Of(t)
	if e != nil {
		origins := originsOf(e.Sources[0][0])
		if origins == nil || slices.ContainsFunc(origins, isEventTime) || property.TimeColumn.Get(t.Props) != "" {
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
