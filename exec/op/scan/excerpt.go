package scan

import (
	"bytes"
	"context"
	"io"
	"math"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// OpenFormat returns the format that a scan uses to read its text files, for callers that create excerpts of them. It returns nil for columnar files.
func OpenFormat(scan *winnowpb.Scan) (*serde.Table, error) {
	if serde.Columnar(scan.Format) != nil {
		return nil, nil
	}
	format, err := serde.Lookup(scan.Format)
	if err != nil {
		return nil, err
	}
	spec, err := serdeSpec(scan, datatype.Parse)
	if err != nil {
		return nil, err
	}
	return format.Open(spec)
}

// openExcerpt opens an excerpt, which is a file range that carries its own text and so is not read from the store. An excerpt also includes a copy of
// the beginning of the file. That copy is read first, because its header may define the fields, but its records are dropped.
func (s *scan) openExcerpt(ctx context.Context, f *openFile) error {
	e, name := f.rng.Excerpt, textfile.UncompressedName(f.rng.Path) // the text is not compressed any more
	start, err := s.table.OpenInput(name, bytes.NewReader(e.Start), warning.Discard)
	if err == nil {
		f.dropped, err = io.Copy(io.Discard, start) // a format may change its length
		start.Close()
	}
	if err != nil {
		return f.located(err)
	}
	ctx, f.stop = context.WithCancel(ctx)
	size := int64(len(e.Records))
	f.raw = &rangeReader{ctx: ctx, env: s.env, slot: s.env.Slot, store: textStore{text: e.Records}, object: connectors.Object{Size: size}}
	f.raw.seek(0, size)
	if f.input, err = s.table.OpenInput(name, io.MultiReader(bytes.NewReader(e.Start), f.raw), f.warn); err != nil {
		f.close()
		return f.located(err)
	}
	records := textfile.Range{End: math.MaxInt64}
	if f.rng.Offset == 0 || len(e.Start) > 0 {
		records.Header = s.table.Header
	}
	return s.begin(f, f.input, records)
}

// ofExcerpt removes from c the records that come from the copy of the file's beginning (see openExcerpt), and converts the chunk's offset to an offset
// in the file. It returns false if nothing remains. A record that starts in the copy and continues into the excerpt is kept whole, so its offset is less
// than that of the excerpt.
func (f *openFile) ofExcerpt(c textfile.Chunk, framing textfile.Framing) (textfile.Chunk, bool) {
	for c.Offset < f.dropped {
		rec, n := c.Data, len(c.Data)
		if !c.Single {
			rec, n = framing.Next(c.Data, true)
		}
		if c.Offset+int64(len(rec)) > f.dropped {
			break
		}
		if c.Data, c.Offset = c.Data[n:], c.Offset+int64(n); len(c.Data) == 0 {
			return c, false
		}
	}
	c.Offset += f.rng.Offset - f.dropped
	return c, true
}

// textStore is a read-only store with one object.
type textStore struct {
	connectors.Store
	text []byte
}

// OpenRange implements connectors.Store.
func (t textStore) OpenRange(_ context.Context, _ connectors.Object, off, n int64) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(t.text[off : off+n])), nil
}
