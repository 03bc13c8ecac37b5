package funcs

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// The functions by which a query uses strings with a meaning; see package planner/meaning.
const (
	WrittenValue  = "$written_value"
	CanonicalText = "$canonical_text"
	UnlessBlank   = "$unless_blank"
	ParsableTime  = "$parsable_time"
)

var writtenValues = []Scalar{
	{Name: WrittenValue, Bind: bindWrittenValue, Doc: WrittenValue + "(s, type, point, patterns, column): s as a " +
		"table with that decimal mark and those time patterns reads it. Words are NULL; unless column is empty, they warn"},
	{Name: CanonicalText, Bind: bindCanonicalText, Doc: CanonicalText + "(s, type, notation): the " +
		"shortest text of that value, or s if it is a word",
		Traits: Traits{NeverFails: always, Nulls: NullIfFirst}},
	{Name: UnlessBlank, Bind: oneText(UnlessBlank, datatype.String, tryText(datatype.String, unlessBlank)),
		Doc:    UnlessBlank + "(s): s, or NULL if it is empty or a word for a missing value",
		Traits: Traits{NeverFails: always, Nulls: NullIfAny, Cost: TextCost}},
	{Name: ParsableTime, Bind: oneText(ParsableTime, datatype.String, parsableTime),
		Doc: ParsableTime + "(s): s, with a warning if it is a time that CAST cannot read",
		Traits: Traits{NeverFails: always, Nulls: NullIfAny, Cost: CheapCost,
			Order: orderedAs(Order{NeedsISO: true, KeepsISO: true})}},
}

// optionsOf returns the n constant strings that follow the first argument.
func optionsOf(function string, args []Arg, n int) ([]string, error) {
	if err := wantArgs(function, args, n+1, n+1); err != nil {
		return nil, err
	}
	texts := make([]string, n)
	for i := range texts {
		var ok bool
		if texts[i], ok = constText(args, i+1); !ok {
			return nil, diag.Errorf(diag.Type, "argument %d of %s must be a constant string", i+2, function)
		}
	}
	return texts, nil
}

func bindWrittenValue(args []Arg) (Bound, error) {
	texts, err := optionsOf(WrittenValue, args, 4)
	if err != nil {
		return Bound{}, err
	}
	return writtenAs(texts[0], texts[1], texts[2], texts[3])
}

// writtenAs binds the reading of strings as the type called name.
func writtenAs(name, point, patterns, column string) (Bound, error) {
	t, err := datatype.Parse(name)
	if err != nil {
		return Bound{}, err
	}
	if datatype.IsNested(t) || t.ID() == arrow.NULL {
		return Bound{}, diag.Errorf(diag.Type, "a string cannot be read as %s", name)
	}
	formats, err := textvalue.TimePatterns(patterns)
	if err != nil {
		return Bound{}, err
	}
	parser := textvalue.Parser{Exact: true, Columns: []textvalue.Notation{{Stated: true, Formats: formats}}}
	if point != "" {
		parser.Point = point[0]
	}
	return Bound{Casts: []arrow.DataType{datatype.String}, Type: t, Kernel: readWritten(parser, t, column)}, nil
}

func readWritten(shared textvalue.Parser, t arrow.DataType, column string) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		out := colbuf.NewColumns([]arrow.DataType{t}, memory.DefaultAllocator) // it does not free what it leaves unused
		parser, values, texts := shared, out.Cols[0], bytesOf(args[0])
		parser.Counts = &out.Counts
		values.Number = 1
		if args[0].Const {
			n = 1
		}
		for i := range n {
			if args[0].Array.IsNull(i) {
				values.AppendNull()
			} else {
				parser.Append(values, texts.at(i))
			}
		}
		if out.BadValues(0) > 0 && column != "" {
			c.Warn(warning.BadValues.Newf("values of %s that are not of the type %s count as NULL: "+
				"leave them out with WHERE, or use try_cast", column, datatype.Name(t)).OfColumn(column))
		}
		if datatype.IsInteger(t) && values.Truncated() != nil && column != "" {
			c.Warn(warning.LostFractions.Newf("numbers of %s lose their fractions: cast the column to double", column).
				OfColumn(column))
		}
		return values.Finish(), nil
	}
}

func bindCanonicalText(args []Arg) (Bound, error) {
	texts, err := optionsOf(CanonicalText, args, 2)
	if err != nil {
		return Bound{}, err
	}
	name, point, patterns := texts[0], "", texts[1]
	if name == datatype.Name(datatype.Double) {
		point, patterns = texts[1], ""
	}
	value, err := writtenAs(name, point, patterns, "")
	if err != nil {
		return Bound{}, err
	}
	return Bound{Casts: value.Casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, err := value.Kernel(c, args, n)
		if err != nil {
			return nil, err
		}
		defer values.Release()
		var parser textvalue.Parser
		texts := bytesOf(args[0])
		numbers, areNumbers := values.(*array.Float64)
		return textRows(c, datatype.String, args[:1], values.Len(), func(dst []byte, i int) ([]byte, bool) {
			switch {
			case values.IsNull(i):
				return append(dst, texts.at(i)...), true
			case !areNumbers:
				return datatype.AppendText(dst, values, i), true
			}
			text := datatype.TrimBlanks(texts.at(i))
			if point != "" {
				text = parser.PlainNumber(text, point[0])
			}
			if _, isNumber := textvalue.ScanNumber(text); !isNumber { // a code such as 007 equals only itself
				return append(dst, texts.at(i)...), true
			}
			return appendShortest(dst, text, numbers.Value(i)), true
		})
	}}, nil
}

// appendShortest appends the number v, which was parsed from text. It prefers the digits of text, since a double
// cannot tell long IDs apart.
func appendShortest(dst, text []byte, v float64) []byte {
	if v == 0 {
		return append(dst, '0')
	}
	if v < 0 {
		dst = append(dst, '-')
	}
	digits := bytes.TrimLeft(text, "+-0")
	if hasLetter := slices.Max(digits) > '9'; hasLetter {
		return strconv.AppendFloat(dst, math.Abs(v), 'f', -1, 64)
	}
	if digits[0] == '.' {
		dst = append(dst, '0')
	}
	if bytes.IndexByte(digits, '.') >= 0 {
		digits = bytes.TrimRight(bytes.TrimRight(digits, "0"), ".")
	}
	return append(dst, digits...)
}

func unlessBlank(dst, text []byte) ([]byte, bool) {
	return append(dst, text...), !textvalue.IsMissing(datatype.TrimBlanks(text))
}

func parsableTime(c *Ctx, args []Vec, n int) (arrow.Array, error) {
	texts := bytesOf(args[0])
	for i := range n {
		if args[0].Null(i) || beginsWithYear(texts.at(i)) {
			continue
		}
		if _, isTime := logtime.Parse(texts.at(i)); isTime {
			c.Warn(warning.BadValues.New("times of the log that are not written like 2024-03-17 21:30:00 count as NULL: " +
				eventTimeHint))
			break
		}
	}
	return sameKernel(c, args, n)
}
