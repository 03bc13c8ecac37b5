package parquet

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/compress"
	"github.com/klauspost/compress/s2"
	"github.com/zeebo/xxh3"
)

// These constants limit the sizes of pages and dictionaries. A page ends only after the batch that fills it, so it contains whole rows.
const (
	pageBytes       = 1 << 20
	pageEntries     = 20000
	dictionaryBytes = 1 << 20 // the values after a dictionary of this size are plain
	sampleValues    = 1000    // from so many on, the first batch shows whether values repeat
)

// encoder builds the pages of one leaf column in a row group.
type encoder struct {
	*compressor
	maxDef, maxRep int16
	booleans       bool // plain has a byte for each

	// State of the open page.
	def, rep []int16
	plain    []byte
	places   []uint32

	indexed    bool // values go to the dictionary
	dictionary dictionary

	pages           [][]byte
	size            int64 // of pages before compression
	entries, values int64
	bounds          valueBounds
}

// dictionary assigns an index to each distinct value.
type dictionary struct {
	plain  []byte   // the values as PLAIN
	values [][2]int // where each begins and ends in it
	slots  []uint64 // the upper half of a hash, and the place of its value plus one; 0: free
}

// place returns the dictionary index of v, adding v if it is new. sized says whether values are length-prefixed.
func (d *dictionary) place(v []byte, sized bool) (place uint32, added bool) {
	if 2*len(d.values) >= len(d.slots) {
		d.plain, d.values = slices.Grow(d.plain, 3*len(d.plain)), slices.Grow(d.values, 3*len(d.values))
		old := d.slots
		d.slots = make([]uint64, max(64, 4*len(old)))
		for _, slot := range old {
			for i := int(slot >> 32); slot != 0; i++ {
				if free := &d.slots[i&(len(d.slots)-1)]; *free == 0 {
					*free, slot = slot, 0
				}
			}
		}
	}
	hash := xxh3.Hash(v) >> 32
	for i := int(hash); ; i++ {
		slot := &d.slots[i&(len(d.slots)-1)]
		if *slot == 0 {
			d.plain = appendPlain(d.plain, v, sized)
			d.values = append(d.values, [2]int{len(d.plain) - len(v), len(d.plain)})
			*slot = hash<<32 | uint64(len(d.values))
			return uint32(*slot) - 1, true
		}
		if place := uint32(*slot) - 1; *slot>>32 == hash && bytes.Equal(v, d.plain[d.values[place][0]:d.values[place][1]]) {
			return place, false
		}
	}
}

func appendPlain(dst, v []byte, sized bool) []byte {
	if sized {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(len(v)))
	}
	return append(dst, v...)
}

// keepsDictionary reports whether to continue with dictionary encoding after a batch of n values has been added. If this is the first batch and most of
// its values are distinct, it drops the dictionary and returns false.
func (e *encoder) keepsDictionary(n int) bool {
	if e.values > 0 || len(e.pages) > 0 || n < sampleValues || len(e.dictionary.values) < n*9/10 {
		return true
	}
	e.indexed, e.dictionary, e.places = false, dictionary{}, nil
	return false
}

// addFixed adds the fixed-size values in raw. width is the size of one value in bytes.
func (e *encoder) addFixed(raw []byte, width int) {
	n := len(raw) / width
	if e.indexed {
		for v := range slices.Chunk(raw, width) {
			place, _ := e.dictionary.place(v, false)
			e.places = append(e.places, place)
		}
	}
	if !e.indexed || !e.keepsDictionary(n) {
		e.plain = append(e.plain, raw...)
	}
	e.values += int64(n)
}

// addTexts adds the strings at the given positions of an Arrow string array. The parameters ends and data are the array's offsets and bytes. Positions
// of -1 are skipped.
func (e *encoder) addTexts(ends []int32, data []byte, positions []int32) {
	if !e.indexed {
		e.plain = slices.Grow(e.plain, int(ends[len(ends)-1]-ends[0])+4*len(positions))
	}
	n := 0
	for _, at := range positions {
		if at < 0 {
			continue
		}
		v, added := data[ends[at]:ends[at+1]], true
		if n++; e.indexed {
			var place uint32
			place, added = e.dictionary.place(v, true)
			e.places = append(e.places, place)
		} else {
			e.plain = appendPlain(e.plain, v, true)
		}
		if added {
			e.bounds.add(v, bytes.Compare)
		}
	}
	if e.indexed && !e.keepsDictionary(n) {
		e.addTexts(ends, data, positions)
		return
	}
	e.values += int64(n)
}

// endBatch adds the definition and repetition levels of the values just added, and ends the page if it is full.
func (e *encoder) endBatch(levels entries) error {
	if e.def = append(e.def, levels.def...); e.maxRep > 0 {
		e.rep = append(e.rep, levels.rep...)
	}
	overflow := e.indexed && len(e.dictionary.plain) >= dictionaryBytes
	if !overflow && len(e.plain) < pageBytes && len(e.def) < pageEntries {
		return nil
	}
	err := e.endPage()
	e.indexed = e.indexed && !overflow
	return err
}

// endPage encodes and compresses the page that is being built.
func (e *encoder) endPage() error {
	if len(e.def) == 0 {
		return nil
	}
	b := appendLevels(appendLevels(e.body[:0], e.rep, e.maxRep), e.def, e.maxDef)
	encoding := parquet.Encodings.Plain
	switch {
	case len(e.places) > 0:
		width := max(1, bits.Len(uint(len(e.dictionary.values)-1)))
		b, encoding = appendHybrid(append(b, byte(width)), e.places, width), parquet.Encodings.RLEDict
	case e.booleans:
		b = appendPacked(b, e.plain, 1)
	default:
		b = append(b, e.plain...)
	}
	e.body = b
	page, err := e.page(dataPage, b, len(e.def), int(encoding), int(parquet.Encodings.RLE), int(parquet.Encodings.RLE))
	e.pages, e.entries = append(e.pages, page), e.entries+int64(len(e.def))
	e.def, e.rep, e.plain, e.places = e.def[:0], e.rep[:0], e.plain[:0], e.places[:0]
	return err
}

