package funcs

import (
	"bytes"
	"cmp"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// The functions behind the column $time. No function of a user can have such a name.
const (
	EventTime    = "$event_time"
	HasTime      = "$has_time"
	SortableTime = "$sortable_time"
)

var eventTimes = []Scalar{
	{Name: EventTime, Bind: bindEventTime, Doc: EventTime + "(x, zone, utc, source, modified): the time x on the clock " +
		"of the session, or of UTC. zone applies if x has none. source is the record of a timestamp or the path of a string"},
	{Name: HasTime, Bind: bindHasTime, Doc: HasTime + "(has, file): has; a warning counts the rows in which it is not true"},
	{Name: SortableTime, Bind: oneText(SortableTime, datatype.String, sortableTime),
		Doc:    SortableTime + "(s): s, or an error if s is a time that does not begin with its year",
		Traits: Traits{Order: orderedAs(Order{NeedsISO: true, KeepsISO: true})}},
}

func bindEventTime(args []Arg) (Bound, error) {
	if err := wantArgs(EventTime, args, 5, 5); err != nil {
		return Bound{}, err
	}
	value := datatype.String
	switch t := args[0].Type; {
	case datatype.IsTimestamp(t):
		value = t
	case datatype.IsInteger(t):
		value = datatype.BigInt
	case datatype.IsFloating(t):
		value = datatype.Double
	}
	var written zoneArg
	var err error
	if name, _ := constText(args, 1); name != "" {
		written, err = newZoneArg(EventTime, args)
	}
	inUTC := args[2].Const != nil && datatype.Text(args[2].Const, 0) == "true"
	casts := []arrow.DataType{value, datatype.String, datatype.Bool, datatype.String, datatype.Timestamp}
	return Bound{Casts: casts, Type: datatype.Timestamp, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		to := c.Session.Zone
		if inUTC {
			to = time.UTC
		}
		return eventTime(c, args, n, cmp.Or(written.fixed, c.Session.Zone), to), nil
	}}, err
}

// eventTime returns times on the clock of the zone to. Those without a zone are taken to be in from.
func eventTime(c *Ctx, args []Vec, n int, from, to *time.Location) arrow.Array {
	read := stampsOf(c, args[0], args[3], args[4], from)
	o := newFixed[decimal128.Num](c, datatype.Timestamp, n, args[0])
	var minute, shift int64 // of the row before: looking up a zone is slow
	var zoned bool
	for i := range o.vals {
		if o.null(i) {
			continue
		}
		s, ok := read(i)
		if !ok {
			o.setNull(i)
			continue
		}
		sec := s.Sec - int64(s.Offset)
		const since1973 = 1e8 // clocks have changed only on whole minutes
		if sec/60 != minute || s.Zoned != zoned || sec < since1973 {
			minute, zoned, shift = sec/60, s.Zoned, onClock(sec, s.Zoned, from, to)-sec
		}
		sec += shift
		o.vals[i] = datatype.TimestampOf(min(max(sec, datatype.MinSecond), datatype.MaxSecond), s.Nano)
	}
	return o.finish()
}

// onClock returns sec on the clock of the zone to. It is given in UTC if inUTC is set, and else in from.
func onClock(sec int64, inUTC bool, from, to *time.Location) int64 {
	if !inUTC {
		if from == to {
			return sec
		}
		sec = javatime.ToUTC(sec, from)
	}
	_, offset := time.Unix(sec, 0).In(to).Zone()
	return sec + int64(offset)
}

// stampsOf returns a function that reads the time in row i of v.
func stampsOf(c *Ctx, v, source, modified Vec, zone *time.Location) func(i int) (logtime.Stamp, bool) {
	switch v.DataType().ID() {
	case arrow.INT64:
		numbers := fixedOf[int64](v)
		return func(i int) (logtime.Stamp, bool) { return logtime.FromInt(numbers.at(i)) }
	case arrow.FLOAT64:
		numbers := fixedOf[float64](v)
		return func(i int) (logtime.Stamp, bool) { return logtime.FromFloat(numbers.at(i)) }
	case arrow.STRING:
		return textStamps(c, v, source, modified, zone)
	}
	at, records := fixedReader[decimal128.Num](v), bytesOf(source)
	return func(i int) (logtime.Stamp, bool) {
		sec, nano := datatype.SplitTimestamp(at(i))
		return logtime.Stamp{Sec: sec, Nano: nano, Zoned: !source.Null(i) && logtime.InUTC(sec, records.at(i))}, true
	}
}

