package skipping

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"unicode"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/text/words"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file uses and requests the word filter of a file's text. It answers for $raw, and for the string columns that
// can only have words of their records. Most files are read as they stand, and their filter serves all tables.

// addText prepares the two kinds of word filters of the text.
func (s *Scan) addText(id scan.Identity) {
	ofText := func(what []byte) *column {
		sum := sha256.Sum256(fmt.Append(what, " text ", unicode.Version))
		return &column{used: bounds.Words, decides: true, sums: map[bounds.Need][sha256.Size]byte{bounds.Words: sum}}
	}
	if serde.ReadsVerbatim(s.spec.Format, s.spec.Properties) {
		s.verbatim = ofText(nil)
		s.texts = append(s.texts, s.verbatim)
	}
	s.texts = append(s.texts, ofText(fmt.Appendf(nil, "%s %s", id.Text(), decoders)))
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
	return change, ok && datatype.Equal(c.t, datatype.String)
}

// withText lets the filter of the text answer for the words of c too, if it can.
func (z *zones) withText(c *column, known *bounds.Column) *bounds.Column {
	change, ok := z.s.inText(c)
	if !ok {
		return known
	}
	inColumn := known.HasWords
	mayBeOtherFormat := !c.isRecord() && property.DetectsFormat(z.s.spec.Properties)
	known.HasWords = func(i int, sought []words.Sought) bool {
		if !c.isRecord() && !inColumn(i, sought) {
			return false
		}
		for _, text := range z.s.texts {
			if found, ok := z.load(text, bounds.Words, i); ok {
				return summary.TextMayHave(found.filter, sought, change) || (mayBeOtherFormat && !summary.IsRegular(found.filter))
			}
		}
		return true
	}
	return known
}

// lacksText reports whether the task should build the word filter of file range i. That costs about as much as
// decompressing it, so a search does it only if it is not the first, and not for files that are cheap to search.
func (z *zones) lacksText(i int) bool {
	s, f := z.s, z.files[i]
	learns := s.searches && s.cache != nil && !scan.IsPlainLocal(f) && !s.quota.isUsedUp()
	if f.Pack == 0 || !(s.analyzesText || learns) {
		return false
	}
	if slices.ContainsFunc(s.texts, func(text *column) bool { return z.has(text, bounds.Words, i) }) {
		return false
	}
	return s.analyzesText || s.searchedBefore()
}

// textOf returns the column under which a task's word filter of a text is stored.
func (s *Scan) textOf(sum *winnowpb.FileSummary) *column {
	if sum.Verbatim {
		return s.texts[0]
	}
	return s.texts[len(s.texts)-1]
}
