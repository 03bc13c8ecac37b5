package textscan

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"strings"
)

// Kind is the kind of a JSON token. For a bracket, comma or colon, it consists of three bits of the character, so it is computed without comparisons.
type Kind = byte

// The kinds of tokens.
const (
	Scalar      Kind = iota // a number or word; it may be neither
	Text                    // a string
	Comma                   // ,
	Colon                   // :
	CloseArray              // ]
	OpenArray               // [
	CloseObject             // }
	OpenObject              // {
)

// JSON finds the tokens of many JSON records: brackets, commas, colons, and the starts of strings, numbers and words such as true. It does not check the
// grammar. It reports the positions of the bytes that the caller must inspect itself; these positions are called events.
//
// Inside a string, the scanner looks only for the end of the string and for the end of the record, which resets its state.
type JSON struct {
	// Events are positions, in ascending order, of: ends of records; colons that do not directly follow a string, or that follow a string whose
	// opening quote is as far before as that of a key of interest; closing quotes of strings with a backslash, if a colon follows or the quote is
	// the last byte of a block; the first byte of other text outside of strings, except marks, numbers, and true, false and null where they are
	// allowed; bytes after a backslash that are not one of "\/bfnrt; and control characters, except tabs and carriage returns outside of strings.
	// A kernel may leave out the u of a valid \uXXXX that is no surrogate.
	Events []uint32
	words  []uint32 // the first of bytes that are neither marks nor of a number
	beside [256]uint8
	blocks []jsonBlock
	kinds  []Kind // of the tokens
	state  jsonState
	tail   [BlockSize]byte // the last bytes and spaces
	kernel kernel
}

// jsonBlock holds the bitmaps of 64 bytes.
type jsonBlock struct {
	tokens uint64 // bit i: a token begins at byte i
	before uint64 // how many tokens begin before these bytes
}

// jsonState is the state of the JSON scanner after the bytes scanned so far. Fields marked "one bit" describe the last byte.
type jsonState struct {
	classes   *[128]uint8
	planes    *[blocksAtOnce * planesSize]byte // for kernels to use
	pos       uint64
	tokens    uint64
	inString  uint64 // all ones: within a string
	escaped   uint64 // one bit: a backslash that counts
	escapes   uint64 // one bit: within a string that has a backslash
	plain     uint64 // one bit: of a number or word
	letter    uint64 // one bit: of a word
	quotes    uint64 // which of the last 64 bytes are quotes that count, the last one highest
	all       uint64 // all ones: every colon is an event
	distances uint64 // how many are in distance
	distance  [maxKeyDistances]uint64
	end       uint64
	cr        uint64 // all ones: there was a carriage return
}

// planesSize is the size of the scratch space in which a kernel stores the classes of 64 input bytes. For AVX-512 and NEON, the space begins with eight words,
// in which bit k of word n is bit n of the class of byte k. The rest holds, for each byte, the kind of token that would begin there.
const planesSize = 2 * BlockSize

const maxKeyDistances = 6

// NewJSON returns a scanner for records terminated by the byte end, which must be a control character other than tab and carriage return. distances
// selects the keys to report: each element is the number of bytes from a key's opening quote to the colon after it. All keys are reported if distances
// is empty, has too many elements, or has an element above 63.
func NewJSON(end byte, distances []int) *JSON {
	j := &JSON{state: jsonState{classes: jsonClasses(end), planes: new([blocksAtOnce * planesSize]byte), end: uint64(end)}, beside: besideWords(), kernel: chosen}
	if len(distances) == 0 || len(distances) > maxKeyDistances {
		j.state.all = ^uint64(0)
		return j
	}
	for i, d := range distances {
		if d > 63 {
			j.state.all = ^uint64(0)
		}
		j.state.distance[i] = uint64(d) & 63
	}
	j.state.distances = uint64(len(distances))
	return j
}

// Scan finds the tokens and events of b, which must consist of whole records with their terminators and be shorter than 4 GiB. j.Events and the results
// of the other methods are valid until the next call.
func (j *JSON) Scan(b []byte) {
	s := &j.state
	*s = jsonState{classes: s.classes, planes: s.planes, all: s.all, distances: s.distances, distance: s.distance, end: s.end}
	whole := len(b) / BlockSize
	n := (len(b) + BlockSize - 1) / BlockSize
	j.blocks = room(j.blocks[:0], n)[:n]
	j.Events, j.words, j.kinds = j.Events[:0], j.words[:0], j.kinds[:0]
	j.scan(b, 0, whole)
	if whole < n {
		for i := copy(j.tail[:], b[whole*BlockSize:]); i < BlockSize; i++ {
			j.tail[i] = ' '
		}
		j.scan(j.tail[:], whole, n)
	}
	j.checkWords(b)
}

