package colbuf

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// View returns the values [from, to) without copying them. It is valid until c changes, and needs no release.
// It returns nil for a nested column.
func (c *Column) View(from, to int) arrow.Array {
	var values [][]byte
	switch c.Kind {
	case KindString, KindVarchar, KindChar, KindBinary:
		values = append(values, arrow.Int32Traits.CastToBytes(c.Offsets), c.Data)
	case KindNull, KindList, KindMap, KindStruct, kindAbsent:
		return nil
	default:
		values = append(values, c.fixedBytes())
	}
	buffers, nulls := []*memory.Buffer{nil}, 0
	if c.nulls > 0 {
		buffers[0], nulls = memory.NewBufferBytes(c.valid), array.UnknownNullCount
	}
	for _, b := range values {
		buffers = append(buffers, memory.NewBufferBytes(b))
	}
	return array.MakeFromData(array.NewData(c.typ, to-from, buffers, nil, nulls, from))
}

// fixedBytes returns the values of a column with a fixed width.
func (c *Column) fixedBytes() []byte {
	switch c.Kind {
	case KindBool:
		return c.bits[:(c.N+7)/8]
	case KindInt8:
		return arrow.Int8Traits.CastToBytes(c.i8)
	case KindInt16:
		return arrow.Int16Traits.CastToBytes(c.i16)
	case KindInt32, KindDate, KindYearMonth:
		return arrow.Int32Traits.CastToBytes(c.Int32s)
	case KindInt64:
		return arrow.Int64Traits.CastToBytes(c.Int64s)
	case KindFloat32:
		return arrow.Float32Traits.CastToBytes(c.Float32s)
	case KindFloat64:
		return arrow.Float64Traits.CastToBytes(c.Float64s)
	}
	return arrow.Decimal128Traits.CastToBytes(c.Decimals)
}
