package textvalue

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Unread describes the values of a column that did not parse and became NULL.
type Unread struct {
	Column string
	Type   arrow.DataType
	Texts  []string // some of the values
	Count  int64
}

// Advise returns a warning for each column that had unparsable values in a file. The warning names the table property that would make them parse. If
// dates or numbers are ambiguous, all columns of the file are considered together. If they remain ambiguous, the warning names both possibilities.
func Advise(props map[string]string, path string, columns []Unread) (warnings warning.List) {
	var times, numbers []Unread
	for _, c := range columns {
		switch k := colbuf.NewColumn(c.Type, nil).Kind; k {
		case colbuf.KindDate, colbuf.KindTimestamp, colbuf.KindZoned:
			times = append(times, c)
		case colbuf.KindInt8, colbuf.KindInt16, colbuf.KindInt32, colbuf.KindInt64, colbuf.KindFloat32, colbuf.KindFloat64, colbuf.KindDecimal:
			_, isNumber := datatype.ParseDouble([]byte(c.Texts[0]))
			switch {
			case !isNumber || strings.TrimSpace(c.Texts[0]) != c.Texts[0]:
				numbers = append(numbers, c)
			case k == colbuf.KindFloat32 || k == colbuf.KindFloat64:
				warnings = append(warnings, c.In(path, ""))
			default:
				warnings = append(warnings, c.In(path, ": declare a wider type to read it"))
			}
		case colbuf.KindBool:
			advice := ": declare the column as string, and compare it in the query"
			if strings.ContainsAny(c.Texts[0], "tTfF10") && len(c.Texts[0]) == 1 {
				advice = ": set " + settings.ExtendedBooleans.Key + "=true reads T, F, 1 and 0"
			}
			warnings = append(warnings, c.In(path, advice))
		default:
			warnings = append(warnings, c.In(path, ""))
		}
	}
	for _, family := range []struct {
		key         string
		columns     []Unread
		conventions func() []convention
	}{{property.TimestampFormats.Key, times, timeConventions}, {property.DecimalSeparator.Key, numbers, numberConventions}} {
		if len(family.columns) > 0 {
			warnings = append(warnings, adviseFamily(props[family.key], path, family.key, family.columns, family.conventions())...)
		}
	}
	return warnings
}

// In returns the warning about the unparsable values of column c in the file at path. Its text ends with advice.
func (c Unread) In(path, advice string) warning.Warning {
	format := "%d values of %s in %s are not valid as %s, such as %q%s"
	if c.Count == 1 {
		format = "%d value of %s in %s is not a valid %s: %q%s"
	}
	w := warning.BadValues.Newf(format, c.Count, c.Column, path, datatype.Name(c.Type), c.Texts[0], advice)
	return w.InFile(path).OfColumn(c.Column).Counting(c.Count)
}

// adviseFamily is Advise for the columns whose parsing depends on the property named by key. have is the current value of that property.
func adviseFamily(have, path, key string, columns []Unread, conventions []convention) (warnings warning.List) {
	if key == property.DecimalSeparator.Key && have != "" {
		conventions = nil // it did not help
	}
	best := understand(conventions, columns)
	for i, c := range columns {
		found := slices.DeleteFunc(slices.Clone(best), func(u understanding) bool { return u.meanings[i] == nil })
		if len(found) == 0 {
			warnings = append(warnings, c.In(path, withoutReading(key, c.Texts[0])))
			continue
		}
		at := slices.IndexFunc(found[0].meanings[i], func(s string) bool { return s != "" })
		for _, other := range found[1:] {
			for j, meaning := range other.meanings[i] {
				if meaning != found[0].meanings[i][j] {
					at = j
				}
			}
		}
		c.Texts = c.Texts[at:]
		var ways []string
		for _, f := range found {
			value := strings.Join(f.values, ",")
			if have != "" {
				value = have + "," + value
			}
			quote := "'"
			if strings.Contains(value, quote) {
				quote = `"`
			}
			way := fmt.Sprintf("'%s'=%s%s%s", key, quote, value, quote)
			if len(found) > 1 {
				way = f.meanings[i][at] + " with " + way
			}
			ways = append(ways, way)
		}
		if len(ways) == 1 {
			warnings = append(warnings, c.In(path, ": "+ways[0]+" in the table properties reads such values"))
		} else {
			warnings = append(warnings, c.In(path, ", which is "+strings.Join(ways, " and ")+" in the table's properties"))
		}
	}
	return warnings
}

// withoutReading returns the advice for a string that no property can parse.
func withoutReading(key, s string) string {
	lower := strings.ToLower(s)
	switch {
	case strings.HasPrefix(lower, "total") || strings.HasPrefix(lower, "sum"):
		return ": set the table property 'skip.footer.line.count'='1' to skip a last line of totals"
	case key == property.DecimalSeparator.Key && strings.ContainsAny(s, "0123456789"):
		return ": declare the column as string, and extract the value in the query"
	}
	return ""
}

// reading is one way to interpret strings that are not in Hive's notation.
type reading struct {
	value string                                       // of the property that selects it
	read  func(k colbuf.Kind, b []byte) (string, bool) // returns the value of b in Hive's notation
}

