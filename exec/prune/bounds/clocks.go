package bounds

import (
	"bytes"
	"math"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// day is the length of a day in seconds.
const day = 86400

// clocks holds the time zones that a function call uses. When a time zone changes its UTC offset, a later input can produce an earlier result, but only
// if the two inputs are closer together than the size of the change. Bounds near such a change are therefore widened by that amount.
type clocks struct {
	zones []*time.Location
	// own returns the time zone of the argument in zone i, or nil if each row may have another. It is nil if the call
	// does not use that.
	own func(i int) *time.Location
}

// clocksOf returns the clocks of a call whose argument in summarizes.
func (t *tester) clocksOf(o funcs.Order, in *summary) (c clocks) {
	if o.SessionClock && t.c.Session.Zone != time.UTC {
		c.zones = append(c.zones, t.c.Session.Zone)
	}
	if o.Zone != nil && o.Zone != time.UTC {
		c.zones = append(c.zones, o.Zone)
	}
	if o.OwnClock && isTZ(in.least.DataType()) {
		c.own = func(i int) *time.Location {
			if in.anyZone || !has(in.least, i) || !has(in.largest, i) {
				return nil
			}
			name := zonedAt(in.least.Array, i).Zone
			if !bytes.Equal(name, zonedAt(in.largest.Array, i).Zone) {
				return nil
			}
			return t.location(name)
		}
	}
	return c
}

// location returns the time zone called name, or nil.
func (t *tester) location(name []byte) *time.Location {
	if t.locations[string(name)] == nil {
		zone, err := javatime.LoadZone(string(name))
		if err != nil {
			return nil
		}
		t.locations[string(name)] = zone
	}
	return t.locations[string(name)]
}

// play returns the seconds by which a bound of zone i near sec must be widened to allow for changes of the clocks.
func (c clocks) play(sec int64, i int) (play int64) {
	if c.own != nil {
		play = changeNear(sec, c.own(i))
	}
	for _, zone := range c.zones {
		play += changeNear(sec, zone)
	}
	return play
}

// changeNear returns by how much the offsets of a time zone differ near sec. nil stands for all time zones.
func changeNear(sec int64, zone *time.Location) int64 {
	if zone == nil {
		return 36 * 3600 // offsets are between -18 and +18 hours
	}
	least, largest := math.MaxInt, math.MinInt
	for at := sec - 2*day; at <= sec+2*day; at += day {
		_, offset := time.Unix(at, 0).In(zone).Zone()
		least, largest = min(least, offset), max(largest, offset)
	}
	return int64(largest - least)
}

func zonedAt(a arrow.Array, i int) datatype.Zoned {
	return datatype.SplitZoned(a.(*array.Binary).Value(i))
}

func isTZ(t arrow.DataType) bool  { return datatype.IsTimestampTZ(t) }
func isLTZ(t arrow.DataType) bool { return datatype.Equal(t, datatype.TimestampLTZ) }

// isTimestamp reports whether t has a time of day, with or without a zone.
func isTimestamp(t arrow.DataType) bool {
	return datatype.IsTimestamp(t) || isLTZ(t) || isTZ(t)
}

// secondsAt returns a[i] as seconds since 1970. It accepts timestamps and, if the numbers flag is set, numeric values. ok is false for any other value.
func secondsAt(a arrow.Array, i int, numbers bool) (sec int64, ok bool) {
	switch t := a.DataType(); {
	case a.IsNull(i):
	case isTZ(t):
		return zonedAt(a, i).Second, true
	case isTimestamp(t):
		sec, _ = datatype.SplitTimestamp(a.(*array.Decimal128).Value(i))
		return sec, true
	case numbers:
		v := numberAt(a, i)
		return int64(v), math.Abs(v) < 1e15
	}
	return 0, false
}

// widened moves the bounds of s apart.
func (t *tester) widened(s span, numbers bool, c clocks, margin int64) span {
	return span{t.moved(s.least, numbers, -1, c, margin), t.moved(s.largest, numbers, +1, c, margin)}
}

// moved returns the bounds in a, shifted earlier (sign -1) or later (sign +1) by margin seconds plus the allowance for time zone changes (see
// clocks.play). It shifts timestamps and, if the numbers flag is set, numbers that represent seconds since 1970. Other values are unchanged. A bound
// that would leave the supported range of dates becomes NULL.
func (t *tester) moved(a arrow.Array, numbers bool, sign int64, c clocks, margin int64) arrow.Array {
	typ := a.DataType()
	if len(c.zones) == 0 && c.own == nil && margin == 0 || !isTimestamp(typ) && !(numbers && (typ.ID() == arrow.INT64 || typ.ID() == arrow.FLOAT64)) {
		return a
	}
	b := datatype.NewBuilder(t.c.Mem, typ)
	defer b.Release()
	for i := range a.Len() {
		sec, ok := secondsAt(a, i, numbers)
		if !ok {
			b.AppendNull()
			continue
		}
		by := sign * (c.play(sec, i) + margin)
		if isTimestamp(typ) && (sec+by < datatype.MinSecond || sec+by > datatype.MaxSecond) {
			b.AppendNull()
			continue
		}
		switch a := a.(type) {
		case *array.Int64:
			b.(*array.Int64Builder).Append(a.Value(i) + by)
		case *array.Float64:
			b.(*array.Float64Builder).Append(a.Value(i) + float64(by))
		case *array.Decimal128:
			b.(*array.Decimal128Builder).Append(a.Value(i).Add(datatype.TimestampOf(by, 0)))
		case *array.Binary:
			z := datatype.SplitZoned(a.Value(i))
			zone := t.location(z.Zone)
			if zone == nil {
				b.AppendNull()
				continue
			}
			b.(*array.BinaryBuilder).Append(datatype.AppendZoned(nil, datatype.TimestampOf(z.Second+by, z.Nano), zone))
		}
	}
	return t.keep(datatype.Finish(b, typ))
}
