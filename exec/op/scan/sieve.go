package scan

import (
	"bytes"
	"slices"

	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textscan"
	"github.com/winnowdb/winnow/exec/textsearch"
)

// sieve finds the records that a serde.Clue describes.
type sieve struct {
	literals *textsearch.Set
	// escapes may be nil. They are short, so among the literals they would make that search stop too often.
	escapes *textsearch.Set
	lead    []byte // begins every escape; it may be empty
	foreign serde.Foreign
}

// span is a run of whole records in a chunk.
type span struct{ from, to int }

func newSieve(c serde.Clue) *sieve {
	v := &sieve{literals: textsearch.NewSet(c.Literals), foreign: c.Foreign}
	if len(c.Escapes) == 0 {
		return v
	}
	v.escapes = textsearch.NewSet(c.Escapes)
	lead := textsearch.Exact(c.Escapes[0].Text[:1])
	if !slices.ContainsFunc(c.Escapes, func(l textsearch.Literal) bool { return l.Slice(0, 1) != lead }) {
		v.lead = []byte(lead.Text)
	}
	return v
}

// sift appends to spans the records of data[at:] that fit the clue, and returns their size. It gives up once that
// exceeds most.
func (v *sieve) sift(spans []span, framing textfile.Framing, data []byte, at, most int) (_ []span, size int) {
	literal, escape, foreign := -1, -1, -1 // the next of each; len(data): there is none
	if v.foreign == serde.NeverForeign || v.foreign == serde.InvalidForeign && textscan.ValidUTF8(data) {
		foreign = len(data)
	}
	for size <= most {
		if literal < at {
			literal = indexOrEnd(v.literals, data, at)
		}
		if escape < at {
			escape = v.nextEscape(data, at)
		}
		if foreign < at {
			foreign = at + textsearch.ASCIIPrefix(data[at:])
		}
		hit := min(literal, escape, foreign)
		if hit == len(data) {
			break
		}
		r := recordAt(framing, data, at, hit)
		if last := len(spans) - 1; last >= 0 && spans[last].to == r.from {
			spans[last].to = r.to
		} else {
			spans = append(spans, r)
		}
		at, size = r.to, size+r.to-r.from
	}
	return spans, size
}

func (v *sieve) nextEscape(data []byte, at int) int {
	n := bytes.Index(data[at:], v.lead)
	if v.escapes == nil || n < 0 {
		return len(data)
	}
	return indexOrEnd(v.escapes, data, at+n)
}

func indexOrEnd(set *textsearch.Set, data []byte, at int) int {
	if i, _ := set.Index(data, at); i >= 0 {
		return i
	}
	return len(data)
}

// recordAt returns the record that has the byte data[hit]. An earlier record, or that one, begins at data[at].
func recordAt(framing textfile.Framing, data []byte, at, hit int) span {
	from := len(data)
	if _, ok := framing.(textfile.Entries); ok { // only a whole line shows that it begins an entry
		const usualLine = 1 << 10
		lineEnd := hit + bytes.IndexByte(data[hit:min(len(data), hit+usualLine)], '\n') + 1
		from = at + framing.Last(data[at:lineEnd])
	}
	if from > hit {
		from = at + framing.Last(data[at:hit])
	}
	for {
		_, n := framing.Next(data[from:], true)
		if from+n > hit {
			return span{from, from + n}
		}
		from += n
	}
}
