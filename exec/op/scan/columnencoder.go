package scan

import (
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/values/colbuf"
)

// columnEncoder serializes the decoded columns of the open file for the cache.
type columnEncoder struct {
	shared  colbuf.Encoder
	columns []colbuf.Writer // by entry of the column cache
}

// mostDictionaryBytes bounds the dictionaries that a scan of many columns builds at a time.
const mostDictionaryBytes = 32 << 20

// begin starts a file.
func (e *columnEncoder) begin(entries []*diskcache.Writer) {
	if len(e.columns) < len(entries) {
		e.columns = make([]colbuf.Writer, len(entries))
	}
	for i, entry := range entries {
		e.columns[i].Begin(&e.shared, entry)
	}
}

// encodeEach calls write for each decoded column that is being stored, and counts the bytes.
func (s *scan) encodeEach(write func(column int, w *colbuf.Writer)) {
	for i, entry := range s.learning.writers {
		if i < s.cache.records() && entry.Active() {
			before := entry.Offset()
			write(i, &s.learning.encoder.columns[i])
			s.cache.used.Add(entry.Offset() - before)
		}
	}
}

// encodeBlocks stores the rows [from, to) of the batch.
func (s *scan) encodeBlocks(from, to int) {
	var memory int64
	s.encodeEach(func(i int, w *colbuf.Writer) {
		w.Add(s.cols.Cols[i], from, to, s.unfiltered.parts[i].oddities)
		memory += w.Memory()
	})
	if memory > mostDictionaryBytes || !s.memory.Want("dictionaries", memory) {
		s.encodeEach(func(_ int, w *colbuf.Writer) { w.Shrink() })
	}
}
