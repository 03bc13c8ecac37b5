package aggregate

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// keyRows holds the keys of some rows. Strings that a filter, a join or a dictionary has selected are not copied.
type keyRows struct {
	cols []arrow.Array
	rows [][]int32 // the selected rows of each column, or nil for all
}

// evalKeys returns the keys of rec, which the caller releases.
func evalKeys(env *op.Env, common *expr.Common, keys []expr.Expr, rec arrow.Record) (keyRows, error) {
	k := keyRows{cols: make([]arrow.Array, len(keys)), rows: make([][]int32, len(keys))}
	// Selected strings are taken first, because computing another key may copy their columns.
	for c, key := range keys {
		source, rows := expr.Selected(rec, key)
		if _, ok := source.(*array.String); !ok || len(rows) == 0 {
			continue
		}
		source.Retain()
		k.cols[c], k.rows[c] = source, rows
	}
	for c := range keys {
		if k.cols[c] != nil {
			continue
		}
		var err error
		if k.cols[c], k.rows[c], err = common.EvalSelected(env.Funcs, keys[c], rec); err != nil {
			k.release()
			return keyRows{}, err
		}
	}
	return k, nil
}

// add appends a column. Unless k is released, it only borrows it.
func (k *keyRows) add(col arrow.Array, rows []int32) {
	k.cols, k.rows = append(k.cols, col), append(k.rows, rows)
}

func (k keyRows) isSelected() bool {
	return slices.ContainsFunc(k.rows, func(rows []int32) bool { return rows != nil })
}

// othersAreIntegers reports whether all columns but one are integers.
func (k keyRows) othersAreIntegers(except int) bool {
	for c, col := range k.cols {
		if c != except && !arrow.IsInteger(col.DataType().ID()) {
			return false
		}
	}
	return true
}

// commonRows returns the rows that all columns select, or nil if they differ.
func (k keyRows) commonRows() []int32 {
	if slices.ContainsFunc(k.rows, func(rows []int32) bool { return !vec.SameList(rows, k.rows[0]) }) {
		return nil
	}
	return k.rows[0]
}

// pick returns some of the rows, whose columns it borrows from k. Their lists of rows are in buffer.
func (k keyRows) pick(some []int32, buffer *[]int32) keyRows {
	out := keyRows{cols: k.cols, rows: make([][]int32, len(k.rows))}
	*buffer = vec.Sized(*buffer, len(some)*len(k.rows))
	for c, rows := range k.rows {
		if out.rows[c] = some; rows == nil {
			continue
		}
		picked := (*buffer)[c*len(some):][:len(some)]
		for j, i := range some {
			picked[j] = rows[i]
		}
		out.rows[c] = picked
	}
	return out
}

// gather returns the keys as ordinary columns, which the caller releases.
func (k keyRows) gather(mem memory.Allocator) []arrow.Array {
	out := slices.Clone(k.cols)
	for c, rows := range k.rows {
		if rows == nil {
			out[c].Retain()
		} else {
			out[c] = vec.Take(mem, out[c], rows)
		}
	}
	return out
}

// size returns the bytes that the result of gather would have.
func (k keyRows) size() (n int64) {
	for c, rows := range k.rows {
		texts, _ := k.cols[c].(*array.String)
		if rows == nil || texts.NullN() == texts.Len() {
			n += vec.ArraySize(k.cols[c])
			continue
		}
		offsets := texts.ValueOffsets()
		for _, row := range rows {
			n += 4 + int64(offsets[row+1]-offsets[row])
		}
	}
	return n
}

func (k *keyRows) release() {
	vec.ReleaseAll(k.cols)
	*k = keyRows{}
}
