package funcs

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// memberFinder finds the values at several key paths in the JSON documents of a column. It copies several documents at a time into a chunk for the
// vectorized scanner, and validates each distinct sequence of tokens only once. Documents with unusual syntax, such as line breaks or escapes in keys,
// fall back to jsonScanner.
type memberFinder struct {
	members []jsonKey  // a tree; the first is the whole text
	paths   [][]int    // for each query, the members that its keys lead through
	endings [256]int32 // by keyEnding: the first member whose key may end like this, or 0

	tokens   *textscan.JSON // nil: the keys are not fit for it
	numbers  *textscan.JSONNumbers
	outlines *textscan.Outlines[struct{}]

	texts  byteView
	row, n int
	chunk  []byte
	at     int      // in chunk: the start of the text of row
	token  int      // the first of that text
	events []uint32 // those from at on
	odd    []uint32 // the same for JSONNumbers.Odd
	doc    []byte
	rest   []byte // the text after the object with which a regular doc begins
}

// jsonKey is a member of a JSON object that a memberFinder searches for.
type jsonKey struct {
	name       string
	parent     int
	children   []int
	sameEnding int32 // the next member with its keyEnding, or 0
	last       bool  // a query ends here. For other members only value.from is needed.
	value      span  // in the current text; to is 0 if it is missing
	token      int32 // the first of the value, counted in the current text; noToken if it is missing
}

const (
	jsonChunk = 32 << 10 // bytes scanned at a time: with their tokens they stay in the cache
	longJSON  = 1 << 20  // longer texts are not copied
	noToken   = -2       // no result of Outline.In
	textEnd   = '\n'     // follows each text in a chunk
)

func keyEnding(a, b byte) byte { return a*31 + b }

