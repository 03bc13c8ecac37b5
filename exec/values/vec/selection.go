package vec

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
)

// Selection is a lazily materialized batch: each column is a list of row indexes into another Arrow array. A column is copied only when it is first
// read. Filters and joins therefore pay only for the columns that they test; the other columns are copied once, for the rows that remain at the end.
//
// A Selection is used by one goroutine, and keeps all that it hands out alive until it is released. Its lists of rows never
// change and belong to the garbage collector, so anyone may keep them. Gather converts it to an ordinary batch.
type Selection struct {
	mem    memory.Allocator
	schema *arrow.Schema
	n      int
	refs   int
	arrays []arrow.Array
	rows   [][]int32 // per column: the rows of its array; nil: all of them. Columns share these lists.
	// fields has those of the struct columns that AddStruct has added, until they are read. Their arrays have only the NULLs.
	fields map[int]*Selection
	// replaced has the arrays and fields from which columns were copied. Callers of Selected and Fields may still use them.
	replaced []interface{ Release() }
}

// NewSelection returns a Selection of n rows with no columns yet. The caller must append every column of schema with Add, AddRows or AddArray.
func NewSelection(mem memory.Allocator, schema *arrow.Schema, n int) *Selection {
	width := schema.NumFields()
	return &Selection{mem: mem, schema: schema, n: n, refs: 1, arrays: make([]arrow.Array, 0, width), rows: make([][]int32, 0, width)}
}

// Select returns the given rows of rec without copying them. The caller releases the result and remains responsible for releasing rec.
func Select(mem memory.Allocator, rec arrow.Record, rows []int32) arrow.Record {
	return selectAll(mem, rec, rows, len(rows))
}

func selectAll(mem memory.Allocator, rec arrow.Record, rows []int32, n int) *Selection {
	s := NewSelection(mem, rec.Schema(), n)
	columns := make([]int, rec.NumCols())
	for i := range columns {
		columns[i] = i
	}
	s.Add(rec, columns, rows)
	return s
}

// Gather returns rec as an ordinary batch, materializing it if it is a Selection. It takes ownership of rec.
func Gather(rec arrow.Record) arrow.Record {
	s, ok := rec.(*Selection)
	if !ok {
		return rec
	}
	defer s.Release()
	return s.plain()
}

// Selected returns the source array of column i of rec and the rows selected from it, or nil if the column has been copied. Columns that select the same
// rows share the list, which the caller must not change.
func Selected(rec arrow.Record, i int) (source arrow.Array, rows []int32) {
	if s, ok := rec.(*Selection); ok && s.rows[i] != nil && s.fields[i] == nil {
		return s.arrays[i], s.rows[i]
	}
	return nil, nil
}

// SameList reports whether a and b are one list of rows, which columns share, or are both empty.
func SameList(a, b []int32) bool { return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0]) }

// Ascends reports whether each row is after the one before it, as in the result of a filter.
func Ascends(rows []int32) bool {
	for i := 1; i < len(rows); i++ {
		if rows[i] <= rows[i-1] {
			return false
		}
	}
	return true
}

// Add appends the given columns of rec to s, restricted to the given row indexes, which must not be negative. If rows is nil, all rows are selected.
func (s *Selection) Add(rec arrow.Record, columns []int, rows []int32) {
	if len(rows) == int(rec.NumRows()) && InSequence(rows) {
		rows = nil
	}
	from, _ := rec.(*Selection)
	var known, made [][]int32 // made[i] has the rows of known[i]
	for _, c := range columns {
		var a arrow.Array
		var list []int32
		if from != nil {
			a, list = from.arrays[c], from.rows[c]
			if fields := from.fields[c]; fields != nil {
				s.setFields(len(s.arrays), selectAll(s.mem, fields, rows, s.n))
			}
		} else {
			a = rec.Column(c)
		}
		if rows != nil {
			at := slices.IndexFunc(known, func(other []int32) bool { return SameList(other, list) })
			if at < 0 {
				at = len(known)
				known, made = append(known, list), append(made, compose(list, rows))
			}
			list = made[at]
		}
		a.Retain()
		s.arrays, s.rows = append(s.arrays, a), append(s.rows, list)
	}
}

// AddArray appends the Arrow array a, which has one value per row, as a column. It takes ownership of a.
func (s *Selection) AddArray(a arrow.Array) {
	s.arrays, s.rows = append(s.arrays, a), append(s.rows, nil)
}

// AddRows appends a column that selects the given row indexes from the Arrow array a. The indexes must not be negative.
func (s *Selection) AddRows(a arrow.Array, rows []int32) {
	a.Retain()
	s.arrays, s.rows = append(s.arrays, a), append(s.rows, compose(nil, rows))
}

// AddStruct appends a column of structs, and takes ownership of their fields. valid is the bitmap of the structs that
// are not NULL, or nil for all. The fields of the others must be NULL too.
func (s *Selection) AddStruct(valid *memory.Buffer, fields *Selection) {
	nulls := 0
	if valid != nil {
		nulls = s.n - bitutil.CountSetBits(valid.Bytes(), 0, s.n)
	}
	d := array.NewData(arrow.StructOf(), s.n, []*memory.Buffer{valid}, nil, nulls, 0)
	defer d.Release()
	s.setFields(len(s.arrays), fields)
	s.AddArray(array.MakeFromData(d))
}

