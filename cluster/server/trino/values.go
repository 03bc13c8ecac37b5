package trino

import (
	"encoding/base64"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/statement/systables"
	"github.com/winnowdb/winnow/exec/output/rowtext"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/stdarrow"
	"github.com/winnowdb/winnow/proto/warning"
)

// column describes a result column in Trino's protocol.
type column struct {
	Name      string    `json:"name"`
	Type      string    `json:"type"`
	Signature signature `json:"typeSignature"`
}

// signature is the structured form of a type, for clients that do not parse the type name.
type signature struct {
	RawType   string     `json:"rawType"`
	Arguments []argument `json:"arguments"`
}

type argument struct {
	Kind  string `json:"kind"` // LONG, TYPE or NAMED_TYPE
	Value any    `json:"value"`
}

type namedType struct {
	FieldName struct {
		Name string `json:"name"`
	} `json:"fieldName"`
	Signature signature `json:"typeSignature"`
}

// style describes which types a client can read. A client without PARAMETRIC_DATETIME does not support time precision, and gets milliseconds.
type style struct {
	parametric bool
	digits     int // the most that are sent of a timestamp that declares none
	zone       *time.Location
}

// milliDigits is the precision of intervals, and of all times for clients that are not parametric.
const milliDigits = 3

// scalarName returns the name of a type that is not nested.
func (s style) scalarName(t arrow.DataType) string {
	if _, isTime := datatype.Digits(t); isTime && !s.parametric {
		return strings.Replace(datatype.TrinoName(datatype.WithDigits(t, milliDigits)), "(3)", "", 1)
	}
	return datatype.TrinoName(t)
}

// spelled returns scalarName as Trino spells it in the type of a column.
func (s style) spelled(t arrow.DataType) string {
	name := s.scalarName(t)
	if strings.HasPrefix(name, "interval") {
		return strings.ToUpper(name)
	}
	return strings.Replace(name, ",", ", ", 1)
}

func (s style) column(name string, t arrow.DataType) column {
	return column{Name: name, Type: datatype.TrinoNameFunc(t, s.spelled, datatype.TrinoField), Signature: s.signature(t)}
}

func (s style) signature(t arrow.DataType) signature {
	out := signature{Arguments: []argument{}}
	switch t := t.(type) {
	case *arrow.ListType:
		out.RawType = "array"
		out.Arguments = append(out.Arguments, argument{"TYPE", s.signature(t.Elem())})
		return out
	case *arrow.MapType:
		out.RawType = "map"
		out.Arguments = append(out.Arguments, argument{"TYPE", s.signature(t.KeyType())}, argument{"TYPE", s.signature(t.ItemType())})
		return out
	case *datatype.SketchType:
		if t.Of != nil {
			return signature{t.Kind, []argument{{"TYPE", s.signature(t.Of)}}}
		}
	case *arrow.StructType:
		out.RawType = "row"
		for _, f := range t.Fields() {
			n := namedType{Signature: s.signature(f.Type)}
			n.FieldName.Name = f.Name
			out.Arguments = append(out.Arguments, argument{"NAMED_TYPE", n})
		}
		return out
	}
	name, rest, _ := strings.Cut(s.scalarName(t), "(")
	numbers, after, _ := strings.Cut(rest, ")")
	out.RawType = name + after
	for n := range strings.SplitSeq(numbers, ",") {
		if v, err := strconv.ParseInt(strings.TrimSpace(n), 10, 64); err == nil {
			out.Arguments = append(out.Arguments, argument{"LONG", v})
		}
	}
	if out.RawType == "varchar" && len(out.Arguments) == 0 {
		out.Arguments = append(out.Arguments, argument{"LONG", math.MaxInt32})
	}
	return out
}

// format returns the format of rows with n columns. Each row is a JSON array that is followed by a comma.
func (s style) format(n int) *rowtext.Format {
	return &rowtext.Format{
		Before: rowtext.Separated("[", ",", n), After: "],", Null: "null",
		Special: rowtext.Special(rowtext.InJSON), StringQuote: '"',
		Cell: s.cell,
	}
}

