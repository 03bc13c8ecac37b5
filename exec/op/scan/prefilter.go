package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/sortby"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// prefilter spares the decoder the records whose bytes show that they cannot meet the scan's conditions. The others
// are called candidates.
//
// Faults in skipped records go unnoticed. So that a table which does not fit its files still gets its warnings, the
// head of each file range is decoded, and so is every chunk with a fault among its candidates.
type prefilter struct {
	conditions []expr.Expr
	// searches is set if the conditions test the text of records and not their columns, as in grep. Faults in other
	// records then do not matter, and no cache would help.
	searches bool
	percent  int // of a chunk's bytes that may be candidates; with more, decoding all of it is faster

	sieves []*sieve // the one that has let least pass comes first
	forms  int      // Forms of the table when they were made
	stale  int      // chunks until the sieves are compared again
	pause  int      // chunks until the next attempt
	misses int      // attempts in a row that have not paid

	skips    bool   // only the candidates of the current chunk are decoded
	head     int    // its leading bytes that are decoded in any case
	spans    []span // its candidates after them
	gathered []byte
	saved    colbuf.SavedCounts
}

// fileSkipping is what a prefilter knows about a file range.
type fileSkipping struct {
	began   bool // its head had no fault, and records were skipped
	refused bool // all its records are decoded
}

const (
	mostClues     = 8
	headBytes     = 8 << 10
	compareEvery  = 128 // chunks
	mostDoublings = 6   // of the pause
)

// newPrefilter returns nil if the scan must decode every record.
func (s *scan) newPrefilter(conditions []expr.Expr) *prefilter {
	countsAll := s.bad.isError() || !settings.Cache.Get(s.env.Task.GetSession().GetSettings())
	if len(conditions) == 0 || countsAll || s.env.Plain || s.mayGainKeys() {
		return nil
	}
	p := &prefilter{conditions: conditions, searches: !s.spec.Guessed && !s.testsData()}
	if s.makeSieves(p); len(p.sieves) == 0 {
		return nil
	}
	isDelimited := s.format.Name == "delimited" || s.format.Name == "csv"
	switch {
	case p.searches:
		p.percent = 100
	case isDelimited && s.records == nil && !slices.ContainsFunc(s.table.Types, datatype.IsNested):
		p.percent = 8
	default:
		p.percent = 40
	}
	return p
}

// mayGainKeys reports whether a key in any record may add a column or a field to the result.
func (s *scan) mayGainKeys() bool {
	if !s.spec.Guessed || !s.table.HasKeys() {
		return false
	}
	for i, column := range s.columns.need.Columns {
		if hasWholeStruct(s.table.Types[column], s.columns.need.Fields[i]) {
			return true
		}
	}
	return readsAllColumns(s.spec)
}

// hasWholeStruct reports whether the given fields of a type, as in serde.Need, include all of some struct.
func hasWholeStruct(t arrow.DataType, fields []string) bool {
	switch t := t.(type) {
	case *arrow.MapType:
		return hasWholeStruct(t.ItemType(), nil)
	case *arrow.ListType:
		return hasWholeStruct(t.Elem(), nil)
	case *arrow.StructType:
		return len(fields) == 0 || slices.ContainsFunc(t.Fields(), func(f arrow.Field) bool {
			below, wanted := colbuf.FieldsBelow(fields, f.Name)
			return wanted && hasWholeStruct(f.Type, below)
		})
	}
	return false
}

// testsData reports whether a condition of the scan reads a column of the files other than the declared time column.
func (s *scan) testsData() bool {
	tests := len(s.columns.need.Where) > 0
	for _, f := range s.filters {
		expr.Walk(f, func(e expr.Expr) bool {
			if col, ok := e.(*expr.Column); ok {
				c := s.spec.Columns[col.Index]
				tests = tests || c.Source == winnowpb.ScanColumn_DATA && !s.times.mustSee(int(c.Index))
			}
			return true
		})
	}
	return tests
}

func (s *scan) makeSieves(p *prefilter) {
	clues := s.cluesOfAll(p.conditions)
	sortby.StableFunc(clues, longerFirst)
	p.sieves, p.forms, p.stale = nil, s.table.Forms, 0
	for _, c := range clues[:min(len(clues), mostClues)] {
		p.sieves = append(p.sieves, newSieve(c))
	}
}

// MayDeferCaching reports whether a scan may leave it to a second query to cache the columns and statistics of f.
func MayDeferCaching(spec *winnowpb.Scan, f *winnowpb.FileRange) bool {
	scheme := connectors.Scheme(f.Path)
	return IsPlainLocal(f) || len(spec.Filters) > 0 && (scheme == "" || scheme == "file")
}

// isSkipping reports whether the prefilter has lately paid in the open file.
func (s *scan) isSkipping() bool { return s.file.skipping.began && s.prefilter.misses < mostDoublings }