// convention is a set of readings that are consistent with each other, such as all date patterns that put the day before the month.
type convention []reading

// understanding is the result of parsing the sample strings of some columns with one convention.
type understanding struct {
	score    int        // number of strings that the convention reads
	values   []string   // values of the property
	meanings [][]string // per column: the values of its strings; nil: none was read
}

// understand parses the sample strings of the columns with each convention. It returns the result that parses the most strings first, followed by any
// results that parse equally many strings but to different values.
func understand(conventions []convention, columns []Unread) (best []understanding) {
	for _, readings := range conventions {
		u := understanding{meanings: make([][]string, len(columns))}
		for i, c := range columns {
			most, value := 0, ""
			for _, r := range readings {
				if meanings, n := r.all(c); n > most {
					most, value, u.meanings[i] = n, r.value, meanings
				}
			}
			if u.score += most; most > 0 && !slices.Contains(u.values, value) {
				u.values = append(u.values, value)
			}
		}
		switch {
		case u.score == 0 || len(best) > 0 && u.score < best[0].score:
		case len(best) == 0 || u.score > best[0].score:
			best = []understanding{u}
		case !slices.EqualFunc(u.meanings, best[0].meanings, slices.Equal[[]string]):
			best = append(best, u)
		}
	}
	return best
}

// all parses the sample strings of c. It returns their values, with "" for each string that r cannot parse, and the number of strings that it parsed.
func (r reading) all(c Unread) (meanings []string, n int) {
	k := colbuf.NewColumn(c.Type, nil).Kind
	for _, s := range c.Texts {
		meaning, ok := r.read(k, []byte(s))
		if ok {
			n++
		}
		meanings = append(meanings, meaning)
	}
	return meanings, n
}

// numberConventions returns the two conventions for numbers: decimal point and decimal comma.
func numberConventions() []convention { return []convention{{decimalMark('.')}, {decimalMark(',')}} }

func decimalMark(point byte) reading {
	return reading{string(point), func(_ colbuf.Kind, b []byte) (string, bool) {
		n := (&Parser{}).PlainNumber(b, point)
		if _, ok := datatype.ParseDouble(n); !ok || string(n) == string(b) {
			return "", false
		}
		return string(n), true
	}}
}

// timeConventions are dates with the month before the day, and dates with the day before the month.
var timeConventions = sync.OnceValue(func() []convention {
	return []convention{
		timeReadings("MM/dd/yyyy", "MM-dd-yyyy", "MM/dd/yy", "MM-dd-yy"),
		timeReadings("dd/MM/yyyy", "dd-MM-yyyy", "dd/MM/yy", "dd-MM-yy"),
	}
})

// plainDates lists the unambiguous date patterns, and clocks lists the patterns for a time of day that follows a date.
var (
	plainDates = []string{"yyyy-MM-dd", "yyyy/MM/dd", "yyyy.MM.dd", "yyyyMMdd", "dd.MM.yyyy", "dd.MM.yy",
		"MMM d',' yyyy", "MMM d yyyy", "d MMM yyyy", "d. MMM yyyy", "d-MMM-yyyy", "d-MMM-yy", "d/MMM/yyyy",
		"EEE',' d MMM yyyy", "EEE',' MMM d',' yyyy", "EEE d MMM yyyy"}
	clocks = []string{"", " HH:mm", " HH:mm:ss", " HH:mm:ss.SSS", " HH:mm Z", " HH:mm:ss Z", " HH:mm:ss.SSS Z", " hh:mm a", " hh:mm:ss a",
		"'T'HH:mm", "'T'HH:mm:ss", "'T'HH:mm:ss.SSS", "'T'HH:mmZ", "'T'HH:mm:ssZ", "'T'HHmmss", "'T'HHmmssZ", "HHmmss", ":HH:mm:ss", ":HH:mm:ss Z",
		"',' HH:mm", "',' HH:mm:ss", "',' hh:mm a", "',' hh:mm:ss a"}
)

// timeReadings returns the readings of dates in the given notations or in one of plainDates.
func timeReadings(dates ...string) (out convention) {
	for _, date := range append(dates, plainDates...) {
		for _, clock := range clocks {
			out = append(out, timeReading(date+clock, 1000)) // 23 is the year 2023, not 23
		}
	}
	out = append(out, timeReading("EEE MMM d HH:mm:ss z yyyy", 1000), timeReading("EEE MMM d HH:mm:ss yyyy", 1000))
	for _, name := range counts {
		out = append(out, timeReading(name, 1971)) // only one of counts gives a likely year
	}
	return out
}

// timeReading returns a reading that uses pattern and accepts years in the range [from, 2199].
func timeReading(pattern string, from int) reading {
	p, err := NewTimePattern(pattern)
	return reading{pattern, func(k colbuf.Kind, b []byte) (string, bool) {
		sec, nano, ok := p.Parse(b)
		days, _ := datatype.SplitSecond(sec)
		if year, _, _ := datatype.Civil(days); !ok || err != nil || year < from || year > 2199 {
			return "", false
		}
		if k == colbuf.KindDate {
			return string(datatype.AppendDate(nil, days)), true
		}
		return string(datatype.AppendTimestamp(nil, datatype.TimestampOf(sec, nano))), true
	}}
}
