package scan

import (
	"io"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
)

// mappedRange is the memory-mapped range of the open file.
type mappedRange struct {
	connectors.Mapping
	start int64 // offset in the file
}

// beginVerbatim is like begin, but for a file whose bytes need no decompression or conversion. Copying such bytes costs more than counting their
// records, so a scan that counts or searches memory-maps the file if the store supports that. Other scans never use a mapping, because their decoders make
// two passes and rely on the bytes not changing in between.
func (s *scan) beginVerbatim(f *openFile, src io.Reader, rng textfile.Range) error {
	store, ok := f.raw.store.(connectors.Mapper)
	onlyCounts := s.records == nil && s.table.TakesMapped(s.columns.need)
	decodesAll := s.listsFaults() || (!onlyCounts && !s.isSearch())
	if !ok || f.rng.FilterText || decodesAll {
		return s.begin(f, src, rng)
	}
	end := min(rng.End, f.rng.Size)
	if !s.memory.Want("mapped", min(end-rng.Offset, mappedResident)) {
		return s.begin(f, src, rng)
	}
	var m connectors.Mapping
	var err error
	s.env.Slot.Without(func() { m, err = store.Map(f.raw.ctx, f.raw.object, rng.Offset, end-rng.Offset) })
	if err != nil {
		f.close()
		return f.located(err)
	}
	if m == nil {
		return s.begin(f, src, rng)
	}
	f.mapped = &mappedRange{m, rng.Offset}
	f.raw.total.Store(0)
	f.raw.seek(end, end)
	rng.First = m.Bytes()
	return s.begin(f, f.raw, rng)
}

// mappedBytes returns the number of memory-mapped bytes of the open file f that the reader has consumed. It returns 0 if f is not mapped.
func (s *scan) mappedBytes(f *openFile) int64 {
	if f.mapped == nil {
		return 0
	}
	return min(s.reader.Offset()-f.mapped.start, int64(len(f.mapped.Bytes())))
}

// mappedChunks is the number of chunks after which a mapped file is checked for changes.
const mappedChunks = 16

// decodeSeveral calls decodeNext up to mappedChunks times. It stops early if the batch is full, the file ends or an error occurs.
func (s *scan) decodeSeveral() (ended, err error) {
	for range mappedChunks {
		ended, err = s.decodeNext()
		if full := s.cols.Rows() >= s.full() || s.cols.Bytes() >= largeBatch; full || ended != nil || err != nil {
			break
		}
	}
	return ended, err
}
