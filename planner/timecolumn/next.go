package timecolumn

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// OfFolders returns a Column that knows only the times of the partitions of t, or nil if their values are not times.
func OfFolders(t *catalog.Table, zone *time.Location) *Column {
	f, err := foldersOf(t, strings.TrimSpace(property.TimePattern.Get(t.Props)))
	if err != nil {
		return nil
	}
	return &Column{Zone: zone, folders: f}
}

// IsKey reports whether the partition column with this index holds a time or a part of one.
func (c *Column) IsKey(index int) bool {
	return slices.ContainsFunc(c.folders.keys, func(k key) bool { return k.index == index })
}

// Next returns the values of the partition that follows the given one in time, written in the same way. values may
// cover only the leading partition columns. It returns nil if they are not a time.
func (c *Column) Next(values []catalog.Value) []catalog.Value {
	_, end, ok := c.folders.clocks(values)
	if !ok {
		return nil
	}
	return c.At(end, values)
}

// At returns the values of the partition that holds the clock time t, written like those of another partition.
func (c *Column) At(t time.Time, like []catalog.Value) []catalog.Value {
	values := slices.Clone(like)
	for _, k := range c.folders.keys {
		if k.index < len(like) {
			values[k.index].Text = k.write(t, like[k.index].Text)
		}
	}
	return values
}

// write is the inverse of read. like is another value of the column.
func (k key) write(t time.Time, like string) string {
	if k.layout != nil {
		return k.layout.Format(t)
	}
	numbers := []int{t.Year(), int(t.Month()), t.Day(), t.Hour(), t.Minute()}
	if k.part >= 0 && len(like) <= 2 {
		return fmt.Sprintf("%0*d", len(like), numbers[k.part])
	}
	var out []byte
	for part, number := range numbers {
		at := strings.IndexAny(like, "0123456789")
		if at < 0 {
			break
		}
		width := 2
		if part == year {
			width = 4
		}
		width = min(width, len(like)-at-len(strings.TrimLeft(like[at:], "0123456789")))
		out = fmt.Appendf(out, "%s%0*d", like[:at], width, number)
		like = like[at+width:]
	}
	return string(out) + like
}

// Periods returns a function that gives the period of a partition of t as pruning knows it, in the zone of the folders.
// The period is unknown if the values are not a time.
func Periods(t *catalog.Table) func([]catalog.Value) Range {
	unknown := func([]catalog.Value) Range { return Range{} }
	zone, err := javatime.LoadZone(strings.TrimSpace(property.TimeZone.Get(t.Props)))
	if err != nil {
		return unknown
	}
	c := OfFolders(t, zone)
	if dates, _ := layout.Of(t); dates.Depth() > 0 { // DDL has checked the layout
		c = ByNames(t, dates)
		c.Zone = zone
	}
	if c == nil {
		return unknown
	}
	return c.Folder
}
