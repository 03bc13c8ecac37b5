package skipping

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file uses and requests the word filter of a file's text. It answers for $raw, and for the columns that
// can only have words of their records. Most files are read as they stand, and their filter serves all tables.

// addText prepares the kinds of word filters of the text, the newest edition first. Each edition has its own kinds, so
// that no version mistakes the filters of another.
func (s *Scan) addText(id scan.Identity) {
	own, ofGrep := id.Text(), id.ForEveryLine().Text()
	for _, edition := range []words.Edition{words.WithIDs, words.OnlyWords} {
		if serde.ReadsVerbatim(s.spec.Format, s.spec.Properties) {
			s.texts = append(s.texts, textColumn("", edition))
		}
		if edition != words.OnlyWords && ofGrep != own {
			shared := textColumn(fmt.Sprintf("%s %s", ofGrep, decoders), edition)
			shared.everyLine = true
			s.texts = append(s.texts, shared)
		}
		s.texts = append(s.texts, textColumn(fmt.Sprintf("%s %s", own, decoders), edition))
	}
}

// textColumn returns the column for the word filters of the given reader, or of all readers for "".
func textColumn(reader string, edition words.Edition) *column {
	name := fmt.Append(nil, reader, " text ", words.UnicodeVersion)
	if edition != words.OnlyWords {
		name = fmt.Append(name, " edition ", edition)
	}
	sums := map[bounds.Need][sha256.Size]byte{bounds.Words: sha256.Sum256(name)}
	return &column{used: bounds.Words, decides: true, sums: sums, edition: edition, verbatim: reader == ""}
}

func (c *column) isRecord() bool { return c.source.Source == winnowpb.ScanColumn_LINE }

// inText returns how the values of c can differ from the text. ok is false if they can have other words.
func (s *Scan) inText(c *column) (_ words.Change, ok bool) {
	if c.used&bounds.Words == 0 {
		return 0, false
	}
	if c.isRecord() {
		return words.Unchanged, true
	}
	change, ok := serde.ChangeOfStrings(s.spec.Format, s.spec.Properties)
	return change, ok && !cutsStrings(c.t)
}

// cutsStrings reports whether t has a string type with a length.
func cutsStrings(t arrow.DataType) bool {
	if nested, ok := t.(arrow.NestedType); ok {
		return slices.ContainsFunc(nested.Fields(), func(f arrow.Field) bool { return cutsStrings(f.Type) })
	}
	return datatype.IsText(t) && !datatype.Equal(t, datatype.String)
}

// textLookup returns what a search of c asks of the filters of the text with an edition, or nil if they cannot tell.
func (s *Scan) textLookup(c *column, sought *words.Sought, edition words.Edition) *summary.Lookup {
	if s.isSupplemented(c) {
		return s.supplementedLookup(sought, edition)
	}
	change, ok := s.inText(c)
	if !ok || (sought.Steps&words.Numeric != 0 && !serde.ReadsPlainIntegers(s.spec.Format, s.spec.Properties)) {
		return nil
	}
	from := words.Source{Edition: edition, Change: change, NoJSON: !serde.MayPrintJSON(s.spec.Format)}
	mayBeOtherFormat := !c.isRecord() && property.DetectsFormat(s.spec.Properties)
	return s.lookups.OfText(sought, from, mayBeOtherFormat)
}

// mostInCache limits the alternatives that are looked up without a shared index. With more, most files would pass
// their Bloom filters by chance.
const mostInCache = 256

// hasWideSearch reports whether a part of cond has more.
func (s *Scan) hasWideSearch(cond expr.Expr) (found bool) {
	expr.Walk(cond, func(e expr.Expr) bool {
		if call, ok := e.(*expr.Call); ok && !found {
			searches := s.memo.SearchesOf(call)
			found = searches != nil && len(searches[0].AnyOf) > mostInCache
		}
		return !found
	})
	return found
}

// withText lets the filter of the text answer for the words of c too, if it can.
func (z *zones) withText(c *column, known *bounds.Column) *bounds.Column {
	if c.used&bounds.Words == 0 || z.onlyRanges {
		known.HasWords = nil
		return known
	}
	inColumn, hasOwn := known.HasWords, !c.isRecord() && datatype.IsText(c.t)
	var asked *words.Sought // the same is sought in one range after the other
	var lookups [words.Newest + 1]*summary.Lookup
	known.HasWords = func(i int, sought *words.Sought) bool {
		if hasOwn && !inColumn(i, sought) {
			return false
		}
		if z.s.isSupplemented(c) && z.supplementMayMatch(i, sought) {
			return true
		}
		if sought != asked {
			asked = sought
			for edition := range words.Newest + 1 {
				lookups[edition] = z.s.textLookup(c, sought, edition)
			}
		}
		return z.textMayMatch(i, lookups[:])
	}
	return known
}

// textMayMatch asks the best filter of the text of file range i. lookups has an entry for each edition.
func (z *zones) textMayMatch(i int, lookups []*summary.Lookup) bool {
	for _, text := range z.s.texts {
		if lookups[text.edition] == nil {
			continue
		}
		if found, ok := z.load(text, bounds.Words, i); ok {
			return found.filter.MayMatch(lookups[text.edition])
		}
	}
	return true
}

// lacksText reports whether the task should build the word filter of file range i. That costs about as much as
// decompressing it, so a search does it only if it is not the first, and not for files that are cheap to search.
func (z *zones) lacksText(i int) bool {
	s, f := z.s, z.files[i]
	learns := s.searches && s.trusted == allStatistics && s.cache != nil && !scan.IsPlainLocal(f) && !s.quota.isUsedUp()
	if f.Pack == 0 || !(s.analyzesText || learns) {
		return false
	}
	lacksSupplement := z.lacksSupplement(i)
	return (!z.hasText(i) || lacksSupplement) && (s.analyzesText || s.searchedBefore())
}

// hasText reports whether file range i has a word filter of any edition.
func (z *zones) hasText(i int) (found bool) {
	for _, text := range z.s.texts {
		if !found || z.s.analyze { // ANALYZE drops the entries that it does not ask for
			found = z.has(text, bounds.Words, i) || found
		}
	}
	return found
}

// textOf returns the column under which a task's word filter of a text is stored. A later edition has all known terms.
func (s *Scan) textOf(sum *winnowpb.FileSummary) *column {
	return s.texts[slices.IndexFunc(s.texts, func(text *column) bool {
		servesItsReaders := (sum.Verbatim || !text.verbatim) && (sum.EveryLine || !text.everyLine)
		return text.edition <= words.Edition(sum.Edition) && servesItsReaders
	})]
}
