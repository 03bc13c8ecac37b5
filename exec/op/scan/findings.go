package scan

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file turns a scan's findings about a file into statistics and warnings.

// reportFile adds the statistics and warnings of a file that was read, or whose columns came from the cache.
func (s *scan) reportFile(f *openFile) {
	found, st, path := f.found, f.stats, f.rng.Path
	st.RowsRead, st.BytesDecoded = found.Rows, found.TextBytes
	if f.cached != nil { // a scan that ends early cannot tell whether the flawed records are among its rows
		f.found, found = f.cached.found, f.cached.found
		st.BadUtf8 += found.BadBytes
	}
	st.BadRows, st.ExtraFields, st.LongLines = found.BadRows, found.ExtraFields, found.LongLines
	if found.BadRows > 0 {
		st.Bad = slices.Insert(st.Bad, 0, &winnowpb.BadValues{Table: s.spec.Table, File: path, Count: found.BadRows})
	}
	if st.BadUtf8 > 0 {
		st.BadTexts = map[string]int64{path: st.BadUtf8}
	}
	var all warning.List
	warn := func(w warning.Warning) { all.Add(w.OnTable(s.spec.Table).InFile(path)) }
	for _, w := range found.Warnings {
		warn(w.Decode())
	}
	s.warnOfFields(f, warn)
	s.warnOfRecords(f, warn)
	s.warnOfValues(f, warn)
	isKnown := len(all.WithCode(warning.RowAsHeader, warning.HeaderMismatch)) > 0
	if hasNames := len(found.Header.GetNames()) > 0; hasNames && (isKnown || s.spec.Guessed) {
		found.Header = nil
	}
	st.Headers = op.AppendHeader(nil, found.Header, s.spec, path)
	st.Warn(all...)
	st.Warn(s.overfullWarnings(f)...)
	s.addFlaws(f, all)
	s.markCountable(f, all)
	s.finishCheck(f, all)
	s.refused = cmp.Or(s.refused, s.bad.refusal(all))
	s.env.Counters.Add(st)
}

// warnOfFields warns of records that do not have a field for each column.
func (s *scan) warnOfFields(f *openFile, warn warning.Func) {
	found, path := f.found, f.rng.Path
	examined := found.Rows - f.passedOver
	undivided := found.StartsFile && found.NoDelimiter > 0 && found.NoDelimiter == examined
	if undivided && !found.Named && !found.LoneValues {
		warn(warning.WrongDelimiter.Newf("no delimiter found in %d records of %s", found.NoDelimiter, path))
	}
	few := found.FewFields + found.NoDelimiter - found.BlankRecords    // blank lines have their own warning
	if few > 0 && (few < examined-found.BlankRecords || found.Named) { // where all have fewer, the table got a column later
		const text = "%d of %d records of %s have fewer fields than the table has columns"
		warn(warning.FewFields.Newf(text, few, examined, path).Counting(few))
	}
	usual := property.UsualFields.Get(s.spec.Properties)
	switch allHaveMore := found.ExtraFields >= examined; { // op.HeaderWarning tells whether such a file is shifted
	case found.ExtraFields == 0, allHaveMore && !s.table.HasForms() && usual == 0: // the table declares only the first fields
	case usual > 0:
		const text = "%d of %d records of %s have more than the usual %d fields: " +
			"their values may be shifted, and continue in further columns as far as the table has any"
		warn(warning.ExtraFields.Newf(text, found.ExtraFields, examined, path, usual).Counting(found.ExtraFields))
	case allHaveMore && s.table.HasNumberedColumns():
		warn(warning.UnknownColumns.Newf("records of %s end with fields that the table has no columns for", path))
	default:
		const text = "%d of %d records of %s have more fields than the table has columns: " +
			"their values may be shifted, and their last fields are ignored"
		warn(warning.ExtraFields.Newf(text, found.ExtraFields, examined, path).Counting(found.ExtraFields))
	}
	if f.unknownKeys {
		warn(s.unknownKeysWarning(f))
	}
	if len(found.Misplaced) > 0 {
		warn(serde.MisplacedColumn(path, string(found.Misplaced)))
	}
}

