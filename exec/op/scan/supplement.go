package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// supplementer builds the summary.Supplement of the open file. It has a decoder of its own, so that its columns cause
// neither warnings nor errors. A nil *supplementer builds nothing.
type supplementer struct {
	table   *serde.Table
	guessed bool // as in the Scan
	builder *summary.Supplement
	need    serde.Need
	cols    *colbuf.Columns
	decoder serde.Decoder // nil: the next chunk needs a new one
	forms   int           // of the table, when the decoder was made
	gaveUp  bool          // on the open file, which queries must then read
	largest int           // bytes of the values of a chunk
}

// longestSupplemented limits the bytes of a chunk, since the values of a long record can take many times its size.
const longestSupplemented = 2 << 20

// beginSupplement follows textFilter.begin.
func (s *scan) beginSupplement() {
	w := &s.text
	if !w.on || !s.caching.GetSupplementsText() {
		return
	}
	if w.supplement == nil {
		w.supplement = newSupplementer(s.table, s.spec.Guessed, w.builder)
	}
	if w.lists {
		w.supplement.builder.ListHashes()
	}
	w.supplement.builder.Reset()
	// A file of another format may get the reader that was inferred for an earlier one, so its values depend on which
	// of those files a query reads.
	w.supplement.gaveUp = s.table.Inferred() != nil
	s.reader.ChunkRecords = chunkRecords(slices.Concat(s.cols.Cols, w.supplement.cols.Cols))
}

func newSupplementer(t *serde.Table, guessed bool, text *summary.Text) *supplementer {
	need := serde.Need{Named: true}
	for i, typ := range t.Types {
		if summary.HasTerms(colbuf.NewColumn(typ, memory.DefaultAllocator)) {
			need.Columns = append(need.Columns, i)
		}
	}
	return &supplementer{
		table: t, guessed: guessed, builder: summary.NewSupplement(text), need: need, cols: t.NewColumns(need),
	}
}

// add takes a chunk that was just added to the filter of the text.
func (p *supplementer) add(c textfile.Chunk) {
	if p == nil {
		return
	}
	if isRowOfNulls := c.Long; !p.gaveUp && !isRowOfNulls {
		p.gaveUp = !p.decodes(c)
	}
	p.builder.AddValues(p.cols.Cols)
	p.largest = max(p.largest, p.cols.Bytes())
	p.cols.Truncate(0)
	p.cols.ResetCounts()
}

// decodes decodes c, and reports whether that has given the values which a query would get.
func (p *supplementer) decodes(c textfile.Chunk) bool {
	if len(c.Data) > longestSupplemented {
		return false
	}
	if err := p.decode(c); err != nil { // the query that needs the column reports it
		p.decoder, p.cols = nil, p.table.NewColumns(p.need)
		return false
	}
	return !p.guessed || !p.correctsGuess(c)
}

func (p *supplementer) decode(c textfile.Chunk) (err error) {
	if p.decoder == nil || p.forms != p.table.Forms {
		p.forms = p.table.Forms
		if p.decoder, err = p.table.NewDecoder(p.need); err != nil {
			return err
		}
	}
	if c.Single {
		return p.decoder.Decode(c.Data, p.cols)
	}
	return p.table.DecodeAll(p.decoder, c.Data, p.cols)
}

// correctsGuess reports whether a query that meets the decoded chunk may change the table, and then get other values.
func (p *supplementer) correctsGuess(c textfile.Chunk) bool {
	for i, column := range p.need.Columns {
		if p.cols.BadValues(i) > 0 && !p.table.IsStated(column) {
			return true
		}
	}
	counts := &p.cols.Counts
	return p.table.MayReadBetter(c.Data, counts.Unclosed > 0, counts.StrayQuotes > 0)
}

// appendSummary appends the summary of f, which was read to its end.
func (p *supplementer) appendSummary(
	dst []*winnowpb.FileSummary, scanID uint32, f *winnowpb.FileRange,
) []*winnowpb.FileSummary {
	if p == nil {
		return dst
	}
	if p.gaveUp {
		p.builder.MarkIrregular()
	}
	return append(dst, &winnowpb.FileSummary{
		ScanId: scanID, Path: f.Path, Offset: f.Offset, Data: p.builder.Finish(), Supplement: true,
	})
}

func (p *supplementer) memory() int64 {
	if p == nil {
		return 0
	}
	return p.builder.Memory() + int64(p.largest)
}
