package scan

import (
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file handles the records at the end of a range that may not be rows, and reports those that were skipped.

// endRecords is called when the reader has reached the end of the range.
func (s *scan) endRecords() error {
	f := s.file
	s.table.CheckFooter(f.rng.Path, s.reader, f.warn)
	s.table.CheckEmptyRows(f.rng.Path, s.reader, s.spec.Guessed, f.warn)
	last := s.reader.Withheld()
	if last.Data == nil {
		return nil
	}
	s.text.add(last, s.table.Framing)
	if skip, err := s.skipsTotals(last); skip || err != nil {
		return f.located(err)
	}
	if !last.Single {
		last.Data, _ = s.table.Framing.Next(last.Data, true)
		last.Single = true
	}
	f.ahead.stopDecoding()
	s.checker.add(last)
	return s.addChunk(last)
}

// blankEnd is the number of bytes of blank lines that may follow the totals of a file.
const blankEnd = 256

// skipsTotals decides about a last record that is labelled as a total. The scan has seen neither all ranges nor all
// columns of the file, so it reads the file again to check the sums. Few files have such a record.
func (s *scan) skipsTotals(last textfile.Chunk) (bool, error) {
	f := s.file
	_, end, size := textRange(f.rng)
	endsFile := f.takesWholeFile() || end >= size
	after := size - last.Offset - int64(len(last.Data))
	if s.exact && (endsFile || after <= blankEnd) {
		raw := &rangeReader{ctx: f.raw.ctx, env: s.env, slot: s.env.Slot, store: f.raw.store, object: f.raw.object}
		defer raw.Close()
		raw.seek(0, f.rng.Size)
		sums, err := s.table.AreTotals(f.rng.Path, raw, last.Offset)
		if err != nil {
			return false, err
		}
		if sums {
			f.warn(warning.SkippedTotal.Newf("the last line of %s has totals and is skipped: "+
				"a table with '%s'='1' does so without a warning", f.rng.Path, property.Footer.Key).Counting(1))
			return true, nil
		}
	}
	if (endsFile || after <= 0) && s.table.IsCalledTotal(last.Data) {
		f.warn(warning.TotalRow.Newf("the last row of %s is labelled as a total but is read as data: "+
			"a table with '%s'='1' skips it, and one with '0' reads it without a warning", f.rng.Path, property.Footer.Key))
	}
	return false, nil
}

// noteLostEscapes warns once that values of the open file have lost an escape character.
func (f *openFile) noteLostEscapes() {
	if !f.lostEscapes {
		f.warn(warning.LostEscapes.Newf(`values of %s lose an escape character that escapes nothing, as in C:\temp: `+
			`'escapeChar'='\0' in the SerDe's properties keeps it`, f.rng.Path))
	}
	f.lostEscapes, f.misread = true, true
}
