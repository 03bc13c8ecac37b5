package colbuf

import (
	"encoding/binary"
	"math"
	"math/bits"
	"unsafe"

	"github.com/klauspost/compress/s2"
)

// texts is the encoding of strings or binary values in a block. A byte says whether they are coded. Then follow either
// their indexes in the dictionary as numbers, or the values as entries, with an empty string for NULL.
type texts struct {
	entries    // unless coded
	coded      bool
	codes      numbers
	dictionary *dictionary

	buffer []byte   // memory for data
	chosen []uint32 // memory for indexes of entries
}

// entries are strings. They are stored as their lengths, the compressed size of their bytes (0 if uncompressed), and the bytes.
type entries struct {
	offsets []int32
	data    []byte
}

func (t *entries) len() int { return len(t.offsets) - 1 }

// Compressing a byte costs more than storing it, so only long strings that compress very well are compressed.
const (
	leastCompressed = 24       // bytes for each value of the block
	mostCompressed  = 64 << 20 // bytes in all; a Reader allocates no more for them
	sampleBytes     = 4 << 10
	leastRatio      = 4 // of the sample
)

func (e *Encoder) appendTexts(dst, data []byte, offsets []int32, valid []byte, from int) []byte {
	n := len(offsets) - 1
	e.dictionaries, e.narrow = extend(e.dictionaries, 1), resize(e.narrow, n)
	d := &e.dictionaries[len(e.dictionaries)-1]
	if !d.add(e.narrow, data, offsets) {
		return e.appendEntries(append(dst, 0), data, offsets, n, &d.compression)
	}
	if valid != nil {
		fillNulls(e.narrow, d.nullCode(), valid, from)
	}
	e.coded = true
	return appendSteps(append(dst, 1), e.narrow, 0, uint64(len(d.keys)-1))
}

// appendDictionary appends the number of entries and, unless it is 0, d.null, d.values and the entries. It empties d.
func (e *Encoder) appendDictionary(dst []byte, d *dictionaryBuilder) []byte {
	defer d.reset()
	if dst = binary.AppendUvarint(dst, uint64(len(d.keys))); len(d.keys) == 0 {
		return dst
	}
	d.coding.note(d.hasPaid(), d.values)
	dst = withRoom(dst, len(d.data)+4*len(d.offsets))
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(d.null)), uint64(d.values))
	return e.appendEntries(dst, d.data, d.offsets, d.values, &d.compression)
}

// appendEntries appends the lengths and the bytes of string entries to dst, compressing the bytes if that pays off. n is the number of values
// that they stand for.
func (e *Encoder) appendEntries(dst, data []byte, offsets []int32, n int, b *backoff) []byte {
	dst, data = e.appendLengths(dst, offsets), data[offsets[0]:offsets[len(offsets)-1]]
	if len(data) > leastCompressed*n && len(data) <= mostCompressed && b.due(n) && b.note(e.compress(data), n) {
		return append(binary.AppendUvarint(dst, uint64(len(e.compressed))), e.compressed...)
	}
	return append(append(dst, 0), data...)
}

// compress compresses data with S2 into e.compressed, and reports whether the result is smaller than data. It gives up early if a sample from the start
// of data does not shrink enough.
func (e *Encoder) compress(data []byte) bool {
	sample := data[:min(len(data), sampleBytes)]
	//lint:ignore SA1019 its successor would be a second library beside the S2 of stored indexes
	e.compressed = s2.Encode(resize(e.compressed, s2.MaxEncodedLen(len(sample))), sample)
	if len(e.compressed)*leastRatio > len(sample) {
		return false
	}
	if len(sample) < len(data) {
		//lint:ignore SA1019 its successor would be a second library beside the S2 of stored indexes
		e.compressed = s2.Encode(resize(e.compressed, s2.MaxEncodedLen(len(data))), data)
	}
	return len(e.compressed) < len(data)
}

func (t *texts) open(in *input, like *Column, n int) {
	if t.coded = in.byte() != 0; t.coded {
		t.codes.open(in, n)
		in.check(!in.failed && t.dictionary != nil && t.codesFit(n))
	} else if t.offsets = readOffsets(in, t.offsets, n); !in.failed {
		t.data = readData(in, int(t.offsets[n]), like, &t.buffer)
	}
}

// readData returns the size bytes of entries. If they are compressed, it uses buffer, which grows in the memory of c.
func readData(in *input, size int, c *Column, buffer *[]byte) []byte {
	compressed := in.count()
	if compressed == 0 {
		return in.bytes(size)
	}
	src := in.bytes(compressed)
	if said, err := s2.DecodedLen(src); !in.check(err == nil && said == size && size <= mostCompressed) {
		return nil
	}
	*buffer = lengthen(c, (*buffer)[:0], size+textSlack)
	data, err := s2.Decode(*buffer, src)
	in.check(err == nil)
	return data
}

