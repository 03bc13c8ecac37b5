package textscan

import "math/bits"

// Quoting holds the special bytes of CSV.
type Quoting struct {
	Sep, Quote byte
	Escape     byte // within quotes, a quote or an escape after it is data; 0: none
	Doubled    bool // within quotes, two quotes stand for one
}

// Classes of bytes in the blocks of a QuotedScanner.
const (
	separatorClass = iota
	quoteClass
	escapeClass
	breakClass
)

// quotedWindow is the number of bytes that are classified at a time. They fit into the first-level cache with their
// blocks.
const quotedWindow = 8 << 10

// QuotedScanner locates the fields of regular CSV records. In such a record, a field either has no quotes or is
// enclosed in them, and the quotes within it are doubled or escaped. All dialects agree on where these fields end.
type QuotedScanner struct {
	Quoting
	// Special is false if the fields of the last record contain no quotes, escapes or line breaks.
	Special bool

	classes   *Classes
	text      []byte
	blocks    []Block // of text[base:top]
	base, top int
	start     int   // of the last record
	ends      []int // of its fields, where needed; has room for one more block
	needed    []int // for each field, the first one from there on whose end is needed
}

// NewQuotedScanner returns a scanner that locates the fields with the given indexes, which ascend. It returns nil
// unless the special bytes are different ASCII characters, and neither quote nor escape is a line break.
func NewQuotedScanner(q Quoting, fields []int) *QuotedScanner {
	isBreak := func(b byte) bool { return b == '\n' || b == '\r' }
	distinct := q.Sep != q.Quote && q.Sep != q.Escape && q.Quote != q.Escape
	if !distinct || q.Sep|q.Quote|q.Escape >= 0x80 || isBreak(q.Quote) || isBreak(q.Escape) {
		return nil
	}
	is := func(c byte) func(byte) bool { return func(b byte) bool { return b == c } }
	s := &QuotedScanner{Quoting: q, classes: NewClasses(is(q.Sep), is(q.Quote), is(q.Escape), isBreak)}
	for _, field := range fields {
		for len(s.needed) <= field {
			s.needed = append(s.needed, max(len(s.needed), field-1))
		}
	}
	s.ends = make([]int, len(s.needed)+BlockSize)
	return s
}

// Reset begins to scan text.
func (s *QuotedScanner) Reset(text []byte) { s.text, s.base, s.top = text, 0, 0 }

// Record scans the record that begins at from and ends at the first line break outside quotes, or else at limit. It
// returns the end and the number of fields, which is 0 if the record is not regular. from must be less than limit, and
// must not decrease between calls.
func (s *QuotedScanner) Record(from, limit int) (end, fields int) {
	s.start = from
	if from >= s.top || limit > s.top && limit-from <= quotedWindow {
		s.classify(from, quotedWindow)
	}
	for {
		end, fields = s.scan(uint(from-s.base), uint(min(limit, s.top)-s.base))
		if end < s.top || s.top >= limit {
			return end, fields
		}
		s.classify(from, max(quotedWindow, 4*(s.top-from)))
	}
}

// Field returns a field of the last record, with its quotes.
func (s *QuotedScanner) Field(i int) []byte {
	if i == 0 {
		return s.text[s.start:s.ends[0]]
	}
	return s.text[s.ends[i-1]+1 : s.ends[i]]
}

func (s *QuotedScanner) classify(from, size int) {
	s.base, s.top = from, min(from+size, len(s.text))
	s.blocks = s.classes.Classify(s.blocks, s.text[s.base:s.top])
}

// scan is Record within the classified bytes, to which its arguments are relative. The end is 0 if the record is
// irregular whatever follows.
func (s *QuotedScanner) scan(from, limit uint) (end, fields int) {
	within := ^uint64(0) << (from % BlockSize) // the bytes of the record
	opens := within & -within                  // a quote may open here
	var quoted, closed, escaping uint64        // describe the last byte of the previous block
	var special uint64
	for i := from / BlockSize; ; i++ {
		block := &s.blocks[i]
		quotes, escapes := block[quoteClass]&within, block[escapeClass]&within
		var escaped, wrong uint64
		if escapes|escaping != 0 {
			escaped, escaping = afterEscapes(escapes, escaping)
			escaped &= quotes
			quotes &^= escaped
			if s.Escape == 0 { // dialects differ in what they make of a NUL
				wrong = escapes
			}
		}
		inside := oddBefore(quotes) ^ quoted
		stops := block[breakClass] & within &^ inside
		if i == limit/BlockSize {
			stops |= 1 << (limit % BlockSize)
		}
		within &= stops&-stops - 1
		separators, opening, closing := block[separatorClass]&within&^inside, quotes&inside, quotes&^inside
		afterClosing := closing<<1 | closed
		doubled := opening & afterClosing
		wrong |= escaped&^inside | opening&^(separators<<1|opens) | afterClosing&^separators
		if s.Doubled {
			wrong &^= doubled
		}
		if wrong&within != 0 {
			return 0, 0
		}
		special |= (doubled | escapes | block[breakClass]) & within

		first, base := fields, s.base+int(i*BlockSize)
		fields += bits.OnesCount64(separators)
		opens, closed, within = separators>>63, closing>>63, ^uint64(0)
		if first < len(s.needed) && s.needed[first] < fields {
			// Four at a time whatever their number, which a branch would guess wrong.
			for at := first; separators != 0; at += 4 {
				four := s.ends[at : at+4]
				four[0], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
				four[1], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
				four[2], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
				four[3], separators = base+bits.TrailingZeros64(separators), separators&(separators-1)
			}
		}
		if stops != 0 {
			end = base + bits.TrailingZeros64(stops)
			if unclosed := (inside ^ quotes) & stops & -stops; unclosed != 0 {
				return end, 0
			}
			s.ends[min(fields, len(s.needed))], s.Special = end, special != 0
			return end, fields + 1
		}
		quoted = uint64(int64(inside) >> 63)
	}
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
