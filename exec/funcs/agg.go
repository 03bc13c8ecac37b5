package funcs

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"strconv"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// This file has the code that aggregates share: access to arguments, growing slices of states, and arrays of results and partial states. The
// aggregates are in agg_*.go.

// nullView provides NULL checks on a vector without interface calls. The zero value has no NULLs. The methods of all view types have pointer receivers,
// because even an inlined call would otherwise copy the view for each row.
type nullView struct {
	bits      []byte
	off, mask int
}

// nullsOf returns a nullView of v, which may be constant or of type void.
func nullsOf(v Vec) nullView {
	w := nullView{mask: -1}
	if v.Const {
		w.mask = 0
	}
	if v.DataType().ID() == arrow.NULL {
		return nullView{bits: []byte{0}}
	}
	if v.NullN() > 0 {
		w.bits, w.off = v.NullBitmapBytes(), v.Data().Offset()
	}
	return w
}

// at reports whether row i is NULL.
func (w *nullView) at(i int) bool {
	return w.bits != nil && !bitutil.BitIsSet(w.bits, w.off+i&w.mask)
}

// fixed is a view of an argument whose values have a fixed width.
type fixed[T arrow.FixedWidthType] struct {
	vals  []T
	mask  int
	nulls nullView
}

// fixedOf returns the view of v, whose values are stored as T.
func fixedOf[T arrow.FixedWidthType](v Vec) fixed[T] {
	f := fixed[T]{mask: -1, nulls: nullsOf(v)}
	if v.Len() > 0 { // an empty array may lack its buffer
		f.vals = arrow.GetValues[T](v.Data(), 1)
	}
	if v.Const {
		f.mask = 0
	}
	return f
}

// at returns the value of row i, which must not be NULL.
func (f *fixed[T]) at(i int) T { return f.vals[i&f.mask] }

// fixedAt returns the value of v in row i. It is meant for callers that read only a few rows.
func fixedAt[T arrow.FixedWidthType](v Vec, i int) T { return operand[T](v)[v.At(i)] }

// fixedReader returns a function that returns the value of v in a row.
func fixedReader[T arrow.FixedWidthType](v Vec) func(i int) T {
	in := fixedOf[T](v)
	return in.at
}

// presentRows is how many rows eachPresent copies at a time.
const presentRows = 512

// eachPresent calls f with the group numbers and values of the non-NULL rows of v, so that f does not need to check for NULL.
func eachPresent[T arrow.FixedWidthType](groups []uint32, v Vec, f func(groups []uint32, values []T)) {
	if v.NullN() == v.Len() {
		return
	}
	in := fixedOf[T](v)
	if in.nulls.bits == nil && !v.Const {
		f(groups, in.vals[:len(groups)])
		return
	}
	some, values := make([]uint32, min(len(groups), presentRows)), make([]T, min(len(groups), presentRows))
	if v.Const {
		for i := range values {
			values[i] = in.vals[0]
		}
	}
	for from := 0; from < len(groups); from += presentRows {
		to := min(from+presentRows, len(groups))
		if v.Const {
			f(groups[from:to], values[:to-from])
			continue
		}
		n := copyPresent(some, values, groups[from:to], in.vals[from:to], in.nulls.bits, in.nulls.off+from)
		f(some[:n], values[:n])
	}
}

// copyPresent copies the groups and values of the rows whose bit is set in valid, starting at bit first. It returns the number of rows copied.
func copyPresent[T arrow.FixedWidthType](toGroups []uint32, to []T, groups []uint32, values []T, valid []byte, first int) (n int) {
	const step = 56 // so many bits are within a word, wherever they begin
	for from := 0; from < len(groups); from += step {
		at, size := first+from, min(step, len(groups)-from)
		var eight [8]byte
		copy(eight[:], valid[at>>3:])
		all := uint64(1)<<size - 1
		word := binary.LittleEndian.Uint64(eight[:]) >> (at & 7) & all
		if word == all {
			copy(toGroups[n:], groups[from:from+size])
			n += copy(to[n:], values[from:from+size])
			continue
		}
		for ; word != 0; word &= word - 1 {
			i := from + bits.TrailingZeros64(word)
			toGroups[n], to[n] = groups[i], values[i]
			n++
		}
	}
	return n
}

// present returns 1 if row i is not NULL, and 0 otherwise. It does not branch on the row's validity bit.
func (w *nullView) present(i int) int {
	if w.bits == nil {
		return 1
	}
	i = w.off + i&w.mask
	return int(w.bits[i>>3] >> (i & 7) & 1)
}

