package scan

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file reads the columns that tell which rows are deleted: those of delete files, and the keys of data files.

const deleteBatch = 4096 // rows

// rowSpan is the positions of consecutive rows in a file.
type rowSpan struct{ first, end int64 }

// filePass is what to read of a file: the rows that are both in groups and in rows.
type filePass struct {
	file    columnar.File
	src     columnar.Source
	columns []columnar.Column
	groups  []int
	rows    rowSpan
}

// batchFunc receives the columns of some rows. It does not keep them.
type batchFunc func(columns []arrow.Array, at rowSpan) error

// readDeletes reads some rows of a columnar delete file.
func (p *columnarScan) readDeletes(
	ctx context.Context, file *winnowpb.DeleteFile, schema *columnar.Schema, rows rowSpan, each batchFunc,
) error {
	src, err := p.deleteInput(ctx, file)
	if err != nil {
		return err
	}
	defer p.closeInput(src)
	src.RequestTail(file.Size)
	f, err := p.openListed(ctx, src, wholeRange(file), schema)
	if err != nil {
		return err
	}
	for i, c := range schema.Columns {
		if !slices.Contains(f.Names(), c.Name) {
			return columnar.Damaged(file.Path, "the delete file lacks the column with the field ID %d", schema.IDs[i].Id)
		}
	}
	pass := filePass{file: f, src: src, columns: schema.Columns, groups: f.Groups(0, math.MaxInt64), rows: rows}
	return p.eachBatch(ctx, pass, each)
}

func (p *columnarScan) eachBatch(ctx context.Context, pass filePass, each batchFunc) (err error) {
	r, err := pass.file.NewReader(pass.src, pass.columns, columnar.Options{
		Cast: funcs.CastStored,
		Rows: deleteBatch, Bytes: largeBatch, Piece: farPiece, Mem: p.env.Mem, Memory: p.memory,
		Unfit: func(w warning.Warning) error { return diag.Errorf(diag.BadFile, "%s", w.Text) }, // NULL is another key
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	starts := groupStarts(pass.file)
	for _, g := range pass.groups {
		if starts[g+1] <= pass.rows.first || starts[g] >= pass.rows.end {
			continue
		}
		if err := r.Begin(g); err != nil {
			return err
		}
		for n := r.Next(); n > 0; n = r.Next() {
			end := starts[g+1] - r.Left()
			err := p.passBatch(ctx, pass, r, rowSpan{end - int64(n), end}, each)
			if err != nil && !errors.Is(err, columnar.ErrTooLong) {
				return err
			}
		}
	}
	return nil
}

func (p *columnarScan) passBatch(ctx context.Context, pass filePass, r columnar.Reader, batch rowSpan, each batchFunc) error {
	p.memory.Advance()
	p.env.Slot.Yield()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	at := rowSpan{max(batch.first, pass.rows.first), min(batch.end, pass.rows.end)}
	if at.first >= at.end {
		return nil
	}
	rows := p.firstRows(int(at.end - batch.first))[at.first-batch.first:]
	var columns []arrow.Array
	defer func() { vec.ReleaseAll(columns) }()
	for i := range pass.columns {
		a, err := r.Values(i, rows)
		if err != nil {
			return err
		}
		columns = append(columns, a)
	}
	return each(columns, at)
}

// keySchema returns the columns that equality deletes compare.
func (p *columnarScan) keySchema(deletes *winnowpb.EqualityDeletes) (*columnar.Schema, error) {
	s := &columnar.Schema{IDs: deletes.FieldIds, Mapping: p.spec.NameMapping}
	for _, c := range deletes.Columns {
		t, err := datatype.Parse(c.Type)
		if err != nil {
			return nil, err
		}
		s.Columns = append(s.Columns, columnar.Column{Name: c.Name, Type: t, FromMetadata: true})
	}
	return s, nil
}

// withKeys returns a function that passes its columns on as keys.
func (p *columnarScan) withKeys(each func(*hashtable.Keys, rowSpan) error) batchFunc {
	var keys hashtable.Keys
	return func(columns []arrow.Array, at rowSpan) error {
		var parts []arrow.Array
		for _, c := range columns {
			parts = appendKeyParts(p.env.Mem, parts, c)
		}
		defer vec.ReleaseAll(parts)
		keys.Set(parts, int(at.end-at.first))
		return each(&keys, at)
	}
}

// appendKeyParts appends the arrays by which a is compared. The fields of a NULL struct are NULL, and -0 is not 0. The
// caller releases them.
func appendKeyParts(mem memory.Allocator, parts []arrow.Array, a arrow.Array) []arrow.Array {
	switch a := a.(type) {
	case *array.Struct:
		for i := range a.NumField() {
			field := vec.Field(mem, a, i)
			parts = appendKeyParts(mem, parts, field)
			field.Release()
		}
		return parts
	case *array.Float32:
		parts = append(parts, negativeZeros(mem, a, a.Value))
	case *array.Float64:
		parts = append(parts, negativeZeros(mem, a, a.Value))
	}
	a.Retain()
	return append(parts, a)
}

func negativeZeros[F float32 | float64](mem memory.Allocator, a arrow.Array, value func(int) F) arrow.Array {
	return vec.FixedColumn(mem, datatype.TinyInt, a.Len(), a.Len(), nil, func(flags []byte) {
		clear(flags)
		for i := range a.Len() {
			if a.IsValid(i) && value(i) == 0 && math.Signbit(float64(value(i))) {
				flags[i] = 1
			}
		}
	})
}
