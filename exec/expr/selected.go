package expr

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// selected returns, for a column of a vec.Selection batch, the underlying Arrow array and the indexes of the input's rows in that array. Both results
// are nil if the column has already been copied.
func (in *input) selected(column int) (source arrow.Array, rows []int32) {
	rec, ok := in.batch.(*vec.Selection)
	if !ok || column < 0 || int64(column) >= rec.NumCols() || in.taken[column] != nil {
		return nil, nil
	}
	if source, rows = vec.Selected(rec, column); source != nil && in.parent != nil {
		rows = vec.Pick(rows, in.rows)
	}
	return source, rows
}

// selectedField computes e if it is a field, at any depth, of a struct column whose selected rows have not been copied.
// Only that field is copied then. Otherwise the result is nil.
func (in *input) selectedField(c *funcs.Ctx, e *Call) (arrow.Array, error) {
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
	a, rows := in.selected(col.Index)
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

// selectedDictionary derives a dictionary encoding of n.source from its row selection. n.source must be a column whose selection refers to the same
// underlying rows many times, as happens after a join or with a dictionary-encoded file. Otherwise the result is nil. This encoding needs no hashing and
// avoids copying the column, so it pays off even for a string comparison.
func (in *input) selectedDictionary(n *notes) *dictionary {
	col, ok := n.source.(*Column)
	if !ok || n.cost < funcs.TextCost && !datatype.IsText(col.T) {
		return nil
	}
	if d := in.dictionaries[col]; d != nil {
		return d
	}
	source, rows := in.selected(col.Index)
	if rows == nil {
		return nil
	}
	firsts, codes := repeatedRows(rows, source.Len())
	if codes == nil {
		return nil
	}
	if in.dictionaries == nil {
		in.dictionaries = map[Expr]*dictionary{}
	}
	in.dictionaries[col] = &dictionary{firsts: in.sub(firsts), codes: codes}
	return in.dictionaries[col]
}

// repeatedRows dictionary-encodes rows, a list of indexes into an array of n values. The code of an index is its distance from the smallest index, and
// firsts holds the position in rows at which each code first occurs. An unused code gets position 0, so that only values that occur in some row are
// computed. Both results are nil unless there are at most half as many codes as rows.
func repeatedRows(rows []int32, n int) (firsts, codes []int32) {
	least, most, limit := int32(0), int32(n-1), int32(len(rows)/2)
	if n > len(rows)/16 {
		least, most = rows[len(rows)-1], rows[len(rows)-1]
		for _, row := range rows {
			if least, most = min(least, row), max(most, row); most-least >= limit {
				return nil, nil
			}
		}
	}
	firsts, codes = make([]int32, most-least+1), slices.Clone(rows)
	for i := len(codes) - 1; i >= 0; i-- {
		codes[i] -= least
		firsts[codes[i]] = int32(i)
	}
	return firsts, codes
}