// warnOfRecords warns of records that do not have the table's format.
func (s *scan) warnOfRecords(f *openFile, warn warning.Func) {
	found, path := f.found, f.rng.Path
	if found.TrailingText {
		warn(warning.TrailingText.Newf("text after the JSON value in records of %s is ignored", path))
	}
	if found.Unclosed {
		warn(warning.UnclosedQuote.Newf(s.table.Unclosed(found.KeepsUnclosed), path))
	}
	if found.StrayQuotes {
		warn(warning.QuotesKept.Newf("records of %s have quotes that RFC 4180 does not allow, which are kept as text", path))
	}
	if found.Recoded {
		const text = "%s is not UTF-8 and is read as Windows-1252; " +
			"the option encoding or the property '%s' sets another charset"
		warn(warning.GuessedEncoding.Newf(text, path, property.Encoding.Key))
	}
	switch n := found.BadRows; {
	case len(found.Unread) > 0:
		warn(warning.CorruptRows.New(s.unreadRecords(f)).Counting(n))
	case n > 0 && f.skipping.began:
		warn(warning.CorruptRows.Newf("at least %d records of %s are corrupt", n, path).Counting(n))
	case n > 0:
		warn((&winnowpb.BadValues{File: path, Count: n}).Warning())
	}
	if found.Blank || found.BlankRecords > 0 {
		warn(serde.BlankLines(path).Counting(found.BlankRecords))
	}
}

// warnOfValues warns of values that were not read as they stand in the file.
func (s *scan) warnOfValues(f *openFile, warn warning.Func) {
	path := f.rng.Path
	for i, lost := range f.losses {
		switch name := s.columns.names[i]; lost {
		case warning.LossyCast:
			const text = "values of %s in %s are too long or too large for its type and are changed: declare a wider type"
			warn(warning.LossyCast.Newf(text, name, path).OfColumn(name))
		case warning.TruncatedDates:
			const text = "dates of %s in %s are followed by text, which is ignored"
			warn(warning.TruncatedDates.Newf(text, name, path).OfColumn(name))
		case warning.LostFractions:
			const text = "numbers of %s in %s lose their fractions: declare the column as double or decimal"
			warn(warning.LostFractions.Newf(text, name, path).OfColumn(name))
		}
	}
	if len(f.zoned) > 0 {
		warn(ConversionNote(path))
	}
	slices.SortFunc(f.bad, func(a, b textvalue.Unread) int {
		return slices.Index(s.columns.names, a.Column) - slices.Index(s.columns.names, b.Column)
	})
	causeKnown := len(f.found.Misplaced) > 0 || f.found.Odd // advice about the values would mislead
	var withExamples []textvalue.Unread
	for _, b := range f.bad {
		if causeKnown || len(b.Texts) == 0 {
			warn((&winnowpb.BadValues{Column: b.Column, File: path, Count: b.Count}).Warning())
		} else {
			withExamples = append(withExamples, b)
		}
	}
	for _, w := range s.table.Advise(path, withExamples) {
		warn(w)
	}
}

// headerCheck caches the result of checking the most recent header line, since most files have the same header.
type headerCheck struct {
	line, misplaced string
	skipped         *winnowpb.Header
}

// of returns the results for a line.
func (h *headerCheck) of(t *serde.Table, line []byte) headerCheck {
	if len(line) == 0 {
		return headerCheck{}
	}
	if string(line) != h.line {
		*h = headerCheck{string(line), t.Misplaced(line), t.SkippedHeader(line)}
	}
	return *h
}

// unreadRecords returns the warning about records that do not match the table's format. It shows the first one.
func (s *scan) unreadRecords(f *openFile) string {
	found := f.found
	place := fmt.Sprintf("line %d", found.UnreadAt+1+int64(s.table.Header))
	if f.rng.Offset > 0 || !s.table.Lines() || found.Undivided {
		place = fmt.Sprintf("record %d", found.UnreadAt+1)
	}
	if start, _, _ := textRange(f.rng); start > 0 {
		place += fmt.Sprintf(" after byte %d", start)
	}
	what, hint := "are not JSON", ""
	if !s.table.Format.JSON && s.table.Envelope == nil {
		what = "do not match the table's pattern"
		if serde.ReadsObjects(s.spec.Properties) {
			what = "have broken JSON or " + what
		} else if found.BadRows == found.Rows {
			hint = ": in a statement, write each backslash of the pattern twice"
		}
	}
	count, where := fmt.Sprint(found.BadRows), f.rng.Path
	if f.rng.Length < f.rng.Size && !found.Undivided && f.rng.Excerpt == nil {
		where = "a part of " + where
	}
	if f.skipping.began {
		count = "at least " + count
	}
	return fmt.Sprintf("%s of %d records of %s %s, such as %s, %q%s",
		count, found.Rows, where, what, place, found.Unread, hint)
}