// codesFit reports whether the dictionary has all n codes, and their strings fit in a column.
func (t *texts) codesFit(n int) bool {
	d, p := t.dictionary, &t.codes
	if p.base != 0 || p.factor != 1 || p.width > 2 {
		return false
	}
	var least, span uint64
	if p.width == 2 {
		least, span = rangeOf(inBytes[uint16](p.steps))
	} else {
		least, span = rangeOf(p.steps)
	}
	if int(least+span) >= d.len() {
		return false
	}
	size := n * d.longest
	if size > math.MaxInt32 {
		size = 0
		for _, code := range t.codesOf(selection{n: n}) {
			size += int(d.offsets[code+1] - d.offsets[code])
		}
	}
	return size <= math.MaxInt32
}

// codesOf returns the selected codes, which are valid until the next call.
func (t *texts) codesOf(s selection) []uint32 {
	t.chosen = resize(t.chosen, s.n)
	unpack(t.chosen, &t.codes, s)
	return t.chosen
}

func (t *texts) appendTo(c *Column, s selection) {
	if t.coded && s.asCodes {
		if codes := c.moreCodes(t.dictionary, s.n); codes != nil {
			unpack(codes, &t.codes, s)
			return
		}
	}
	switch c.expand(); {
	case t.coded:
		t.dictionary.gather(c, t.dictionary.offsets, t.codesOf(s))
	case s.rows == nil:
		offsets := t.offsets[s.from:]
		ends, end := c.moreOffsets(s.n)
		shiftOffsets(ends, offsets[1:], end-offsets[0])
		b := t.data[offsets[0]:offsets[s.n]]
		c.Data = append(Grow(c, c.Data, len(b)), b...)
	default:
		t.gather(c, t.offsets[s.from:], s.rows)
	}
}

// gather appends the bytes and offsets of selected entries to c. The parameter which lists the entries as indexes into offsets, a subslice of
// t.offsets.
func (t *entries) gather(c *Column, offsets []int32, which []uint32) {
	ends, _ := c.moreOffsets(len(which))
	data, mean := t.data[:cap(t.data)], len(t.data)/t.len()
	// Most strings fit in a piece. Copying a whole piece is faster than a branch on the length, which would be mispredicted.
	piece := 32 << bits.Len(uint(mean/25))
	for i := 0; i < len(which); i++ {
		if dst := c.Data[:cap(c.Data)]; mean < 14 {
			i += copyShort(dst, len(c.Data), ends[i:], data, offsets, which[i:])
		} else if piece <= textSlack {
			i += copyPieces(dst, len(c.Data), ends[i:], data, offsets, which[i:], piece)
		}
		if i > 0 {
			c.Data = c.Data[:ends[i-1]]
		}
		if i < len(which) {
			text := data[offsets[which[i]]:offsets[which[i]+1]]
			c.Data = append(Grow(c, c.Data, len(text)+textSlack), text...)
			ends[i] = int32(len(c.Data))
		}
	}
}

// textSlack is the largest number of bytes that copyPieces copies at a time. Buffers have this much spare room after the entries.
const textSlack = 256

// copyPieces copies strings from src to dst, starting at index at, and stores their end offsets in ends. For each string it copies the same number of
// bytes, the piece size. It stops at a string that is longer than a piece or too close to the end of dst or src. It returns the number of strings
// copied.
func copyPieces(dst []byte, at int, ends []int32, src []byte, offsets []int32, which []uint32, piece int) int {
	for i, k := range which[:len(ends)] {
		from := int(offsets[k])
		size := int(offsets[k+1]) - from
		if size > piece || from+piece > len(src) || at+piece > len(dst) {
			return i
		}
		copy(dst[at:at+piece], src[from:from+piece])
		at += size
		ends[i] = int32(at)
	}
	return len(ends)
}

// copyShort is like copyPieces with a fixed piece size of 16 bytes. Its loop contains no function calls.
func copyShort(dst []byte, at int, ends []int32, src []byte, offsets []int32, which []uint32) int {
	to, lastAt, base, lastFrom := unsafe.Pointer(unsafe.SliceData(dst)), len(dst)-16, unsafe.Pointer(unsafe.SliceData(src)), len(src)-16
	for i, k := range which[:len(ends)] {
		end := int(offsets[int(k)+1])
		from := int(offsets[k])
		if end-from > 16 || from > lastFrom || at > lastAt {
			return i
		}
		*(*[16]byte)(unsafe.Add(to, at)) = *(*[16]byte)(unsafe.Add(base, from))
		at += end - from
		ends[i] = int32(at)
	}
	return len(ends)
}
