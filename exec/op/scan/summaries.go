package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// summaries builds the statistics that the coordinator requested for the open file.
type summaries struct {
	all     []*summarizer
	active  []*summarizer // those that get the rows of the open file
	decoded []int         // the decoded columns that all read
}

// summarizer builds one summary of a field, or of a time that is computed from fields.
type summarizer struct {
	wanted   *winnowpb.WantedSummary
	builder  *summary.Builder
	inputs   []scantimes.Field
	computed *computedTime // nil: the summary is of the only input
	ofTime   bool          // it is the range of an event time, or of a field that holds one
}

// open creates a summarizer for each requested summary, and for each computed time.
func (m *summaries) open(s *scan) error {
	for _, w := range s.caching.Summaries {
		if isOfFaults(w) {
			continue
		}
		var b *summary.Builder
		if i := int(w.Column); s.isOfRecords(i) {
			b = summary.NewBuilder(bounds.Need(w.Need), s.schema.Field(i).Type, w.Fields...)
		}
		if b == nil {
			return diag.Errorf(diag.Internal, "plan: column %d of the scan of %s has no summary of kind %d", w.Column, s.spec.Table, w.Need)
		}
		if s.caching.ListsHashes {
			b.ListHashes()
		}
		input := scantimes.Field{Column: int(w.Column), Path: w.Fields}
		m.all = append(m.all, &summarizer{wanted: w, builder: b, inputs: []scantimes.Field{input}})
	}
	if err := m.addTimes(s); err != nil {
		return err
	}
	for _, one := range m.all {
		for _, input := range one.inputs {
			if d := s.columns.from[input.Column].decoded; d >= 0 && !slices.Contains(m.decoded, d) {
				m.decoded = append(m.decoded, d)
			}
		}
	}
	return nil
}

// isOfRecords reports whether i is an output column that is either decoded or holds the text of the record.
func (s *scan) isOfRecords(i int) bool {
	if i >= len(s.spec.Columns) {
		return false
	}
	return s.columns.from[i].decoded >= 0 || s.spec.Columns[i].Source == winnowpb.ScanColumn_LINE
}

// begin starts the chosen summaries of f, if the coordinator wants any. It reports whether it has started one.
func (m *summaries) begin(f *winnowpb.FileRange, chosen func(*summarizer) bool) bool {
	m.reset()
	for _, one := range m.all {
		if f.Summarize && chosen(one) && one.computed.begin(f) {
			m.active = append(m.active, one)
		}
	}
	return len(m.active) > 0
}

// filtersValues reports whether the open file gets a Bloom filter of values.
func (m *summaries) filtersValues() bool {
	return slices.ContainsFunc(m.active, func(one *summarizer) bool { return one.wanted.Need == uint32(bounds.Values) })
}

func everySummary(*summarizer) bool { return true }

// keep abandons the summaries of the open file for which goesOn returns false.
func (m *summaries) keep(goesOn func(*summarizer) bool) {
	kept := m.active[:0]
	for _, one := range m.active {
		if goesOn(one) {
			kept = append(kept, one)
		} else {
			one.builder.Reset()
		}
	}
	m.active = kept
}

// add adds the rows [from, to) of the current batch to the summaries.
func (m *summaries) add(s *scan, from, to int) {
	isUnfit := func(input scantimes.Field) bool {
		d := s.columns.from[input.Column].decoded
		return d >= 0 && s.unfiltered.parts[d].isUnfit()
	}
	m.keep(func(one *summarizer) bool {
		if slices.ContainsFunc(one.inputs, isUnfit) { // a query that tests the column must meet those values
			return false
		}
		if one.computed == nil {
			one.builder.Add(s.buffered(one.inputs[0].Column), from, to)
			return true
		}
		inputs := make([]arrow.Array, len(one.inputs))
		for i, input := range one.inputs {
			c := s.buffered(input.Column)
			for _, k := range input.Path {
				c = c.Children[k]
			}
			inputs[i] = c.View(from, to)
		}
		return one.addArrays(inputs)
	})
	for _, d := range m.decoded {
		name := s.columns.names[d]
		hasBad := slices.ContainsFunc(s.unfiltered.parts[d].oddities, colbuf.Oddity.IsBad)
		if hasBad && !slices.Contains(s.file.unreadIn, name) {
			s.file.unreadIn = append(s.file.unreadIn, name)
		}
	}
}