// warn adds a warning about the file as a whole.
func (f *openFile) warn(w warning.Warning) {
	f.warnings.Lock()
	defer f.warnings.Unlock()
	f.found.Warnings = append(f.found.Warnings, winnowpb.EncodeWarning(w))
}

// noteBlanks counts the blank records of a chunk in which n records have no delimiter.
func (s *scan) noteBlanks(c textfile.Chunk, n int64) {
	found, blanks := s.file.found, int64(0)
	if c.Single || !(textfile.Ignored{Blank: true}).NoneIn(s.table.Framing, c.Data) {
		for b, more := c.Data, true; more; more = len(b) > 0 {
			rec, size := b, len(b)
			if !c.Single {
				rec, size = s.table.Framing.Next(b, true)
			}
			if s.table.IsFinalNewline(b) { // a row, as in Hadoop, but no fault of the file
				found.NoDelimiter--
				n--
			} else if s.table.IsBlankLine(rec) {
				blanks++
			}
			b = b[size:]
		}
	}
	found.BlankRecords += min(blanks, n)
}

// flushCounts moves the decoder's counts of bad rows and values to the findings of the open file.
func (s *scan) flushCounts() {
	f := s.file
	if f == nil {
		return
	}
	c, found := &s.cols.Counts, f.found
	found.BadRows += c.BadRows
	found.ExtraFields += c.ExtraFields
	found.LongLines += c.LongLines
	found.NoDelimiter += c.NoDelimiter
	found.FewFields += c.FewFields
	found.TrailingText = found.TrailingText || c.TrailingText > 0
	found.Unclosed = found.Unclosed || c.Unclosed > 0
	found.StrayQuotes, found.Recoded = found.StrayQuotes || c.StrayQuotes > 0, found.Recoded || c.Recoded > 0
	found.Recoded = s.records.takeRecoded() || found.Recoded
	if c.UnknownKeys > 0 {
		f.unknownKeys, f.partial = true, true
	}
	f.stats.BadUtf8 += c.BadUTF8
	for i, name := range s.columns.names {
		if cut := s.cols.Cols[i].Truncated(); cut != nil {
			if f.losses == nil {
				f.losses = make([]warning.Code, len(s.columns.names))
			}
			f.losses[i] = cut.Loss()
		}
		if s.cols.Cols[i].Zoned() && !slices.Contains(f.zoned, i) {
			f.zoned = append(f.zoned, i)
		}
		if n := s.cols.BadValues(i); n > 0 {
			f.noteBad(name, i, s.cols)
			f.stats.BadValues += n
			f.stats.Bad = append(f.stats.Bad, &winnowpb.BadValues{Table: s.spec.Table, Column: name, File: f.rng.Path, Count: n})
		}
	}
	s.cols.ResetCounts()
}

// noteBad counts the strings in column i that became NULL, and stores the first few as examples.
func (f *openFile) noteBad(name string, i int, cols *colbuf.Columns) {
	at := slices.IndexFunc(f.bad, func(b textvalue.Unread) bool { return b.Column == name })
	if at < 0 {
		at = len(f.bad)
		f.bad = append(f.bad, textvalue.Unread{Column: name})
	}
	bad := &f.bad[at]
	bad.Count += cols.BadValues(i)
	typ, texts := cols.Unread(i)
	if bad.Type == nil {
		bad.Type = typ
	}
	for _, text := range texts {
		if typ == bad.Type && len(bad.Texts) < colbuf.MostUnread && !slices.Contains(bad.Texts, text) {
			bad.Texts = append(bad.Texts, text)
		}
	}
}
