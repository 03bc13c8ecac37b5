package iceberg

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"math/big"
	"slices"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// setDefault sets the value that f has in the files that were written before it was added.
func (f *field) setDefault(written json.RawMessage) error {
	if written == nil || string(written) == "null" {
		return nil
	}
	var s string
	if json.Unmarshal(written, &s) != nil { // a number or boolean
		s = string(written)
	}
	v, ok := f.parse(s)
	if !ok || !f.holds(v) {
		return unsupported("the default value %.80s (column %s)", written, f)
	}
	f.initial = f.constant(v)
	return nil
}

func (f *field) constant(v value) *winnowpb.FieldConstant {
	literal := &expr.Literal{Value: f.array(1, func(int) value { return v })}
	return &winnowpb.FieldConstant{Id: f.id, Value: expr.ToProto(literal)}
}

// parse converts a primitive value from its text in JSON.
func (f *field) parse(s string) (v value, ok bool) {
	switch f.kind {
	case boolean:
		return boolean.fromAvro(s == "true"), s == "true" || s == "false"
	case integer:
		n, err := strconv.ParseInt(s, 10, 64)
		return n, err == nil
	case floating:
		n, err := strconv.ParseFloat(s, f.typ.(arrow.FixedWidthDataType).BitWidth())
		return n, err == nil
	case decimal:
		return parseDecimal(s, f.typ.(*arrow.Decimal128Type).Scale)
	case date:
		t, ok := parseTime(s)
		return t.Unix() / (24 * 3600), ok
	case timeOfDay:
		t, ok := parseTime("1970-01-01T" + s)
		return t.UnixMicro(), ok
	case timestamp:
		t, ok := parseTime(s)
		return t.UnixMicro(), ok
	case nanoTimestamp:
		t, ok := parseTime(s)
		return t.UnixNano(), ok && t.Equal(time.Unix(0, t.UnixNano()))
	case text:
		return s, true
	case uuid:
		v = uuid.fromAvro(s)
		return v, v != nil
	case blob:
		b, err := hex.DecodeString(s)
		return string(b), err == nil
	}
	return nil, false
}

func parseDecimal(s string, scale int32) (unscaled value, ok bool) {
	n, ok := new(big.Rat).SetString(s)
	if !ok {
		return nil, false
	}
	factor := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)
	n.Mul(n, new(big.Rat).SetInt(factor))
	return n.Num(), n.IsInt()
}

func parseTime(s string) (time.Time, bool) {
	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", time.DateOnly} {
		if t, err := time.Parse(layout, s); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// constantsOf returns the values of the fields that a data file may lack. Its partition goes before the defaults.
func constantsOf(e *entry, defaults []*winnowpb.FieldConstant) (constants []*winnowpb.FieldConstant) {
	inPartition := map[int32]bool{}
	for i, t := range e.spec() {
		if t.name != identity {
			continue
		}
		inPartition[t.source.id] = true
		if e.tuple[i] != nil {
			constants = append(constants, t.source.constant(e.tuple[i]))
		}
	}
	for _, d := range defaults {
		if !inPartition[d.Id] {
			constants = append(constants, d)
		}
	}
	return constants
}

// defaultsOf returns the default values of some fields, in the order of their IDs.
func defaultsOf(sets ...fieldsByID) (defaults []*winnowpb.FieldConstant) {
	for _, fields := range sets {
		for _, f := range fields {
			if f.initial != nil {
				defaults = append(defaults, f.initial)
			}
		}
	}
	slices.SortFunc(defaults, func(a, b *winnowpb.FieldConstant) int { return cmp.Compare(a.Id, b.Id) })
	return slices.Compact(defaults)
}
