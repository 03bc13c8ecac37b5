package timecolumn

import (
	"maps"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file gives package timerange the data that it needs to verify the time column declaration, and
// evaluates candidate columns that a table does not declare.

// Proto returns c as a protobuf message. table is the name of its table as it would be written in a statement.
func (c *Column) Proto(table string) *winnowpb.TimeColumn {
	out := &winnowpb.TimeColumn{
		Column: uint32(c.Index), Path: c.Path, Name: c.Name, Table: table, SlackSeconds: int64((c.Slack + time.Second - 1) / time.Second),
	}
	for _, f := range c.forms {
		clock := winnowpb.TimeForm_FOLDERS
		switch f.clock {
		case nil:
			clock = winnowpb.TimeForm_NONE
		case time.UTC:
			clock = winnowpb.TimeForm_UTC
		}
		out.Forms = append(out.Forms, &winnowpb.TimeForm{Clock: clock, PerSecond: f.perSecond, Between: uint32(f.between), AnyOffset: f.anyOffset})
	}
	return out
}

// RangeProto returns the result of RowsAt for a file or folder as a protobuf message, or nil if it is not known.
func (c *Column) RangeProto(values []catalog.Value, path string) *winnowpb.TimeRange {
	r := c.RowsAt(values, path, len(path))
	if !r.Known() {
		return nil
	}
	instant, clock := form{}, form{clock: c.Zone}
	return &winnowpb.TimeRange{
		First: instant.shown(r, false).Unix(), Last: instant.shown(r, true).Unix(),
		FirstClock: clock.shown(r, false).Unix(), LastClock: clock.shown(r, true).Unix(),
	}
}

// Try returns the time column that t would have if it declared the named column as its time column. example is an example value of that column, or "".
// Try returns nil if such a declaration would be invalid.
func Try(t *catalog.Table, name, example string) *Column {
	with := *t
	with.Props = map[string]string{}
	maps.Copy(with.Props, t.Props)
	if with.Props[property.TimeColumn.Key] = name; example != "" {
		with.Props[property.TimeExample.Key] = example
	}
	c, err := Of(&with)
	if err != nil {
		return nil
	}
	return c
}
