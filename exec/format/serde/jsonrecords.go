package serde

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"

	"github.com/winnowdb/winnow/exec/text/textscan"
)

// jsonRecords checks the syntax of many records at once and locates the values of the keys that the scan reads. It works on the tokens and events of
// textscan.JSON and inspects individual bytes only at events.
//
// Records that are malformed or have unusual syntax are left to the record-at-a-time decoder. Unusual syntax includes a needed key with escapes, a
// duplicate key, and a key that must be counted as unknown.
type jsonRecords struct {
	tokens   *textscan.JSON
	outlines *textscan.Outlines[metKey]
	numbers  *textscan.JSONNumbers // nil until hasOddNumber needs it
	root     *jsonObject
	at       []int32 // per field of all objects: start of its value; -1: not found
	b        []byte
	end      byte                      // the last byte of each record
	event    int                       // index of the next event
	first    int                       // number of tokens before the current record
	from     int                       // the same for the next record
	outline  *textscan.Outline[metKey] // of the current record
	names    jsonNames
	colons   []jsonColon
	open     []openObject
	items    []*jsonShape // the structs within arrays and maps; see jsonitems.go
	passed   int          // index in colons at which colonsOf begins to search
}

// jsonColon is the position of a colon whose key may be one that the scan reads.
type jsonColon struct {
	at   int
	name int // index in jsonNames
}

// metKey caches the key lookup for one colon of the most recent record with a given textscan.Outline.
type metKey struct {
	token int // index of its token in the record
	name  int // jsonColon.name
	index int // jsonField.index of the key before it; -1: not wanted
}

// openObject is an object in the current record from which the scan reads fields.
type openObject struct {
	token  int32 // index of the token that opens it
	object *jsonObject
}

func newJSONRecords(end byte, root *jsonObject, fold bool) *jsonRecords {
	s := &jsonRecords{outlines: textscan.NewOutlines[metKey](), root: root, end: end, names: jsonNames{fold: fold}}
	s.addFields(root)
	s.tokens = textscan.NewJSON(end, s.names.distances())
	return s
}

// addFields numbers the fields of o and of the objects in it, and adds their names.
func (s *jsonRecords) addFields(o *jsonObject) {
	s.addNames(o)
	for i := range o.fields {
		f := &o.fields[i]
		f.index, s.at = len(s.at), append(s.at, -1)
		if f.object != nil {
			s.addFields(f.object)
		}
		if f.object == nil || f.shape.items != nil {
			s.addItems(f.shape)
		}
	}
}

// addNames adds the names of the fields of o, and fills in o.byName.
func (s *jsonRecords) addNames(o *jsonObject) {
	for i := range o.fields {
		name := s.names.add(o.fields[i].name)
		for len(o.byName) <= name {
			o.byName = append(o.byName, nil)
		}
		o.byName[name] = &o.fields[i]
	}
}

// begin prepares for the records of b, each of which includes its terminator.
func (s *jsonRecords) begin(b []byte) {
	s.b, s.event, s.from = b, 0, 0
	s.tokens.Scan(b)
}

// next checks the next record and returns the index of its terminator. ok is false if the record needs the record-at-a-time decoder.
func (s *jsonRecords) next() (end int, ok bool) {
	end, ok = s.events()
	from, to := s.from, s.tokens.Tokens(end)
	s.from = to
	if !ok {
		return end, false
	}
	o := s.outlines.Of(s.tokens, from, to)
	s.first, s.outline, s.passed = from, o, 0
	return end, o.Good && s.keys(o, from)
}

// events processes the scanner events of the current record and collects the colons whose keys the scan may need.
func (s *jsonRecords) events() (end int, ok bool) {
	b, skip := s.b, 0
	s.colons, ok = s.colons[:0], true
	for {
		p := s.usualEvents()
		switch c := b[p]; {
		case c == s.end:
			return p, ok
		case p == 0:
			ok = false
		case b[p-1] == '\\':
			if p >= skip {
				n, valid := s.escape(p)
				ok = ok && valid
				skip = p + n
			}
		case c == ':':
			name, plain := s.keyBefore(p)
			if ok = ok && plain; name != noName {
				s.colons = append(s.colons, jsonColon{p, name})
			}
		case c == '"':
			ok = ok && b[p+1] != ':' // an escape in a key
		default:
			ok = false
		}
	}
}