// grow returns s with at least n elements; new ones are zero.
func grow[T any](s []T, n int) []T {
	if n <= len(s) {
		return s
	}
	if n > cap(s) { // append adds a quarter, and so would copy a large table many times
		grown := make([]T, n, max(n, 2*cap(s)))
		s = grown[:copy(grown, s)]
	}
	from := len(s)
	s = s[:n]
	clear(s[from:]) // new memory too: a page is mapped twice if it is read before it is written
	return s
}

// Reuser is a State that can take over the memory of another, since new memory costs more than aggregating into it.
type Reuser interface {
	// Reuse is called before the first Grow. old is not used again, and is ignored if it is of another kind.
	Reuse(old State)
}

// sizeOf returns the size of s in bytes, without the memory that its elements point to.
func sizeOf[T any](s []T) int64 {
	var t T
	return int64(cap(s)) * int64(unsafe.Sizeof(t))
}

// fixedArray returns an Arrow array of type t whose value i is vals[i], or NULL if valid[i] is false. A nil valid means that there are no NULLs. t must
// be stored as T.
func fixedArray[T arrow.FixedWidthType](mem memory.Allocator, t arrow.DataType, vals []T, valid []bool) arrow.Array {
	data := bufferOf(mem, arrow.GetBytes(vals))
	defer data.Release()
	mask, nulls := validityOf(mem, valid)
	if mask != nil {
		defer mask.Release()
	}
	d := array.NewData(t, len(vals), []*memory.Buffer{mask, data}, nil, nulls, 0)
	defer d.Release()
	return array.MakeFromData(d)
}

// structArray builds an Arrow struct array of type t with n rows from the arrays of its fields. It releases the field arrays.
func structArray(t arrow.DataType, n int, fields ...arrow.Array) arrow.Array {
	children := make([]arrow.ArrayData, len(fields))
	for i, f := range fields {
		defer f.Release()
		children[i] = f.Data()
	}
	d := array.NewData(t, n, []*memory.Buffer{nil}, children, 0, 0)
	defer d.Release()
	return array.MakeFromData(d)
}

// listArray builds an Arrow list array of type t, in which list g holds values[ends[g-1]:ends[g]] and the first list starts at 0. valid marks the
// non-NULL lists, as in fixedArray. It releases values.
func listArray(mem memory.Allocator, t arrow.DataType, ends []int32, valid []bool, values arrow.Array) arrow.Array {
	defer values.Release()
	offsets := bufferOf(mem, arrow.GetBytes(append([]int32{0}, ends...)))
	defer offsets.Release()
	mask, nulls := validityOf(mem, valid)
	if mask != nil {
		defer mask.Release()
	}
	d := array.NewData(t, len(ends), []*memory.Buffer{mask, offsets}, []arrow.ArrayData{values.Data()}, nulls, 0)
	defer d.Release()
	return array.MakeFromData(d)
}

func bufferOf(mem memory.Allocator, b []byte) *memory.Buffer {
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(len(b))
	copy(buf.Bytes(), b)
	return buf
}

// validityOf converts valid to an Arrow validity bitmap and returns it with the number of NULLs. The bitmap is nil if there are no NULLs.
func validityOf(mem memory.Allocator, valid []bool) (*memory.Buffer, int) {
	nulls := bytes.Count(unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(valid))), len(valid)), []byte{0})
	if nulls == 0 {
		return nil, 0
	}
	buf := memory.NewResizableBuffer(mem)
	buf.Resize(int(bitutil.BytesForBits(int64(len(valid)))))
	memory.Set(buf.Bytes(), 0)
	for i, ok := range valid {
		if ok {
			bitutil.SetBit(buf.Bytes(), i)
		}
	}
	return buf, nulls
}

// listOf returns the elements of the Arrow list array a, and a function that returns the half-open range of the elements of list i.
func listOf(a arrow.Array) (values arrow.Array, offset func(i int) (int, int)) {
	offsets := offsetsOf(a)
	return a.(array.ListLike).ListValues(), func(i int) (int, int) { return int(offsets[i]), int(offsets[i+1]) }
}

// offsetsOf returns the offsets of an Arrow list or map array: the index of the first element of each list or map, followed by the end of the last one.
func offsetsOf(a arrow.Array) []int32 {
	if a.Len() == 0 {
		return []int32{0}
	}
	return arrow.GetOffsets[int32](a.Data(), 1)
}

