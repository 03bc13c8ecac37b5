package join

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// addElement adds a key to l for the condition that value is an element of list.
func (a analyzer) addElement(l *lookup, list, value expr.Expr) {
	var m expr.Builder
	list = m.Call("array_distinct", list) // a repeated element would find its pairs twice
	if m.Err != nil || l.listSide != 0 || !a.opposite(list, value) || datatype.IsNested(value.Type()) {
		return
	}
	if comparedAsStored(list.Type().(*arrow.ListType).Elem(), value.Type()) {
		sides := a.atMost(list, value)
		l.listSide, l.listKey = a.side(list), len(l.keys.left)
		l.keys = l.keys.with(sides.left, sides.right, false)
	}
}

// unnest replaces columns with columns that have a row for each element of the arrays in columns[at], and returns the
// original row of each. If they would take too much memory, it fails like a bad value, so the lookup is skipped.
func unnest(env *op.Env, columns []arrow.Array, at int) (rows []int32, err error) {
	lists, rowBytes := columns[at].(*array.List), int64(searchBytes)
	for i, c := range columns {
		if i != at {
			rowBytes += vec.ArraySize(c) / int64(max(c.Len(), 1))
		}
	}
	n := lists.ListValues().Len()
	if limit := env.Budget.Limit(); limit > 0 && int64(n)*rowBytes > limit/4 {
		return nil, diag.Errorf(diag.BadValue, "the arrays of a join have too many elements for a lookup")
	}
	rows, elements := make([]int32, 0, n), make([]int32, 0, n)
	for row := range lists.Len() {
		for i, end := lists.ValueOffsets(row); i < end && lists.IsValid(row); i++ {
			rows, elements = append(rows, int32(row)), append(elements, int32(i))
		}
	}
	for i, c := range columns {
		if i == at {
			columns[i] = vec.Take(env.Mem, lists.ListValues(), elements)
		} else {
			columns[i] = vec.Take(env.Mem, c, rows)
		}
		c.Release()
	}
	return rows, nil
}
