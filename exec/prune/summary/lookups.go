package summary

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/text/words"
)

// Lookups builds the Lookup for each question of a bounds.Memo once, for all ranges of a scan. Its methods return nil
// if filters cannot exclude anything. The zero value is ready. It is not safe for concurrent use.
type Lookups struct{ built map[question]*Lookup }

// question identifies a Lookup.
type question struct {
	values            arrow.Array
	sought            *words.Sought
	from              words.Source
	ofText, ifRegular bool
}

func (l *Lookups) of(q question, alternatives func() [][]uint64) *Lookup {
	lookup, ok := l.built[q]
	if ok {
		return lookup
	}
	if anyOf := alternatives(); anyOf != nil {
		lookup = NewLookup(anyOf...)
	}
	if l.built == nil {
		l.built = map[question]*Lookup{}
	}
	l.built[q] = lookup
	return lookup
}

func (l *Lookups) ofValues(values arrow.Array) *Lookup {
	if values.Len() == 1 { // a Memo keeps only lists, so single values would pile up
		l = &Lookups{}
	}
	return l.of(question{values: values}, func() [][]uint64 { return slices.Collect(slices.Chunk(hashesOf(values), 1)) })
}

// OfWords returns the Lookup for the filters of a column's words.
func (l *Lookups) OfWords(s *words.Sought) *Lookup { return l.of(question{sought: s}, s.Words) }

// OfText returns the Lookup for the filters of a Text. If ifRegular is set, those with MarkIrregular always match.
func (l *Lookups) OfText(s *words.Sought, from words.Source, ifRegular bool) *Lookup {
	return l.of(question{sought: s, from: from, ofText: true, ifRegular: ifRegular}, func() [][]uint64 {
		anyOf := s.Terms(from)
		if anyOf != nil && ifRegular {
			anyOf = append(anyOf, []uint64{irregular})
		}
		return anyOf
	})
}
