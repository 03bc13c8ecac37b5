package scan

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/exec/textvalue"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/sortby"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file turns a scan's findings about a file into statistics and warnings.

// reportFile adds the statistics and warnings of a file that was read, or whose columns came from the cache.
func (s *scan) reportFile(f *openFile) {
	found, st, path := f.found, f.stats, f.rng.Path
	st.RowsRead, st.BytesDecoded = found.Rows, found.TextBytes
	st.BadRows, st.ExtraFields, st.LongLines = found.BadRows, found.ExtraFields, found.LongLines
	s.times.count(f.rng, st)
	st.Warnings = slices.Concat(found.Warnings, st.Warnings)
	warn := func(format string, args ...any) { st.Warnings = append(st.Warnings, fmt.Sprintf(format, args...)) }
	if found.BadRows > 0 {
		st.Bad = slices.Insert(st.Bad, 0, &winnowpb.BadValues{Table: s.spec.Table, File: path, Count: found.BadRows})
	}
	for i, name := range s.columns.names {
		if f.fractions != nil && f.fractions[i] {
			warn("numbers of %s in %s lose their fractions: declare the column as double or decimal", name, path)
		}
	}
	if f.zoned {
		warn("timestamps with a zone in %s are converted to UTC", path)
	}
	if found.TrailingText {
		warn("text after the JSON value in records of %s is ignored", path)
	}
	if found.Unclosed {
		warn(s.table.Unclosed(), path)
	}
	examined := found.Rows - f.passedOver
	if found.NoDelimiter > 0 && found.NoDelimiter == examined && !found.Named {
		warn("no delimiter found in %d records of %s", found.NoDelimiter, path)
	}
	few := found.FewFields
	if s.table.HasForms() {
		few += found.NoDelimiter
	}
	if few > 0 && (few < examined || found.Named) { // where all have fewer, the table got a column later
		warn("%d of %d records of %s have fewer fields than the table has columns", few, examined, path)
	}
	if found.ExtraFields > 0 && s.table.HasForms() {
		warn("%d of %d records of %s have more fields than the table has columns: their values may be shifted, and their last fields are ignored", found.ExtraFields, examined, path)
	}
	if found.StrayQuotes {
		warn("records of %s have quotes that RFC 4180 does not allow, which are kept as text", path)
	}
	if found.Recoded {
		warn("%s is not UTF-8 and is read as Windows-1252; the option encoding or the property '%s' sets another charset", path, property.Encoding.Key)
	}
	if f.unknownKeys {
		warn("records of %s have keys that the table has no columns for", path)
	}
	if len(found.Unread) > 0 {
		warn("%s", s.unreadRecords(f))
	} else if f.skipping.began && found.BadRows > 0 {
		warn("at least %d records of %s are corrupt", found.BadRows, path)
	}
	if found.Blank {
		warn("%s", serde.BlankLines(path))
	}
	if st.BadUtf8 > 0 {
		st.BadTexts = map[string]int64{path: st.BadUtf8}
	}
	if len(found.Misplaced) > 0 {
		warn("the header of %s has %s: fields are read by position, so declare the columns in the file's order", path, found.Misplaced)
	} else if !found.Odd {
		f.bad = slices.DeleteFunc(f.bad, func(b textvalue.Unread) bool { return len(b.Texts) == 0 })
		sortby.Func(f.bad, func(a, b textvalue.Unread) int {
			return slices.Index(s.columns.names, a.Column) - slices.Index(s.columns.names, b.Column)
		})
		st.Warnings = append(st.Warnings, s.table.Advise(path, f.bad)...)
	}
	s.env.Counters.Add(st)
}

// headerCheck caches the result of checking the most recent header line, since most files have the same header.
type headerCheck struct{ line, result string }

// misplaced describes a column whose position in the header differs from its position in the table, or returns "".
func (h *headerCheck) misplaced(t *serde.Table, line []byte) string {
	if string(line) != h.line {
		h.line, h.result = string(line), t.Misplaced(line)
	}
	return h.result
}

// unreadRecords returns the warning about records that do not match the table's format. It shows the first one.
func (s *scan) unreadRecords(f *openFile) string {
	found := f.found
	place := fmt.Sprintf("line %d", found.UnreadAt+1+int64(s.table.Header))
	if f.rng.Offset > 0 || !s.table.Lines() || found.Undivided {
		place = fmt.Sprintf("record %d", found.UnreadAt+1)
	}
	if f.rng.Offset > 0 {
		place += fmt.Sprintf(" after byte %d", f.rng.Offset)
	}
	what, hint := "are not JSON", ""
	if !s.format.JSON && s.table.Envelope == nil {
		what = "do not match the table's pattern"
		if found.BadRows == found.Rows {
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
func (f *openFile) warn(text string) {
	f.warnings.Lock()
	defer f.warnings.Unlock()
	f.found.Warnings = append(f.found.Warnings, text)
}

// bannerLines is the number of lines that may precede the first entry of a log without a warning.
const bannerLines = 10

// noteStart checks the first chunk of a log file. It warns if the chunk begins with a lot of text that is not a log entry, or if the file contains only
// such text.
func (f *openFile) noteStart(framing textfile.Framing, c textfile.Chunk) {
	entries, ok := framing.(textfile.Entries)
	if ok && !entries.Events && bytes.IndexByte(c.Data, '\n') < 0 && bytes.Count(c.Data, []byte{'\r'}) > 1 {
		f.warn(fmt.Sprintf("the lines of %s end with CR alone, so they are one row: set '%s'='%s'",
			f.rng.Path, property.Detect.Key, property.DetectEvents))
	}
	if !ok || entries.Begins(c.Data) {
		return
	}
	rec, _ := entries.Next(c.Data, true)
	lines := bytes.Count(rec, []byte{'\n'}) + 1
	const hint = "its format may differ from the table's"
	switch {
	case c.Long:
		f.warn(fmt.Sprintf("%s begins with text that is not a log entry and is too long for a row: %s", f.rng.Path, hint))
	case len(bytes.TrimSpace(rec)) == 0:
	case c.Single:
		f.warn(fmt.Sprintf("no log entry begins in %s, so all its text is one row: %s", f.rng.Path, hint))
	case lines > bannerLines:
		f.warn(fmt.Sprintf("no log entry begins in the first %d lines of %s, so they are one row: %s", lines, f.rng.Path, hint))
	}
}

// nulRun is the number of consecutive NUL bytes that mark a block which was never written.
const nulRun = 512

// noteChunk warns once about a block of NUL bytes.
func (f *openFile) noteChunk(c textfile.Chunk) {
	if f.nuls {
		return
	}
	// Each such block covers at least one of these positions.
	for i := nulRun - 1; i < len(c.Data); i += nulRun {
		if c.Data[i] != 0 {
			continue
		}
		around := c.Data[i+1-nulRun : min(len(c.Data), i+nulRun)]
		if at := bytes.Index(around, make([]byte, nulRun)); at >= 0 {
			f.nuls = true
			f.warn(fmt.Sprintf("%s has a block of NUL bytes near byte %d", f.rng.Path, c.Offset+int64(i+1-nulRun+at)))
			return
		}
	}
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
	if c.UnknownKeys > 0 {
		f.unknownKeys, f.partial = true, true
	}
	f.stats.BadUtf8 += c.BadUTF8
	for i, name := range s.columns.names {
		if s.cols.Cols[i].LostFractions() {
			if f.fractions == nil {
				f.fractions = make([]bool, len(s.columns.names))
			}
			f.fractions[i] = true
		}
		f.zoned = f.zoned || s.cols.Cols[i].Zoned()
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
