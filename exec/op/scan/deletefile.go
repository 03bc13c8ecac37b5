package scan

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// deleteKey is the key of a deleteFile in Env.Shared.
type deleteKey struct{ path string }

// deleteFile is the content of a position delete file.
type deleteFile struct {
	byName map[string]*positions // of data files
	bytes  int64
}

// Memory implements sized.
func (d *deleteFile) Memory() int64 { return d.bytes }

// positions is a list of row numbers, stored as differences. Writers sort them, so most take one byte.
type positions struct {
	steps []byte
	last  int64
}

func (l *positions) add(position int64) {
	l.steps = binary.AppendVarint(l.steps, position-l.last)
	l.last = position
}

func (l *positions) all(yield func(int64) bool) {
	for b, position := l.steps, int64(0); len(b) > 0; {
		step, n := binary.Varint(b)
		b, position = b[n:], position+step
		if !yield(position) {
			return
		}
	}
}

const (
	deleteBatch   = 4096 // rows
	entryOverhead = 256  // about the bytes of an empty deleteFile, or of an entry in it
)

// deleteSchema returns the columns of a delete file, with their reserved IDs.
func deleteSchema() *columnar.Schema {
	const path, position = math.MaxInt32 - 101, math.MaxInt32 - 102
	return &columnar.Schema{
		Columns: []columnar.Column{{Name: "file_path", Type: datatype.String}, {Name: "pos", Type: datatype.BigInt}},
		IDs:     []*winnowpb.FieldID{{Id: path}, {Id: position}},
		Mapping: []*winnowpb.MappedName{{Names: []string{"file_path"}, Id: path}, {Names: []string{"pos"}, Id: position}},
	}
}

// wholeRange returns the range of all of a delete file.
func wholeRange(d *winnowpb.DeleteFile) *winnowpb.FileRange {
	listed := &winnowpb.ListedFile{Format: d.Format, Rows: d.Rows, Commit: d.Commit}
	return &winnowpb.FileRange{Path: d.Path, Size: d.Size, Length: d.Size, Listed: listed}
}

// readDeleteFile reads all of a delete file, which may be about many data files.
func (p *columnarScan) readDeleteFile(ctx context.Context, rng *winnowpb.FileRange) (*deleteFile, error) {
	store, err := p.env.Set.Store(rng.Path)
	if err != nil {
		return nil, err
	}
	src := columnar.NewInput(ctx, store, object(rng), p.env.Slot)
	defer p.closeInput(src)
	if whole := p.deleteRequests().take(rng.Path); whole != nil {
		src.Adopt(whole)
	}
	src.RequestTail(rng.Size)
	schema := deleteSchema()
	f, err := p.openListed(ctx, src, rng, schema)
	if err != nil {
		return nil, err
	}
	r, err := f.NewReader(src, schema.Columns, columnar.Options{
		Cast: funcs.CastStored,
		Rows: deleteBatch, Bytes: largeBatch, Piece: farPiece, Mem: p.env.Mem, Memory: p.memory,
	})
	if err != nil {
		return nil, err
	}
	d := &deleteFile{byName: map[string]*positions{}, bytes: entryOverhead + int64(len(rng.Path))}
	for _, g := range f.Groups(0, math.MaxInt64) {
		if err = p.readDeleteGroup(ctx, d, rng.Path, r, g); err != nil {
			break
		}
	}
	return d, errors.Join(err, r.Close())
}

func (p *columnarScan) readDeleteGroup(ctx context.Context, d *deleteFile, path string, r columnar.Reader, g int) error {
	if err := r.Begin(g); err != nil {
		return err
	}
	for n := r.Next(); n > 0; n = r.Next() {
		p.memory.Advance()
		p.env.Slot.Yield()
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err := p.memory.Need("delete file", 2*d.bytes); err != nil { // a list that grows is copied
			return err
		}
		if err := d.addBatch(path, r, p.firstRows(n)); err != nil && !errors.Is(err, columnar.ErrTooLong) {
			return err
		}
	}
	return nil
}

func (d *deleteFile) addBatch(path string, r columnar.Reader, rows []int32) error {
	names, err := r.Values(0, rows)
	if err != nil {
		return err
	}
	defer names.Release()
	numbers, err := r.Values(1, rows)
	if err != nil {
		return err
	}
	defer numbers.Release()
	if names.NullN() > 0 || numbers.NullN() > 0 {
		return columnar.Damaged(path, "a row of the delete file has no file_path or no pos")
	}
	var list *positions
	texts := names.(*array.String)
	for i, position := range numbers.(*array.Int64).Int64Values() {
		if i == 0 || texts.Value(i) != texts.Value(i-1) {
			list = d.listOf(texts.Value(i))
		}
		before := cap(list.steps)
		list.add(position)
		d.bytes += int64(cap(list.steps) - before)
	}
	return nil
}

func (d *deleteFile) listOf(name string) *positions {
	list := d.byName[name]
	if list == nil {
		list = &positions{}
		d.byName[strings.Clone(name)] = list
		d.bytes += entryOverhead + int64(len(name))
	}
	return list
}
