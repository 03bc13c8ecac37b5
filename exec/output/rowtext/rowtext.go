// Package rowtext formats batches as rows of text, for files, the shell and Trino's protocol. A format says how any
// value is written. This package adds the fast paths that formats share: integers, and strings without special bytes.
//
// Read Format first.
package rowtext

import (
	"slices"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/text/textscan"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Cell appends value i of a column. The value is not NULL.
type Cell = func(dst []byte, i int) []byte

// Format describes the text of a row.
type Format struct {
	Before []string // each cell
	After  string   // the last cell
	Null   string
	Cell   func(arrow.Array) Cell

	// Special allows the fast paths; nil turns them off. Its first class has the bytes that are special anywhere in a
	// value. A second class can have those that are special at its start or end. Cell must write integers and non-empty
	// strings without such bytes unchanged, between the quotes below.
	Special                   *textscan.Classes
	StringQuote, IntegerQuote byte // 0: none
}

// Special returns Format.Special for one or two sets of bytes. Classes cannot tell the bytes beyond ASCII apart, so one
// of them in a set makes them all special.
func Special(sets ...func(byte) bool) *textscan.Classes {
	widened := make([]func(byte) bool, len(sets))
	for k, in := range sets {
		high := false
		for b := utf8.RuneSelf; b < 256; b++ {
			high = high || in(byte(b))
		}
		widened[k] = func(b byte) bool { return in(b) || high && b >= utf8.RuneSelf }
	}
	return textscan.NewClasses(widened...)
}

// InJSON reports whether datatype.AppendJSONString may change b.
func InJSON(b byte) bool { return b < ' ' || b == '"' || b == '\\' || b >= utf8.RuneSelf }

// Separated returns Format.Before for n cells that follow start and have sep between them.
func Separated(start, sep string, n int) []string {
	before := slices.Repeat([]string{sep}, n)
	if n > 0 {
		before[0] = start
	}
	return before
}

// Rows formats the rows of one batch in order.
type Rows struct {
	columns []column
	after   string
	at, n   int
}

// column formats the cells of one array. At most one of int32s, int64s and offsets is set.
type column struct {
	before, null string
	cell         Cell
	nulls        arrow.Array // the array if it has NULLs
	quote        byte
	int32s       []int32
	int64s       []int64
	offsets      []int32
	specials     finder // of the bytes to which offsets refers
}

// Rows returns the rows of rec, which must stay valid while they are used.
func (f *Format) Rows(rec arrow.Record) *Rows {
	r := &Rows{columns: make([]column, rec.NumCols()), after: f.After, n: int(rec.NumRows())}
	for j, a := range rec.Columns() {
		r.columns[j] = f.column(a)
		r.columns[j].before = f.Before[j]
	}
	return r
}

func (f *Format) column(a arrow.Array) column {
	if a.DataType().ID() == arrow.NULL || a.NullN() == a.Len() {
		return column{cell: func(dst []byte, _ int) []byte { return append(dst, f.Null...) }}
	}
	c := column{null: f.Null, cell: f.Cell(a), quote: f.IntegerQuote}
	if a.NullN() > 0 {
		c.nulls = a
	}
	_, padded := a.DataType().(*datatype.Char)
	if f.Special == nil || padded || f.specialInIntegers() {
		return c
	}
	switch a := a.(type) {
	case *array.Int32:
		c.int32s = a.Int32Values()
	case *array.Int64:
		c.int64s = a.Int64Values()
	case *array.String:
		if data := a.Data().Buffers()[2]; data != nil {
			c.offsets, c.quote = a.ValueOffsets(), f.StringQuote
			c.specials = finder{classes: f.Special, data: data.Bytes()[:c.offsets[a.Len()]]}
		}
	}
	return c
}

func (f *Format) specialInIntegers() bool {
	special := func(b byte) bool { return f.Special.Has(0, b) || f.Special.Has(1, b) }
	return slices.ContainsFunc([]byte("-0123456789"), special)
}

// More reports whether rows are left.
func (r *Rows) More() bool { return r.at < r.n }

// Append appends rows until none is left or dst has enough bytes.
func (r *Rows) Append(dst []byte, enough int) []byte {
	for ; r.More() && len(dst) < enough; r.at++ {
		i := r.at
		for j := range r.columns {
			c := &r.columns[j]
			dst = appendMark(dst, c.before)
			switch {
			case c.nulls != nil && c.nulls.IsNull(i):
				dst = append(dst, c.null...)
			case c.offsets != nil:
				dst = c.appendString(dst, i)
			case c.int32s != nil:
				dst = c.appendQuote(datatype.AppendInt(c.appendQuote(dst), int64(c.int32s[i])))
			case c.int64s != nil:
				dst = c.appendQuote(datatype.AppendInt(c.appendQuote(dst), c.int64s[i]))
			default:
				dst = c.cell(dst, i)
			}
		}
		dst = appendMark(dst, r.after)
	}
	return dst
}

// appendMark saves the call of memmove for the usual separator of one byte.
func appendMark(dst []byte, mark string) []byte {
	if len(mark) == 1 {
		return append(dst, mark[0])
	}
	return append(dst, mark...)
}

func (c *column) appendQuote(dst []byte) []byte {
	if c.quote == 0 {
		return dst
	}
	return append(dst, c.quote)
}

// shortString is the length up to which a string is copied as a block of fixed size, without a branch on its length.
const shortString = 32

func (c *column) appendString(dst []byte, i int) []byte {
	s, from, to := &c.specials, int(c.offsets[i]), int(c.offsets[i+1])
	if to > s.next {
		s.find(from, to)
	}
	specialEdge := from == to || s.classes.Has(1, s.data[from]) || s.classes.Has(1, s.data[to-1])
	if specialEdge || s.next < to {
		return c.cell(dst, i)
	}
	dst = c.appendQuote(dst)
	room, text := dst[len(dst):cap(dst)], s.data[from:]
	if to-from > shortString || min(len(room), len(text)) < shortString {
		return c.appendQuote(append(dst, text[:to-from]...))
	}
	*(*[16]byte)(room) = [16]byte(text)
	*(*[16]byte)(room[16:]) = [16]byte(text[16:])
	return c.appendQuote(dst[:len(dst)+to-from])
}

// finder finds the special bytes in the strings of a column, from first to last.
type finder struct {
	classes     *textscan.Classes
	data        []byte
	blocks      []textscan.Block // of data[first:last]
	first, last int
	next        int // there is no special byte between the current string's start and here
}

// find moves next to the first special byte of data[from:to], or beyond that string.
func (s *finder) find(from, to int) {
	const window = 2 << 10
	if to > s.last {
		s.first, s.last = from, min(max(to, from+window), len(s.data))
		s.blocks = s.classes.Classify(s.blocks, s.data[s.first:s.last])
	}
	s.next = s.first + textscan.Find(s.blocks, 0, from-s.first, s.last-s.first)
}
