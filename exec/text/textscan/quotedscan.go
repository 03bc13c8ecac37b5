package textscan

import "math/bits"

// The numbers of blocks that scanPortable classifies at a time. The first number is small because an irregular record
// makes the blocks after it useless, and the next record may be irregular too.
const firstBlocks, mostBlocks = 1, 128

// scanPortable stores the records at the start of s.text, until one is irregular or they fill limit words. It returns
// the number of their words. The record after them has its word recordBefore.
func (s *QuotedScanner) scanPortable(limit int) (words int) {
	if s.classes == nil {
		is := func(c byte) func(byte) bool { return func(b byte) bool { return b == c } }
		classes := []func(byte) bool{is(s.Sep), is(s.Quote), is(s.Escape), s.ends.has}
		if s.hasInnerBreaks {
			classes = append(classes, isBreak)
		}
		s.classes = NewClasses(classes...)
	}
	state, cursor := quoteState{opens: 1}, recordCursor{out: recordHeader}
	for base, n := 0, firstBlocks; base < len(s.text); n = min(2*n, mostBlocks) {
		s.blocks = s.classes.Classify(s.blocks, s.text[base:min(base+n*BlockSize, len(s.text))])
		for i := range len(s.blocks) - 1 {
			separators, ends, wrong := s.mark(&state, &s.blocks[i], base)
			for ends &= wrong&-wrong - 1; ends != 0; ends &= ends - 1 {
				ofRecord := ends ^ (ends - 1)
				s.storeSeparators(&cursor, base, separators&ofRecord)
				separators &^= ofRecord
				s.endRecord(&cursor, base+bits.TrailingZeros64(ends))
				if cursor.record >= limit {
					return cursor.record
				}
			}
			if wrong != 0 {
				return cursor.record
			}
			s.storeSeparators(&cursor, base, separators)
			base += BlockSize
		}
	}
	return cursor.record
}

// quoteState describes the last byte of the previous block.
type quoteState struct {
	quoted   uint64 // all ones if it is within quotes
	closed   uint64 // 1 if it is a closing quote
	escaping uint64 // 1 if it escapes the next byte
	opens    uint64 // 1 if a quote may open after it
}

// mark returns the separators and the terminators outside quotes in the block at base, and the bytes that make their
// record irregular. It stores the special bytes.
func (s *QuotedScanner) mark(state *quoteState, block *Block, base int) (separators, ends, wrong uint64) {
	separators, quotes, escapes, breaks := block[0], block[1], block[2], block[3]
	s.anyQuote |= quotes
	var escaped uint64
	if escapes|state.escaping != 0 {
		escaped, state.escaping = afterEscapes(escapes, state.escaping)
		escaped &= quotes
		quotes &^= escaped
	}
	inside := oddBefore(quotes) ^ state.quoted // opening quotes, and the bytes between them and the closing ones
	bounds, opening, closing := (separators|breaks)&^inside, quotes&inside, quotes&^inside
	afterClosing := closing<<1 | state.closed
	doubled := opening & afterClosing
	stray := opening&^(bounds<<1|state.opens) | afterClosing&^bounds
	wrong = stray&^(doubled&s.goodPairs) | escapes&s.badEscapes | escaped&^inside | breaks&inside&s.badBreaks
	state.opens, state.closed, state.quoted = bounds>>63, closing>>63, uint64(int64(inside)>>63)

	special := doubled | escapes | breaks&inside
	if s.hasInnerBreaks {
		innerBreaks := block[4] &^ breaks
		special |= innerBreaks
		wrong |= innerBreaks &^ inside
	}
	if special != 0 {
		s.special[base/BlockSize] = special
		s.specialEnd = base + BlockSize
	}
	return separators &^ inside, breaks &^ inside, wrong
}

// recordCursor is the progress in a record.
type recordCursor struct {
	record int // the index of its first word
	out    int // the index of the word for its next wanted delimiter
	field  int // the number of its separators so far
}

// storeSeparators stores the wanted ones among the next separators of a record, which are in the block at base.
func (s *QuotedScanner) storeSeparators(c *recordCursor, base int, separators uint64) {
	n, out := bits.OnesCount64(separators), c.out
	for wanted := s.wanted[min(c.field, len(s.wanted)-1)] & (1<<n - 1); wanted != 0; wanted >>= 1 {
		s.records[out] = uint32(base + bits.TrailingZeros64(separators))
		out += int(wanted & 1)
		separators &= separators - 1
	}
	c.out = out
	c.field += n
}

// endRecord completes the record whose terminator is at the position end, and begins the next one.
func (s *QuotedScanner) endRecord(c *recordCursor, end int) {
	isEmpty := s.records[c.record+recordBefore]+1 == uint32(end)
	if !isEmpty || !s.continuesCRLF(end) {
		s.records[c.out] = uint32(end) // the last field may be a needed one
		s.records[c.record+recordEnd] = uint32(end)
		s.records[c.record+recordFields] = uint32(c.field + 1)
		c.record += s.stride
	}
	s.records[c.record+recordBefore] = uint32(end)
	c.out, c.field = c.record+recordHeader, 0
}

// afterEscapes returns the bytes of a block that follow an odd number of escapes. first is 1 if the first byte does,
// and next is the same for the next block.
func afterEscapes(escapes, first uint64) (escaped, next uint64) {
	const even = 0x5555555555555555
	escapes &^= first
	follows := escapes<<1 | first
	// The addition clears the runs of escapes that begin at odd positions.
	evenRuns, next := bits.Add64(escapes&^follows&^even, escapes, 0)
	return (even ^ evenRuns<<1) & follows, next
}

// oddBefore returns the prefix XOR of x: bit i is set if an odd number of the bits 0 to i are set in x.
func oddBefore(x uint64) uint64 {
	x ^= x << 1
	x ^= x << 2
	x ^= x << 4
	x ^= x << 8
	x ^= x << 16
	return x ^ x<<32
}
