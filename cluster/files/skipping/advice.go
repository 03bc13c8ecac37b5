package skipping

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file tells people why the shared index does not serve their search, and which form it would serve. A search is
// a condition on the text of records, or one that seeks an ID in a column. Other conditions get no note.

// watchSearch keeps a filter for zones.advice if all its alternatives are searches.
func (s *Scan) watchSearch(cond expr.Expr) {
	if s.index == nil || s.analyze || s.trusted != allStatistics {
		return
	}
	var anyOf []*bounds.Search
	for _, e := range expr.Disjuncts(cond) {
		call, ok := e.(*expr.Call)
		if !ok || !s.isSearch(s.memo.SearchOf(call)) {
			return
		}
		anyOf = append(anyOf, s.memo.SearchOf(call))
	}
	s.watched = append(s.watched, anyOf)
}

func (s *Scan) isSearch(search *bounds.Search) bool {
	if search == nil {
		return false
	}
	c := s.columns[search.Column.Index]
	if c.isRecord() && search.Steps&^words.Cased == 0 {
		return !isBlank(search.AnyOf[0])
	}
	isStored := c.isRecord() || c.source.Source == winnowpb.ScanColumn_DATA
	return isStored && !c.ofTime && slices.ContainsFunc(search.AnyOf[0], looksLikeID)
}

// isBlank reports whether p has only wildcards, and so asks for all records.
func isBlank(p words.Pattern) bool {
	return len(p) > 0 && !slices.ContainsFunc(p, func(part words.Part) bool { return part.Text != "" })
}

func looksLikeID(p words.Part) bool {
	const shortestID = 8
	return words.HasAddress(p.Text) || slices.ContainsFunc(words.Of(p.Text), func(word string) bool {
		return len(word) >= shortestID && strings.ContainsAny(word, "0123456789")
	})
}

// advice returns the note of the scan, at most once, if all ranges are read although the table has an index.
func (z *zones) advice() warning.List {
	s := z.s
	if s.watched == nil || len(z.files) == 0 || slices.Contains(z.excluded, true) {
		return nil
	}
	var text *column
	if at := slices.IndexFunc(s.texts, z.isFirstIndexed); at >= 0 {
		text = s.texts[at]
	} else if !s.indexLacksText() { // the file is new, or the table was never analyzed
		return nil
	}
	var why string
	for _, anyOf := range s.watched {
		why = z.whyUnserved(anyOf, text)
		if why == "" {
			return nil
		}
	}
	s.watched = nil
	note := warning.Statistics.Newf("the index of %s cannot skip files for this search, because %s", s.spec.Table, why)
	return warning.List{note.OnTable(s.spec.Table).AsNote()}
}

func (z *zones) isFirstIndexed(text *column) bool {
	_, ok := z.indexed(text, bounds.Words, 0)
	return ok
}

// indexLacksText reports whether the table has written to the index, but no words for its present definition.
func (s *Scan) indexLacksText() bool {
	own := s.index.OwnKinds()
	return len(own) > 0 && !slices.ContainsFunc(s.texts, func(text *column) bool { return own[text.kind(bounds.Words)] })
}

// whyUnserved returns a reason and a remedy, or "" if the statistics of the first range serve all alternatives. text is
// the kind of its words, or nil.
func (z *zones) whyUnserved(anyOf []*bounds.Search, text *column) string {
	const lacksWords = "it has no words for this definition of the columns; run ANALYZE with $raw on this table or path"
	for _, search := range anyOf {
		c, sought := z.s.columns[search.Column.Index], &search.Sought
		switch {
		case z.columnServes(c, sought):
		case text == nil:
			return lacksWords
		case z.s.textLookup(c, sought, text.edition) != nil:
			if z.s.isSupplemented(c) && !z.has(z.s.supplement, bounds.Words, 0) {
				return lacksWords
			}
		case z.s.textLookup(c, sought, words.Newest) != nil:
			return "an earlier version has indexed them; delete the folder _winnow-index and run ANALYZE again"
		case !sought.MayHaveTerms():
			return "it requires no whole word, UUID or ID of 32 characters; seek whole words with grep -w or " +
				"with search() on $raw, and an address with grep -wF"
		case c.isPlain() && sought.Steps&^words.Numeric == 0:
			name := z.s.spec.DataColumns[c.source.Index].Name
			return "the text may spell the values of " + name + " in other ways; name that column in ANALYZE"
		default:
			return "the text may spell the value in other ways; seek its words with search() on $raw"
		}
	}
	return ""
}

// isPlain reports whether ANALYZE can build the summaries of c, which it cannot for the entry of a map.
func (c *column) isPlain() bool { return !c.isRecord() && len(c.parts) == 0 }

// columnServes reports whether the first range has a summary of c itself for a search.
func (z *zones) columnServes(c *column, sought *words.Sought) bool {
	if c.isRecord() {
		return false
	}
	return z.has(c, bounds.Values, 0) || (z.s.lookups.OfWords(sought) != nil && z.has(c, bounds.Words, 0))
}
