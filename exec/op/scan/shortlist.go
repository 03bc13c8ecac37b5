package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/colbuf"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/serde"
	"github.com/winnowdb/winnow/exec/textfile"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// shortlist speeds up a scan below ORDER BY with LIMIT. It decodes only the sort key of each record, and the other
// columns only where the key can be among the first. The sort's own bound would not do: logs ascend in time, so every
// record is the newest so far. The records of a large chunk therefore compete with each other.
type shortlist struct {
	filter  op.TopKeyFilter
	column  int // among the output columns
	need    serde.Need
	decoder serde.ChunkDecoder
	forms   int // Forms of the table when decoder was made
	keys    *colbuf.Columns
	pieces  []piece
}

// piece is a part of a large chunk that fits into the CPU's cache.
type piece struct {
	text []byte
	rows int
}

const (
	shortlistChunk = 3 << 19
	shortlistPiece = 128 << 10
	// A shortlist pays off from this many columns, up to this limit, and from this size of a stored range.
	shortlistColumns, shortlistLimit, shortlistRange = 4, 1000, 32 << 10
)

// PushTopKey implements op.TopKeyTarget.
func (s *scan) PushTopKey(column int, f op.TopKeyFilter, every bool) {
	data, whole := s.columns.wholeColumn(column)
	plainKey := whole && !datatype.IsNested(s.schema.Field(column).Type)
	allReachSort := every && len(s.spec.Filters) == 0 && s.spec.Limit == 0
	checksAllRows := s.bad.isError() || s.times.column != nil || s.mayGainKeys()
	paysOff := len(s.columns.need.Columns) >= shortlistColumns && f.Limit() <= shortlistLimit
	if plainKey && allReachSort && !checksAllRows && paysOff && !s.env.Plain {
		need := serde.Need{Mem: s.allocator(), Columns: []int{data}, Named: true}
		s.shortlist = &shortlist{filter: f, column: column, need: need}
	}
}

// beginShortlist decides whether the open file is read by the shortlist. Such a file adds no columns to the cache.
func (s *scan) beginShortlist() error {
	f, l := s.file, s.shortlist
	s.reader.ChunkBytes = 0
	if l == nil || s.chunks == nil || f.skip > 0 || f.rng.Length < shortlistRange {
		return nil
	}
	if l.decoder == nil || l.forms != s.forms {
		d, err := s.table.NewDecoder(l.need)
		if err != nil {
			return err
		}
		if l.decoder, _ = d.(serde.ChunkDecoder); l.decoder == nil {
			return nil
		}
		l.forms, l.keys = s.forms, s.table.NewColumns(l.need)
	}
	ofOthers := func(w *winnowpb.WantedSummary) bool { return int(w.Column) != l.column }
	f.summarize = f.rng.Summarize && !slices.ContainsFunc(s.summaries.wanted, ofOthers)
	f.shortlisted = true
	s.reader.ChunkBytes = shortlistChunk
	return nil
}

// decodeShortlist decodes the records of c that can be among the first. It also decodes those whose key is NULL,
// so that bad records and bad keys are reported as usual.
func (s *scan) decodeShortlist(c textfile.Chunk) error {
	keys, err := s.decodeKeys(c.Data)
	if err != nil {
		return err
	}
	defer keys.Release()
	wanted := s.shortlist.filter.Contenders(keys)
	first := 0
	for _, p := range s.shortlist.pieces {
		n, _ := slices.BinarySearch(wanted, int32(first+p.rows))
		if err := s.decodeWanted(p, first, wanted[:n]); err != nil {
			return err
		}
		wanted = wanted[n:]
		first += p.rows
	}
	return nil
}

// decodeKeys returns the keys of the records in text, and cuts text into pieces.
func (s *scan) decodeKeys(text []byte) (arrow.Array, error) {
	l := s.shortlist
	l.pieces = l.pieces[:0]
	for len(text) > 0 {
		n := s.table.Framing.Last(text[:min(len(text), shortlistPiece)])
		if n == 0 {
			n = len(text)
		}
		before := l.keys.Rows()
		if err := l.decoder.DecodeChunk(text[:n], l.keys); err != nil {
			return nil, err
		}
		l.pieces = append(l.pieces, piece{text[:n], l.keys.Rows() - before})
		text = text[n:]
	}
	if s.file.summarize {
		for _, b := range s.summaries.builders {
			b.Add(l.keys.Cols[0], 0, l.keys.Rows())
		}
	}
	l.keys.ResetCounts()
	return l.keys.Finish()[0], nil
}

// decodeWanted decodes the wanted rows of p, whose first row has the given number, and counts the others as left out.
func (s *scan) decodeWanted(p piece, first int, wanted []int32) error {
	if len(wanted) == 0 {
		s.cols.Counts.LeftOut += int64(p.rows)
		return nil
	}
	rowsAreRecords := s.table.Framing.Count(p.text) == p.rows
	if !rowsAreRecords || 2*len(wanted) > p.rows {
		return s.chunks.DecodeChunk(p.text, s.cols)
	}
	for row, text := int32(first), p.text; len(text) > 0; row++ {
		_, n := s.table.Framing.Next(text, true)
		if _, ok := slices.BinarySearch(wanted, row); !ok {
			s.cols.Counts.LeftOut++
		} else if err := s.chunks.DecodeChunk(text[:n], s.cols); err != nil {
			return err
		}
		text = text[n:]
	}
	return nil
}