// scan scans the blocks in the range [first, last). b starts at the first of these blocks.
func (j *JSON) scan(b []byte, first, last int) {
	for first < last {
		n := min(last-first, blocksAtOnce)
		most := n*BlockSize + slack
		j.Events, j.words, j.kinds = room(j.Events, most), room(j.words, most), room(j.kinds, most+BlockSize)
		events, words, kinds := len(j.Events), len(j.words), len(j.kinds)
		k, w := j.kernel.json(&j.state, b, j.blocks[first:first+n], j.Events[events:cap(j.Events)], j.words[words:cap(j.words)], j.kinds[kinds:cap(j.kinds)])
		j.Events, j.words, j.kinds = j.Events[:events+k], j.words[:words+w], j.kinds[:j.state.tokens]
		b, first = b[n*BlockSize:], first+n
	}
}

// blocksAtOnce is the number of blocks scanned at a time. The buffers have room for that many blocks even if every byte is an event, which is very rare.
const blocksAtOnce = 112

// The words true, false and null as little-endian 32-bit integers. The last letter of false is omitted.
const (
	jsonFals = 'f' | 'a'<<8 | 'l'<<16 | 's'<<24
	jsonNull = 'n' | 'u'<<8 | 'l'<<16 | 'l'<<24
	jsonTrue = 't' | 'r'<<8 | 'u'<<16 | 'e'<<24
)

// Results of besideWords for a byte.
const (
	notBeforeWord = 1 << iota
	notAfterWord
)

func besideWords() (table [256]uint8) {
	for i := range table {
		switch c := byte(i); c {
		case ' ', ',':
		case ':', '[':
			table[i] = notAfterWord
		case ']', '}':
			table[i] = notBeforeWord
		default:
			if table[i] = notBeforeWord; c > ' ' {
				table[i] |= notAfterWord
			}
		}
	}
	return table
}

// checkWords adds an event for each token that begins like true, false or null but is not one of those words.
func (j *JSON) checkWords(b []byte) {
	known := len(j.Events)
	for _, p := range j.words {
		// The word and the bytes before and after it fit into eight bytes.
		var text uint64
		if from := int(p) - 1; uint(from) < uint(max(0, len(b)-7)) {
			text = binary.LittleEndian.Uint64(b[from:])
		} else {
			text = shortText(b, from)
		}
		if !j.isWord(text) {
			j.Events = append(j.Events, p)
		}
	}
	if len(j.Events) > known {
		slices.Sort(j.Events)
	}
}

// shortText returns the eight bytes of b that start at offset from, as a little-endian integer. The offset can be negative. Bytes outside of b are zero.
func shortText(b []byte, from int) uint64 {
	var text [8]byte
	if from >= 0 {
		copy(text[:], b[from:])
	}
	return binary.LittleEndian.Uint64(text[:])
}

// isWord reports whether a token is true, false or null and has valid bytes on both sides. text holds eight bytes, starting one byte before the token.
// Log records tend to have the same words at the same positions, so the branches are predicted well.
func (j *JSON) isWord(text uint64) bool {
	after := byte(text >> 40)
	switch uint32(text >> 8) {
	case jsonNull, jsonTrue:
	case jsonFals:
		if after != 'e' {
			return false
		}
		after = byte(text >> 48)
	default:
		return false
	}
	return j.beside[byte(text)]&notBeforeWord|j.beside[after]&notAfterWord == 0
}

// CR reports whether the scanned bytes include a carriage return.
func (j *JSON) CR() bool { return j.state.cr != 0 }

// Tokens returns how many tokens begin before byte p.
func (j *JSON) Tokens(p int) int {
	block := &j.blocks[p/BlockSize]
	return int(block.before) + bits.OnesCount64(block.tokens&(1<<(p%BlockSize)-1))
}

// Start returns the byte position of the token with the given index. The search begins at the byte offset from, which must not be after the token.
func (j *JSON) Start(token, from int) int {
	i := from / BlockSize
	for i+1 < len(j.blocks) && int(j.blocks[i+1].before) <= token {
		i++
	}
	starts := j.blocks[i].tokens
	for range token - int(j.blocks[i].before) {
		starts &= starts - 1
	}
	return i*BlockSize + bits.TrailingZeros64(starts)
}

// After returns the position of the first token after byte p. Such a token must exist.
func (j *JSON) After(p int) int {
	p, _ = j.StartsAfter(p).Next()
	return p
}

// Starts iterates over the positions of tokens.
type Starts struct {
	j     *JSON
	block uint
	left  uint64 // the tokens of the block that Next has not returned
}

// StartsAfter begins with the first token after byte p.
func (j *JSON) StartsAfter(p int) Starts {
	i := uint(p) / BlockSize
	return Starts{j, i, j.blocks[i].tokens & (^uint64(1) << (uint(p) % BlockSize))}
}

// Next returns the position of the next token, which must exist, and the tokens after it.
func (s Starts) Next() (int, Starts) {
	for ; s.left == 0; s.left = s.j.blocks[s.block].tokens {
		s.block++
	}
	return int(s.block*BlockSize) + bits.TrailingZeros64(s.left), Starts{s.j, s.block, s.left & (s.left - 1)}
}

