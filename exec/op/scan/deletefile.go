package scan

import (
	"context"
	"encoding/binary"
	"math"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// deleteKey is the key of positionDeletes in Env.Shared. One file can hold many deletion vectors.
type deleteKey struct {
	path   string
	offset int64
}

func deleteKeyOf(file *winnowpb.DeleteFile) deleteKey { return deleteKey{file.Path, file.VectorOffset} }

// deleteFile is the content of a position delete file.
type deleteFile struct {
	byName map[string]*positions // of data files
	bytes  int64
}

// Memory implements sized.
func (d *deleteFile) Memory() int64 { return d.bytes }

// mark implements positionDeletes.
func (d *deleteFile) mark(name string, rows *deletedRows) {
	if list := d.byName[name]; list != nil {
		for position := range list.all {
			rows.add(position)
		}
	}
}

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

// entryOverhead is about the bytes of an empty deleteFile, or of an entry in it.
const entryOverhead = 256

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
func (p *columnarScan) readDeleteFile(ctx context.Context, file *winnowpb.DeleteFile) (*deleteFile, error) {
	d := &deleteFile{byName: map[string]*positions{}, bytes: entryOverhead + int64(len(file.Path))}
	err := p.readDeletes(ctx, file, deleteSchema(), rowSpan{0, file.Rows}, func(columns []arrow.Array, _ rowSpan) error {
		if err := p.memory.Need("delete file", 2*d.bytes); err != nil { // a list that grows is copied
			return err
		}
		return d.addBatch(file.Path, columns[0], columns[1])
	})
	return d, err
}

func (d *deleteFile) addBatch(path string, names, numbers arrow.Array) error {
	if names.NullN() > 0 || numbers.NullN() > 0 {
		return columnar.Damaged(path, "a row of the delete file has no file_path or no pos")
	}
	var list *positions
	texts := names.(*array.String)
	for i, position := range numbers.(*array.Int64).Int64Values() {
		if position < 0 {
			return columnar.Damaged(path, "the delete file has the position %d", position)
		}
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