func newMemberFinder(queries []*JSONQuery) *memberFinder {
	f := &memberFinder{members: make([]jsonKey, 1), paths: make([][]int, len(queries))}
	var distances []int
	plain := true
	for k, q := range queries {
		at := 0
		for _, name := range q.keys {
			children := f.members[at].children
			i := slices.IndexFunc(children, func(m int) bool { return f.members[m].name == name })
			if i < 0 {
				i, children = len(children), append(children, len(f.members))
				m, quoted := jsonKey{name: name, parent: at}, `"`+name
				if plain = plain && name != "" && !strings.ContainsAny(name, `"\`); plain {
					first := &f.endings[keyEnding(quoted[len(name)-1], quoted[len(name)])]
					m.sameEnding, *first = *first, int32(len(f.members))
					distances = append(distances, len(name)+2)
				}
				f.members = append(f.members, m)
				f.members[at].children = children
			}
			at = children[i]
			f.paths[k] = append(f.paths[k], at)
		}
		f.members[at].last = true
	}
	if slices.Sort(distances); plain && len(distances) > 0 {
		f.tokens, f.numbers, f.outlines = textscan.NewJSON(textEnd, slices.Compact(distances)), textscan.NewJSONNumbers(), textscan.NewOutlines[struct{}]()
	}
	return f
}

// begin starts an iteration over the n JSON documents in texts. Call next to advance to each document.
func (f *memberFinder) begin(texts byteView, n int) {
	f.texts, f.row, f.n, f.chunk, f.at = texts, 0, n, f.chunk[:0], 0
}

func (f *memberFinder) text(row int) []byte {
	if f.texts.nulls.at(row) {
		return nil
	}
	return f.texts.at(row)
}

// next advances to the next row, finds the requested members in it, and returns its JSON document. regular reports whether the document begins with a
// valid object in which no requested key occurs twice.
func (f *memberFinder) next() (doc []byte, regular bool) {
	f.doc, f.rest = f.text(f.row), nil
	if f.tokens != nil && len(f.doc) < longJSON {
		if f.at == len(f.chunk) {
			f.scanChunk()
		}
		regular = f.byTokens()
	}
	if f.row++; !regular && len(f.members) > 1 {
		f.forget()
		s := jsonScanner{b: f.doc}
		regular = f.byBytes(&s, 0)
		f.rest = f.doc[s.i:]
	}
	return f.doc, regular
}

func (f *memberFinder) forget() {
	for i := 1; i < len(f.members); i++ {
		f.members[i].value.to, f.members[i].token = 0, noToken
	}
}

// scannedPart returns what the vectorized scanner sees of a text. A logged line often ends with a line break, which the
// scanner does not accept, or is no JSON at all.
func scannedPart(doc []byte) []byte {
	if len(doc) == 0 || doc[0] != '{' && doc[0] != ' ' {
		return nil
	}
	for doc[len(doc)-1] == '\n' || doc[len(doc)-1] == '\r' {
		doc = doc[:len(doc)-1]
	}
	return doc
}

func (f *memberFinder) scanChunk() {
	f.chunk, f.at, f.token = f.chunk[:0], 0, 0
	for row := f.row; row < f.n && len(f.chunk) < jsonChunk && len(f.text(row)) < longJSON; row++ {
		f.chunk = append(append(f.chunk, scannedPart(f.text(row))...), textEnd)
	}
	f.tokens.Scan(f.chunk)
	f.events, f.odd = f.tokens.Events, f.numbers.Odd(f.tokens, f.chunk, 0, len(f.chunk))
}

// byTokens finds the requested members in the next document of the chunk, using the vectorized scanner's tokens. It returns false if the document is not
// regular (see next) or uses unusual syntax.
func (f *memberFinder) byTokens() bool {
	start, first, end := f.at, f.token, f.at+len(scannedPart(f.doc))
	f.at, f.token = end+1, f.tokens.Tokens(end)
	outline := f.outlines.Of(f.tokens, first, f.token)
	ok := f.validNumbers(end) && outline.Good
	f.forget()
	b, events, i := f.chunk, f.events, 0
	for ; int(events[i]) < end; i++ { // the end of each text is an event
		switch p := int(events[i]); {
		case !ok:
		case b[p] == ':' && b[p-1] == '"':
			if member := f.endings[keyEnding(b[p-3], b[p-2])]; member != 0 {
				ok = f.key(member, p, start, first, outline)
			}
		case b[p] == '"': // ends a string with escapes
			ok = b[p+1] != ':'
		default:
			ok = b[p] == 'u' && b[p-1] == '\\' && textscan.Hex4(b[p+1:end]) >= 0
		}
	}
	f.events = events[i+1:]
	return ok
}

// validNumbers validates the unusual numbers, listed in f.odd, that occur before offset end.
func (f *memberFinder) validNumbers(end int) bool {
	ok := true
	for ; len(f.odd) > 0 && int(f.odd[0]) < end; f.odd = f.odd[1:] {
		s := jsonScanner{b: f.chunk[:end], i: int(f.odd[0])}
		for s.i > 0 && s.b[s.i-1]-'0' <= 9 {
			s.i--
		}
		ok = ok && s.number()
	}
	return ok
}

// key handles the key that ends before the given colon. If it is the name of member, or of another requested member with the same keyEnding, key records
// the position of the value. It returns false if that member occurs twice.
//
// The parameters start and first are the byte offset and the token number at which the document begins.
func (f *memberFinder) key(member int32, colon, start, first int, outline *textscan.Outline[struct{}]) bool {
	b, token := f.chunk, f.tokens.Tokens(colon)-first
	m := &f.members[member]
	for {
		object, quote := &f.members[m.parent], colon-len(m.name)-2
		if object.token == outline.In(token) && quote >= start && b[quote] == '"' && string(b[quote+1:colon-1]) == m.name {
			break
		}
		if m.sameEnding == 0 {
			return true
		}
		m = &f.members[m.sameEnding]
	}
	if m.value.to != 0 {
		return false
	}
	from := colon + 1
	for b[from] <= ' ' {
		from++
	}
	to := from + 1
	if m.last {
		if b[from] == '{' || b[from] == '[' {
			to = f.tokens.Start(first+outline.End(token+1), from) + 1
		} else {
			to = f.tokens.After(from)
		}
		for b[to-1] <= ' ' {
			to--
		}
	}
	m.value, m.token = span{from - start, to - start}, int32(token+1)
	return true
}

// byBytes finds the requested children of f.members[object] with the bytewise scanner s. The scanner must be positioned at that member's value. byBytes
// returns false if the value is not regular (see next).
func (f *memberFinder) byBytes(s *jsonScanner, object int) bool {
	return s.members(func(key []byte, escaped bool, v span) bool {
		for _, child := range f.members[object].children {
			m := &f.members[child]
			if !keyIs(key, escaped, m.name) {
				continue
			}
			if m.value.to != 0 {
				return false
			}
			m.value = v
			return len(m.children) == 0 || s.b[v.from] != '{' || f.byBytes(&jsonScanner{b: s.b[:v.to], i: v.from}, child)
		}
		return true
	})
}

// Results of looking up a sequence of keys.
const (
	memberUnknown = iota
	memberMissing
	memberFound
)

// value returns the value at the key path of the given query in the current document. found is memberFound, memberMissing or memberUnknown. regular must
// be the result that next returned for the document.
func (f *memberFinder) value(query int, regular bool) (v span, found int) {
	if !regular {
		return v, memberUnknown
	}
	for _, member := range f.paths[query] {
		if found == memberFound && (f.doc[v.from] == '[' || f.doc[v.from] == '"') { // some queries look into these
			return v, memberUnknown
		}
		if v, found = f.members[member].value, memberFound; v.to == 0 {
			return v, memberMissing
		}
	}
	return v, found
}
