package iceberg

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// value is a bound or a partition value in a form that type promotion does not change: a float64, a *big.Int for an
// unscaled decimal, a string for text, uuid and blob, and an int64 for the other kinds. nil is NULL, or no bound.
type value = any

// fromBytes decodes a bound. It returns nil if b is not one of this kind.
func (k kind) fromBytes(b []byte) value {
	switch {
	case b == nil:
	case k == text, k == blob, k == uuid && len(b) == 16:
		return string(b)
	case k == boolean && len(b) == 1:
		return int64(min(b[0], 1))
	case k == decimal && len(b) > 0 && len(b) <= 16:
		n := new(big.Int).SetBytes(b)
		if negative := b[0] >= 0x80; negative {
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
		}
		return n
	case k == floating && len(b) == 4:
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	case k == floating && len(b) == 8:
		return math.Float64frombits(binary.LittleEndian.Uint64(b))
	case (k == integer || k == date) && len(b) == 4:
		return int64(int32(binary.LittleEndian.Uint32(b)))
	case k.isWhole() && len(b) == 8:
		return int64(binary.LittleEndian.Uint64(b))
	}
	return nil
}

func (k kind) isWhole() bool { return k == integer || k == date || k == timeOfDay || k.isTimestamp() }

func (k kind) isTimestamp() bool { return k == timestamp || k == nanoTimestamp }

// fromAvro converts a partition value. It returns nil if v is not one of this kind.
func (k kind) fromAvro(v any) value {
	switch v := v.(type) {
	case bool:
		if v {
			return k.fromBytes([]byte{1})
		}
		return k.fromBytes([]byte{0})
	case int32:
		return k.fromAvro(int64(v))
	case float32:
		return k.fromAvro(float64(v))
	case int64:
		if k.isWhole() {
			return v
		}
	case float64:
		if k == floating {
			return v
		}
	case []byte:
		return k.fromBytes(append([]byte{}, v...))
	case string:
		if k == uuid {
			return k.fromBytes(uuidBytes(v))
		}
		if k == text {
			return v
		}
	}
	return nil
}

// uuidBytes returns nil if s is not hexadecimal.
func uuidBytes(s string) []byte {
	b, err := hex.DecodeString(strings.ReplaceAll(s, "-", ""))
	if err != nil {
		return nil
	}
	return b
}

// compare orders two values of one kind that are not nil.
func compare(a, b value) int {
	switch a := a.(type) {
	case int64:
		return cmp.Compare(a, b.(int64))
	case float64:
		return cmp.Compare(a, b.(float64))
	case *big.Int:
		return a.Cmp(b.(*big.Int))
	}
	return cmp.Compare(a.(string), b.(string))
}

// array returns n values in the type of f. Those that it cannot hold are NULL.
func (f *field) array(n int, at func(i int) value) arrow.Array {
	b := datatype.NewBuilder(memory.DefaultAllocator, f.typ)
	defer b.Release()
	for i := range n {
		if v := at(i); f.holds(v) {
			f.appendTo(b, v)
		} else {
			b.AppendNull()
		}
	}
	return datatype.Finish(b, f.typ)
}

func (f *field) holds(v value) bool {
	switch v := v.(type) {
	case int64:
		narrow := f.kind == date || f.typ.ID() == arrow.INT32
		return !narrow || v == int64(int32(v))
	case *big.Int:
		return v.BitLen() < 128
	}
	return v != nil
}

func (f *field) appendTo(b array.Builder, v value) {
	switch b := b.(type) {
	case *array.BooleanBuilder:
		b.Append(v.(int64) != 0)
	case *array.Int32Builder:
		b.Append(int32(v.(int64)))
	case *array.Int64Builder:
		b.Append(v.(int64))
	case *array.Date32Builder:
		b.Append(arrow.Date32(v.(int64)))
	case *array.Float32Builder:
		b.Append(float32(v.(float64)))
	case *array.Float64Builder:
		b.Append(v.(float64))
	case *array.BinaryBuilder:
		b.AppendString(v.(string))
	case *array.StringBuilder:
		b.Append(f.kind.format(v))
	case *array.Decimal128Builder:
		if f.kind == decimal {
			b.Append(decimal128.FromBigInt(v.(*big.Int)))
		} else {
			t := time.UnixMicro(v.(int64))
			if f.kind == nanoTimestamp {
				t = time.Unix(0, v.(int64))
			}
			b.Append(datatype.TimestampOf(t.Unix(), int32(t.Nanosecond())))
		}
	}
}

// format returns a value of a kind that is read as a string.
func (k kind) format(v value) string {
	if k == timeOfDay {
		return time.UnixMicro(v.(int64)).UTC().Format("15:04:05.000000")
	}
	s := v.(string)
	if k == uuid {
		return fmt.Sprintf("%x-%x-%x-%x-%x", s[:4], s[4:6], s[6:8], s[8:10], s[10:])
	}
	return s
}
