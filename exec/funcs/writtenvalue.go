package funcs

import (
	"bytes"
	"math"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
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
		if t.ID() == arrow.FLOAT64 && column != "" && losesDigits(values.Float64s, texts.at) {
			c.Warn(warning.SuspiciousSQL.Newf("integers of %s lose their last digits as doubles: "+
				"cast the column to bigint or decimal", column).OfColumn(column))
		}
		return values.Finish(), nil
	}
}

// losesDigits reports whether one of the doubles was read from a bigint that it does not equal.
func losesDigits(doubles []float64, text func(i int) []byte) bool {
	for i, v := range doubles {
		if math.Abs(v) < 1<<53 {
			continue
		}
		if n, ok := textvalue.ExactInt(text(i)); ok && int64(v) != n {
			return true
		}
	}
	return false
}

func bindCanonicalText(args []Arg) (Bound, error) {
	texts, err := optionsOf(CanonicalText, args, 2)
	if err != nil {
		return Bound{}, err
	}
	name, notation := texts[0], texts[1]
	if name == datatype.Name(datatype.Double) {
		return Bound{Casts: []arrow.DataType{datatype.String}, Type: datatype.String, Kernel: canonicalNumbers(notation)}, nil
	}
	value, err := writtenAs(name, "", notation, "")
	return Bound{Casts: value.Casts, Type: datatype.String, Kernel: func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		values, err := value.Kernel(c, args, n)
		if err != nil {
			return nil, err
		}
		defer values.Release()
		texts := bytesOf(args[0])
		return textRows(c, datatype.String, args[:1], values.Len(), func(dst []byte, i int) ([]byte, bool) {
			if values.IsNull(i) {
				return append(dst, texts.at(i)...), true
			}
			return datatype.AppendText(dst, values, i), true
		})
	}}, err
}

// canonicalNumbers works on the digits, since a double cannot tell long IDs apart.
func canonicalNumbers(point string) Kernel {
	return func(c *Ctx, args []Vec, n int) (arrow.Array, error) {
		var parser textvalue.Parser
		return mapText(datatype.String, func(dst, text []byte) []byte {
			if onlyDigits := !slices.ContainsFunc(text, func(b byte) bool { return b-'0' > 9 }); onlyDigits {
				return append(dst, text...)
			}
			number := datatype.TrimBlanks(text)
			if point != "" {
				number = parser.PlainNumber(number, point[0])
			}
			if _, isNumber := textvalue.ScanNumber(number); !isNumber { // a word, or a code such as 038.9
				return append(dst, text...)
			}
			return appendShortest(dst, number)
		})(c, args, n)
	}
}

// appendShortest appends a number without an exponent, and without needless signs and zeros.
func appendShortest(dst, number []byte) []byte {
	if hasExponent := slices.Max(number) > '9'; hasExponent {
		v, _ := datatype.ParseDouble(number)
		return strconv.AppendFloat(dst, v+0, 'f', -1, 64) // -0 becomes 0
	}
	digits := bytes.TrimLeft(number, "+-0")
	if bytes.IndexByte(digits, '.') >= 0 {
		digits = bytes.TrimRight(bytes.TrimRight(digits, "0"), ".")
	}
	if number[0] == '-' && len(digits) > 0 {
		dst = append(dst, '-')
	}
	if len(digits) == 0 || digits[0] == '.' {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

// IsBlank reports whether text is empty or a word for a missing value, so that reading it as NULL loses nothing.
func IsBlank(text []byte) bool { return textvalue.IsMissing(datatype.TrimBlanks(text)) }

func unlessBlank(dst, text []byte) ([]byte, bool) {
	beginsWithDigit := len(text) > 0 && text[0]-'0' <= 9
	return append(dst, text...), beginsWithDigit || !IsBlank(text)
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
