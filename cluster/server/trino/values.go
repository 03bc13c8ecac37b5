package trino

import (
	"encoding/base64"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/cluster/systables"
	"github.com/winnowdb/winnow/exec/datatype"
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
	zone       *time.Location
}

func (s style) typeName(t arrow.DataType) string {
	if s.parametric {
		return systables.TrinoType(datatype.MapLeaves(t, func(t arrow.DataType) arrow.DataType {
			if _, declared := datatype.Digits(t); declared {
				return t
			}
			if datatype.IsZoned(t) {
				t = datatype.TimestampTZ
			}
			return datatype.WithDigits(t, 9) // the most that its values can have
		}))
	}
	t = datatype.MapLeaves(t, func(t arrow.DataType) arrow.DataType { return datatype.WithDigits(t, 3) })
	return strings.NewReplacer("timestamp(3)", "timestamp", "time(3)", "time").Replace(systables.TrinoType(t))
}

func (s style) column(f arrow.Field) column {
	return column{Name: f.Name, Type: s.typeName(f.Type), Signature: s.signature(f.Type)}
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
	case *arrow.StructType:
		out.RawType = "row"
		for _, f := range t.Fields() {
			n := namedType{Signature: s.signature(f.Type)}
			n.FieldName.Name = f.Name
			out.Arguments = append(out.Arguments, argument{"NAMED_TYPE", n})
		}
		return out
	}
	name, rest, _ := strings.Cut(s.typeName(t), "(")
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

// appendValue appends element i of the Arrow array to dst, in the JSON encoding of Trino's protocol.
func (s style) appendValue(dst []byte, a arrow.Array, i int) []byte {
	return datatype.AppendNested(dst, a, i, s)
}

// Structs implements datatype.NestedStyle.
func (style) Structs() datatype.StructForm { return datatype.StructAsArray }

// AppendKey implements datatype.NestedStyle.
func (style) AppendKey(dst []byte, a arrow.Array, i int) []byte {
	return datatype.AppendJSONString(dst, datatype.Text(a, i))
}

// AppendScalar implements datatype.NestedStyle.
func (s style) AppendScalar(dst []byte, a arrow.Array, i int) []byte {
	if _, declared := datatype.Digits(a.DataType()); declared {
		text := datatype.Text(a, i)
		if !s.parametric {
			text = s.withDigits(text)
		}
		return datatype.AppendJSONString(dst, text)
	}
	if a, ok := a.(*array.Binary); ok {
		if datatype.Equal(a.DataType(), datatype.TimestampTZ) {
			return datatype.AppendJSONString(dst, datatype.Text(a, i))
		}
		return datatype.AppendJSONString(dst, base64.StdEncoding.EncodeToString(a.Value(i)))
	}
	t := a.DataType()
	text := datatype.AppendTextIn(nil, a, i, s.zone)
	switch {
	case datatype.IsInteger(t), t.ID() == arrow.BOOL:
		return append(dst, text...)
	case datatype.IsFloating(t):
		if v, err := strconv.ParseFloat(string(text), 64); err == nil && !math.IsNaN(v) && !math.IsInf(v, 0) {
			return append(dst, text...)
		}
		return datatype.AppendJSONString(dst, string(text))
	case datatype.IsZoned(t):
		return datatype.AppendJSONString(dst, s.withDigits(strings.TrimSuffix(string(text), " "+s.zone.String()))+" "+s.zone.String())
	case datatype.Name(t) == "timestamp":
		return datatype.AppendJSONString(dst, s.withDigits(string(text)))
	}
	return datatype.AppendJSONString(dst, string(text))
}

// withDigits pads or truncates the fractional seconds in text to three digits. If text has more digits and the client supports them, it uses six or
// nine. A trailing time zone is preserved.
func (s style) withDigits(text string) string {
	end := strings.IndexByte(text, ':') + len(":04:05")
	rest := strings.TrimPrefix(text[end:], ".")
	zone := strings.TrimLeft(rest, "0123456789")
	part, digits := rest[:len(rest)-len(zone)], 3
	if s.parametric {
		digits = max(digits, (len(part)+2)/3*3)
	}
	return text[:end] + "." + (part + "000")[:digits] + zone
}
