package textscan

import (
	"bytes"
	"slices"
)

// Quoting holds the special bytes of CSV.
type Quoting struct {
	Sep, Quote byte
	Escape     byte // within quotes, a quote or an escape after it is data; 0: none
	Doubled    bool // within quotes, two quotes stand for one

	DropsEscapes bool // an escape that escapes nothing is not part of the value
	FoldsBreaks  bool // CR and CRLF in a value become LF
}

// Terminators says where CSV records end. A CR or LF that is no terminator is data within quotes, and makes its record
// irregular outside them.
type Terminators struct {
	One, Other byte // each ends a record; if they are CR and LF, then CRLF is one terminator
	Quotable   bool // within quotes they are data; otherwise they make the record irregular there
}

// LineBreaks returns the terminators CR, LF and CRLF.
func LineBreaks(quotable bool) Terminators { return Terminators{'\r', '\n', quotable} }

// The words of a record in QuotedScanner.records. The positions of the delimiters around its needed fields follow.
const (
	recordFields = iota // the number of its fields
	recordEnd           // the position of its terminator
	recordBefore        // the position before its first byte, which serves as the delimiter before the first field
	recordHeader        // the number of these words
)

// Limits of one run, which keep its positions in the processor's caches.
const (
	runRecords = 1 << 10
	runWords   = 64 << 10
)

// QuotedScanner locates the fields in runs of regular CSV records. In such a record, a field either has no quotes or is
// enclosed in them, and the quotes within it are doubled or escaped. All dialects agree on where these fields end.
// Records may differ in their number of fields.
type QuotedScanner struct {
	Quoting
	ends   Terminators
	wanted []uint64 // per separator of a record: which of the 64 from there on are stored; the last entry is zero
	slots  []int    // per needed field: the word of a record that has the delimiter before it
	stride int      // the number of words per record
	// These masks have all ones or all zeros.
	badEscapes uint64 // the byte Escape is irregular
	goodPairs  uint64 // doubled quotes are regular
	badBreaks  uint64 // terminators within quotes are irregular

	hasInnerBreaks bool // CR or LF is no terminator

	padding [BlockSize]byte // bytes that end no record, to fill the last block
	classes *Classes        // only for scanPortable
	blocks  []Block         // only for scanPortable

	// The other fields describe the current run.
	text    []byte
	records []uint32
	// special has a bit for each byte of text. It marks escapes, line breaks within quotes, and the second of two
	// quotes that stand for one.
	special    []uint64
	specialEnd int    // the start of a block from which on special has no bit, up to its capacity
	anyQuote   uint64 // zero only if text has no quote
	values     []byte // the values that Values has had to copy
}

// NewQuotedScanner returns a scanner that locates the fields with the given indexes, which ascend. It returns nil
// unless the special bytes are different ASCII characters, and neither quote nor escape is a line break.
func NewQuotedScanner(q Quoting, ends Terminators, fields []int) *QuotedScanner {
	distinct := q.Sep != q.Quote && q.Sep != q.Escape && q.Quote != q.Escape
	areASCII := q.Sep|q.Quote|q.Escape|ends.One|ends.Other < 0x80
	endsRecords := ends.has(q.Sep) || ends.has(q.Quote) || ends.has(q.Escape)
	if !distinct || !areASCII || endsRecords || isBreak(q.Quote) || isBreak(q.Escape) {
		return nil
	}
	s := &QuotedScanner{
		Quoting: q, ends: ends, padding: [BlockSize]byte(bytes.Repeat([]byte{q.Sep}, BlockSize)),
		badEscapes: allOnesIf(q.Escape == 0), // dialects differ in what they make of a NUL
		goodPairs:  allOnesIf(q.Doubled),
		badBreaks:  allOnesIf(!ends.Quotable),
	}
	s.hasInnerBreaks = !ends.has('\r') || !ends.has('\n')
	s.layOut(fields)
	return s
}

func (t Terminators) has(b byte) bool { return b == t.One || b == t.Other }

func isBreak(b byte) bool { return b == '\n' || b == '\r' }

func allOnesIf(condition bool) uint64 {
	if condition {
		return ^uint64(0)
	}
	return 0
}

// layOut gives each delimiter around the needed fields a word of the record.
func (s *QuotedScanner) layOut(fields []int) {
	width := 0
	if len(fields) > 0 {
		width = slices.Max(fields) + 1
	}
	s.wanted, s.slots, s.stride = make([]uint64, width+1), make([]int, width), recordHeader
	for _, field := range fields {
		if field > 0 && s.wanted[field-1] == 0 {
			s.wanted[field-1] = 1
			s.stride++
		}
		s.slots[field] = s.stride - 1
		s.wanted[field] = 1
		s.stride++
	}
	for i := width - 1; i >= 0; i-- {
		s.wanted[i] |= s.wanted[i+1] << 1
	}
}

// Scan locates a run of records at the start of text. It returns their number, and their size with terminators. full
// reports that the run has reached its limit. Otherwise the record after it, if any, is irregular or has no terminator.
func (s *QuotedScanner) Scan(text []byte) (records, size int, full bool) {
	limit := s.begin(text)
	words := s.scan(limit)
	if words == 0 {
		return 0, 0, false
	}
	size = int(s.records[words+recordBefore] + 1)
	if size < len(text) && s.continuesCRLF(size) {
		size++
	}
	s.text, s.records = text[:size], s.records[:words]
	return int(uint32(words) / uint32(s.stride)), size, words >= limit
}

// begin prepares the buffers for a run, and returns the number of words after which no record may begin.
func (s *QuotedScanner) begin(text []byte) (limit int) {
	limit = min(runWords, s.stride*min(runRecords, len(text)+1))
	words, blocks := limit+2*s.stride+slack, len(text)/BlockSize+1
	s.records = slices.Grow(s.records[:0], words)[:words]
	s.records[recordBefore] = ^uint32(0)
	clear(s.special[:s.specialEnd/BlockSize])
	s.special = slices.Grow(s.special[:0], blocks)[:blocks]
	s.text, s.values, s.specialEnd = text, s.values[:0], 0
	s.anyQuote = allOnesIf(s.hasInnerBreaks) // quotedAVX2 checks nothing before the first quote
	return limit
}

// continuesCRLF reports whether the byte at a position, which follows a terminator, is still a part of that.
func (s *QuotedScanner) continuesCRLF(at int) bool {
	return at > 0 && s.text[at-1] == '\r' && s.text[at] == '\n' && s.ends.has('\n')
}

// Record returns the start and the end of record i of the run, without its terminator.
func (s *QuotedScanner) Record(i int) (from, to int) {
	return int(s.records[i*s.stride+recordBefore] + 1), int(s.records[i*s.stride+recordEnd])
}

// Fields returns the number of fields of record i of the run.
func (s *QuotedScanner) Fields(i int) int { return int(s.records[i*s.stride+recordFields]) }

// AllHave reports whether all records of the run have the given number of fields.
func (s *QuotedScanner) AllHave(fields int) bool {
	words, stride := s.records, uint(s.stride)
	for at := uint(recordFields); at < uint(len(words)); at += stride {
		if words[at] != uint32(fields) {
			return false
		}
	}
	return true
}

// DropFields makes all fields of record i of the run missing.
func (s *QuotedScanner) DropFields(i int) { s.records[i*s.stride+recordFields] = 0 }
