package scan

import (
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// This file decodes the records that a prefilter has let pass.

// decodeCandidates decodes what findCandidates has found in a chunk, and counts the other records as rejected.
func (s *scan) decodeCandidates(c textfile.Chunk) error {
	p, f := s.prefilter, &s.file.skipping
	if p.searches {
		return s.decodeSpans(c)
	}
	headEnd := p.chunk.start(p.head)
	faults, rest := s.faults(), subchunk(c, headEnd, len(c.Data))
	if err := s.decodeSome(subchunk(c, 0, headEnd)); err != nil {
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
	next, together := p.head, s.gatheringDecoder()
	p.gathered = p.gathered[:0]
	before := s.cols.Counts
	for _, r := range p.spans {
		s.cols.Counts.LeftOut += int64(r.from - next)
		next = r.to
		records := subchunk(c, p.chunk.start(r.from), p.chunk.start(r.to))
		if together != nil {
			p.gathered = append(p.gathered, records.Data...)
		} else if err := s.decodeAll(s.unmapped(records)); err != nil {
			return err
		}
	}
	s.cols.Counts.LeftOut += int64(p.chunk.count() - next)
	if len(p.gathered) == 0 {
		return nil
	}
	if s.records != nil {
		s.noteGathered(c.Offset)
	}
	counts, rows := &s.cols.Counts, int64(s.cols.Rows())
	firstCandidate := rows + counts.LeftOut
	err := together.DecodeChunk(p.gathered, s.cols)
	if before.Unread == "" && counts.Unread != "" { // it was numbered as if all skipped records came before it
		record := p.recordOf(int(counts.UnreadAt - firstCandidate))
		counts.UnreadAt = rows + before.LeftOut + int64(record-p.head)
	}
	return err
}

// recordOf returns the number that a candidate has among the records of its chunk.
func (p *prefilter) recordOf(candidate int) (record int) {
	for _, r := range p.spans {
		if record = r.from + candidate; record < r.to {
			break
		}
		candidate -= r.to - r.from
	}
	return record
}

// gatheringDecoder returns the decoder if it can take all candidates at once, or nil. If the scan returns the records
// themselves, each must become a row, as it does with a pattern and no predicate.
func (s *scan) gatheringDecoder() serde.ChunkDecoder {
	keepsAll := s.table.Format.Name == "regex" && len(s.columns.need.Where) == 0 && s.file.rng.Excerpt == nil
	if d, ok := s.decoder.(serde.ChunkDecoder); ok && keepsAll && s.table.Framing.Overlap() >= 0 {
		return d
	}
	return s.chunks
}

// noteGathered stores the offsets and texts of the gathered candidates of the chunk at an offset.
func (s *scan) noteGathered(offset int64) {
	p := s.prefilter
	text := p.gathered
	for _, r := range p.spans {
		for i := r.from; i < r.to; i++ {
			size := p.chunk.start(i+1) - p.chunk.start(i)
			rec, _ := s.table.Framing.Next(text[:size], true)
			s.records.add(offset+int64(p.chunk.start(i)), rec)
			text = text[size:]
		}
	}
}

// isSearch reports whether the scan decodes only copies of the candidates, so that it can map its files.
func (s *scan) isSearch() bool { return s.prefilter != nil && s.prefilter.searches }

// unmapped returns c, or a copy if its bytes may change while a search decodes them.
func (s *scan) unmapped(c textfile.Chunk) textfile.Chunk {
	if p := s.prefilter; p != nil && s.file.mapped != nil {
		p.copied = append(p.copied[:0], c.Data...)
		c.Data = p.copied
	}
	return c
}

// decodeSome is decodeAll for a chunk that may be empty.
func (s *scan) decodeSome(c textfile.Chunk) error {
	if len(c.Data) == 0 {
		return nil
	}
	return s.decodeAll(c)
}

func subchunk(c textfile.Chunk, from, to int) textfile.Chunk {
	return textfile.Chunk{Data: c.Data[from:to], Offset: c.Offset + int64(from)}
}
