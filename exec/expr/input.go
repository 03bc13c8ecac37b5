package expr

import (
	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// input is the set of rows for which an expression is evaluated: a batch, or a selection of its rows. Columns are copied for the selected rows only on
// demand, so a branch pays only for the columns that it reads. The values of shared expressions are cached in the input for which they were computed,
// and are reused by its sub-inputs. An expression is therefore computed only for the rows that reach it.
type input struct {
	batch  columns
	n      int
	parent *input  // nil: the whole batch
	sel    []int32 // the rows of parent
	rows   []int32 // the rows of batch; nil: all

	taken         map[int]arrow.Array  // columns already cut to rows
	values        map[Expr]funcs.Vec   // of shared expressions
	dictionaries  map[Expr]*dictionary // by source; nil: its values do not repeat
	distinct      bool                 // the rows are (part of) those of a dictionary
	hasNewEntries bool                 // the rows are (part of) those that an entryMemo lacks
	hasLosses     bool                 // of a whole batch: an implicit cast has failed; see losses.go
}

// columns are the columns of a batch.
type columns interface {
	NumCols() int64
	Column(i int) arrow.Array
}

// columnList implements columns without a schema.
type columnList []arrow.Array

func (l columnList) NumCols() int64           { return int64(len(l)) }
func (l columnList) Column(i int) arrow.Array { return l[i] }

// wholeBatch returns an input that covers all rows of b. The caller releases it.
func wholeBatch(b arrow.Record) *input { return &input{batch: b, n: int(b.NumRows())} }

// sub returns a new input that covers the rows of the receiver listed in sel. The caller must release it.
func (in *input) sub(sel []int32) *input {
	rows := sel
	if in.rows != nil {
		rows = vec.Pick(in.rows, sel)
	}
	return &input{
		batch: in.batch, n: len(sel), parent: in, sel: sel, rows: rows,
		distinct: in.distinct, hasNewEntries: in.hasNewEntries,
	}
}

// whole returns the input that covers the whole batch.
func (in *input) whole() *input {
	for in.parent != nil {
		in = in.parent
	}
	return in
}

func (in *input) releaseColumns() {
	for _, a := range in.taken {
		a.Release()
	}
	in.taken = nil
}

// release frees the copied columns and cached values. The input remains usable.
func (in *input) release() {
	in.releaseColumns()
	for _, v := range in.values {
		v.Release()
	}
	for _, d := range in.dictionaries {
		if d != nil {
			d.firsts.release()
		}
	}
	in.values, in.dictionaries = nil, nil
}

// column returns the values of col for the rows of the input. The caller must release the array.
func (in *input) column(c *funcs.Ctx, col *Column) (arrow.Array, error) {
	if col.Index < 0 || int64(col.Index) >= in.batch.NumCols() {
		return nil, diag.At(col.At, diag.Internal, "column %q has index %d in a batch of %d columns", col.Name, col.Index, in.batch.NumCols())
	}
	if in.parent == nil {
		a := in.batch.Column(col.Index)
		a.Retain()
		return a, nil
	}
	if in.taken[col.Index] == nil {
		source, rows := in.selected(col)
		if source == nil || !arrow.TypeEqual(source.DataType(), col.T) {
			source, rows = in.batch.Column(col.Index), in.rows
		}
		if in.taken == nil {
			in.taken = map[int]arrow.Array{}
		}
		in.taken[col.Index] = vec.Take(c.Mem, source, rows)
	}
	in.taken[col.Index].Retain()
	return in.taken[col.Index], nil
}

// holder returns the nearest input, starting with the receiver and going up through its parents, that has a cached value of e. It returns nil if there
// is none.
func (in *input) holder(e Expr) *input {
	for ; in != nil; in = in.parent {
		if _, ok := in.values[e]; ok {
			break
		}
	}
	return in
}

// known returns the cached value of e for the rows of the input, or false if e has not been computed for them. The caller must release the value.
func (in *input) known(c *funcs.Ctx, e Expr) (funcs.Vec, bool) {
	holder := in.holder(e)
	if holder == nil {
		return funcs.Vec{}, false
	}
	v := holder.values[e]
	if holder != in && !v.Const {
		sel := in.sel
		for p := in.parent; p != holder; p = p.parent {
			sel = vec.Pick(p.sel, sel)
		}
		v = funcs.Vec{Array: vec.Take(c.Mem, v.Array, sel)}
		in.keep(e, v)
	}
	v.Retain()
	return v, true
}

// keep caches v as the value of e and takes ownership of v.
func (in *input) keep(e Expr, v funcs.Vec) {
	if in.values == nil {
		in.values = map[Expr]funcs.Vec{}
	}
	in.values[e] = v
}