// Fields returns the fields of column i if AddStruct has added it and it has not been copied, and otherwise nil.
func (s *Selection) Fields(i int) *Selection { return s.fields[i] }

func (s *Selection) setFields(i int, fields *Selection) {
	if s.fields == nil {
		s.fields = map[int]*Selection{}
	}
	s.fields[i] = fields
}

// structs returns the rows of s as an array of structs of type t, which are NULL where nulls is.
func (s *Selection) structs(t *arrow.StructType, nulls arrow.Array) arrow.Array {
	children := make([]arrow.ArrayData, len(s.arrays))
	for k, a := range s.Columns() {
		a = datatype.Relabel(a, t.Field(k).Type)
		defer a.Release()
		children[k] = a.Data()
	}
	var valid *memory.Buffer
	if nulls.NullN() > 0 {
		valid = newBuffer(s.mem, (s.n+7)/8)
		defer valid.Release()
		bitutil.CopyBitmap(nulls.NullBitmapBytes(), nulls.Data().Offset(), s.n, valid.Bytes(), 0)
	}
	d := array.NewData(t, s.n, []*memory.Buffer{valid}, children, nulls.NullN(), 0)
	defer d.Release()
	return array.MakeFromData(d)
}

// compose returns a new list, never nil, with the entries of list at the indexes in rows. If list is nil, it is a copy of rows.
func compose(list, rows []int32) []int32 {
	if len(rows) == 0 {
		return []int32{}
	}
	out := arrow.GetData[int32](UninitializedAllocator{}.Allocate(4 * len(rows)))
	if list == nil {
		copy(out, rows)
	} else {
		pickInto(out, list, rows)
	}
	return out
}

// Column implements arrow.Record. It panics as Take does.
func (s *Selection) Column(i int) arrow.Array {
	if list := s.rows[i]; list != nil {
		s.replace(i, Take(s.mem, s.arrays[i], list))
		s.rows[i] = nil
	}
	if fields := s.fields[i]; fields != nil {
		s.replace(i, fields.structs(s.schema.Field(i).Type.(*arrow.StructType), s.arrays[i]))
		delete(s.fields, i)
		s.replaced = append(s.replaced, fields)
	}
	// Types that are stored alike can have different names, such as varchar and string.
	if have, want := s.arrays[i].DataType(), s.schema.Field(i).Type; have != want && !arrow.TypeEqual(have, want) {
		s.replace(i, datatype.Relabel(s.arrays[i], want))
	}
	return s.arrays[i]
}

func (s *Selection) replace(i int, a arrow.Array) {
	s.replaced = append(s.replaced, s.arrays[i])
	s.arrays[i] = a
}

// Columns implements arrow.Record. It copies all columns.
func (s *Selection) Columns() []arrow.Array {
	for i := range s.arrays {
		s.Column(i)
	}
	return s.arrays
}

// NewSlice implements arrow.Record.
func (s *Selection) NewSlice(from, to int64) arrow.Record {
	if from == 0 && to == int64(s.n) {
		s.Retain()
		return s
	}
	out := NewSelection(s.mem, s.schema, int(to-from))
	for i, fields := range s.fields {
		out.setFields(i, fields.NewSlice(from, to).(*Selection))
	}
	for i, a := range s.arrays {
		list := s.rows[i]
		if list == nil {
			out.AddArray(array.NewSlice(a, from, to))
			continue
		}
		a.Retain()
		out.arrays, out.rows = append(out.arrays, a), append(out.rows, list[from:to])
	}
	return out
}

// size estimates the bytes of all columns without copying them.
func (s *Selection) size() (n int64) {
	for _, fields := range s.fields {
		n += fields.size()
	}
	for _, a := range s.arrays {
		if a.Len() > 0 {
			n += ArraySize(a) * int64(s.n) / int64(a.Len())
		}
	}
	return n
}

func (s *Selection) plain() arrow.Record { return array.NewRecord(s.schema, s.Columns(), int64(s.n)) }

// Schema implements arrow.Record.
func (s *Selection) Schema() *arrow.Schema { return s.schema }

// NumRows implements arrow.Record.
func (s *Selection) NumRows() int64 { return int64(s.n) }

// NumCols implements arrow.Record.
func (s *Selection) NumCols() int64 { return int64(len(s.arrays)) }

// ColumnName implements arrow.Record.
func (s *Selection) ColumnName(i int) string { return s.schema.Field(i).Name }

// SetColumn implements arrow.Record.
func (s *Selection) SetColumn(i int, a arrow.Array) (arrow.Record, error) {
	rec := s.plain()
	defer rec.Release()
	return rec.SetColumn(i, a)
}

// MarshalJSON implements arrow.Record.
func (s *Selection) MarshalJSON() ([]byte, error) {
	rec := s.plain()
	defer rec.Release()
	return rec.MarshalJSON()
}

// Retain implements arrow.Record.
func (s *Selection) Retain() { s.refs++ }

// Release implements arrow.Record.
func (s *Selection) Release() {
	if s.refs--; s.refs > 0 {
		return
	}
	ReleaseAll(s.arrays)
	for _, fields := range s.fields {
		fields.Release()
	}
	for _, source := range s.replaced {
		source.Release()
	}
	s.arrays, s.rows, s.fields, s.replaced = nil, nil, nil, nil
}
