package concat

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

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

// digest stands for a multiset of rows: their values, their raw records, and the years that the file gives to times.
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

	// These are about the file that was read last.
	file     logtime.File
	yearless map[int64]int64 // from the hours of times without a year to what file makes of them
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
	r := &reader{env: *env, node: node, newScan: newScan, yearless: map[int64]int64{}}
	r.env.Cache, r.env.Slots = nil, nil
	return r
}

func (r *reader) digest(ctx context.Context, store connectors.Store, o connectors.Object) (digest, error) {
	return r.digestAs(ctx, store, o, o.Path)
}

// digestAs reads o, which is going to have the path final.
func (r *reader) digestAs(
	ctx context.Context, store connectors.Store, o connectors.Object, final string,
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
	r.file = logtime.FileOf([]byte(final), o.ModTime.Unix())
	clear(r.yearless)
	err = op.Drain(ctx, rows, func(rec arrow.Record) error {
		columns := rec.Columns()
		for i := range int(rec.NumRows()) {
			d = d.plus(digest{1, r.hash(columns, i)})
		}
		return nil
	})
	return d, errors.Join(err, rows.Close())
}

func (r *reader) hash(columns []arrow.Array, row int) uint64 {
	r.key = r.key[:0]
	var dates int64
	for _, column := range columns {
		r.key = vec.AppendKey(r.key, column, row)
		if texts, ok := column.(*array.String); ok && texts.IsValid(row) {
			dates += r.date(r.key[len(r.key)-len(texts.Value(row)):]) // the key ends with the bytes of the value
		}
	}
	return xxh3.Hash(r.key) + uint64(dates)
}

// date returns the hour of a time without a year in text, or 0. Any text counts, since other tables may read the file.
func (r *reader) date(text []byte) int64 {
	from, to := logtime.Find(text)
	stamp, ok := logtime.Parse(text[from:to])
	if !ok || !stamp.NoYear {
		return 0
	}
	hour := stamp.Sec - stamp.Sec%3600
	if _, known := r.yearless[hour]; !known {
		r.yearless[hour], _ = r.file.Date(hour)
	}
	return r.yearless[hour]
}

// changesYears reports whether times of the last file would have other years in a file at path.
func (r *reader) changesYears(path string, modified time.Time) bool {
	file := logtime.FileOf([]byte(path), modified.Unix())
	for hour, was := range r.yearless {
		if is, _ := file.Date(hour); is != was {
			return true
		}
	}
	return false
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
