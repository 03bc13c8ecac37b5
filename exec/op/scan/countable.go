package scan

import (
	"math"
	"slices"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file tells ANALYZE which summaries can replace a scan that counts: those for which its warnings are known.

// RowsColumn is the column of the summary that has only the number of rows. It stands for a scan of no columns.
const RowsColumn = math.MaxUint32

// ConversionNote returns the note for a file whose timestamps have offsets.
func ConversionNote(path string) warning.Warning {
	return warning.ConvertedToUTC.Newf("timestamps with a zone in %s are converted to UTC", path)
}

// markCountable marks the summaries of f, which has caused the given warnings, and adds that of its rows.
func (s *scan) markCountable(f *openFile, warnings warning.List) {
	isReadThrough := len(f.stats.Summaries) > 0
	if !s.caching.GetAnalyze() || !isReadThrough {
		return
	}
	for _, sum := range f.stats.Summaries {
		at := slices.IndexFunc(s.summaries.all, func(one *summarizer) bool { return one.wanted == sum.Of })
		if at >= 0 && s.summaries.all[at].ofTime {
			s.markTime(sum, s.summaries.all[at], f, warnings)
		}
	}
	if s.countsSilently(f, warnings) {
		f.stats.Summaries = append(f.stats.Summaries, &winnowpb.FileSummary{
			ScanId: s.spec.ScanId, Path: f.rng.Path, Offset: f.rng.Offset, Header: f.found.Header, Countable: true,
			Of: &winnowpb.WantedSummary{Column: RowsColumn, Need: uint32(bounds.Range)}, Data: summary.OfRows(f.found.Rows),
		})
	}
}

func (s *scan) markTime(sum *winnowpb.FileSummary, one *summarizer, f *openFile, warnings warning.List) {
	for _, input := range one.inputs {
		if !slices.Contains(f.zoned, s.columns.from[input.Column].decoded) {
			continue
		}
		column := s.spec.Columns[input.Column].Index
		if mayBeOtherField := datatype.IsNested(s.table.Types[column]); mayBeOtherField {
			return
		}
		sum.Converted = true
	}
	// The summary outlives ADD COLUMNS, after which only some of the records may have extra fields.
	mayWarnLater := f.found.ExtraFields > 0
	hasWarned := len(sum.Flaws) > 0 || (one.computed != nil && one.computed.hasWarned)
	sum.Countable = !hasWarned && !mayWarnLater && decodesSilently(f, warnings, s.summarizedNames(sum.Of))
}

// decodesSilently reports whether a scan of only the named columns of f gives no warning but a ConversionNote.
func decodesSilently(f *openFile, warnings warning.List, names []string) bool {
	concerns := func(w warning.Warning) bool {
		mayHideOthers := w.More > 0
		return w.Code != warning.ConvertedToUTC && (w.Column == "" || mayHideOthers || slices.Contains(names, w.Column))
	}
	return f.stats.BadUtf8 == 0 && !slices.ContainsFunc(warnings, concerns)
}

// countsSilently reports whether a scan of no columns of f gives no warning.
func (s *scan) countsSilently(f *openFile, warnings warning.List) bool {
	if looksIntoRecords := !serde.CountsOnly(s.spec.Format, s.spec.Properties, serde.Need{}); looksIntoRecords {
		return decodesSilently(f, warnings, nil)
	}
	return len(f.found.Warnings) == 0 && len(f.found.Misplaced) == 0 && f.found.LongLines == 0 && !f.found.Blank
}