// cell returns the cells of a. For the most common types it looks at the type once, and not for each value.
func (s style) cell(a arrow.Array) rowtext.Cell {
	switch a := a.(type) {
	case *array.Float64:
		notFinite := func(v float64) bool { return math.IsNaN(v) || math.IsInf(v, 0) }
		if !slices.ContainsFunc(a.Float64Values(), notFinite) {
			return datatype.TextAppender(a, s.zone)
		}
	case *array.Decimal128:
		_, declared := datatype.Digits(a.DataType())
		if _, timestamp := a.DataType().(*datatype.TimestampType); timestamp && !declared {
			return func(dst []byte, i int) []byte {
				text := datatype.AppendTimestamp(append(dst, '"'), a.Value(i))
				return append(systables.TrinoFraction(text, len(dst), milliDigits, s.digits), '"')
			}
		}
	}
	return func(dst []byte, i int) []byte { return datatype.AppendNested(dst, a, i, s) }
}

// Structs implements datatype.NestedStyle.
func (style) Structs() datatype.StructForm { return datatype.StructAsArray }

// AppendKey implements datatype.NestedStyle.
func (s style) AppendKey(dst []byte, a arrow.Array, i int) []byte {
	switch a := a.(type) {
	case *array.String:
		return datatype.AppendJSONString(dst, datatype.Padded(a, i))
	case *array.List, *array.Map, *array.Struct:
		return datatype.AppendJSONString(dst, datatype.Text(a, i))
	}
	return append(s.appendText(append(dst, '"'), a, i), '"')
}

// AppendScalar implements datatype.NestedStyle.
func (s style) AppendScalar(dst []byte, a arrow.Array, i int) []byte {
	switch a.(type) {
	case *array.String, *array.Boolean, *array.Int8, *array.Int16, *array.Int32, *array.Int64,
		*array.Float32, *array.Float64:
		return datatype.JSONStyle{}.AppendScalar(dst, a, i)
	}
	return append(s.appendText(append(dst, '"'), a, i), '"')
}

// appendText appends a value of a type that JSON lacks. None of its characters needs an escape.
func (s style) appendText(dst []byte, a arrow.Array, i int) []byte {
	t, start := a.DataType(), len(dst)
	if _, declared := datatype.Digits(t); declared {
		if dst = datatype.AppendText(dst, a, i); s.parametric {
			return dst
		}
		return systables.TrinoFraction(dst, start, milliDigits, milliDigits)
	}
	switch t.(type) {
	case *datatype.TimestampType, *datatype.TimestampLTZType, *datatype.TimestampTZType:
		return systables.TrinoFraction(datatype.AppendTextIn(dst, a, i, s.zone), start, milliDigits, s.digits)
	case *datatype.DayTimeType: // clients read the fraction as a number of milliseconds
		return systables.TrinoFraction(datatype.AppendText(dst, a, i), start, milliDigits, milliDigits)
	case *arrow.BinaryType, *datatype.SketchType:
		return base64.StdEncoding.AppendEncode(dst, a.(*array.Binary).Value(i))
	}
	return datatype.AppendTextIn(dst, a, i, s.zone)
}

// losses returns a warning for each column of rec with an interval that is not sent whole. schema names the columns.
func losses(rec arrow.Record, schema *arrow.Schema) (all warning.List) {
	for i, c := range rec.Columns() {
		if stdarrow.AnyPart(c, 0, c.Len(), hasFineInterval) {
			name := schema.Field(i).Name
			all.Add(warning.LostNanos.Newf("intervals in column %s were cut to milliseconds, as Trino's clients require",
				name).OfColumn(name))
		}
	}
	return all
}

// hasFineInterval reports whether the rows [from, to) of a hold an interval with a part of a millisecond.
func hasFineInterval(a arrow.Array, from, to int) bool {
	if _, ok := a.DataType().(*datatype.DayTimeType); !ok {
		return false
	}
	values := a.(*array.Decimal128)
	for i := from; i < to; i++ {
		if _, nano := datatype.SplitTimestamp(values.Value(i)); a.IsValid(i) && nano%1e6 != 0 {
			return true
		}
	}
	return false
}
