// Package timerange finds the rows whose time is outside the range that their folder represents. Such rows, called strays, violate the guarantee
// declared by 'winnow.time.column', so partition pruning may lose them. The package also computes the slack, the margin by which the ranges would have
// to be widened to cover those rows. It neither reads files nor computes the ranges.
//
// Read Check first.
package timerange

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Lengths of time in seconds.
const (
	minute = 60
	hour   = 60 * minute
	day    = 24 * hour

	// mostSlack is the largest slack that package timecolumn accepts.
	mostSlack = 3660 * day
)

// mostShown is the maximum number of bytes of a value that a message shows.
const mostShown = 40

// Check tests whether the values of a time column are within the time range of their file. For speed, it keeps a window of values that are known to be
// in range and that have the same form as the last fully evaluated row. A row inside the window costs two comparisons; only the other rows are fully
// evaluated.
type Check struct {
	column *winnowpb.TimeColumn

	// The state of one call of Rows:
	values      arrow.Array
	rng         *winnowpb.TimeRange
	farthest    measure // of the rows that a slack covers
	unfit       []byte  // the least text of the other rows
	hasUnfit    bool
	first, last int64 // the instants of the rows outside the range; first > last: there are none
	texts       textWindow
	buf         []byte
}

// New returns a Check for the given time column.
func New(column *winnowpb.TimeColumn) *Check { return &Check{column: column} }

// measure describes where the time of a row is relative to the range.
type measure struct {
	second int64 // the time, as its form shows it
	excess int64 // seconds between it and the range; 0: it is inside
	form   *winnowpb.TimeForm
}

// Rows checks the rows [from, to) of a data column that was read from file f. It returns up to two out-of-range rows: the row that needs the largest
// slack, and a row that no permitted slack covers. NULLs are ignored.
func (c *Check) Rows(column arrow.Array, from, to int, f *winnowpb.FileRange) (strays []*winnowpb.Stray) {
	if c.values, c.rng = Field(column, c.column.Path), f.Time; c.values == nil || c.rng == nil {
		return nil
	}
	c.farthest, c.hasUnfit = measure{}, false
	c.first, c.last = math.MaxInt64, math.MinInt64
	switch a := c.values.(type) {
	case *array.Int32:
		checkNumbers(c, a.Int32Values(), from, to)
	case *array.Int64:
		checkNumbers(c, a.Int64Values(), from, to)
	case *array.Float64:
		checkNumbers(c, a.Float64Values(), from, to)
	case *array.Date32:
		checkNumbers(c, a.Date32Values(), from, to)
	case *array.String:
		c.checkTexts(a, from, to)
	case *array.Decimal128:
		c.checkDecimals(a, from, to)
	default:
		for i := from; i < to; i++ {
			c.row(i)
		}
	}
	if c.farthest.excess > 0 {
		strays = append(strays, c.stray(f.Path, c.farthest))
	}
	if c.hasUnfit {
		strays = append(strays, c.unfitStray(f.Path))
	}
	if c.first <= c.last {
		strays[0].Files = map[string]*winnowpb.TimeRange{f.Path: {First: c.first, Last: c.last}}
	}
	return strays
}

// Field returns the nested field at the given path in the Arrow struct array a, or nil if there is no such field. It does not increment the reference
// count of the result.
func Field(a arrow.Array, path []string) arrow.Array {
	for _, name := range path {
		s, ok := a.(*array.Struct)
		if !ok {
			return nil
		}
		a = nil
		for i, f := range s.DataType().(*arrow.StructType).Fields() {
			if strings.EqualFold(f.Name, name) {
				a = s.Field(i)
			}
		}
	}
	return a
}

// checkNumbers checks the rows [from, to) of a column of numbers or dates.
func checkNumbers[T ~int32 | ~int64 | ~float64](c *Check, values []T, from, to int) {
	least, largest := int64(1), int64(0)
	for i := from; i < to; i++ {
		if v := values[i]; v > 0 && int64(v) >= least && int64(v) <= largest {
			continue
		}
		if form := c.row(i); form != nil {
			first, last := c.ends(form)
			if least, largest = first*form.PerSecond, (last+1)*form.PerSecond-1; form.PerSecond == 0 {
				least, largest = first/day, last/day
			}
		}
	}
}

// checkDecimals checks the rows [from, to) of a column of decimals or of timestamps, which are stored as nanoseconds.
func (c *Check) checkDecimals(a *array.Decimal128, from, to int) {
	least, largest := uint64(1), uint64(0)
	isTime := !datatype.IsDecimal(a.DataType())
	for i, v := range a.Values()[from:to] {
		if v.HighBits() == 0 && v.LowBits() >= least && v.LowBits() <= largest {
			continue
		}
		if form := c.row(from + i); form != nil && isTime {
			first, last := c.ends(form)
			least, largest = uint64(max(0, first))*1e9, uint64(last+1)*1e9-1
		}
	}
}

// ends returns the first and the last second of the range, as they appear in a value of the given form.
func (c *Check) ends(form *winnowpb.TimeForm) (first, last int64) {
	if form.Clock == winnowpb.TimeForm_FOLDERS {
		return c.rng.FirstClock, c.rng.LastClock
	}
	return c.rng.First, c.rng.Last
}

