package orc

import (
	"bytes"
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Revisions of the Java writer that matter for statistics. Other writers began with utcTimes.
const (
	rightMaxima   = 1 // HIVE-8732
	utcTimes      = 6 // ORC-135; this revision alone has wrong bounds for short decimals (ORC-517)
	shortDecimals = 18
)

func (f *file) Bounds(g int, c columnar.Column, cast columnar.Cast) columnar.Bounds {
	out := columnar.Bounds{Rows: f.stripes[g].rows, Nulls: -1}
	n := find(f.columns, c.Name)
	if n == nil {
		out.Nulls = out.Rows
		return out
	}
	m := f.stripes[g].statistics.nth(elements, n.id).bytes
	primitive := !datatype.IsNested(n.typ) && !datatype.IsNested(c.Type)
	if !primitive || f.revision < rightMaxima || !m.valid() || !m.has(statsValues) {
		return out
	}
	t, change := n.readAs(c.Type)
	if t == nil {
		return out
	}
	if nulls := nullsOf(m, out.Rows); change == nil || nulls == out.Rows { // a conversion can add NULLs
		out.Nulls = nulls
	}
	if m.number(statsValues) > 0 && (change == nil || change.Ordered) {
		in := newInput(f, nil, columnar.Options{Mem: memory.DefaultAllocator, Cast: cast})
		as := &field{r: &reader{input: in}, node: n, typ: t, change: change}
		out.Min, out.Max = as.bound(m, statsMin), as.bound(m, statsMax)
		sameDecimal := n.kind == decimalKind && datatype.Equal(n.typ, c.Type)
		out.Exact = change == nil && (datatype.IsInteger(n.typ) || n.kind == dateKind || sameDecimal)
	}
	return out
}

func (f *file) MayContain(columnar.Source, int, columnar.Column, arrow.Array) bool { return true }

// nullsOf returns the number of NULLs, or -1. A writer that keeps no statistics also counts no values.
func nullsOf(m message, rows int64) int64 {
	nulls := rows - m.length(statsValues)
	consistent := (m.number(statsHasNull) != 0) == (nulls > 0)
	if nulls < 0 || !consistent {
		return -1
	}
	return nulls
}

// bound returns the side statsMin or statsMax of the statistics m in the table's type, or nil if it is not certain.
func (f *field) bound(m message, side protowire.Number) arrow.Array {
	var a arrow.Array
	switch f.node.kind {
	case byteKind, shortKind, intKind, longKind:
		a = f.wholeBound(m.bytes(statsIntegers), side)
	case dateKind:
		a = f.wholeBound(m.bytes(statsDates), side)
	case floatKind, doubleKind:
		a = f.floatBound(m.bytes(statsFloats), side)
	case decimalKind:
		a = f.decimalBound(m.bytes(statsDecimals), side)
	case timestampKind, instantKind:
		a = f.timeBound(m.bytes(statsTimes), side)
	case stringKind, varcharKind: // not CHAR, whose order changes when its padding is removed
		a = f.textBound(m.bytes(statsStrings), side)
	}
	if a == nil {
		return nil
	}
	if a, err := f.convert(a, nil); err == nil && a.IsValid(0) {
		return a
	}
	return nil
}

func single[T any](f *field, v T) arrow.Array {
	return f.array(1, nil, memory.NewBufferBytes(view[byte]([]T{v})))
}

func (f *field) wholeBound(m message, side protowire.Number) arrow.Array {
	if a, err := f.wholeNumbers([]int64{m.signed(side)}); err == nil && m.has(side) {
		return a
	}
	return nil
}

// floatBound relies on the sum to reveal NaN, which makes both bounds unreliable.
func (f *field) floatBound(m message, side protowire.Number) arrow.Array {
	v := math.Float64frombits(m.number(side))
	summed := m.has(statsSum) && f.r.file.writer <= cppWriter
	if !m.has(side) || !summed || math.IsNaN(v) || math.IsNaN(math.Float64frombits(m.number(statsSum))) {
		return nil
	}
	if f.typ.ID() == arrow.FLOAT32 {
		return single(f, float32(v))
	}
	return single(f, v)
}

func (f *field) decimalBound(m message, side protowire.Number) arrow.Array {
	file, t := f.r.file, f.typ.(*arrow.Decimal128Type)
	short := f.node.typ.(*arrow.Decimal128Type).Precision <= shortDecimals
	wrong := short && file.writer == javaWriter && file.revision == utcTimes
	v, ok := datatype.ParseDecimal(m.bytes(side), int(t.Precision), int(t.Scale))
	if wrong || !ok {
		return nil
	}
	return single(f, v)
}

// timeBound widens a number of milliseconds by as much as writers differ.
func (f *field) timeBound(m message, side protowire.Number) arrow.Array {
	file, inUTC := f.r.file, side+2
	millis := m.signed(inUTC)
	if file.revision < utcTimes || !m.has(inUTC) || millis/1000 < year1900+secondsPerDay {
		return nil
	}
	slack := int64(0)
	switch {
	case !slices.Contains([]uint64{javaWriter, cppWriter, trinoWriter}, file.writer):
		slack = secondsPerDay * 1e9 // it may be an instant rather than a wall-clock time
	case millis < secondsPerDay*1000:
		slack = 2e9 // negative times are rounded in different directions
	}
	v := decimal128.FromI64(millis).Mul(decimal128.FromI64(1e6))
	if side == statsMin {
		return single(f, v.Sub(decimal128.FromI64(slack)))
	}
	return single(f, v.Add(decimal128.FromI64(slack+1e6-1)))
}

// textBound trusts only a prefix of plain ASCII: some writers replace invalid UTF-8, compare UTF-16 or stop at NUL.
func (f *field) textBound(m message, side protowire.Number) arrow.Array {
	text := bytes.Clone(m.bytes(side))
	if end := slices.IndexFunc(text, func(c byte) bool { return c == 0 || c >= 0x7f }); end >= 0 {
		if text = text[:end]; side == statsMax && end > 0 {
			text[end-1]++
		}
	}
	if len(text) == 0 {
		return nil
	}
	return vec.StringColumn(f.r.opts.Mem, f.typ, 1, len(text), nil, func(offsets []int32, data []byte) {
		offsets[0], offsets[1] = 0, int32(copy(data, text))
	})
}
