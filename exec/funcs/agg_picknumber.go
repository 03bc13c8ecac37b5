package funcs

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// Picker is a State with two arguments that keeps few values of the first, so those need not be copied for all rows.
type Picker interface {
	// UpdateSelected is State.Update if the first argument consists of the given rows of source.
	UpdateSelected(groups []uint32, source arrow.Array, rows []int32, y Vec)
}

// bestByNumberState is bestState for a y that is stored as an integer: an int, a bigint, a date, a decimal or a time.
// It compares numbers instead of sort keys. Its partial states have sort keys all the same, as those of older workers do.
type bestByNumberState struct {
	best    valuePerGroup
	keys    []decimal128.Num // the best y of each group, with all bits inverted if the least is wanted
	invert  uint64           // all bits are set if the least y is wanted
	y       arrow.DataType
	partial arrow.DataType
}

// isOrderedAsInteger reports whether bestByNumberState suits a y of type t.
func isOrderedAsInteger(t arrow.DataType) bool {
	switch t.ID() {
	case arrow.INT32, arrow.DATE32, arrow.INT64, arrow.DECIMAL128:
		return !datatype.CarriesZone(t)
	}
	return false
}

func (s *bestByNumberState) Grow(n int) {
	s.best.grow(n)
	s.keys = grow(s.keys, n)
}

func (s *bestByNumberState) Update(groups []uint32, args []Vec) error {
	s.offerAll(groups, args[1])
	s.best.flush(args[0])
	return nil
}

// UpdateSelected implements Picker.
func (s *bestByNumberState) UpdateSelected(groups []uint32, source arrow.Array, rows []int32, y Vec) {
	s.offerAll(groups, y)
	for k, i := range s.best.idx {
		s.best.idx[k] = rows[i]
	}
	s.best.flush(Vec{Array: source})
}

// offerAll picks the rows of a batch whose y is the best of their group so far.
func (s *bestByNumberState) offerAll(groups []uint32, y Vec) {
	switch {
	case y.NullN() == y.Len():
	case s.y.ID() == arrow.DECIMAL128:
		values := fixedOf[decimal128.Num](y)
		for i, g := range groups {
			if key := s.keyOf(values.at(i)); !values.nulls.at(i) && s.wins(g, key) {
				s.pick(g, i, key)
			}
		}
	case s.y.ID() == arrow.INT64:
		offerIntegers[int64](s, groups, y)
	default:
		offerIntegers[int32](s, groups, y)
	}
}

func offerIntegers[T int32 | int64](s *bestByNumberState, groups []uint32, y Vec) {
	values := fixedOf[T](y)
	for i, g := range groups {
		if key := s.keyOf(decimal128.FromI64(int64(values.at(i)))); !values.nulls.at(i) && s.wins(g, key) {
			s.pick(g, i, key)
		}
	}
}

// keyOf converts a y to its entry in s.keys, and back.
func (s *bestByNumberState) keyOf(y decimal128.Num) decimal128.Num {
	return decimal128.New(y.HighBits()^int64(s.invert), y.LowBits()^s.invert)
}

func (s *bestByNumberState) wins(g uint32, key decimal128.Num) bool {
	return s.keys[g].Less(key) || !s.best.has(g)
}

func (s *bestByNumberState) pick(g uint32, i int, key decimal128.Num) {
	s.keys[g] = key
	s.best.pick(g, i)
}

func (s *bestByNumberState) Merge(groups []uint32, partial arrow.Array) error {
	f := fieldsOf(partial)
	keys, width := bytesOf(f[0]), s.width()
	for i, g := range groups {
		if keys.nulls.at(i) {
			continue
		}
		y, ok := vec.IntegerOfSortKey(keys.at(i), width)
		if !ok {
			return diag.Errorf(diag.Internal, "a partial state of max_by or min_by has a key of %d bytes", len(keys.at(i)))
		}
		if key := s.keyOf(y); s.wins(g, key) {
			s.pick(g, i, key)
		}
	}
	s.best.flush(f[1])
	return nil
}

// width returns the bytes of a y.
func (s *bestByNumberState) width() int { return s.y.(arrow.FixedWidthDataType).Bytes() }

func (s *bestByNumberState) Partial(mem memory.Allocator) (arrow.Array, error) {
	n, width := len(s.keys), s.width()
	null := make([]int8, n)
	for g := range null {
		null[g] = int8(b2i(!s.best.has(uint32(g))))
	}
	keys := vec.StringColumn(mem, datatype.Binary, n, n*(1+width), null, func(offsets []int32, data []byte) {
		offsets[0], data = 0, data[:0]
		for g, key := range s.keys {
			data = vec.AppendIntegerSortKey(data, s.keyOf(key), width)
			offsets[g+1] = int32(len(data))
		}
	})
	return structArray(s.partial, n, keys, s.best.array(mem)), nil
}

func (s *bestByNumberState) Final(mem memory.Allocator) (arrow.Array, error) {
	return s.best.array(mem), nil
}

func (s *bestByNumberState) Size() int64 { return s.best.size() + sizeOf(s.keys) }