// usualEvents processes the next colons that directly follow a key, and the next escapes of single characters. It takes
// the event after them and returns its position. It makes no call, so its variables stay in registers.
func (s *jsonRecords) usualEvents() int {
	const afterKey, unicodeEscape = '"' | ':'<<8, '\\' | 'u'<<8
	b, events := s.b, s.tokens.Events
	for next := s.event; ; next++ {
		p := int(events[next])
		if p >= 9 && p+5 <= len(b) {
			around := (*[14]byte)(b[p-9 : p+5])
			switch binary.LittleEndian.Uint16(around[8:]) {
			case afterKey:
				tail := binary.LittleEndian.Uint64(around[:])
				name := s.names.byTail(tail)
				if name == noName {
					continue
				}
				if n := len(s.colons); n < cap(s.colons) && s.names.names[name].hasHead(b[:p-1]) {
					s.colons = s.colons[:n+1]
					s.colons[n] = jsonColon{p, name}
					continue
				}
			case unicodeEscape:
				if r := textscan.Hex4(around[10:]); r >= 0 && !utf16.IsSurrogate(r) {
					continue
				}
			}
		}
		s.event = next + 1
		return p
	}
}

// keyBefore looks up the key before a colon. plain is false if there is no key, or if it has escapes that are not an
// event of their own.
func (s *jsonRecords) keyBefore(colon int) (name int, plain bool) {
	if s.b[colon-1] == '"' {
		return s.names.find(s.b[:colon-1]), true
	}
	b, quoted := bytes.CutSuffix(s.b[:beforeBlanks(s.b, colon)], []byte(`"`))
	if !quoted {
		return noName, false
	}
	if open := bytes.LastIndexByte(b, '"'); open < 1 || bytes.IndexByte(b[open-1:], '\\') >= 0 {
		return noName, false
	}
	return s.names.find(b), true
}

// escape validates the escape sequence at p, the position after a backslash, and returns its length from there. Simple
// escapes raise no event, so the byte at p is either the u of \uXXXX or invalid. The length of a surrogate pair covers
// the event of its second u. An unpaired surrogate is not ok, because the record-at-a-time decoder has to count it.
func (s *jsonRecords) escape(p int) (n int, ok bool) {
	r, size := textscan.UnicodeEscape(s.b[p-1:])
	return size - 1, size > 0 && !utf16.IsSurrogate(r)
}

// keys matches the colons of the current record to the fields that the scan reads, and stores the positions of their values in s.at. o is the outline of
// the record, and from is the index of its first token. It returns false if the record needs the record-at-a-time decoder.
func (s *jsonRecords) keys(o *textscan.Outline[metKey], from int) bool {
	if s.keysAgain(o, from) {
		return true
	}
	for i := range s.at {
		s.at[i] = -1
	}
	s.open = append(s.open[:0], openObject{0, s.root})
	met, unknown := o.Notes[:0], s.root.keysToFind(o, 0)
	o.Notes = met
	for _, colon := range s.colons {
		token := s.tokens.Tokens(colon.at) - from
		var f *jsonField
		object := s.opened(o.In(token))
		if object != nil && colon.name < len(object.byName) {
			f = object.byName[colon.name]
		}
		if f == nil {
			met = append(met, metKey{token, colon.name, -1})
			continue
		}
		met = append(met, metKey{token, colon.name, f.index})
		if s.at[f.index] >= 0 {
			return false // twice
		}
		s.at[f.index] = s.after(colon)
		if object.closed {
			unknown--
		}
		if f.object != nil {
			s.open = append(s.open, openObject{int32(token + 1), f.object})
			unknown += f.object.keysToFind(o, token+1)
		}
	}
	if unknown > 0 {
		return false
	}
	o.Notes = met
	return true
}

// keysToFind returns the number of keys in the object that starts at the given token of outline. Each of these keys must match a field of o. It returns
// 0 if o tolerates unknown keys.
func (o *jsonObject) keysToFind(outline *textscan.Outline[metKey], token int) int32 {
	if !o.closed {
		return 0
	}
	return outline.Keys(token)
}

// keysAgain is the fast path of keys for a record that has the same keys as the previous record with outline o. It returns false if the keys differ.
func (s *jsonRecords) keysAgain(o *textscan.Outline[metKey], from int) bool {
	if len(o.Notes) != len(s.colons) || len(o.Notes) == 0 {
		return false
	}
	for i := range s.at {
		s.at[i] = -1
	}
	for i := range o.Notes {
		k, colon := &o.Notes[i], s.colons[i]
		if colon.name != k.name || s.tokens.Tokens(colon.at)-from != k.token {
			return false
		}
		if k.index >= 0 {
			s.at[k.index] = s.after(colon)
		}
	}
	return true
}

// after returns the start of the value after a colon.
func (s *jsonRecords) after(colon jsonColon) int32 {
	p := colon.at + 1
	for s.b[p] == ' ' || s.b[p] == '\t' || s.b[p] == '\r' {
		p++
	}
	return int32(p)
}

// opened returns the jsonObject for the object that starts at the given token, or nil if the scan reads no fields from that object.
func (s *jsonRecords) opened(token int32) *jsonObject {
	for i := len(s.open) - 1; i >= 0; i-- {
		if s.open[i].token == token {
			return s.open[i].object
		}
	}
	return nil
}
