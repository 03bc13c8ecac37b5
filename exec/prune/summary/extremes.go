package summary

import (
	"bytes"
	"encoding/binary"
	"unicode/utf8"

	"github.com/winnowdb/winnow/exec/values/colbuf"
)

const (
	longestBound = 64  // bytes of a string that a bound keeps
	stepValues   = 256 // values that are converted at a time, so that they stay in the processor's cache
)

// extremes collects the summary for bounds.Range: the minimum, the maximum, and the numbers of rows and non-NULL values.
type extremes struct {
	rows, values int64 // values are the rows that are not NULL
	text         bool
	low, high    number
	first, last  []byte // the least and the largest text, cut after longestBound+1 bytes
	times        isoTimes
}

func (e *extremes) reset() { *e = extremes{first: e.first[:0], last: e.last[:0]} }

func (e *extremes) add(c *colbuf.Column, from, to int) {
	e.rows += int64(to - from)
	if e.text = isBytes(c.Kind); e.text {
		e.addTexts(c, from, to)
		return
	}
	var step [stepValues]number
	for ; from < to; from += stepValues {
		for _, n := range appendNumbers(step[:0], c, from, min(to, from+stepValues)) {
			e.include(n)
		}
	}
}

func (e *extremes) include(n number) {
	if n.less(e.low) || e.values == 0 {
		e.low = n
	}
	if e.high.less(n) || e.values == 0 {
		e.high = n
	}
	e.values++
}

func (e *extremes) addTexts(c *colbuf.Column, from, to int) {
	low, high := head(e.first), head(e.last)
	for i := from; i < to; i++ {
		if c.IsNull(i) {
			continue
		}
		v := bytesAt(c, i)
		if !e.times.broken {
			e.times.add(v)
		}
		e.values++
		h := head(v)
		if low < h && h < high {
			continue
		}
		isBound := h == low && len(v) == len(e.first) || h == high && len(v) == len(e.last)
		if isBound && len(v) <= 8 && e.values > 1 {
			continue
		}
		v = v[:min(len(v), longestBound+1)]
		if e.values == 1 || bytes.Compare(v, e.first) < 0 {
			e.first, low = append(e.first[:0], v...), head(v)
		}
		if bytes.Compare(v, e.last) > 0 {
			e.last, high = append(e.last[:0], v...), head(v)
		}
	}
}

// head returns the first eight bytes of v as a big-endian number. If the results for two strings differ, they compare in the same order as the strings.
func head(v []byte) uint64 {
	if cap(v) >= 8 {
		return binary.BigEndian.Uint64(v[:8]) &^ (^uint64(0) >> (8 * uint(len(v))))
	}
	var h uint64
	for i, c := range v {
		h |= uint64(c) << (56 - 8*i)
	}
	return h
}

// These constants are the flags at the start of an encoded summary. The flags are followed by the number of rows, the number of values, and the bounds
// with their lengths.
const (
	hasLeast = 1 << iota
	hasLargest
	isISOTime
)

func (e *extremes) encode() []byte {
	var flags byte
	var least, largest []byte
	switch {
	case e.values == 0:
	case !e.text:
		flags, least, largest = hasLeast|hasLargest, e.low.encode(), e.high.encode()
	default:
		var ok bool
		if least, largest, ok = e.times.bounds(e.first, e.last); ok {
			flags = hasLeast | hasLargest | isISOTime
			break
		}
		flags, least = hasLeast, cut(e.first)
		if largest, ok = above(e.last); ok {
			flags |= hasLargest
		}
	}
	out := binary.AppendUvarint(binary.AppendUvarint([]byte{flags}, uint64(e.rows)), uint64(e.values))
	out = append(append(out, byte(len(least))), least...)
	return append(append(out, byte(len(largest))), largest...)
}

func (n number) encode() []byte {
	return binary.AppendUvarint(binary.AppendVarint(nil, n.high), n.low)
}

func decodeNumber(b []byte) (n number, ok bool) {
	high, size := binary.Varint(b)
	if size <= 0 {
		return n, false
	}
	low, size := binary.Uvarint(b[size:])
	return number{high, low}, size > 0
}

// cut returns a prefix of v that has at most longestBound bytes and does not split a character.
func cut(v []byte) []byte {
	if len(v) <= longestBound {
		return v
	}
	n := longestBound
	for n > longestBound-utf8.UTFMax && !utf8.RuneStart(v[n]) {
		n--
	}
	return v[:n]
}

// above returns an upper bound for v that is short enough to store. That is v itself if v is short, and otherwise a string greater than every string
// with the same truncated prefix as v. ok is false if no such string exists.
func above(v []byte) (bound []byte, ok bool) {
	if len(v) <= longestBound {
		return v, true
	}
	for v = cut(v); len(v) > 0; {
		r, size := utf8.DecodeLastRune(v)
		v = v[:len(v)-size]
		if r != utf8.RuneError && utf8.ValidRune(r+1) {
			return utf8.AppendRune(bytes.Clone(v), r+1), true
		}
	}
	return nil, false
}

// extent is a decoded summary for bounds.Range.
type extent struct {
	flags          byte
	rows, values   uint64
	least, largest []byte
}

func decodeExtent(b []byte) (e extent, ok bool) {
	if len(b) == 0 {
		return extent{}, false
	}
	e.flags, b = b[0], b[1:]
	for _, count := range []*uint64{&e.rows, &e.values} {
		var size int
		if *count, size = binary.Uvarint(b); size <= 0 {
			return extent{}, false
		}
		b = b[size:]
	}
	for _, bound := range []*[]byte{&e.least, &e.largest} {
		if len(b) == 0 || len(b) <= int(b[0]) {
			return extent{}, false
		}
		*bound, b = b[1:1+int(b[0])], b[1+int(b[0]):]
	}
	return e, true
}
