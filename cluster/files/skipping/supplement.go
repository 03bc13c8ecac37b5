package skipping

import (
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/text/words"
)

// This file uses and requests the summary.Supplement of a file's text, for the formats that cannot promise that their
// columns have only words of the text. Only ANALYZE builds it, since all columns must be decoded.

// addSupplement prepares the kind of the supplements, if the scan needs any. They hold for one definition of a table.
func (s *Scan) addSupplement(id scan.Identity) {
	_, keepsWords := serde.ChangeOfStrings(s.spec.Format, s.spec.Properties)
	isSearched := func(c *column) bool { return c.used&bounds.Words != 0 && !c.isRecord() }
	if !keepsWords && (s.analyzesText || slices.ContainsFunc(s.columns, isSearched)) {
		s.supplement = textColumn(fmt.Sprintf("supplement %s %s", id.Whole(), decoders), words.Newest)
	}
}

// isSupplemented reports whether the filter of a text answers for c only together with its supplement.
func (s *Scan) isSupplemented(c *column) bool { return s.supplement != nil && !c.isRecord() }

// supplementedLookup is textLookup for such a column. One of the two filters has the terms of a value as it stands.
func (s *Scan) supplementedLookup(sought *words.Sought, edition words.Edition) *summary.Lookup {
	if edition != s.supplement.edition {
		return nil
	}
	return s.lookups.OfText(sought, words.Source{Edition: edition}, false)
}

// supplementMayMatch asks the supplement of file range i. A range without one may have any value.
func (z *zones) supplementMayMatch(i int, sought *words.Sought) bool {
	lookup := z.s.lookups.OfText(sought, words.Source{Edition: z.s.supplement.edition}, true)
	if lookup == nil {
		return true
	}
	found, ok := z.load(z.s.supplement, bounds.Words, i)
	return !ok || found.filter.MayMatch(lookup)
}

func (s *Scan) buildsSupplements() bool { return s.analyzesText && s.supplement != nil }

// lacksSupplement reports whether ANALYZE must read file range i although it has a filter of its text, as one from
// another table. It does not read the files of an earlier edition again.
func (z *zones) lacksSupplement(i int) bool {
	s := z.s
	if !s.buildsSupplements() || z.has(s.supplement, bounds.Words, i) {
		return false
	}
	return slices.ContainsFunc(s.texts, func(text *column) bool {
		return text.edition == s.supplement.edition && z.has(text, bounds.Words, i)
	})
}