// row compares the time in row i with the range. It returns the time form under which the row is inside the range, or nil if the row is NULL or out of
// range.
func (c *Check) row(i int) *winnowpb.TimeForm {
	if c.values.IsNull(i) {
		return nil
	}
	m := c.nearest(i)
	if m.excess > 0 && m.form != nil {
		shown, _ := c.ends(m.form)
		instant := m.second - (shown - c.rng.First)
		c.first, c.last = min(c.first, instant), max(c.last, instant)
	}
	switch {
	case m.excess == 0:
		return m.form
	case m.excess > mostSlack-c.column.SlackSeconds:
		c.buf = datatype.AppendText(c.buf[:0], c.values, i)
		if text := c.buf[:min(len(c.buf), mostShown)]; !c.hasUnfit || bytes.Compare(text, c.unfit) < 0 {
			c.unfit, c.hasUnfit = append(c.unfit[:0], text...), true
		}
	case m.excess > c.farthest.excess || m.excess == c.farthest.excess && m.second < c.farthest.second:
		c.farthest = m
	}
	return nil
}

// nearest interprets row i in each of the column's time forms and returns the result that is closest to the range. The closest one counts because
// pruning keeps a folder if it matches under any form.
func (c *Check) nearest(i int) measure {
	best := measure{excess: math.MaxInt64}
	try := func(form *winnowpb.TimeForm, second, length int64) {
		first, last := c.ends(form)
		if excess := max(0, first-(second+length-1), second-last); excess < best.excess {
			best = measure{second, excess, form}
		}
	}
	var text isoText
	if a, ok := c.values.(*array.String); ok {
		text = parseISO(textAt(a, i))
	}
	for _, form := range c.column.Forms {
		switch a := c.values.(type) {
		case *array.String:
			if text.has(form) {
				try(form, text.second, text.length())
			}
		case *array.Date32:
			try(form, int64(a.Value(i))*day, day)
		case *array.Binary:
			try(form, datatype.SplitZoned(a.Value(i)).Second, 1)
		case *array.Int64: // a float64 cannot hold nanoseconds
			if v := a.Value(i); v >= 0 && v/form.PerSecond <= datatype.MaxSecond {
				try(form, v/form.PerSecond, 1)
			}
		default:
			if v, isNumber := number(a, i); !isNumber {
				second, _ := datatype.SplitTimestamp(a.(*array.Decimal128).Value(i))
				try(form, second, 1)
			} else if v /= float64(form.PerSecond); v >= 0 && v <= datatype.MaxSecond {
				try(form, int64(v), 1)
			}
		}
	}
	return best
}

// number returns row i of a column of numbers. ok is false for other columns.
func number(a arrow.Array, i int) (v float64, ok bool) {
	switch a := a.(type) {
	case *array.Int32:
		return float64(a.Value(i)), true
	case *array.Int64:
		return float64(a.Value(i)), true
	case *array.Float64:
		return a.Value(i), true
	case *array.Decimal128:
		if t, ok := a.DataType().(*arrow.Decimal128Type); ok {
			return a.Value(i).ToFloat64(t.Scale), true
		}
	}
	return 0, false
}

// stray returns the report for an out-of-range row that a larger slack would cover.
func (c *Check) stray(file string, m measure) *winnowpb.Stray {
	col, layout := c.column, time.DateTime
	if c.values.DataType().ID() == arrow.DATE32 || datatype.IsText(c.values.DataType()) && m.form.Between == 0 {
		layout = time.DateOnly
	} else if m.form.Clock == winnowpb.TimeForm_NONE {
		layout += " UTC"
	}
	s := &winnowpb.Stray{SlackSeconds: col.SlackSeconds + m.excess, File: file, Value: time.Unix(m.second, 0).UTC().Format(layout)}
	s.What = fmt.Sprintf("a row of %s has the time %s, too far from that of its folder, so conditions on %s may miss it", file, s.Value, col.Name)
	s.Mend = Mend(col.Table, s.SlackSeconds)
	return s
}

// unfitStray returns the report for an out-of-range row that no permitted slack covers.
func (c *Check) unfitStray(file string) *winnowpb.Stray {
	s := &winnowpb.Stray{File: file, Value: strings.ToValidUTF8(string(c.unfit), "\ufffd")}
	s.What = fmt.Sprintf("a row of %s has the value %q, which is not a time in the table's time format within ten years of its folder, so conditions on %s may miss it",
		file, s.Value, c.column.Name)
	s.Mend = Mend(c.column.Table, math.MaxInt64)
	return s
}

// Worst returns the stray that needs the largest slack, and one that no slack covers.
func Worst(strays []*winnowpb.Stray) []*winnowpb.Stray {
	slices.SortFunc(strays, func(a, b *winnowpb.Stray) int {
		return cmp.Or(cmp.Compare(b.SlackSeconds, a.SlackSeconds), cmp.Compare(a.File, b.File), cmp.Compare(a.Value, b.Value))
	})
	sameKind := func(a, b *winnowpb.Stray) bool { return (a.SlackSeconds == 0) == (b.SlackSeconds == 0) }
	return slices.CompactFunc(strays, sameKind)
}

// Mend returns the statement after which a table misses no row that needs the given slack.
func Mend(table string, slackSeconds int64) string {
	if slackSeconds > mostSlack {
		return "alter table " + table + " unset tblproperties ('winnow.time.column')"
	}
	return fmt.Sprintf("alter table %s set tblproperties ('winnow.time.slack' = '%s')", table, SlackText(slackSeconds))
}

// SlackText formats a slack, rounding the given seconds up to whole minutes, hours or days.
func SlackText(seconds int64) string {
	unit, name := int64(day), "d"
	if seconds <= hour-minute {
		unit, name = minute, "m"
	} else if seconds <= 2*day-hour {
		unit, name = hour, "h"
	}
	return fmt.Sprint((seconds+unit-1)/unit, name)
}
