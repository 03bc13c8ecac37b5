package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// shortlist speeds up a scan below ORDER BY with LIMIT. It decodes only the sort key of each record, and the other
// columns only where the key can be among the first. The sort's own bound would not do: logs ascend in time, so every
// record is the newest so far. The records of a large chunk therefore compete with each other.
type shortlist struct {
	need    serde.Need
	decoder serde.ChunkDecoder
	forms   int // Forms of the table when decoder was made
	keys    *colbuf.Columns
	pieces  []piece // of the large chunk, after the current one
	current piece
}

// piece is a part of a large chunk, of the size of a usual one. A batch can end after each.
type piece struct {
	textfile.Chunk
	first, rows int     // its rows in the large chunk
	wanted      []int32 // those of them that can be among the first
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
	allReachSort := every && len(s.spec.Filters) == 0
	checksAllRows := s.mayGainKeys() || s.mayWidenBesides(data)
	paysOff := len(s.columns.need.Columns) >= shortlistColumns && f.Limit() <= shortlistLimit
	needsAllRows := s.spec.Limit > 0 || s.bad.isError() || slices.ContainsFunc(s.filters, expr.MayComplain)
	if !plainKey || needsAllRows || s.env.Plain {
		return
	}
	s.top = topKey{filter: f, column: column, every: every}
	if allReachSort && !checksAllRows && paysOff {
		need := serde.Need{Mem: s.allocator(), Columns: []int{data}, Named: true}
		s.shortlist = &shortlist{need: need}
	}
}

// beginShortlist decides whether the open file is read by the shortlist. Such a file adds no columns to the cache.
func (s *scan) beginShortlist() error {
	f, l := s.file, s.shortlist
	s.reader.ChunkBytes = 0
	if l == nil || s.chunks == nil || f.skip > 0 || f.rng.Excerpt != nil || f.rng.Length < shortlistRange {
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
	f.summarize = s.summaries.begin(f.rng, func(one *summarizer) bool { return int(one.wanted.Column) == s.top.column })
	f.shortlisted, l.pieces = true, nil
	s.reader.ChunkBytes = shortlistChunk
	return nil
}

// nextPiece is nextChunk for a shortlisted file.
func (s *scan) nextPiece() (textfile.Chunk, error) {
	l := s.shortlist
	if len(l.pieces) == 0 {
		c, err := s.nextChunk()
		if l.current = (piece{}); err != nil || c.Single || len(c.Data) == 0 {
			return c, err
		}
		if err := s.findContenders(c); err != nil {
			return c, err
		}
	}
	l.current, l.pieces = l.pieces[0], l.pieces[1:]
	return l.current.Chunk, nil
}

// findContenders finds the records of c that can be among the first. Those whose key is NULL are wanted too, so that
// bad records and bad keys are reported as usual.
func (s *scan) findContenders(c textfile.Chunk) error {
	keys, err := s.decodeKeys(c)
	if err != nil {
		return err
	}
	defer keys.Release()
	wanted := s.top.filter.Contenders(keys)
	for i := range s.shortlist.pieces {
		p := &s.shortlist.pieces[i]
		n, _ := slices.BinarySearch(wanted, int32(p.first+p.rows))
		p.wanted, wanted = wanted[:n], wanted[n:]
	}
	return nil
}

// decodeKeys returns the keys of the records in c, and cuts c into pieces.
func (s *scan) decodeKeys(c textfile.Chunk) (arrow.Array, error) {
	l := s.shortlist
	for at := 0; at < len(c.Data); {
		text := c.Data[at:]
		n := s.table.Framing.Last(text[:min(len(text), shortlistPiece)])
		if n == 0 {
			n = len(text)
		}
		before := l.keys.Rows()
		if err := l.decoder.DecodeChunk(text[:n], l.keys); err != nil {
			return nil, err
		}
		l.pieces = append(l.pieces, piece{Chunk: subchunk(c, at, at+n), first: before, rows: l.keys.Rows() - before})
		at += n
	}
	if s.file.summarize {
		for _, one := range s.summaries.active {
			one.builder.Add(l.keys.Cols[0], 0, l.keys.Rows())
		}
	}
	l.keys.ResetCounts()
	return l.keys.Finish()[0], nil
}

// decodeWanted decodes the wanted rows of p, and counts the others as left out.
func (s *scan) decodeWanted(p piece) error {
	if len(p.wanted) == 0 {
		s.passOver(p.rows)
		return nil
	}
	rowsAreRecords := s.table.Framing.Count(p.Data) == p.rows
	if !rowsAreRecords || 2*len(p.wanted) > p.rows {
		return s.chunks.DecodeChunk(p.Data, s.cols)
	}
	for row, text := int32(p.first), p.Data; len(text) > 0; row++ {
		_, n := s.table.Framing.Next(text, true)
		if _, ok := slices.BinarySearch(p.wanted, row); !ok {
			s.passOver(1)
		} else if err := s.chunks.DecodeChunk(text[:n], s.cols); err != nil {
			return err
		}
		text = text[n:]
	}
	return nil
}

func (s *scan) passOver(records int) {
	s.cols.Counts.LeftOut += int64(records)
	s.file.passedOver += int64(records)
}
