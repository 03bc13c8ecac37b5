package inflate

import "math/bits"

// These constants give the sizes of the decoding tables. One lookup decodes a code of up to litBits or distBits bits. The rest of a longer code is
// looked up in a secondary table that is stored after the main table. The total size of the secondary tables is bounded (see zlib's enough.c).
const (
	litBits   = 10
	distBits  = 9
	litSize   = 1<<litBits + 512
	distSize  = 1<<distBits + 512
	maxLit    = 286
	maxDist   = 30
	maxCode   = 15 // bits
	endSymbol = 256
)

// An entry of a table is a uint32:
//
//	bits 0-5    number of input bits that it consumes, including extra bits
//	bits 6-7    number of literals, at most two
//	bits 8-11   position of the extra bits; in a link: number of bits for the lookup in the second table
//	bit 12      it is a link to a second table
//	bit 13      it is the end of the block
//	bit 14      bit 12 or bit 13 is set, or it is an unassigned code
//	bit 15      it is not only literals: it has a length, a distance, or one of the cases of bit 14
//	bits 16-31  the literals; or the first literal or 0, and the length minus 3; or the distance; or the index of the second table
//
// A literal and the code after it share an entry if both fit into the bits of a lookup. An entry for a length without a literal also stores the
// length minus 3 in its upper byte.
const (
	takenMask  = 63
	countShift = 6
	extraShift = 8
	flagLink   = 1 << 12
	flagEnd    = 1 << 13
	flagOdd    = 1 << 14
	flagCopy   = 1 << 15
	unassigned = flagCopy | flagOdd
)

// These tables give the base value and the number of extra bits of each length code and distance code (RFC 1951, 3.2.5).
var (
	lengthBase  = [...]uint16{3, 4, 5, 6, 7, 8, 9, 10, 11, 13, 15, 17, 19, 23, 27, 31, 35, 43, 51, 59, 67, 83, 99, 115, 131, 163, 195, 227, 258}
	lengthExtra = [...]uint8{0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 2, 2, 2, 2, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 5, 0}
	distBase    = [...]uint16{1, 2, 3, 4, 5, 7, 9, 13, 17, 25, 33, 49, 65, 97, 129, 193, 257, 385, 513, 769, 1025, 1537, 2049, 3073, 4097, 6145, 8193, 12289, 16385, 24577}
	distExtra   = [...]uint8{0, 0, 0, 0, 1, 1, 2, 2, 3, 3, 4, 4, 5, 5, 6, 6, 7, 7, 8, 8, 9, 9, 10, 10, 11, 11, 12, 12, 13, 13}
)

// litEntry returns the table entry for a literal or length symbol. The entry does not yet include the length of the symbol's Huffman code; see withCode.
func litEntry(symbol int) uint32 {
	switch {
	case symbol < endSymbol:
		return uint32(symbol)<<16 | 1<<countShift
	case symbol == endSymbol:
		return flagCopy | flagOdd | flagEnd
	case symbol < maxLit:
		i := symbol - endSymbol - 1
		return uint32(lengthBase[i]-3)<<24 | flagCopy | uint32(lengthExtra[i])
	}
	return unassigned
}

// distEntry returns the table entry for a distance symbol. The entry does not yet include the length of the symbol's Huffman code; see withCode.
func distEntry(symbol int) uint32 {
	if symbol >= maxDist {
		return unassigned
	}
	return uint32(distBase[symbol])<<16 | flagCopy | uint32(distExtra[symbol])
}

// withCode returns the table entry e adjusted for a Huffman code that is n bits long.
func withCode(e uint32, n int) uint32 { return e + uint32(n)<<extraShift + uint32(n) }

// symbolEntries holds the decoding table entry for every symbol. The entries are computed once for each Reader.
type symbolEntries struct {
	lit  [maxLit + 2]uint32
	dist [maxDist + 2]uint32
	pre  [len(preOrder)]uint32
}

func newSymbolEntries() symbolEntries {
	var s symbolEntries
	for i := range s.lit {
		s.lit[i] = litEntry(i)
	}
	for i := range s.dist {
		s.dist[i] = distEntry(i)
	}
	for i := range s.pre {
		s.pre[i] = uint32(i) << 16
	}
	return s
}

