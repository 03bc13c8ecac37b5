package infer

import (
	"bytes"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// This file collects statistics about the values at each path of JSON records.

// jsonKinds is a set of JSON value types, such as string, number and object.
type jsonKinds uint8

const (
	jsonText jsonKinds = 1 << iota
	jsonNumber
	jsonBoolean
	jsonArray
	jsonObject
)

// Limits on the keys and nesting depth that are tracked individually. Further keys are treated as data, and deeper values remain JSON text.
const (
	maxJSONColumns = 4000
	maxJSONFields  = 1000
	maxJSONDepth   = 24
	timesDepth     = 3 // the depth down to which strings are retained, since they may become columns
	oddTexts       = 4 // the words that may come before the first time
)

// jsonPlace summarizes the values found at one JSON path in the sampled records.
type jsonPlace struct {
	kinds   jsonKinds
	numbers jsonNumbers
	times   []cell // the strings, as long as most may be times
	odd     int    // how many of them are not times
	words   bool   // too many are not times
	item    *jsonPlace
	arrays  int
	objects int
	members int  // of all objects
	sampled bool // an object is in a part that no scan has sent
	fields  []*jsonField
	byKey   map[string]*jsonField // nil while there are few fields
	more    *jsonPlace            // the values of the keys beyond the limit

	numerals int      // the numbers
	scalars  int      // the strings and numbers
	examples []string // the first of them
	texts    textTally

	quoted        jsonKinds // what the strings would be without their quotes
	quotedNumbers jsonNumbers
}

// jsonField is a key of a JSON object in one exact spelling, with a summary of its values.
type jsonField struct {
	jsonPlace
	key    string
	name   string     // key in lower case
	first  *jsonField // the first field with that name
	lower  bool       // of first: one spelling is the name itself
	clash  bool       // of first: an object has several spellings of the name
	object int        // of first: the number of the last object with the name
	last   *jsonField // of first: the spelling in that object
	index  int        // in the fields of its object
	count  int
	part   int // of the samples, in which it was first seen
}

// jsonNumbers describes the numbers at one path.
type jsonNumbers struct {
	fraction      bool // one has a point or an exponent, or is not finite
	noBigint      bool
	noDouble      bool
	noDecimal     bool
	before, after int // the most digits before and after the point
}

// jsonSurvey accumulates the values of records in a tree of jsonPlaces.
type jsonSurvey struct {
	w      serde.JSONWalker
	line   int
	part   int
	misfit bool // a scan could not read that part
}

// add adds a record, which may be truncated.
func (s *jsonSurvey) add(p *jsonPlace, r jsonRecord) {
	s.w.Reset(r.text)
	s.line = r.line
	s.value(p, 0)
}

func (s *jsonSurvey) value(p *jsonPlace, depth int) bool {
	switch first := s.w.Peek(); {
	case first == 0 || first == 'n':
		return s.w.Skip()
	case first == 't' || first == 'f':
		p.kinds |= jsonBoolean
		return s.w.Skip()
	case first == '"':
		p.kinds |= jsonText
		text, ok := s.w.Text()
		p.note(text)
		if ok {
			p.texts.add(text)
			p.addQuoted(text)
		}
		if ok && !p.words {
			if !mayBeTime(text) {
				p.odd++
			}
			if p.words = depth > timesDepth || p.odd > oddTexts+len(p.times)/2; !p.words {
				p.times = append(p.times, cell{string(text), s.line})
			}
		}
		return ok
	case first != '{' && first != '[':
		p.kinds |= jsonNumber
		text, standard, ok := s.w.Number()
		p.note(text)
		p.numerals++
		p.numbers.add(text, standard)
		return ok
	case depth == maxJSONDepth:
		p.kinds, p.words = p.kinds|jsonText, true
		return s.w.Skip()
	case first == '[':
		p.arrays++
		if p.kinds |= jsonArray; p.item == nil {
			p.item = &jsonPlace{}
		}
		return s.w.Items(func() bool { return s.value(p.item, depth+1) })
	}
	return s.object(p, depth)
}

func (s *jsonSurvey) object(p *jsonPlace, depth int) bool {
	p.kinds |= jsonObject
	p.objects, p.sampled = p.objects+1, p.sampled || !s.misfit
	next, limit := 0, maxJSONFields
	if depth == 0 {
		limit = maxJSONColumns
	}
	return s.w.Members(func(key []byte) bool {
		p.members++
		var f *jsonField
		if next < len(p.fields) && p.fields[next].key == string(key) { // most objects have the same order
			f = p.fields[next]
		} else if f = p.find(key); f == nil && len(p.fields) >= limit {
			return s.value(p.further(), depth+1)
		} else if f == nil {
			f = p.newField(string(key), s.part)
		}
		first := f.first
		first.clash = first.clash || first.object == p.objects && first.last != f
		first.object, first.last, next = p.objects, f, f.index+1
		f.count++
		return s.value(&f.jsonPlace, depth+1)
	})
}

func (p *jsonPlace) addQuoted(text []byte) {
	if p.quoted&jsonText != 0 || textvalue.IsMissing(text) {
		return
	}
	switch _, isNumber := textvalue.ScanNumber(text); {
	case isNumber:
		p.quoted |= jsonNumber
		p.quotedNumbers.add(text, true)
	case isTrueOrFalse(string(text), 0):
		p.quoted |= jsonBoolean
	default:
		p.quoted |= jsonText
	}
}

// mayBeTime reports whether text can be a time or a placeholder for a missing value. It is a quick test that can give false positives, but no false
// negatives.
func mayBeTime(text []byte) bool {
	return len(text) >= len("d/M/yy") && len(text) < 60 && bytes.ContainsAny(text, "0123456789") || textvalue.IsMissing(datatype.TrimBlanks(text))
}

// fewFields is the number of fields up to which a linear search is used.
const fewFields = 8

// find returns the field with a key, or nil.
func (p *jsonPlace) find(key []byte) *jsonField {
	if p.byKey != nil {
		if f := p.byKey[string(key)]; f != nil && f.key == string(key) {
			return f
		}
		return nil
	}
	for _, f := range p.fields {
		if f.key == string(key) {
			return f
		}
	}
	return nil
}

// newField adds a field for key to p. Besides exact keys, the index p.byKey contains the lower-case form of each key. If that form is itself a key, the
// exact match takes precedence.
func (p *jsonPlace) newField(key string, part int) *jsonField {
	f := &jsonField{key: key, name: strings.ToLower(key), index: len(p.fields), part: part}
	f.first = f
	if p.byKey != nil {
		if other := p.byKey[f.name]; other != nil {
			f.first = other.first
		}
	} else if i := slices.IndexFunc(p.fields, func(other *jsonField) bool { return other.name == f.name }); i >= 0 {
		f.first = p.fields[i]
	}
	p.fields, f.first.lower = append(p.fields, f), f.first.lower || key == f.name
	unlisted := p.fields[f.index:]
	if p.byKey == nil {
		if len(p.fields) <= fewFields {
			return f
		}
		p.byKey, unlisted = map[string]*jsonField{}, p.fields
	}
	for _, f := range unlisted {
		if p.byKey[f.key] = f; p.byKey[f.name] == nil {
			p.byKey[f.name] = f
		}
	}
	return f
}

// further returns the jsonPlace that collects the values of all keys beyond the limit on individually tracked keys. It creates the jsonPlace on first
// use.
func (p *jsonPlace) further() *jsonPlace {
	if p.more == nil {
		p.more = &jsonPlace{}
	}
	return p.more
}

// merge adds the values of o, which may be nil, and leaves o as it is.
func (p *jsonPlace) merge(o *jsonPlace) {
	if o == nil {
		return
	}
	p.kinds, p.words, p.odd, p.times = p.kinds|o.kinds, p.words || o.words, p.odd+o.odd, append(p.times, o.times...)
	p.objects, p.members, p.sampled = p.objects+o.objects, p.members+o.members, p.sampled || o.sampled
	p.numbers.merge(o.numbers)
	p.texts.merge(o.texts)
	p.quoted |= o.quoted
	p.quotedNumbers.merge(o.quotedNumbers)
	p.arrays += o.arrays
	p.scalars += o.scalars
	p.numerals += o.numerals
	if p.examples == nil {
		p.examples = slices.Clip(o.examples)
	}
	if o.item != nil {
		if p.item == nil {
			p.item = &jsonPlace{}
		}
		p.item.merge(o.item)
	}
	if o.more != nil {
		p.further().merge(o.more)
	}
	for _, of := range o.fields {
		f := p.find([]byte(of.key))
		if f == nil {
			f = p.newField(of.key, of.part)
		}
		f.count, f.part, f.first.clash = f.count+of.count, min(f.part, of.part), f.first.clash || of.first.clash
		f.merge(&of.jsonPlace)
	}
}

// safeDigits is the number of digits that a double always keeps.
const safeDigits = 15

func (n *jsonNumbers) add(text []byte, standard bool) {
	if !standard {
		notFinite := bytes.ContainsAny(text, "NI") // NaN and the infinities
		n.merge(jsonNumbers{fraction: true, noBigint: true, noDecimal: true, noDouble: !notFinite})
		return
	}
	digits, ok := textvalue.ScanNumber(text)
	n.fraction, n.noDecimal = n.fraction || !digits.Whole, n.noDecimal || !ok
	n.before, n.after = max(n.before, digits.Before), max(n.after, digits.After)
	if ok && digits.Before+digits.After <= safeDigits {
		return
	}
	if !n.noBigint {
		_, ok = textvalue.ExactInt(text)
		n.noBigint = !ok
	}
	if !n.noDouble {
		_, ok = textvalue.ExactDouble(text)
		n.noDouble = !ok
	}
}

func (n *jsonNumbers) merge(o jsonNumbers) {
	*n = jsonNumbers{n.fraction || o.fraction, n.noBigint || o.noBigint, n.noDouble || o.noDouble, n.noDecimal || o.noDecimal,
		max(n.before, o.before), max(n.after, o.after)}
}
