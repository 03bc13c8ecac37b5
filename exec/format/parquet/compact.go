package parquet

import "encoding/binary"

// compact is a parser for the subset of Thrift's compact protocol that footers and page headers use.
type compact struct {
	b   []byte
	bad bool // it is none, or it ends too early; then b is empty
}

// These constants are the field types of Thrift's compact protocol.
const (
	compactTrue = iota + 1
	compactFalse
	compactByte
	compactShort
	compactInt
	compactLong
	compactDouble
	compactBytes
	compactList
	compactSet
	compactMap
	compactStruct
)

func (c *compact) byte() byte {
	if len(c.b) == 0 {
		c.bad = true
		return 0
	}
	b := c.b[0]
	c.b = c.b[1:]
	return b
}

func (c *compact) varint() uint64 {
	v, n := binary.Uvarint(c.b)
	if n <= 0 {
		c.bad, c.b = true, nil
		return 0
	}
	c.b = c.b[n:]
	return v
}

func (c *compact) long() int64 {
	v := c.varint()
	return int64(v>>1) ^ -int64(v&1)
}

func (c *compact) int() int32 { return int32(c.long()) }

// fields calls f for each field of a struct. f either reads the value or returns false to have it skipped.
func (c *compact) fields(f func(id int, kind byte) bool) {
	for id := 0; !c.bad; {
		head := c.byte()
		if head == 0 {
			return
		}
		if id += int(head >> 4); head>>4 == 0 {
			id = int(c.int())
		}
		if kind := head & 0xf; !f(id, kind) {
			c.skip(kind)
		}
	}
}

// list reads the header of a list.
func (c *compact) list() (n uint64, kind byte) {
	head := c.byte()
	if n = uint64(head >> 4); n == 15 {
		n = c.varint()
	}
	return n, head & 0xf
}

func (c *compact) bytes() []byte { return c.take(c.varint()) }

func (c *compact) take(n uint64) (b []byte) {
	if n > uint64(len(c.b)) {
		c.bad, c.b = true, nil
		return nil
	}
	b, c.b = c.b[:n:n], c.b[n:]
	return b
}

// skip skips a value of the given Thrift type. This allows headers to contain fields that are newer than this package.
func (c *compact) skip(kind byte) {
	if end := valueEnd(c.b, 0, kind, 0); end == invalid {
		c.bad = true
	} else {
		c.take(end)
	}
}

// invalid is the end of a value that no further bytes could complete.
const invalid = 1 << 62

// valueEnd returns the offset after the value at b[at:]. That is beyond b if the value is cut.
func valueEnd(b []byte, at uint64, kind byte, depth int) uint64 {
	size := uint64(len(b))
	switch {
	case at > size:
		return at
	case depth > mostDepth:
		return invalid
	}
	switch kind {
	case compactTrue, compactFalse:
		return at
	case compactByte:
		return at + 1
	case compactShort, compactInt, compactLong:
		return varintEnd(b, at)
	case compactDouble:
		return at + 8
	case compactBytes:
		n, width := binary.Uvarint(b[at:])
		if width <= 0 {
			return size + 1
		}
		return at + uint64(width) + min(n, size)
	case compactList, compactSet:
		c := compact{b: b[at:]}
		n, item := c.list()
		if c.bad {
			return size + 1
		}
		for at = size - uint64(len(c.b)); n > 0 && at <= size; n-- {
			at = valueEnd(b, at, max(item, compactByte), depth+1) // a boolean in a list is a byte
		}
		return at
	case compactStruct:
		return structEnd(b, at, depth+1)
	}
	return invalid
}

func structEnd(b []byte, at uint64, depth int) uint64 {
	for at < uint64(len(b)) {
		head := b[at]
		at++
		if head == 0 {
			return at
		}
		if head>>4 == 0 { // the ID follows
			at = varintEnd(b, at)
		}
		if kind := head & 0xf; kind == compactInt || kind == compactLong { // most fields need no call
			at = varintEnd(b, at)
		} else {
			at = valueEnd(b, at, kind, depth)
		}
	}
	return min(at+1, invalid)
}

func varintEnd(b []byte, at uint64) uint64 {
	for at < uint64(len(b)) && b[at] >= 0x80 {
		at++
	}
	return at + 1
}
