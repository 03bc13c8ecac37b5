package join

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// sourceNumbers has the key numbers of all strings of an array that left batches select their keys from: the dictionary
// of a column, or the right side of an earlier join. The selected strings are then neither copied nor hashed.
type sourceNumbers struct {
	array    arrow.Array
	index    *keyIndex
	selected int     // rows that batches have selected from array
	numbers  []int32 // empty until they pay off
}

// maxSourceRows limits the rows of a source, because each task has its own numbers.
const maxSourceRows = 1 << 16

// findInSource is findKeys for a single key that rec selects from few strings. It returns false for other keys.
func (s *search) findInSource(keys keyPairs, x *keyIndex, rec arrow.Record) bool {
	if len(keys.left) != 1 {
		return false
	}
	source, rows := expr.Selected(rec, keys.left[0])
	if _, isText := source.(*array.String); !isText || source.Len() > maxSourceRows {
		return false
	}
	known := &s.source
	if known.array != source || known.index != x {
		known.release()
		source.Retain()
		known.array, known.index = source, x
	}
	known.selected += len(rows)
	if known.selected < source.Len() {
		return false
	}
	if len(known.numbers) == 0 {
		known.numbers = vec.Sized(known.numbers, source.Len())
		x.find([]arrow.Array{source}, keys.nullSafe, &s.hash, known.numbers)
	}
	s.ids = vec.Sized(s.ids, len(rows))
	ids, numbers := s.ids, known.numbers
	for i, row := range rows {
		ids[i] = numbers[row]
	}
	return true
}

func (n *sourceNumbers) release() {
	if n.array != nil {
		n.array.Release()
	}
	*n = sourceNumbers{numbers: n.numbers[:0]}
}
