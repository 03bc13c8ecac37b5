package words

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file chooses the hashes that filters are asked for. They come as alternatives: a matching row has all hashes of
// one of them, of which the first is the most selective. nil means that any row may match.

// Limits on the terms of an alternative, each of which can cost a request, and on the alternatives.
const mostTerms, mostAlternatives = 8, 1 << 19

// Words returns the alternatives for a filter of the column's own words.
func (s *Sought) Words() (anyOf [][]uint64) {
	if s.Steps&(Cased|Parsed|Numeric) != 0 {
		return nil
	}
	for _, p := range s.AnyOf {
		hashes := hashesOf(Of(p.before(s.Steps).whole()))
		if hashes == nil {
			return nil
		}
		anyOf = append(anyOf, hashes[:min(len(hashes), mostTerms)])
	}
	return anyOf
}

func (p Pattern) before(steps Steps) Pattern {
	p = slices.Clone(p)
	for i := range p {
		p[i] = p[i].before(steps)
	}
	if steps&Cased != 0 {
		return p.inAnyCase()
	}
	return p
}

// hashesOf sorts the words by length, the longest first, and returns their hashes.
func hashesOf(all []string) (hashes []uint64) {
	slices.SortStableFunc(all, func(a, b string) int { return len(b) - len(a) })
	for _, word := range all {
		hashes = append(hashes, Hash(word))
	}
	return hashes
}

// Source describes a filter of a text, and how a column comes from that text.
type Source struct {
	Edition Edition
	Change  Change
	NoJSON  bool // although the column is Decoded, it is never printed as JSON
}

// Terms returns the alternatives for a filter of the text.
func (s *Sought) Terms(from Source) (anyOf [][]uint64) {
	if s.Steps != 0 && (from.Edition == OnlyWords || s.AnyOrder) {
		return nil
	}
	l := lookup{Sought: s, Source: from}
	if s.Steps&Parsed != 0 {
		l.Change, l.NoJSON = Reprinted, false
		l.orOddEscapes = true
	}
	for _, p := range s.AnyOf {
		for _, p := range l.unprinted(p.before(s.Steps)) {
			more := l.alternatives(p)
			if more == nil || len(anyOf) > mostAlternatives {
				return nil
			}
			anyOf = append(anyOf, more...)
		}
	}
	if l.orOddEscapes {
		anyOf = append(anyOf, []uint64{oddEscapes})
	}
	return anyOf
}

// MayComeFrom reports whether the steps can make a matching string of text.
func (s *Sought) MayComeFrom(text string) bool {
	return matches(new(Hasher).AppendTerms(nil, []byte(text)), s.Terms(Source{Edition: Newest}))
}

func matches(terms []uint64, anyOf [][]uint64) bool {
	isAbsent := func(term uint64) bool { return !slices.Contains(terms, term) }
	hasAll := func(all []uint64) bool { return !slices.ContainsFunc(all, isAbsent) }
	return anyOf == nil || slices.ContainsFunc(anyOf, hasAll)
}

// lookup holds the state of one call of Terms.
type lookup struct {
	*Sought
	Source
	orOddEscapes bool // a text with that mark may match without the terms
}

// mayBePrinted reports whether the string can have escapes that its record lacks.
func (l *lookup) mayBePrinted() bool { return l.Change != Unchanged && !l.NoJSON }

// isPlainText reports whether p fixes a first character with which neither printed JSON nor a number begins.
func (p Pattern) isPlainText() bool {
	hasStart := len(p) > 0 && p[0].Start == Anchored && p[0].Text != ""
	return hasStart && !strings.Contains(`{["+-.0123456789`, p[0].Text[:1])
}

// controlEscape matches the only escapes of datatype.AppendQuoted that change words. Its other two, for a quote and a
// backslash, separate words as those characters do, and it never escapes a character beyond ASCII.
var controlEscape = lazyregexp.New(`\\(?i:[bfnrt]|u00[01][[:xdigit:]])`)