// spread flattens an Arrow list array for aggregation. Given the group number of each list, it returns the group number of each element, and the
// elements themselves. Elements that precede the first list are omitted.
func spread(groups []uint32, lists arrow.Array) ([]uint32, Vec) {
	values, offset := listOf(lists)
	if lists.Len() == 0 {
		return nil, Vec{Array: array.NewSlice(values, 0, 0)}
	}
	from, _ := offset(0)
	_, to := offset(lists.Len() - 1)
	out := make([]uint32, 0, to-from)
	for i, g := range groups {
		for at, end := offset(i); at < end; at++ {
			out = append(out, g)
		}
	}
	return out, Vec{Array: array.NewSlice(values, int64(from), int64(to))}
}

// wantArgs checks the number of arguments of an aggregate or window function; most < 0 means no limit.
func wantArgs(name string, args []Arg, least, most int) error {
	if len(args) >= least && (most < 0 || len(args) <= most) {
		return nil
	}
	switch {
	case least == most && least == 1:
		return diag.Errorf(diag.Type, "%s takes one argument, not %d", name, len(args))
	case least == most:
		return diag.Errorf(diag.Type, "%s takes %d arguments, not %d", name, least, len(args))
	case most < 0:
		return diag.Errorf(diag.Type, "%s takes at least %d arguments, not %d", name, least, len(args))
	}
	return diag.Errorf(diag.Type, "%s takes %d to %d arguments, not %d", name, least, most, len(args))
}

// badArg returns an error that reports the wrong type t for argument i (zero-based) of the named function. The parameter what describes the expected
// type.
func badArg(name string, i int, what string, t arrow.DataType) error {
	return diag.Errorf(diag.Type, "%s takes %s as argument %d, not %s", name, what, i+1, datatype.Name(t))
}

// doubleArg checks that argument i can be cast to double: it must be a number, a string or NULL.
func doubleArg(name string, args []Arg, i int) error {
	t := args[i].Type
	if datatype.IsNumeric(t) || datatype.IsText(t) || t.ID() == arrow.NULL {
		return nil
	}
	return badArg(name, i, "a number", t)
}

// constDoubles returns the value of argument i, which must be a constant number or a constant array of numbers. many reports whether it is an array. A
// NULL argument or element is an error.
func constDoubles(name string, args []Arg, i int) (vals []float64, many bool, err error) {
	c := args[i].Const
	if c == nil || c.DataType().ID() == arrow.NULL || c.IsNull(0) {
		return nil, false, diag.Errorf(diag.Type, "%s takes a constant as argument %d", name, i+1)
	}
	if datatype.IsNumeric(c.DataType()) {
		v, _ := numberAt(c, 0)
		return []float64{v}, false, nil
	}
	l, ok := c.(*array.List)
	if !ok || (l.ListValues().Len() > 0 && !datatype.IsNumeric(l.ListValues().DataType())) {
		return nil, false, badArg(name, i, "a number or an array of numbers", c.DataType())
	}
	from, to := l.ValueOffsets(0)
	for j := from; j < to; j++ {
		v, ok := numberAt(l.ListValues(), int(j))
		if !ok {
			return nil, false, diag.Errorf(diag.Type, "%s does not accept NULL in argument %d", name, i+1)
		}
		vals = append(vals, v)
	}
	return vals, true, nil
}

// constInt returns the constant integer argument i.
func constInt(name string, args []Arg, i int) (int64, error) {
	c := args[i].Const
	if !datatype.IsInteger(args[i].Type) {
		return 0, badArg(name, i, "an integer", args[i].Type)
	}
	if c == nil || c.IsNull(0) {
		return 0, diag.Errorf(diag.Type, "%s takes a constant as argument %d", name, i+1)
	}
	return int64At(c, 0), nil
}

// numberAt returns value i of a numeric array as a double; false if it is NULL.
func numberAt(a arrow.Array, i int) (float64, bool) {
	if a.IsNull(i) {
		return 0, false
	}
	switch a := a.(type) {
	case *array.Int8:
		return float64(a.Value(i)), true
	case *array.Int16:
		return float64(a.Value(i)), true
	case *array.Int32:
		return float64(a.Value(i)), true
	case *array.Int64:
		return float64(a.Value(i)), true
	case *array.Float32:
		return float64(a.Value(i)), true
	case *array.Float64:
		return a.Value(i), true
	case *array.Decimal128:
		scale := a.DataType().(*arrow.Decimal128Type).Scale
		return a.Value(i).ToFloat64(scale), true
	}
	return 0, false
}

// DistinctType returns the type of the partial state of a DISTINCT call: a list of shards, each a list of arguments.
func DistinctType(args []arrow.DataType) arrow.DataType {
	fields := make([]arrow.Field, len(args))
	for i, t := range args {
		fields[i] = arrow.Field{Name: "a" + strconv.Itoa(i), Type: t}
	}
	return datatype.Array(datatype.Array(datatype.Struct(fields...)))
}
