package aggregate

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// scatterer divides a column of states among batches. If groups have one row each, about half of their bytes are
// fields with one value throughout, such as counts. The batches, which wait in memory for the next stage, share those.
type scatterer struct {
	from     arrow.Array
	fields   []scatterer // of a struct, or the elements of a list
	constant bool
	shared   arrow.Array // of a constant; nil until it is needed
}

// newScatterer returns a scatterer that borrows a.
func newScatterer(a arrow.Array) scatterer {
	s := scatterer{from: a}
	if a.Len() == 0 || a.NullN() > 0 {
		return s
	}
	switch a := a.(type) {
	case *array.Struct:
		for f := range a.NumField() {
			s.fields = append(s.fields, newScatterer(a.Field(f)))
		}
	case *array.List:
		s.fields = []scatterer{newScatterer(a.ListValues())}
	case *array.Binary:
		s.constant = len(a.ValueBytes()) == 0
	case *array.Int64:
		s.constant = vec.Same(a)
	}
	return s
}

// take is like vec.Take for distinct rows.
func (s *scatterer) take(mem memory.Allocator, rows []int32) arrow.Array {
	n := len(rows)
	switch {
	case s.constant:
		if s.shared == nil || s.shared.Len() < n {
			s.release()
			// Later partitions may be a little larger.
			parts := []arrow.Array{array.NewSlice(s.from, 0, int64(n)), array.NewSlice(s.from, 0, int64(n/8))}
			defer vec.ReleaseAll(parts)
			s.shared = vec.Concat(mem, parts)
		}
		return array.NewSlice(s.shared, 0, int64(n))
	case s.fields == nil:
		return vec.Take(mem, s.from, rows)
	}
	buffers := []*memory.Buffer{nil}
	if lists, ok := s.from.(*array.List); ok {
		offsets, elements := elementsOf(mem, lists, rows)
		defer elements.Release()
		buffers, rows = append(buffers, memory.NewBufferBytes(arrow.GetBytes(offsets))), arrow.GetData[int32](elements.Bytes())
	}
	children := make([]arrow.ArrayData, len(s.fields))
	for f := range s.fields {
		field := s.fields[f].take(mem, rows)
		defer field.Release()
		children[f] = field.Data()
	}
	d := array.NewData(s.from.DataType(), n, buffers, children, 0, 0)
	defer d.Release()
	return array.MakeFromData(d)
}

// elementsOf returns the offsets that some lists have when they are taken, and the indexes of their elements.
func elementsOf(mem memory.Allocator, lists *array.List, rows []int32) (offsets []int32, elements *memory.Buffer) {
	from, offsets := arrow.GetOffsets[int32](lists.Data(), 1), make([]int32, len(rows)+1)
	for k, i := range rows {
		offsets[k+1] = offsets[k] + from[i+1] - from[i]
	}
	elements = memory.NewResizableBuffer(mem)
	elements.Resize(4 * int(offsets[len(rows)]))
	all := arrow.GetData[uint32](elements.Bytes())
	for k, i := range rows {
		inSequence(all[offsets[k]:], int(from[i]), int(from[i+1]-from[i]))
	}
	return offsets, elements
}

func (s *scatterer) release() {
	for f := range s.fields {
		s.fields[f].release()
	}
	if s.shared != nil {
		s.shared.Release()
		s.shared = nil
	}
}