// unprinted returns patterns of which one matches without such escapes: \tea may have the word tea or the word ea.
func (l *lookup) unprinted(p Pattern) []Pattern {
	const mostReadings = 16
	readings := []Pattern{p}
	if !l.mayBePrinted() || p.isPlainText() {
		return readings
	}
	for i, part := range p {
		neighbour := " "
		if part.Start == Bounded {
			neighbour = `\`
		}
		for _, at := range slices.Backward(controlEscape().FindAllStringIndex(neighbour+part.Text, -1)) {
			if len(readings) == mostReadings {
				return []Pattern{p.before(Cut).without(func(r rune) bool { return r == '\\' })}
			}
			for _, reading := range readings {
				reading = slices.Clone(reading)
				text := reading[i].Text
				reading[i].Text = text[:at[0]] + text[at[1]-len(neighbour):] // the backslash stays as a separator
				readings = append(readings, reading)
			}
		}
	}
	return readings
}

// alternatives returns those of one pattern.
func (l *lookup) alternatives(p Pattern) [][]uint64 {
	if l.Change != Unchanged && l.AnyOrder {
		return nil
	}
	text := p.whole()
	var terms []uint64
	var anyOf [][]uint64
	all := Of(text)
	if !l.AnyOrder {
		terms = addressesOf(text)
	}
	hasAddress := len(terms) > 0
	if l.Edition >= WithIDs && !l.AnyOrder {
		for _, uuid := range l.uuids(p) {
			terms = slices.Insert(terms, 0, hashUUID([]byte(uuid)))
			groups := Of(uuid)
			all = slices.DeleteFunc(all, func(word string) bool { return slices.Contains(groups, word) })
		}
		anyOf = l.openID(p)
		if anyOf == nil && len(terms) == 0 {
			anyOf = l.openAddress(p)
			hasAddress = anyOf != nil
		}
	}
	all = slices.DeleteFunc(all, func(word string) bool {
		isOctet := hasAddress && len(word) <= 3 && mayBeNumber(word)
		return isOctet || l.mayInvent(word, p)
	})
	return eachWith(anyOf, append(terms, hashesOf(all)...))
}

// eachWith returns the alternatives that also require the terms.
func eachWith(anyOf [][]uint64, terms []uint64) [][]uint64 {
	if anyOf == nil && len(terms) > 0 {
		anyOf = [][]uint64{nil}
	}
	for i, first := range anyOf {
		anyOf[i] = slices.Concat(first, terms[:min(len(terms), mostTerms-len(first))])
	}
	return anyOf
}

// without returns the weaker pattern that has wildcards in the place of some characters.
func (p Pattern) without(isWildcard func(rune) bool) (weaker Pattern) {
	for _, part := range p {
		for at := strings.IndexFunc(part.Text, isWildcard); at >= 0; at = strings.IndexFunc(part.Text, isWildcard) {
			weaker = append(weaker, Part{part.Text[:at], part.Start, Open})
			part = Part{strings.TrimLeftFunc(part.Text[at:], isWildcard), Open, part.End}
		}
		weaker = append(weaker, part)
	}
	return weaker
}

// allowForEscape is called for a part whose terms an escape at its start could complete.
func (l *lookup) allowForEscape(p Part) {
	if p.Start == Open && l.mayBePrinted() {
		l.orOddEscapes = true
	}
}

func (l *lookup) uuids(p Pattern) (all []string) {
	for _, part := range p {
		for _, uuid := range uuidsOf(part.Text) {
			l.allowForEscape(part)
			all = append(all, uuid)
		}
	}
	return all
}

// openID returns the alternatives for the first long ID of p, if that may be inside a longer word.
func (l *lookup) openID(p Pattern) [][]uint64 {
	for _, part := range p {
		if HasLongID(part.whole()) {
			break
		}
		text := part.Text
		if l.mayBePrinted() && strings.IndexAny(text, "nrtNRT") == 0 && part.Start == Open {
			text = text[1:] // these escapes are too common for a mark
		}
		if id := longID(text); id != "" {
			l.allowForEscape(part)
			return termsOfID(id)
		}
	}
	return nil
}

// openAddress returns the alternatives for the first address of p, whose outer numbers may be longer.
func (l *lookup) openAddress(p Pattern) [][]uint64 {
	for _, part := range p {
		if terms := part.completions(); terms != nil {
			l.allowForEscape(part)
			return slices.Collect(slices.Chunk(terms, 1))
		}
	}
	return nil
}

// mayInvent reports whether a string can have a word of p although its record does not.
func (l *lookup) mayInvent(word string, p Pattern) bool {
	switch word {
	case "true", "false", "null", "nan", "infinity":
		return l.Change != Unchanged
	}
	isAlone := p[0] == Part{word, Anchored, Anchored} // a number that is printed anew has a point
	return l.Change == Reprinted && mayBeNumber(word) && !isAlone && !p.isPlainText()
}

// mayBeNumber reports whether word may be a part of a printed number, as 5e10 is of 1.5e10.
func mayBeNumber(word string) bool {
	rest := strings.Trim(word, "0123456789")
	return rest == "" || rest == "e"
}