// buffered returns the values in the current batch for an output column that is either decoded or holds the text of the record.
func (s *scan) buffered(column int) *colbuf.Column {
	from := s.columns.from[column]
	switch {
	case from.decoded < 0:
		return s.records.lines
	case from.mapKey >= 0:
		return s.cols.Cols[from.decoded].Children[from.mapKey]
	}
	return s.cols.Cols[from.decoded]
}

// finish returns the summaries of f. All rows of f must have been added.
func (m *summaries) finish(scanID uint32, f *winnowpb.FileRange) (out []*winnowpb.FileSummary) {
	for _, one := range m.active {
		sum := &winnowpb.FileSummary{ScanId: scanID, Path: f.Path, Offset: f.Offset, Of: one.wanted, Data: one.builder.Finish()}
		if one.computed != nil {
			sum.Flaws = one.computed.flaws
		}
		out = append(out, sum)
	}
	m.active = m.active[:0]
	return out
}

// memory returns the bytes that the builders take.
func (m *summaries) memory() (n int64) {
	for _, one := range m.all {
		n += one.builder.Memory()
	}
	return n
}

// reset discards the rows that were added.
func (m *summaries) reset() { m.keep(func(*summarizer) bool { return false }) }

// overfullWarnings tells ANALYZE if f has too many distinct terms for a summary, so that searches go on reading it.
func (s *scan) overfullWarnings(f *openFile) warning.List {
	isOverfull := func(sum *winnowpb.FileSummary) bool {
		return bounds.Need(sum.Of.GetNeed()) != bounds.Range && summary.IsOverfull(sum.Data)
	}
	if !s.caching.GetAnalyze() || !slices.ContainsFunc(f.stats.Summaries, isOverfull) {
		return nil
	}
	w := warning.Statistics.Newf("%s has too many distinct words or values for one block, so searches for them read it: "+
		"write smaller files, or files that a shared index divides into blocks", f.rng.Path)
	return warning.List{w.OnTable(s.spec.Table).InFile(f.rng.Path)}
}

// addFlaws tells the finished summaries of f what is wrong with its records, and with the values of their columns.
func (s *scan) addFlaws(f *openFile, warnings warning.List) {
	for _, sum := range f.stats.Summaries {
		add := func(code warning.Code, column string) {
			sum.Flaws = append(sum.Flaws, &winnowpb.Warning{Code: string(code), Column: column})
		}
		if sum.Of == nil { // the words of a text are there whether or not its records can be decoded
			if len(warnings.WithCode(warning.TrailingBytes)) > 0 {
				add(warning.TrailingBytes, "")
			}
			continue
		}
		sum.Header = f.found.Header
		names := s.summarizedNames(sum.Of)
		for _, w := range warnings {
			if concerns := w.Column == "" || slices.Contains(names, w.Column); concerns && w.AffectsResult() {
				add(w.Code, w.Column)
			}
		}
		for _, name := range names {
			if slices.Contains(f.unreadIn, name) {
				add(warning.BadValues, name)
			}
		}
	}
}

// summarizedNames returns the names of the data columns that a summary is built from.
func (s *scan) summarizedNames(w *winnowpb.WantedSummary) (names []string) {
	at := slices.IndexFunc(s.summaries.all, func(one *summarizer) bool { return one.wanted == w })
	for _, input := range s.summaries.all[at].inputs {
		if d := s.columns.from[input.Column].decoded; d >= 0 {
			names = append(names, s.columns.names[d])
		}
	}
	return names
}