// page compresses body and returns it with its page header, as it is stored in the file. fields holds the values of the header fields that are specific
// to the page kind.
func (e *encoder) page(kind int, body []byte, fields ...int) ([]byte, error) {
	packed, err := e.compress(body)
	if err != nil {
		return nil, err
	}
	if max(len(body), len(packed)) > math.MaxInt32 {
		return nil, errLong
	}
	const nextField = 1 << 4
	numbers := func(b []byte, values ...int) []byte {
		for _, v := range values {
			b = binary.AppendVarint(append(b, nextField|compactInt), int64(v))
		}
		return b
	}
	b := numbers(make([]byte, 0, 48+len(packed)), kind, len(body), len(packed))
	// The header of a data page is field 5, that of a dictionary field 7.
	b = append(numbers(append(b, byte(2+kind)*nextField|compactStruct), fields...), 0, 0)
	e.size += int64(len(b) + len(body))
	return append(b, packed...), nil
}

// compressor holds the codec and buffers that all leaf columns of a file share to build their pages.
type compressor struct {
	codec        compress.Compression
	body, packed []byte
}

// compress returns b compressed, in memory that is valid until the next call.
func (c *compressor) compress(b []byte) ([]byte, error) {
	switch c.codec {
	case compress.Codecs.Uncompressed:
		return b, nil
	case compress.Codecs.Snappy:
		size := s2.MaxEncodedLen(len(b))
		if size < 0 {
			return nil, errors.New("a page is too large for snappy")
		}
		c.packed = slices.Grow(c.packed[:0], size)[:size]
		return s2.EncodeSnappy(c.packed, b), nil
	}
	codec, err := compress.GetCodec(c.codec)
	if err != nil {
		return nil, err
	}
	return codec.Encode(nil, b), nil
}

// appendLevels appends the encoded levels, prefixed with their length. most is the maximum level.
func appendLevels(b []byte, levels []int16, most int16) []byte {
	if most == 0 {
		return b
	}
	at := len(b)
	b = appendHybrid(append(b, 0, 0, 0, 0), levels, bitsOf(most))
	binary.LittleEndian.PutUint32(b[at:], uint32(len(b)-at-4))
	return b
}

// appendHybrid appends numbers of width bits in the RLE/bit-packed hybrid encoding.
func appendHybrid[T int16 | uint32](b []byte, v []T, width int) []byte {
	const leastRun = 32
	for len(v) > 0 {
		packed, run := 0, 0
		for ; packed < len(v); packed += 8 {
			for run = 1; packed+run < len(v) && v[packed+run] == v[packed]; run++ {
			}
			if run >= leastRun {
				break
			}
		}
		if packed > 0 {
			b = appendPacked(binary.AppendUvarint(b, uint64(packed/8<<1|1)), v[:min(packed, len(v))], width)
		}
		if packed >= len(v) {
			break
		}
		b = binary.LittleEndian.AppendUint32(binary.AppendUvarint(b, uint64(run<<1)), uint32(v[packed]))
		b, v = b[:len(b)-4+(width+7)/8], v[packed+run:]
	}
	return b
}

// appendPacked bit-packs the numbers in v, using width bits for each, and appends them to b. It pads the count of numbers to a multiple of eight.
func appendPacked[T byte | int16 | uint32](b []byte, v []T, width int) []byte {
	end := len(b) + (len(v)+7)/8*width
	word, used := uint64(0), 0
	for _, x := range v {
		word |= uint64(x) << (used & 63)
		if used += width; used >= 32 {
			b, word, used = binary.LittleEndian.AppendUint32(b, uint32(word)), word>>32, used-32
		}
	}
	for ; len(b) < end; word >>= 8 {
		b = append(b, byte(word))
	}
	return b
}

// valueBounds holds the minimum and maximum value, PLAIN-encoded without a length prefix.
type valueBounds struct {
	least, most []byte // nil: there is no value
	unordered   bool   // there is a NaN, about whose place readers disagree
}

func (s *valueBounds) add(v []byte, compare func(a, b []byte) int) {
	switch {
	case s.least == nil:
		s.least, s.most = append([]byte{}, v...), append([]byte{}, v...)
	case compare(v, s.least) < 0:
		s.least = append(s.least[:0], v...)
	case compare(v, s.most) > 0:
		s.most = append(s.most[:0], v...)
	}
}

// addNumbers adds numbers to e.
func addNumbers[T byte | int32 | int64 | float32 | float64](e *encoder, v []T) {
	if len(v) == 0 {
		return
	}
	raw, s := bytesOf(v), &e.bounds
	e.addFixed(raw, len(raw)/len(v))
	least, most := slices.Min(v), slices.Max(v)
	if s.least != nil {
		least, most = min(least, view[T](s.least)[0]), max(most, view[T](s.most)[0])
	}
	// The bounds of floating-point numbers include both zeros.
	var zero T
	if least == 0 {
		least = -zero
	}
	if most == 0 {
		most = zero
	}
	s.least, s.most, s.unordered = bytesOf([]T{least}), bytesOf([]T{most}), math.IsNaN(float64(least))
}

// compareSigned compares big-endian two's complement numbers.
func compareSigned(a, b []byte) int {
	if a[0] != b[0] {
		return int(int8(a[0])) - int(int8(b[0]))
	}
	return bytes.Compare(a, b)
}