// maySkip reports whether records of the open file's next chunk may be skipped.
func (s *scan) maySkip(c textfile.Chunk) bool {
	f := s.file
	if c.Single || s.prefilter.searches {
		return !c.Single
	}
	if s.learning.on {
		isFirstLook := !s.caching.Again && !s.caching.Analyze && f.skip == 0
		if !isFirstLook || !MayDeferCaching(s.spec, f.rng) {
			return false
		}
	}
	return !f.skipping.refused && f.found.TextBytes+int64(len(c.Data)) >= tinyFile
}

// findCandidates decides whether only some records of a chunk are decoded. If so, the open file is not cached.
func (s *scan) findCandidates(c textfile.Chunk) {
	p := s.prefilter
	if p == nil {
		return
	}
	if p.forms != s.table.Forms {
		s.makeSieves(p)
	}
	if p.skips = false; len(p.sieves) == 0 || !s.maySkip(c) {
		return
	}
	if p.head = 0; !p.searches && !s.file.skipping.began {
		p.head = recordAt(s.table.Framing, c.Data, 0, min(headBytes, len(c.Data)-1)).to
	}
	p.skips = p.sift(s.table.Framing, c.Data)
	switch {
	case !s.learning.on:
	case p.skips:
		s.settle()
		s.endLearning()
	default: // one lucky chunk must not waste what is cached by then
		s.file.skipping.refused = true
	}
}

// sift finds the candidates in data, and reports whether they are few enough.
func (p *prefilter) sift(framing textfile.Framing, data []byte) bool {
	if p.pause > 0 {
		p.pause--
		return false
	}
	most, size := len(data)*p.percent/100, 0
	if p.stale--; p.stale < 0 && len(p.sieves) > 1 {
		p.compareSieves(framing, data, most)
	}
	if p.spans, size = p.sieves[0].sift(p.spans[:0], framing, data, p.head, most); size > most {
		p.backOff()
	}
	return size <= most
}

// compareSieves moves the sieve to the front that lets least of data pass, if that is at most the given size.
func (p *prefilter) compareSieves(framing textfile.Framing, data []byte, most int) {
	p.stale = compareEvery
	for i, v := range p.sieves {
		var size int
		if p.spans, size = v.sift(p.spans[:0], framing, data, 0, most); size <= most {
			p.sieves[0], p.sieves[i] = v, p.sieves[0]
			most = size - 1
		}
	}
}

// backOff lets more chunks go by after each attempt that has not paid.
func (p *prefilter) backOff() {
	p.pause, p.stale = 1<<min(p.misses, mostDoublings)-1, 0
	p.misses++
}

// decodeCandidates decodes what findCandidates has found in a chunk, and counts the other records as rejected.
func (s *scan) decodeCandidates(c textfile.Chunk) error {
	p, f := s.prefilter, &s.file.skipping
	if p.searches {
		return s.decodeSpans(c)
	}
	faults, rest := s.faults(), subchunk(c, span{p.head, len(c.Data)})
	if err := s.decodeSome(subchunk(c, span{0, p.head})); err != nil {
		return err
	}
	if f.refused = s.faults() > faults; f.refused {
		return s.decodeSome(rest)
	}
	rows, counts := s.cols.Rows(), s.cols.Counts
	p.saved.Save(s.cols)
	if err := s.decodeSpans(c); err != nil || s.faults() == faults {
		f.began, p.misses = true, 0
		return err
	}
	p.saved.Restore(s.cols, nil)
	s.cols.Truncate(rows)
	s.cols.Counts = counts
	s.records.truncate(rows)
	p.backOff()
	return s.decodeSome(rest)
}

// faults returns a number that grows with each record that does not have the table's format.
func (s *scan) faults() int64 {
	c := &s.cols.Counts
	return c.BadRows + c.ExtraFields + c.TrailingText + c.NoDelimiter + c.FewFields + c.Unclosed + c.StrayQuotes
}

// decodeSpans decodes the candidates of c. A chunk decoder gets them all at once.
func (s *scan) decodeSpans(c textfile.Chunk) error {
	p := s.prefilter
	at := p.head
	p.gathered = p.gathered[:0]
	for _, r := range p.spans {
		s.leaveOut(c.Data[at:r.from])
		if at = r.to; s.chunks != nil {
			p.gathered = append(p.gathered, c.Data[r.from:r.to]...)
		} else if err := s.decodeAll(subchunk(c, r)); err != nil {
			return err
		}
	}
	s.leaveOut(c.Data[at:])
	return s.decodeSome(textfile.Chunk{Data: p.gathered})
}

// decodeSome is decodeAll for a chunk that may be empty.
func (s *scan) decodeSome(c textfile.Chunk) error {
	if len(c.Data) == 0 {
		return nil
	}
	return s.decodeAll(c)
}

func (s *scan) leaveOut(records []byte) {
	if len(records) > 0 {
		s.cols.Counts.LeftOut += int64(s.table.Framing.Count(records))
	}
}

func subchunk(c textfile.Chunk, r span) textfile.Chunk {
	return textfile.Chunk{Data: c.Data[r.from:r.to], Offset: c.Offset + int64(r.from)}
}
