package colbuf

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Finish returns the values as an Arrow array and empties the column. The array takes ownership of the column's slices. The column allocates new slices
// of about the same capacity, because consecutive batches have similar sizes.
func (c *Column) Finish() arrow.Array {
	d := c.arrayData()
	defer d.Release()
	return array.MakeFromData(d)
}

func (c *Column) arrayData() *array.Data {
	if c.Kind == kindAbsent {
		return c.finishAbsent()
	}
	n, nulls := c.N, c.nulls
	buffers, children := c.buffers(), c.children()
	d := array.NewData(c.typ, n, buffers, children, nulls, 0)
	for _, b := range buffers {
		if b != nil {
			b.Release()
		}
	}
	for _, k := range children {
		k.Release()
	}
	c.N, c.nulls, c.valid = 0, 0, nil
	c.start()
	return d
}

func (c *Column) children() []arrow.ArrayData {
	switch c.Kind {
	case KindMap:
		key, value := c.Children[0].arrayData(), c.Children[1].arrayData()
		defer key.Release()
		defer value.Release()
		entries := array.NewData(c.typ.(*arrow.MapType).Elem(), key.Len(), []*memory.Buffer{nil}, []arrow.ArrayData{key, value}, 0, 0)
		return []arrow.ArrayData{entries}
	case KindList, KindStruct:
		out := make([]arrow.ArrayData, len(c.Children))
		for i, k := range c.Children {
			if k.Kind == kindAbsent {
				k.N = c.N // decoders do not append to absent fields
			}
			out[i] = k.arrayData()
		}
		return out
	}
	return nil
}

func (c *Column) buffers() []*memory.Buffer {
	if c.Kind == KindNull {
		return []*memory.Buffer{nil}
	}
	var valid *memory.Buffer
	if c.nulls > 0 {
		valid = memory.NewBufferBytes(c.valid[:(c.N+7)/8])
	}
	switch c.Kind {
	case KindStruct:
		return []*memory.Buffer{valid}
	case KindList, KindMap:
		return []*memory.Buffer{valid, c.buffer(arrow.Int32Traits.CastToBytes(c.Offsets))}
	case KindString, KindVarchar, KindChar, KindBinary:
		offsets := c.buffer(arrow.Int32Traits.CastToBytes(c.Offsets))
		data := c.buffer(c.Data)
		c.Data = fresh[byte](c.Mem, spare(len(c.Data)))
		return []*memory.Buffer{valid, offsets, data}
	}
	return []*memory.Buffer{valid, c.buffer(c.values())}
}

// buffer returns an Arrow buffer that takes ownership of b.
func (c *Column) buffer(b []byte) *memory.Buffer { return memory.NewBufferWithAllocator(b, c.Mem) }

// fresh returns an empty slice with room for at least n values.
func fresh[T any](mem memory.Allocator, n int) []T {
	if n == 0 {
		return nil
	}
	return inBytes[T](mem.Allocate(n * int(unsafe.Sizeof(*new(T)))))[:0]
}

// inBytes reinterprets the memory of b, including its spare capacity, as a slice of T.
func inBytes[T any](b []byte) []T {
	size := int(unsafe.Sizeof(*new(T)))
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), cap(b)/size)[:len(b)/size]
}

// Grow returns s with capacity for n more values, reallocating it with c.Mem if necessary. s must be one of the value slices of c.
func Grow[T any](c *Column, s []T, n int) []T {
	if cap(s)-len(s) >= n {
		return s
	}
	size := int(unsafe.Sizeof(*new(T)))
	had := unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(s))), cap(s)*size)[:len(s)*size]
	return inBytes[T](c.Mem.Reallocate(max(2*cap(s), len(s)+n)*size, had))[:len(s)]
}

// Reserve makes room for n more rows in columns of the usual types. append would grow them by a quarter at a time,
// and leave the old memory to the garbage collector.
func (c *Columns) Reserve(n int) {
	for _, col := range c.Cols {
		col.reserve(n)
	}
}

func (c *Column) reserve(n int) {
	switch c.Kind {
	case KindString:
		c.Offsets = Grow(c, c.Offsets, n)
	case KindInt32:
		c.Int32s = Grow(c, c.Int32s, n)
	case KindInt64:
		c.Int64s = Grow(c, c.Int64s, n)
	case KindFloat64:
		c.Float64s = Grow(c, c.Float64s, n)
	case KindDecimal, KindTimestamp:
		c.Decimals = Grow(c, c.Decimals, n)
	case KindStruct:
		for _, k := range c.wanted {
			k.reserve(n)
		}
	}
}

// spare returns the capacity to allocate for the next batch after a batch of n values. It adds headroom, because otherwise about half of the batches
// would not fit.
func spare(n int) int { return n + n/8 }

// values returns the bytes of the values of a fixed-width column, and replaces the column's slice with a new, empty one.
func (c *Column) values() []byte {
	b := c.fixedBytes()
	switch c.Kind {
	case KindBool:
		c.bits = fresh[byte](c.Mem, spare(len(b)))
	case KindInt8:
		c.i8 = fresh[int8](c.Mem, spare(len(c.i8)))
	case KindInt16:
		c.i16 = fresh[int16](c.Mem, spare(len(c.i16)))
	case KindInt32, KindDate, KindYearMonth:
		c.Int32s = fresh[int32](c.Mem, spare(len(c.Int32s)))
	case KindInt64:
		c.Int64s = fresh[int64](c.Mem, spare(len(c.Int64s)))
	case KindFloat32:
		c.Float32s = fresh[float32](c.Mem, spare(len(c.Float32s)))
	case KindFloat64:
		c.Float64s = fresh[float64](c.Mem, spare(len(c.Float64s)))
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		c.Decimals = fresh[decimal128.Num](c.Mem, spare(len(c.Decimals)))
	}
	return b
}
