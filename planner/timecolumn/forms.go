package timecolumn

import (
	"math"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// form is one way in which the values of a column may encode a time. The column type allows several forms, and each row may use a different one.
type form struct {
	perSecond int64          // of a number: its units in a second
	clock     *time.Location // of a value without an offset: the zone whose clock it shows; nil for a value with one
	between   byte           // for a string: the character between date and time; 0: the value is a date
	anyOffset bool           // for a string with an offset: the offset may be non-zero
	takenFor  *time.Location // the value was converted to UTC as if its clock were that of this zone; nil: it was not
}

// formsOf returns the forms that values of the column may have. example is one of the values, or empty.
func (c *Column) formsOf(example string) ([]form, error) {
	clocks := func(between byte) []form {
		forms := []form{{clock: time.UTC, between: between}}
		if c.Zone.String() != "UTC" {
			forms = append(forms, form{clock: c.Zone, between: between})
		}
		return forms
	}
	_, padded := c.Type.(*datatype.Char)
	switch t := c.Type; {
	case t.ID() == arrow.INT32, t.ID() == arrow.INT64, t.ID() == arrow.FLOAT64, datatype.IsDecimal(t):
		return c.units(example)
	case datatype.IsText(t) && !padded && example == "":
		forms := append(clocks(0), form{between: 'T', anyOffset: true}, form{between: ' ', anyOffset: true})
		return append(append(forms, clocks('T')...), clocks(' ')...), nil
	case datatype.IsText(t) && !padded:
		const date = len(time.DateOnly)
		clock, zone, _ := datatype.ParseZoned([]byte(example))
		instant, _, fixed, ok := datatype.ParseInstant([]byte(example))
		switch {
		case ok && len(example) == date && example[date-3] == '-':
			return clocks(0), nil
		case !ok || len(example) < len(time.DateTime) || example[date] != 'T' && example[date] != ' ' || len(zone) > 0 && !fixed:
			return nil, wrong(property.TimeExample.Key, example, "an ISO 8601 time such as 2024-03-17T10:05:00Z")
		case fixed:
			return []form{{between: example[date], anyOffset: clock != instant}}, nil
		}
		return clocks(example[date]), nil
	case t.ID() != arrow.DATE32 && !datatype.IsTimestamp(t) && !datatype.Equal(t, datatype.TimestampLTZ) && !datatype.IsTimestampTZ(t):
		return nil, diag.Errorf(diag.Config, "property %q: %s is %s, which cannot hold a time", property.TimeColumn.Key, c.Name, datatype.Name(t)).
			WithHint("the column must be a timestamp, a date, a string in ISO 8601, or a number that counts from 1970")
	case example != "":
		return nil, diag.Errorf(diag.Config, "property %q is for numbers and strings, and %s is %s", property.TimeExample.Key, c.Name, datatype.Name(t)).
			WithHint("unset it")
	case t.ID() == arrow.DATE32 || datatype.IsTimestamp(t):
		return clocks(0), nil
	}
	return []form{{}}, nil
}

// units is like formsOf, but for numbers.
func (c *Column) units(example string) ([]form, error) {
	forms := []form{{perSecond: 1}, {perSecond: 1e3}, {perSecond: 1e6}, {perSecond: 1e9}}
	if c.Type.ID() == arrow.INT32 {
		forms = forms[:1]
	}
	if example == "" {
		return forms, nil
	}
	v, err := strconv.ParseFloat(example, 64)
	for _, f := range forms {
		if seconds := v / float64(f.perSecond); err == nil && seconds >= 1e8 && seconds < 1e10 {
			return []form{f}, nil
		}
	}
	return nil, wrong(property.TimeExample.Key, example, "a number of seconds, milliseconds, microseconds or nanoseconds since 1970 that fits the column")
}

// Vague reports whether declaring an example value for the column would let more folders be skipped.
func (c *Column) Vague() bool {
	return len(c.forms) > 2
}

// Forms returns c once for each form that its values may have.
func (c *Column) Forms() (each []*Column) {
	for i := range c.forms {
		one := *c
		one.forms = c.forms[i : i+1]
		each = append(each, &one)
	}
	return each
}

// Typical returns an example value in the same format as c.Example that reveals no data from the table. c must have an example.
func (c *Column) Typical() string {
	t := time.Unix(1e9, 0).UTC()
	switch f := c.forms[0]; {
	case f.perSecond > 0:
		return strconv.FormatInt(t.Unix()*f.perSecond, 10)
	case f.between == 0:
		return t.Format(time.DateOnly)
	case f.anyOffset:
		t = t.In(time.FixedZone("", 3600))
		fallthrough
	case f.clock == nil:
		return t.Format(time.DateOnly + string(f.between) + time.TimeOnly + "Z07:00")
	default:
		return t.Format(time.DateOnly + string(f.between) + time.TimeOnly)
	}
}

// Bounds computes the minimum and maximum values of the column in a list of partitions. rows holds the time range of each partition's rows. Bounds
// invokes the callback once for every form in which the values may encode a time. A condition rules out a partition only if it does so for all forms.
// The bounds are valid only during the call.
func (c *Column) Bounds(rows []Range, each func(*bounds.Column)) {
	for _, f := range c.forms {
		least, largest := c.side(f, rows, false), c.side(f, rows, true)
		each(&bounds.Column{Least: least, Largest: largest, ISOTime: datatype.IsText(c.Type)})
		least.Release()
		largest.Release()
	}
}

// side returns an Arrow array with the lower or upper bound of the column for each time range in rows, for values that have the form f.
func (c *Column) side(f form, rows []Range, upper bool) arrow.Array {
	b := datatype.NewBuilder(memory.DefaultAllocator, c.Type)
	defer b.Release()
	for _, r := range rows {
		if !r.Known() {
			b.AppendNull()
			continue
		}
		t := f.shown(Range{r.From.Add(-c.margin), r.To.Add(c.margin)}, upper)
		if f.takenFor != nil {
			first, last := instants(t, f.takenFor)
			t = first
			if upper {
				t = last
			}
		}
		switch b := b.(type) {
		case *array.StringBuilder:
			b.Append(f.text(t, upper))
		case *array.Date32Builder:
			days, _ := datatype.SplitSecond(t.Unix())
			b.Append(arrow.Date32(days))
		case *array.BinaryBuilder:
			b.Append(datatype.AppendZoned(nil, nanos(t), time.UTC))
		default:
			f.appendNumber(b, c.Type, t, upper)
		}
	}
	return datatype.Finish(b, c.Type)
}

func nanos(t time.Time) decimal128.Num { return datatype.TimestampOf(t.Unix(), int32(t.Nanosecond())) }

// shown returns the first or last time in r as it appears in a value of this form, represented as a UTC time.
func (f form) shown(r Range, upper bool) time.Time {
	const change = 3 * time.Hour // after clocks are put back, they show earlier times than before
	t := r.From
	if upper {
		t = r.To.Add(-time.Nanosecond)
	}
	switch {
	case f.clock == nil || f.clock == time.UTC:
		return t
	case upper:
		return t.Add(max(offsetAt(t, f.clock), offsetAt(t.Add(-change), f.clock)))
	}
	return t.Add(min(offsetAt(t, f.clock), offsetAt(t.Add(change), f.clock)))
}

// text returns a bound for string values. If values can have any UTC offset, the westernmost and easternmost zones give the smallest and largest string
// for a time.
func (f form) text(t time.Time, upper bool) string {
	if f.between == 0 {
		return t.Format(time.DateOnly)
	}
	layout := time.DateOnly + string(f.between) + time.TimeOnly
	if upper { // Z sorts after a fraction, so the bound is the next second
		t = t.Add(time.Second)
	}
	switch {
	case f.clock != nil:
		return t.Format(layout)
	case !f.anyOffset:
		return t.Format(layout) + "+00"
	case upper:
		return t.Add(14*time.Hour).Format(layout) + "+14"
	}
	return t.Add(-12*time.Hour).Format(layout) + "-12"
}

// appendNumber appends t to b as a timestamp, or as a number in the unit of f. A number that is too large for the type is clamped to the type's maximum.
func (f form) appendNumber(b array.Builder, typ arrow.DataType, t time.Time, upper bool) {
	units := t.Unix()*f.perSecond + int64(t.Nanosecond())*f.perSecond/1e9
	switch b := b.(type) {
	case *array.Int32Builder:
		b.Append(int32(max(min(units, math.MaxInt32), math.MinInt32)))
	case *array.Int64Builder:
		b.Append(units)
	case *array.Float64Builder:
		if upper {
			units++ // for the fraction
		}
		b.Append(float64(units))
	case *array.Decimal128Builder:
		d, ok := typ.(*arrow.Decimal128Type)
		if !ok {
			b.Append(nanos(t))
			return
		}
		if upper {
			units++
		}
		v, ok := datatype.RescaleDecimal(decimal128.FromI64(units), 0, int(d.Precision), int(d.Scale))
		if !ok {
			v = datatype.Pow10(int(d.Precision)).Sub(decimal128.FromI64(1))
		}
		b.Append(v)
	}
}