func textStamps(c *Ctx, v, path, modified Vec, zone *time.Location) func(i int) (logtime.Stamp, bool) {
	texts, paths, modifiedAt := bytesOf(v), bytesOf(path), fixedReader[decimal128.Num](modified)
	var file logtime.File
	var series logtime.Series
	var toldYear, toldZone bool
	fileRow := -1
	return func(i int) (logtime.Stamp, bool) {
		s, ok := series.Parse(texts.at(i))
		if s.NoYear {
			if path.Null(i) {
				return s, false
			}
			if fileRow < 0 || !bytes.Equal(paths.at(i), paths.at(fileRow)) {
				sec := c.Session.Now.Unix()
				if !modified.Null(i) {
					sec, _ = datatype.SplitTimestamp(modifiedAt(i))
				}
				file, fileRow = logtime.FileOf(paths.at(i), sec), i
			}
			var doubtful bool
			if s.Sec, doubtful = file.Date(s.Sec); doubtful && !toldYear {
				toldYear = true
				c.Warn(warning.GuessedYear.New("times without a year got it from the path or the modification time of their " +
					"file, and it may be wrong: put such files in a folder like 2021/05/, " +
					"or state the year in the table property winnow.time.event").AsNote())
			}
		}
		if s.Abbreviation != nil && !s.Zoned && !toldZone {
			if name, _ := time.Unix(javatime.ToUTC(s.Sec, zone), 0).In(zone).Zone(); name != string(s.Abbreviation) {
				toldZone = true
				c.Warn(warning.UnknownZone.New("the time zone " + string(s.Abbreviation) + " is ambiguous or unknown, " +
					"so its times are read as " + zone.String() + ": set the session time zone, " +
					"or the zone in the table property winnow.time.event"))
			}
		}
		return s, ok
	}
}

func bindHasTime(args []Arg) (Bound, error) {
	casts := []arrow.DataType{datatype.Bool, datatype.String}
	return Bound{Casts: casts, Type: datatype.Bool, Kernel: hasTime}, wantArgs(HasTime, args, 2, 2)
}

func hasTime(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	has, files := args[0].Array.(*array.Boolean), bytesOf(args[1])
	allHave := has.NullN() == 0 && bitutil.CountSetBits(has.Data().Buffers()[1].Bytes(), has.Offset(), has.Len()) == has.Len()
	for from, to := 0, 0; from < n && !allHave; from = to {
		var count int64
		for ; to < n && bytes.Equal(files.at(to), files.at(from)); to++ {
			if i := min(to, has.Len()-1); has.IsNull(i) || !has.Value(i) {
				count++
			}
		}
		if count > 0 {
			const text = "the condition on $time excludes rows that have no readable time, as in %s"
			c.Warn(warning.NotSearched.Newf(text, files.at(from)).InFile(string(files.at(from))).
				OfColumn("$time").Counting(count))
		}
	}
	return sameKernel(c, args, n)
}

const eventTimeHint = "use the column `$time`, which is the time of the record as a timestamp"

func beginsWithYear(text []byte) bool { return len(text) > 4 && text[4] == '-' }

func incomparableTime(text []byte) error {
	return diag.Errorf(diag.BadValue, "the string %q cannot be compared with a date or a timestamp", text).
		WithHint(eventTimeHint)
}

func sortableTime(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	texts := bytesOf(args[0])
	for i := range n {
		if args[0].Null(i) {
			continue
		}
		b := texts.at(i)
		if beginsWithYear(b) {
			continue
		}
		if _, isTime := logtime.Parse(b); isTime || logtime.IsClock(b) {
			return nil, incomparableTime(b)
		}
	}
	return sameKernel(c, args, n)
}
