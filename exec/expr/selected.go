package expr

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// Locate returns the selection that has e as a column, and its position there, if e is a column of rec or a field that
// rec keeps apart (see vec.Selection.Fields). Otherwise it returns nil.
func Locate(rec arrow.Record, e Expr) (*vec.Selection, int) {
	switch e := e.(type) {
	case *Column:
		if s, ok := rec.(*vec.Selection); ok && e.Index >= 0 && int64(e.Index) < s.NumCols() {
			return s, e.Index
		}
	case *Call:
		of, k := StructField(e)
		if s, i := Locate(rec, of); s != nil && s.Fields(i) != nil {
			return s.Fields(i), k
		}
	}
	return nil, 0
}

// StructField returns the struct that e is a field of, or nil, and the position of that field.
func StructField(e Expr) (of Expr, k int) {
	call, ok := e.(*Call)
	if !ok || call.Name != "getfield" || call.Args[0].Type().ID() != arrow.STRUCT {
		return nil, 0
	}
	name, _ := LiteralText(call.Args[1])
	if k = funcs.FieldIndex(call.Args[0].Type().(*arrow.StructType), name); k < 0 {
		return nil, 0
	}
	return call.Args[0], k
}

// Selected is vec.Selected for a column or a field; see Locate.
func Selected(rec arrow.Record, e Expr) (source arrow.Array, rows []int32) {
	if s, i := Locate(rec, e); s != nil {
		return vec.Selected(s, i)
	}
	return nil, nil
}

// record returns the batch, or nil if it is only a list of columns.
func (in *input) record() arrow.Record {
	rec, _ := in.batch.(arrow.Record)
	return rec
}

// selected is Selected for the rows of the input. Both results are nil if these have already been copied.
func (in *input) selected(e Expr) (source arrow.Array, rows []int32) {
	if col, ok := e.(*Column); ok && in.taken[col.Index] != nil {
		return nil, nil
	}
	source, rows = Selected(in.record(), e)
	return source, in.own(rows)
}

// own returns those of the values for all rows of the batch that belong to the input.
func (in *input) own(all []int32) []int32 {
	if in.parent == nil || all == nil {
		return all
	}
	return vec.Pick(all, in.rows)
}

// keptField returns the values of e if it is a field that the batch keeps apart, and otherwise nil.
func (in *input) keptField(c *funcs.Ctx, e *Call) arrow.Array {
	s, k := Locate(in.record(), e)
	if s == nil {
		return nil
	}
	if in.parent == nil {
		return datatype.Relabel(s.Column(k), e.T)
	}
	source, rows := in.selected(e)
	if source == nil {
		source, rows = s.Column(k), in.rows
	}
	a := vec.Take(c.Mem, source, rows)
	defer a.Release()
	return datatype.Relabel(a, e.T)
}

// selectedField computes e if it is a field, at any depth, of a struct column whose selected rows have not been copied.
// Only that field is copied then. Otherwise the result is nil.
func (in *input) selectedField(c *funcs.Ctx, e *Call) (arrow.Array, error) {
	if a := in.keptField(c, e); a != nil {
		return a, nil
	}
	var steps []*Call
	var base Expr = e
	for call := e; call != nil && call.Name == "getfield" && call.Args[0].Type().ID() == arrow.STRUCT; {
		steps, base = append(steps, call), call.Args[0]
		call, _ = base.(*Call)
	}
	col, ok := base.(*Column)
	if !ok {
		return nil, nil
	}
	const mostUnselected = 64 // for each selected row, since the NULLs of all rows are merged
	a, rows := in.selected(col)
	if a == nil || a.Len() > mostUnselected*len(rows) || !arrow.TypeEqual(a.DataType(), col.T) {
		return nil, nil
	}
	for _, step := range slices.Backward(steps) {
		var err error
		if a, err = step.Kernel(c, []funcs.Vec{{Array: a}}, a.Len()); err != nil {
			return nil, err
		}
		defer a.Release()
	}
	return vec.Take(c.Mem, a, rows), nil
}

// overSource computes a cheap function of selected strings for the whole array that they come from, such as a
// dictionary, which takes less time than copying them. rows has the index in values for each row of the input.
//
// values needs no release. It is nil if e is no such function, and after an error or a warning, whose string may be in no row.
func (in *input) overSource(c *funcs.Ctx, e Expr) (values arrow.Array, rows []int32) {
	n := notesOf(e)
	if n == nil || n.source == nil || n.source == e || n.cost >= funcs.ParseCost || in.n < minDistinctRows {
		return nil, nil
	}
	if in.hasNewEntries { // each string is there once already
		return nil, nil
	}
	source, rows := Selected(in.record(), n.source)
	_, isFixed := e.Type().(arrow.FixedWidthDataType)
	if source == nil || !isFixed || !datatype.IsText(n.source.Type()) || !datatype.Equal(source.DataType(), n.source.Type()) {
		return nil, nil
	}
	last := n.last.Load()
	if last == nil || last.source != source {
		if source.Len() > 2*in.n {
			return nil, nil
		}
		last = &sourceValues{source: source}
		byRow := func(c *funcs.Ctx, in *input) (funcs.Vec, error) { return compute(c, e, in) }
		if all := computeQuietly(c, n, source, byRow); all != nil {
			last.values = vec.ConcatCopy(vec.UninitializedAllocator{}, []arrow.Array{all})
			all.Release()
		}
		n.last.Store(last)
	}
	if last.values == nil {
		return nil, nil
	}
	return last.values, in.own(rows)
}

// sourceValues is a result of overSource for the next batches. source only serves as its key, and is not retained.
// The memory of values belongs to the garbage collector.
type sourceValues struct{ source, values arrow.Array }

// computeQuietly returns the results of compute if n.source has the values of source, or nil after an error or a
// warning. The caller releases them.
func computeQuietly(c *funcs.Ctx, n *notes, source arrow.Array, compute entryFunc) arrow.Array {
	all := &input{batch: columnList{}, n: source.Len(), distinct: true}
	defer all.release()
	if col, ok := n.source.(*Column); ok {
		all.batch = append(make(columnList, col.Index), source)
	} else {
		source.Retain()
		all.keep(n.source, funcs.Vec{Array: source})
	}
	trial, warned := *c, false
	trial.Warn = func(warning.Warning) { warned = true }
	trial.Doubt = trial.Warn
	v, err := compute(&trial, all)
	if err != nil {
		return nil
	}
	if warned || all.hasLosses || v.Const {
		v.Release()
		return nil
	}
	return v.Array
}
