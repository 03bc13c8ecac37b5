package concat

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/text/logtime"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// digest stands for a multiset of rows: their values and their raw records.
type digest struct {
	count int64
	hash  uint64
}

func (d digest) plus(e digest) digest { return digest{d.count + e.count, d.hash + e.hash} }

// reader computes digests with the scan that queries use.
type reader struct {
	env     op.Env
	node    *winnowpb.Node
	newScan NewScan
	key     []byte

	// searchFrom is the first column in which a time counts amid other text. Usually that is the raw record.
	searchFrom int
	// hasOffsets says that the last column has the offsets of the records, and is no part of a digest.
	hasOffsets bool
}

func newReader(env *op.Env, of *winnowpb.Scan, newScan NewScan) *reader {
	spec := &winnowpb.Scan{
		ScanId: of.ScanId + 1, Format: of.Format, Table: of.Table, DataColumns: of.DataColumns,
		Properties: map[string]string{},
	}
	for key, value := range of.Properties {
		spec.Properties[strings.ToLower(key)] = value
	}
	// Bad records are copied like any others, but damage must not be passed over.
	for _, key := range []string{property.Strict.Key, property.BadRows.Key, property.OnBadFile.Key} {
		delete(spec.Properties, key)
	}
	node := &winnowpb.Node{Op: &winnowpb.Node_Scan{Scan: spec}, Schema: slices.Clone(of.DataColumns)}
	for i := range of.DataColumns {
		spec.Columns = append(spec.Columns, &winnowpb.ScanColumn{Index: uint32(i)})
	}
	if serde.Columnar(of.Format) == nil {
		spec.Columns = append(spec.Columns, &winnowpb.ScanColumn{Source: winnowpb.ScanColumn_LINE})
		node.Schema = append(node.Schema, &winnowpb.Field{Name: "$raw", Type: "string"})
	}
	r := &reader{env: *env, node: node, newScan: newScan}
	if !strings.Contains(spec.Properties[property.EventTime.Key], "regex") {
		r.searchFrom = len(of.DataColumns)
	}
	r.env.Cache, r.env.Slots = nil, nil
	return r
}

// addOffsets makes the positions in digestOf those of a text, as in winnowpb.Scan.ForDelete.
func (r *reader) addOffsets() {
	spec := r.node.GetScan()
	spec.Columns = append(spec.Columns, &winnowpb.ScanColumn{Source: winnowpb.ScanColumn_BLOCK_OFFSET})
	r.node.Schema = append(r.node.Schema, &winnowpb.Field{Name: "$offset", Type: "bigint"})
	r.hasOffsets = true
}

// digest reads o. It adds the times in its rows to found, unless that is nil.
func (r *reader) digest(
	ctx context.Context, store connectors.Store, o connectors.Object, found yearless,
) (digest, error) {
	return r.digestOf(ctx, store, o, found, func(int64) bool { return true })
}

// digestOf is like digest for the rows whose positions are wanted. It asks for each row, in the order of the file.
func (r *reader) digestOf(
	ctx context.Context, store connectors.Store, o connectors.Object, found yearless, wanted func(position int64) bool,
) (d digest, _ error) {
	whole := &winnowpb.FileRange{
		Path: o.Path, Size: o.Size, Length: o.Size, Etag: o.ETag, ModTimeUnixNanos: o.ModTime.UnixNano(),
	}
	split := &winnowpb.Split{ScanId: r.node.GetScan().ScanId, Files: []*winnowpb.FileRange{whole}}
	env := r.env
	env.Set = &connectors.Set{Stores: map[string]connectors.Store{connectors.Scheme(o.Path): store}}
	env.Task = &winnowpb.Task{Session: env.Task.GetSession(), Splits: []*winnowpb.Split{split}}
	env.Counters = op.NewCounters() // the warnings about values are for queries
	rows, err := r.newScan(&env, r.node)
	if err != nil {
		return d, err
	}
	position := int64(-1)
	err = op.Drain(ctx, rows, func(rec arrow.Record) error {
		columns := rec.Columns()
		var offsets []int64
		if last := len(columns) - 1; r.hasOffsets {
			columns, offsets = columns[:last], columns[last].(*array.Int64).Int64Values()
		}
		for i := range int(rec.NumRows()) {
			if position++; offsets != nil {
				position = offsets[i]
			}
			if wanted(position) {
				d = d.plus(digest{1, r.hash(columns, i, found)})
			}
		}
		return nil
	})
	return d, errors.Join(err, rows.Close())
}

func (r *reader) hash(columns []arrow.Array, row int, found yearless) uint64 {
	r.key = r.key[:0]
	for i, column := range columns {
		r.key = vec.AppendKey(r.key, column, row)
		if texts, ok := column.(*array.String); ok && found != nil && texts.IsValid(row) {
			text := r.key[len(r.key)-len(texts.Value(row)):] // the key ends with the bytes of the value
			if i >= r.searchFrom {
				from, to := logtime.Find(text)
				text = text[from:to]
			}
			found.add(text)
		}
	}
	return xxh3.Hash(r.key)
}

// oneFile is a store for a scan, which only calls OpenRange. open reads the file from an offset.
type oneFile struct {
	connectors.Store
	open func(off int64) (io.Reader, error)
}

func storeOf(file []byte) oneFile {
	return oneFile{open: func(off int64) (io.Reader, error) { return bytes.NewReader(file[off:]), nil }}
}

// OpenRange implements connectors.Store.
func (s oneFile) OpenRange(_ context.Context, _ connectors.Object, off, n int64) (io.ReadCloser, error) {
	r, err := s.open(off)
	return io.NopCloser(io.LimitReader(r, n)), err
}
