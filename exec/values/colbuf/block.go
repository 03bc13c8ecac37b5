package colbuf

import (
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// A block is a serialized range of a column's values, for the column cache. Only the build that wrote a block reads it, on the same machine, so
// the format has no version and numbers have the byte order of the processor.
//
// The values of a block are a part. A part is the kind of its column, a byte that says whether a bitmap of the values that are not
// NULL follows, that bitmap, and then:
//
//	boolean            a bitmap
//	numbers and times  see numbers and rawDoubles
//	text and binary    see texts
//	list and map       the numbers of items, and a part for each child
//	struct             a part for each child
//
// The part of an absent field is only its kind.

// Encoder has the memory in which Writers serialize blocks. It is not safe for concurrent use. The zero value is ready to use.
type Encoder struct {
	wide       []int64
	narrow     []int32
	compressed []byte
	piece      []byte

	dictionaries []dictionaryBuilder // of the fields of the block so far; those of the others follow within the capacity
	coded        bool                // the block refers to one of them
}

func (e *Encoder) appendPart(dst []byte, c *Column, from, to int) []byte {
	if dst = append(dst, byte(c.Kind)); c.Kind == kindAbsent {
		return dst
	}
	var valid []byte
	if c.nulls > 0 && countBits(c.valid, from, to-from) < to-from {
		valid = c.valid
		dst = appendBits(append(dst, 1), valid, from, to)
	} else {
		dst = append(dst, 0)
	}
	switch c.Kind {
	case KindBool:
		return appendBits(dst, c.bits, from, to)
	case KindInt8:
		return appendIntegers(e, dst, c.i8[from:to], valid, from)
	case KindInt16:
		return appendIntegers(e, dst, c.i16[from:to], valid, from)
	case KindInt32, KindDate, KindYearMonth:
		return appendIntegers(e, dst, c.Int32s[from:to], valid, from)
	case KindInt64:
		return appendIntegers(e, dst, c.Int64s[from:to], valid, from)
	case KindFloat32:
		return append(dst, bytesOf(c.Float32s[from:to])...)
	case KindFloat64:
		return e.appendDoubles(dst, c.Float64s[from:to])
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		return e.appendDecimals(dst, c.Decimals[from:to], valid, from)
	case KindString, KindVarchar, KindChar, KindBinary:
		return e.appendTexts(dst, c.Data, c.Offsets[from:to+1], valid, from)
	case KindList, KindMap:
		dst = e.appendLengths(dst, c.Offsets[from:to+1])
		from, to = int(c.Offsets[from]), int(c.Offsets[to])
	}
	for _, k := range c.Children {
		dst = e.appendPart(dst, k, from, to)
	}
	return dst
}

// block decodes a block of column values. It reuses its memory between blocks.
type block struct {
	kind     Kind
	scale    int    // of doubles
	valid    []byte // nil if no value is NULL
	raw      []byte // of booleans, floats, and decimals that need more than 64 bits
	numbers  numbers
	texts    texts
	offsets  []int32 // of a list or map
	children []block
	items    []uint32 // memory for appendOffsets
}

var errMalformed = errors.New("malformed block of column values")

// openDictionaries reads those of the string fields, for the next blocks.
func (b *block) openDictionaries(in *input, like *Column, owner *memory.Buffer) {
	switch like.Kind {
	case KindString, KindVarchar, KindChar, KindBinary:
		b.texts.dictionary = readDictionary(in, like, owner)
	}
	b.children = resize(b.children, len(like.Children))
	for i, k := range like.Children {
		b.children[i].openDictionaries(in, k, owner)
	}
}

func (b *block) dropDictionaries() {
	b.texts.dictionary.release()
	b.texts.dictionary = nil
	for i := range b.children {
		b.children[i].dropDictionaries()
	}
}

// open prepares b to decode a part with n values, to whose bytes it then refers.
func (b *block) open(in *input, like *Column, n int) {
	b.kind, b.valid, b.raw = like.Kind, nil, nil
	if !in.check(in.byte() == byte(like.Kind)) || b.kind == kindAbsent {
		return
	}
	if in.byte() != 0 {
		b.valid = in.bytes((n + 7) / 8)
	}
	switch b.kind {
	case KindBool:
		b.raw = in.bytes((n + 7) / 8)
	case KindInt8, KindInt16, KindInt32, KindDate, KindYearMonth, KindInt64:
		b.numbers.open(in, n)
	case KindFloat32:
		b.raw = in.bytes(4 * n)
	case KindFloat64:
		if b.scale = int(in.byte()); b.scale < rawDoubles {
			b.numbers.open(in, n)
		} else {
			b.raw = in.bytes(8 * n)
		}
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		if in.byte() == narrowDecimals {
			b.numbers.open(in, n)
		} else {
			b.raw = in.bytes(16 * n)
		}
	case KindString, KindVarchar, KindChar, KindBinary:
		b.texts.open(in, like, n)
	case KindList, KindMap:
		if b.offsets = readOffsets(in, b.offsets, n); in.failed {
			return
		}
		n = int(b.offsets[n])
	}
	b.children = resize(b.children, len(like.Children))
	for i, k := range like.Children {
		b.children[i].open(in, k, n)
	}
}

// selectRows returns the selection of rows, whose indexes ascend and are relative to from.
func selectRows(from int, rows []uint32) selection {
	if isRun(rows) {
		return selection{from: from + int(rows[0]), n: len(rows)}
	}
	return selection{from: from, n: len(rows), rows: rows}
}

// isRun reports whether there are rows, and no gaps between them. They must ascend.
func isRun(rows []uint32) bool { return len(rows) > 0 && int(rows[len(rows)-1]-rows[0]) == len(rows)-1 }

// selection identifies n values of a block. The field rows lists their indexes, relative to the offset from. If rows is nil, the values are consecutive
// and start at that offset.
type selection struct {
	from, n int
	rows    []uint32
	asCodes bool // strings may stay codes
}

// copyBits copies the selected bits of src to dst, starting at bit at.
func (s selection) copyBits(dst []byte, at int, src []byte) {
	if s.rows == nil {
		copyBits(dst, at, src, s.from, s.n)
	} else {
		gatherBits(dst, at, src, s.from, s.rows)
	}
}

func (b *block) appendTo(c *Column, s selection) {
	if s.n == 0 || b.kind == kindAbsent {
		return
	}
	first := c.N
	valid := b.appendValid(c, s)
	switch b.kind {
	case KindBool:
		if more := (c.N+7)/8 - len(c.bits); more > 0 {
			c.bits = lengthen(c, c.bits, more)
			clear(c.bits[len(c.bits)-more:])
		}
		s.copyBits(c.bits, first, b.raw)
	case KindInt8:
		c.i8 = appendUnpacked(c, c.i8, &b.numbers, s, valid)
	case KindInt16:
		c.i16 = appendUnpacked(c, c.i16, &b.numbers, s, valid)
	case KindInt32, KindDate, KindYearMonth:
		c.Int32s = appendUnpacked(c, c.Int32s, &b.numbers, s, valid)
	case KindInt64:
		c.Int64s = appendUnpacked(c, c.Int64s, &b.numbers, s, valid)
	case KindFloat32:
		c.Float32s = appendRaw(c, c.Float32s, b.raw, s)
	case KindFloat64:
		if b.raw != nil {
			c.Float64s = appendRaw(c, c.Float64s, b.raw, s)
		} else {
			b.numbers.appendDoubles(c, s, b.scale)
		}
	case KindDecimal, KindTimestamp, KindZoned, KindDayTime:
		if b.raw != nil {
			c.Decimals = appendRaw(c, c.Decimals, b.raw, s)
		} else {
			b.numbers.appendDecimals(c, s, valid)
		}
	case KindString, KindVarchar, KindChar, KindBinary:
		b.texts.appendTo(c, s)
	case KindList, KindMap:
		s = b.appendOffsets(c, s)
	}
	for i, k := range c.Children {
		b.children[i].appendTo(k, s)
	}
}

// appendValid extends the length and the validity bitmap of c by the selected values. It returns the validity bitmap of c, or nil if none of the
// selected values is NULL.
func (b *block) appendValid(c *Column, s selection) []byte {
	if b.valid == nil || avoidsNulls(b.valid, s.from, s.rows) {
		c.AddedMany(s.n)
		return nil
	}
	if c.valid == nil {
		c.valid = make([]byte, (c.N+7)/8, (max(2*(c.N+s.n), 1024)+7)/8)
		bitutil.SetBitsTo(c.valid, 0, int64(c.N), true)
	}
	if more := (c.N+s.n+7)/8 - len(c.valid); more > 0 {
		c.valid = extend(c.valid, more)
	}
	s.copyBits(c.valid, c.N, b.valid)
	nulls := s.n - countBits(c.valid, c.N, s.n)
	if c.N, c.nulls = c.N+s.n, c.nulls+nulls; nulls == 0 {
		return nil
	}
	return c.valid
}

// appendOffsets appends the offsets of the selected lists or maps to c. It returns the selection of their elements in the child blocks.
func (b *block) appendOffsets(c *Column, s selection) selection {
	offsets := b.offsets[s.from:]
	ends, end := c.moreOffsets(s.n)
	if s.rows == nil {
		shiftOffsets(ends, offsets[1:], end-offsets[0])
		return selection{from: int(offsets[0]), n: int(offsets[s.n] - offsets[0])}
	}
	b.items = itemsOf(b.items[:0], offsets, s.rows, ends, end)
	return selection{from: int(offsets[0]), n: len(b.items), rows: b.items}
}

// moreOffsets extends c.Offsets by n entries. It returns the new entries, which the caller must set, and the last offset that precedes them.
func (c *Column) moreOffsets(n int) (ends []int32, end int32) {
	at := len(c.Offsets)
	c.Offsets = lengthen(c, c.Offsets, n)
	return c.Offsets[at:], c.Offsets[at-1]
}

func shiftOffsets(dst, src []int32, by int32) {
	for i, o := range src[:len(dst)] {
		dst[i] = o + by
	}
}

// appendRaw appends the selected values of raw to dst. raw holds the values in their in-memory layout, and dst is one of the value slices of c.
func appendRaw[T any](c *Column, dst []T, raw []byte, s selection) []T {
	src := inBytes[T](raw)[s.from:]
	if dst = Grow(c, dst, s.n); s.rows == nil {
		return append(dst, src[:s.n]...)
	}
	for _, r := range s.rows {
		dst = append(dst, src[r])
	}
	return dst
}

// input holds the unread bytes of a block. After a read or a check has failed, all reads return zero or nil.
type input struct {
	rest   []byte
	failed bool
}

// check marks the input as failed if ok is false, and reports whether nothing has failed so far.
func (in *input) check(ok bool) bool {
	if !ok {
		in.rest, in.failed = nil, true
	}
	return !in.failed
}

// end returns an error unless all of the input has been read without a failure.
func (in *input) end() error {
	if !in.check(len(in.rest) == 0) {
		return errMalformed
	}
	return nil
}

func (in *input) bytes(n int) []byte {
	if !in.check(n <= len(in.rest)) {
		return nil
	}
	b := in.rest[:n:n]
	in.rest = in.rest[n:]
	return b
}

func (in *input) byte() byte {
	if b := in.bytes(1); len(b) > 0 {
		return b[0]
	}
	return 0
}

func (in *input) uvarint() uint64 {
	v, size := binary.Uvarint(in.rest)
	if !in.check(size > 0) {
		return 0
	}
	in.rest = in.rest[size:]
	return v
}

// count reads a varint that gives a number of values or bytes.
func (in *input) count() int {
	v := in.uvarint()
	if !in.check(v <= math.MaxInt32) {
		return 0
	}
	return int(v)
}

// extend returns s lengthened by n elements, which the caller must set.
func extend[T any](s []T, n int) []T { return slices.Grow(s, n)[:len(s)+n] }

// resize returns a slice of n values, reusing the memory of s if it is large enough. The caller sets the values.
func resize[T any](s []T, n int) []T { return extend(s[:0], n) }

// lengthen is like extend for one of the value slices of c, which it grows with Grow.
func lengthen[T any](c *Column, s []T, n int) []T { return Grow(c, s, n)[:len(s)+n] }

// bytesOf returns the memory of v as a byte slice.
func bytesOf[T any](v []T) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(v))), len(v)*int(unsafe.Sizeof(*new(T))))
}
