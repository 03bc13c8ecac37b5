package expr

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
)

// selected returns the array that a column selects from, and the rows of it that in has. They are nil if the column has been copied.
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

// selectedDictionary returns a dictionary for the source of n if that is a column which selects the same rows many times, as one does after a
// join, or from the dictionary of a file. That needs no hashes and saves copying the column, so it pays even for a comparison of strings.
func (in *input) selectedDictionary(n *notes) *dictionary {
	col, ok := n.source.(*Column)
	if !ok || n.cost < textCost && !datatype.IsText(col.T) {
		return nil
	}
	if d := in.dictionaries[col]; d != nil {
		return d
	}
	source, rows := in.selected(col.Index)
	if rows == nil || vec.Ascends(rows) {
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

// repeatedRows is distinctRows for rows of an array of n values. It returns nil unless they are near each other and at most half of them are
// distinct.
func repeatedRows(rows []int32, n int) (firsts, codes []int32) {
	least, most := int32(0), int32(n-1)
	if n > 8*len(rows) {
		least, most = slices.Min(rows), slices.Max(rows)
	}
	if int(most-least) >= 8*len(rows) {
		return nil, nil
	}
	known := make([]int32, most-least+1) // the code plus one
	firsts, codes = make([]int32, min(len(known), len(rows)/2)), make([]int32, len(rows))
	count := int32(0)
	for i, row := range rows {
		code := known[row-least]
		if code == 0 {
			if int(count) == len(firsts) {
				return nil, nil
			}
			firsts[count] = int32(i)
			count++
			code, known[row-least] = count, count
		}
		codes[i] = code - 1
	}
	return firsts[:count], codes
}
