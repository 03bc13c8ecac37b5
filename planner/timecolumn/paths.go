package timecolumn

import (
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
)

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

// RowsAt is like Rows, but also considers the date in the first n bytes of a path.
func (c *Column) RowsAt(values []catalog.Value, path string, n int) Range {
	byValues, byPath := c.Rows(values), c.RowsIn(c.Period(path, n))
	if byPath.Known() && (!byValues.Known() || byValues.Union(byPath) == byValues) {
		return byPath
	}
	return byValues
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
