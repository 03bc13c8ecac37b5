package estimator

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Bounds of the sample of one file.
const (
	leastFetched = 16 << 10
	mostFetched  = 128 << 10 // holds a block of zstd
	wantedText   = 32 << 10  // decompression ends with the block that reaches this size
	mostText     = 1 << 20
	leastRecords = 400
	mostRecords  = 4096
)

// head is the start of a text file.
type head struct {
	table      *catalog.Table
	tableBytes int64 // the assumed text of the scan, with which the sample grows
	file       connectors.Object
	raw        []byte // as stored
	err        error  // why the file gives no sample

	format      *serde.Table // adapted to the file
	records     []byte       // whole ones, with their ends
	rows        int
	rowsPerByte float64 // for the bytes as stored
}

// fetch returns the first bytes of the file, from the cache or with one request.
func (h *head) fetch(ctx context.Context, stores *connectors.Set, disk *diskcache.Cache) ([]byte, error) {
	o := h.file
	n := min(o.Size, mostFetched)
	if !textfile.HasCompressedName(o.Path) {
		n = min(n, leastFetched*(1+h.tableBytes/largeText))
	}
	store, err := stores.Store(o.Path)
	if err != nil {
		return nil, err
	}
	if _, isRemote := store.(connectors.Pager); !isRemote || !property.Cache.Get(h.table.Properties()) {
		disk = nil
	}
	sum := sha256.Sum256(fmt.Appendln(nil, "head", n, o.Path, o.Size, o.ETag, o.ModTime.UnixNano()))
	key := diskcache.Key{Table: h.table.FullName(), Kind: diskcache.Columns, Sum: sum}
	entry := disk.Entry(key)
	defer entry.Close()
	if entry.Has(diskcache.Member{}) {
		if raw, err := entry.Blocks(diskcache.Member{}).Next(); err == nil { // damage is a miss
			return bytes.Clone(raw), nil
		}
	}
	r, raw := connectors.ReadInSteps(ctx, store, o, n), make([]byte, n)
	defer r.Close()
	if _, err := io.ReadFull(r, raw); err != nil {
		return nil, err
	}
	if disk != nil {
		w := disk.Update(key)
		w.Begin(diskcache.Member{})
		w.Block(raw)
		w.End()
		w.Commit()
	}
	return raw, nil
}

// trickle is a reader that returns small pieces, so that a decompressor takes little more than it uses.
type trickle struct{ *bytes.Reader }

// Read implements io.Reader.
func (t trickle) Read(p []byte) (int, error) { return t.Reader.Read(p[:min(len(p), 512)]) }

// decompress returns the start of the text, and the number of stored bytes that it came from.
func (h *head) decompress(files *textfile.Opener) (text []byte, stored int, _ error) {
	raw := trickle{bytes.NewReader(h.raw)}
	in, err := files.Decompress(h.file.Path, raw, warning.Discard)
	if err != nil {
		return nil, 0, err
	}
	defer in.Close()
	if in.Compression == "" {
		return h.raw, len(h.raw), nil
	}
	out := bytes.NewBuffer(make([]byte, 0, 2*wantedText))
	_, err = io.CopyN(out, in, wantedText)
	stored = len(h.raw) - raw.Len()
	if err == nil {
		raw.Reset(nil)
		_, err = io.CopyN(out, in, mostText)
	}
	if wasCut := raw.Len() == 0 && errors.As(err, new(*textfile.DamagedError)); err == io.EOF || wasCut {
		err = nil
	}
	return out.Bytes(), stored, err
}

// findRecords divides the fetched bytes into records, and measures their size.
func (h *head) findRecords(files *textfile.Opener) error {
	text, stored, err := h.decompress(files)
	if err != nil {
		return err
	}
	format, err := serde.Lookup(h.table.Format.Reader())
	if err != nil {
		return err
	}
	spec := serde.Spec{Props: h.table.Properties()}
	for _, c := range h.table.Columns {
		spec.Columns = append(spec.Columns, serde.Column{Name: c.Name, Type: c.Type})
	}
	if h.format, err = format.Open(spec); err != nil {
		return err
	}
	in, err := h.format.OpenInput(textfile.UncompressedName(h.file.Path), bytes.NewReader(text), warning.Discard)
	if err != nil {
		return err
	}
	defer in.Close()
	if !in.Verbatim {
		if text, err = io.ReadAll(io.LimitReader(in, mostText)); len(text) == 0 { // a cut document ends in an error
			return err
		}
	}
	h.format.DateBy(h.file.Path, h.file.ModTime)
	reader := textfile.NewReader(h.format.Framing, h.format.MaxLine) // ignoring a blank line would end the chunk
	reader.ChunkRecords = int(min(leastRecords+h.tableBytes/wantedText, mostRecords))
	reader.Reset(bytes.NewReader(nil), textfile.Range{First: text, End: int64(len(text)), Header: h.format.Header})
	chunk, err := reader.Next()
	if err != nil || chunk.Single {
		return err
	}
	h.records, h.rows = chunk.Data, h.format.Framing.Count(chunk.Data)
	h.rowsPerByte = float64(h.rows) / float64(len(h.records)) * float64(len(text)) / float64(stored)
	return nil
}

// eachRecord calls f with each record, until it fails.
func (h *head) eachRecord(f func([]byte) error) (err error) {
	for rest := h.records; len(rest) > 0 && err == nil; {
		record, n := h.format.Framing.Next(rest, true)
		rest = rest[n:]
		err = f(record)
	}
	return err
}

// column returns the value of c for each record.
func (h *head) column(c logical.ScanColumn) (arrow.Array, error) {
	if c.Source == logical.Line {
		lines := colbuf.NewColumn(datatype.String, memory.DefaultAllocator)
		err := h.eachRecord(func(record []byte) error {
			lines.AppendBytes(record)
			return nil
		})
		return lines.Finish(), err
	}
	if c.Source != logical.Data {
		return nil, errors.ErrUnsupported
	}
	need := serde.Need{Columns: []int{c.Index}, Fields: [][]string{c.Path}, Entries: []bool{c.Entry}, Named: true}
	decoder, err := h.format.NewDecoder(need)
	if err != nil {
		return nil, err
	}
	out := h.format.NewColumns(need)
	if chunks, ok := decoder.(serde.ChunkDecoder); ok {
		err = chunks.DecodeChunk(h.records, out)
	} else {
		err = h.eachRecord(func(record []byte) error { return decoder.Decode(record, out) })
	}
	if err != nil {
		return nil, err
	}
	values := out.Finish()[0]
	if c.Entry {
		return values.(*array.Struct).Field(0), nil
	}
	return values, nil
}
