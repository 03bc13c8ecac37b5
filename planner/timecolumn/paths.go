package timecolumn

import (
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// ByNames returns a Column that stands for no values, and only gives the dates in the paths of t.
func ByNames(t *catalog.Table, l *layout.Layout) *Column {
	c := &Column{Index: -1, Zone: time.UTC, Slack: property.TimeSlack.Get(t.Props)}
	c.setLayout(t, l)
	return c
}

func (c *Column) setLayout(t *catalog.Table, l *layout.Layout) {
	c.Layout, c.top = l, discover.Selector(t).Folder+"/"
	if discover.ByFolders(t) && l.Columns() == nil {
		c.keyed = t
	}
}

// byLayout implements Folder for a table with a layout.
func (c *Column) byLayout(values []catalog.Value) Range {
	if c.keyed == nil {
		return Range{}
	}
	name := c.keyed.PartitionName(values)
	if p, _ := c.Layout.Period(name, len(name)); p.Known() {
		return c.between(p.From, p.To)
	}
	return Range{}
}

// Period returns the period that the first n bytes of an absolute path name in the layout of the table.
func (c *Column) Period(path string, n int) layout.Period {
	rest, below := strings.CutPrefix(path, c.top)
	if c.Layout == nil || !below {
		return layout.Period{}
	}
	p, _ := c.Layout.Period(rest, n-len(c.top))
	return p
}

// DatedBelow reports whether names below a folder, which ends with a slash, can tell more about the time than it does.
func (c *Column) DatedBelow(folder string) bool {
	rest, below := strings.CutPrefix(folder, c.top)
	return c.Layout != nil && below && c.Layout.DatedBelow(rest)
}

// RowsIn returns the time range that the rows of a file may have if it is named after p.
func (c *Column) RowsIn(p layout.Period) Range {
	if !p.Known() {
		return Range{}
	}
	return c.widened(c.between(p.From, p.To))
}

// RowsAt is like Rows for a file or branch in a partition. With a layout, the first n bytes of its path decide.
func (c *Column) RowsAt(values []catalog.Value, path string, n int) Range {
	if c.Layout == nil {
		return c.Rows(values)
	}
	return c.RowsIn(c.Period(path, n))
}

// Union returns the shortest range that includes r and other.
func (r Range) Union(other Range) Range {
	if !r.Known() || !other.Known() {
		return Range{}
	}
	if other.From.Before(r.From) {
		r.From = other.From
	}
	if other.To.After(r.To) {
		r.To = other.To
	}
	return r
}