// build fills a decoding table for the Huffman code with the given code lengths. width is the number of input bits that index the table. build returns
// false if the code is over-subscribed or incomplete. As in zlib, two incomplete codes are accepted: an empty code, and a single code of one bit. The
// unused bit patterns are then marked as unassigned.
func build(table []uint32, width int, lengths []uint8, entries []uint32) bool {
	var count, offset [maxCode + 1]int
	for _, n := range lengths {
		count[n&maxCode]++
	}
	longest, left := 0, 1
	for n := 1; n <= maxCode; n++ {
		left = left<<1 - count[n]
		if left < 0 {
			return false
		}
		if count[n] > 0 {
			longest = n
		}
	}
	if left > 0 && longest > 1 {
		return false
	}
	for n := 1; n < maxCode; n++ {
		offset[n+1] = offset[n] + count[n]
	}
	var sorted [maxLit + 2]uint16
	for s, n := range lengths {
		if n != 0 {
			sorted[offset[n]] = uint16(s)
			offset[n]++
		}
	}
	b := builder{table: table, width: width, count: &count, sorted: sorted[:], entries: entries}
	if left > 0 {
		b.degenerate(longest)
		return true
	}
	b.short()
	if longest > width {
		b.long(longest)
	}
	return true
}

// builder fills one decoding table. Its field code holds the next Huffman code in bit-reversed order, with the first bit in the lowest position.
type builder struct {
	table   []uint32
	width   int
	count   *[maxCode + 1]int
	sorted  []uint16
	entries []uint32
	code    int
	next    int // in sorted
}

// degenerate fills the table for the two special cases: a block with no codes, and a block whose only code is the single bit 0.
func (b *builder) degenerate(longest int) {
	even, odd := uint32(unassigned), uint32(unassigned)
	if longest == 1 {
		even, odd = withCode(b.entries[b.sorted[0]], 1), withCode(unassigned, 1)
	}
	for i := 0; i < 1<<b.width; i += 2 {
		b.table[i], b.table[i+1] = even, odd
	}
}

// short fills in the codes of at most b.width bits, shortest first. Before each longer code length, it doubles the filled part of the table by copying
// it.
func (b *builder) short() {
	filled := 1
	for n := 1; n <= b.width; n++ {
		copy(b.table[filled:2*filled], b.table[:filled])
		filled *= 2
		for range b.count[n] {
			b.table[b.code] = withCode(b.entries[b.sorted[b.next]], n)
			b.next++
			b.advance(n)
		}
	}
}

// advance sets code to the next code of n bits.
func (b *builder) advance(n int) {
	rest := b.code ^ (1<<n - 1)
	if rest == 0 {
		return // that was the last one
	}
	// Increment the bit-reversed code: the highest zero becomes one, and the ones above it become zero.
	top := 1 << (bits.Len(uint(rest)) - 1)
	b.code = b.code&(top-1) | top
}

// long fills in the codes of more than b.width bits. Codes whose first b.width bits are equal share a secondary table.
func (b *builder) long(longest int) {
	prefix, start, end, behind := -1, 0, 1<<b.width, 0
	for n := b.width + 1; n <= longest; n++ {
		for left := b.count[n]; left > 0; left-- {
			if p := b.code & (1<<b.width - 1); p != prefix {
				prefix, start = p, end
				behind = n - b.width
				for used := left; used < 1<<behind; used = used<<1 + b.count[b.width+behind] {
					behind++
				}
				end = start + 1<<behind
				b.table[prefix] = uint32(start)<<16 | uint32(behind)<<extraShift | flagCopy | flagOdd | flagLink | uint32(b.width)
			}
			e := withCode(b.entries[b.sorted[b.next]], n-b.width)
			b.next++
			for i := start + b.code>>b.width; i < end; i += 1 << (n - b.width) {
				b.table[i] = e
			}
			b.advance(n)
		}
	}
}

// pair merges the entry of each literal with the entry of the code that follows it, so that one lookup decodes both. It does so only if the two codes
// together fit in the table's index width.
func pair(table []uint32, width int) {
	// Iterate from the end, because the entry for the following bits has a lower index and must not be joined yet.
	for i := len(table) - 1; i >= 0; i-- {
		e := table[i]
		n := e & takenMask
		second := table[i>>n]
		// One comparison without a branch decides, because either flag is far above the width.
		needed := n + second>>extraShift&15 + e&flagCopy + second&flagOdd
		asSecondLiteral := second&0xffff | second&0xff0000<<8
		if second&flagCopy == 0 {
			second = asSecondLiteral
		}
		if int(needed) > width {
			second = 0
		}
		table[i] = e + second
	}
}
