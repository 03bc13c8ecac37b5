package parquet

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"github.com/apache/arrow/go/v15/parquet"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Bounds implements columnar.File.
func (f *File) Bounds(g int, c columnar.Column, cast columnar.Cast) columnar.Bounds {
	out := columnar.Bounds{Rows: f.GroupRows(g), Nulls: -1}
	n := f.find(c.Name)
	if n == nil || n.isVoid() {
		out.Nulls = out.Rows
		return out
	}
	if n.kind != leafNode || f.newTypes[n.leaf] {
		return out
	}
	m := f.chunkMeta(g, n.leaf)
	_, change := readAs(n.col, c.Type, f.calendar())
	if change == nil || m.nulls == out.Rows { // a conversion can add NULLs
		out.Nulls = m.nulls
	}
	lo, hi := m.min, m.max
	if lo == nil && hi == nil && ordered(n.col.PhysicalType()) && !isUnsigned(n.col) {
		lo, hi = m.oldMin, m.oldMax
	}
	if len(lo) == 0 || len(hi) == 0 || n.col.PhysicalType() == parquet.Types.Int96 || !ordered(n.col.PhysicalType()) && !datatype.IsText(c.Type) {
		return out
	}
	if out.Min = f.bound(n, c.Type, lo, cast); !datatype.IsFloating(c.Type) {
		out.Max = f.bound(n, c.Type, hi, cast)
		// Old times can change their order with the calendar, which lacks some Julian leap days.
		reordered := f.calendar().julianTimes && int8(lo[len(lo)-1]) < 0 && columnar.IsTimestamp(c.Type)
		out.Exact = change == nil && ordered(n.col.PhysicalType()) && !reordered && !m.inexact
	}
	return out
}

// Distinct implements columnar.File. The number is reported only if it is small compared with the rows of each row
// group, because the row groups then probably contain the same values.
func (f *File) Distinct(c columnar.Column) (distinct int64) {
	n := f.find(c.Name)
	if n == nil || n.kind != leafNode {
		return 0
	}
	for g, group := range f.groups {
		if d := f.chunkMeta(g, n.leaf).distinct; d < group.rows/4 || len(f.groups) == 1 {
			distinct = max(distinct, d)
		}
	}
	return distinct
}

// ordered reports whether t is a numeric physical type, whose minimum and maximum statistics follow the type's own numeric order.
func ordered(t parquet.Type) bool {
	switch t {
	case parquet.Types.Int32, parquet.Types.Int64, parquet.Types.Float, parquet.Types.Double:
		return true
	}
	return false
}

// bound decodes value, the minimum or maximum from the statistics of n, to a one-element Arrow array of type t. It returns nil if that is not possible.
func (f *File) bound(n *node, t arrow.DataType, value []byte, cast columnar.Cast) arrow.Array {
	cal := f.calendar()
	v, change := readAs(n.col, t, cal)
	if v == nil || change != nil && !change.Ordered || cal.checkZone(n.col) != nil {
		return nil
	}
	v.use(memory.DefaultAllocator, nil)
	switch v := v.(type) {
	case *texts:
		if v.show != nil || v.runes > 0 || v.width > 0 {
			return nil // what it becomes is ordered otherwise
		}
		v.ends, v.data = []int32{0, int32(len(value))}, value
	default:
		if w := width(n.col); w == 0 || len(value) != w {
			return nil
		}
		if _, err := v.plain(value, 1); err != nil {
			return nil
		}
	}
	a, err := finishAs(&columnar.Options{Mem: memory.DefaultAllocator, Cast: cast}, v, change, t, nil, 1)
	if err != nil || a.IsNull(0) {
		return nil
	}
	switch a := a.(type) {
	case *array.Float64:
		if math.IsNaN(a.Value(0)) {
			return nil
		}
	case *array.Float32:
		if a.Value(0) != a.Value(0) {
			return nil
		}
	}
	return a
}