// Kinds returns the kinds of the tokens in the range [from, to).
func (j *JSON) Kinds(from, to int) []Kind { return j.kinds[from:to] }

// Flags in the table jsonState.classes, which is indexed by byte. All bytes above 127 use the entry for 127. If a token begins with the byte, the lowest
// three bits are the token's kind.
const (
	jsonBit1      = 1 << iota // bit 1 of a mark; or a quote
	jsonBit5                  // bit 5 of a mark; or below the space
	jsonBit6                  // bit 6 of a mark
	jsonMark                  // a bracket, comma or colon
	jsonNumber                // a byte that may occur in a number
	jsonBetween               // a mark or whitespace
	jsonEnd                   // of a record
	jsonBackslash             // a backslash
)

// jsonClasses returns the table of byte classes for JSON records that are terminated by the byte end.
func jsonClasses(end byte) *[128]uint8 {
	table := new([128]uint8)
	for c := range byte(' ') {
		table[c] = jsonBit5
	}
	for _, class := range []struct {
		is   uint8
		list string
	}{{jsonBit1, "{[:\""}, {jsonBit5, "{},:"}, {jsonBit6, "{}[]"}, {jsonMark | jsonBetween, "{}[],:"}, {jsonNumber, "0123456789+-.eE"},
		{jsonBetween, " "}, {jsonEnd, string(end)}, {jsonBackslash, "\\"}} {
		for _, c := range []byte(class.list) {
			table[c] |= class.is
		}
	}
	return table
}

// jsonPortable is the portable implementation of kernel.json. It processes one byte at a time.
func jsonPortable(s *jsonState, b []byte, blocks []jsonBlock, events, words []uint32, kinds []Kind) (n, w int) {
	for i := range blocks {
		blocks[i] = jsonBlock{before: s.tokens}
		block := b[i*BlockSize:][:BlockSize]
		for bit, c := range block {
			colonMayFollow := bit == BlockSize-1 || block[bit+1] == ':'
			kind, is := s.next(c, s.classes[min(c, 127)], colonMayFollow)
			if is&isToken != 0 {
				blocks[i].tokens |= 1 << bit
				kinds[0], kinds = kind, kinds[1:]
				s.tokens++
			}
			if is&isEvent != 0 {
				events[n] = uint32(s.pos)
				n++
			}
			if is&isWordStart != 0 {
				words[w] = uint32(s.pos)
				w++
			}
			s.pos++
		}
	}
	return n, w
}

// Flags that jsonState.next returns for a byte.
const (
	isToken = 1 << iota // one begins
	isEvent
	isWordStart
)

// next advances the state by the byte c. It returns the kind of the token that begins at c, and flags that say whether c begins a token, is an event, or
// begins a word.
func (s *jsonState) next(c byte, class uint8, colonMayFollow bool) (kind Kind, is uint8) {
	isEnd, control := uint64(c) == s.end, c < ' '
	if s.escaped == 1 && strings.IndexByte(`"\/bfnrt`, c) < 0 {
		is = isEvent
	}
	quote := c == '"' && s.escaped == 0
	if c != '\\' {
		s.escaped = 0
	} else {
		s.escaped ^= 1
	}
	quotes := s.quotes
	if s.quotes >>= 1; quote {
		s.quotes |= 1 << 63
	}
	if isEnd {
		s.inString = 0
	}
	if c == '\r' {
		s.cr = ^uint64(0)
	}
	plain, letter := s.plain, s.letter
	s.plain, s.letter = 0, 0
	switch {
	case quote && s.inString == 0:
		s.inString, s.escapes = ^uint64(0), 0
		return Text, is | isToken
	case quote:
		if s.escapes == 1 && colonMayFollow {
			is |= isEvent
		}
		s.inString, s.escapes = 0, 0
	case s.inString != 0:
		if c == '\\' {
			s.escapes = 1
		}
		if control {
			is |= isEvent
		}
	case control:
		if c != '\t' && c != '\r' {
			is |= isEvent
		}
		s.escapes = 0
	case class&jsonMark != 0:
		if c == ':' && s.wantsColon(quotes) {
			is |= isEvent
		}
		return class & 7, is | isToken
	case c != ' ':
		if s.plain = 1; plain == 0 {
			is |= isToken
		}
		if class&jsonNumber == 0 {
			if s.letter = 1; letter == 0 {
				is |= isWordStart
			}
		}
	}
	return Scalar, is
}

// wantsColon reports whether a colon must be reported as an event. quotes marks which of the 64 preceding bytes are quotes.
func (s *jsonState) wantsColon(quotes uint64) bool {
	if s.all != 0 || quotes>>63 == 0 {
		return true
	}
	for _, d := range s.distance[:s.distances] {
		if quotes>>(64-d)&1 == 1 {
			return true
		}
	}
	return false
}
