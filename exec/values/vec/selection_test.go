package vec

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// TestSelectionSlice compares a slice of a selection, one of whose columns has been read, with a copy of the same rows.
func TestSelectionSlice(t *testing.T) {
	forTypes(t, func(t *testing.T, r *rand.Rand, mem memory.Allocator, typ arrow.DataType) {
		a, rows := random(r, mem, typ, 30), make([]int32, 50)
		defer a.Release()
		for i := range rows {
			rows[i] = r.Int32N(30)
		}
		rec := array.NewRecord(arrow.NewSchema([]arrow.Field{{Type: typ}, {Type: typ}, {Type: typ}}, nil), []arrow.Array{a, a, a}, 30)
		defer rec.Release()
		all, from, to := Select(mem, rec, rows), 1+r.Int64N(20), 25+r.Int64N(25)
		all.Column(1)
		some := all.NewSlice(from, to)
		defer some.Release()
		all.Release()
		_, first := Selected(some, 0)
		if _, last := Selected(some, 2); &first[0] != &last[0] {
			t.Error("the columns no longer share their rows")
		}
		want := Take(mem, a, rows[from:to])
		defer want.Release()
		for k, got := range some.Columns() {
			for i := range want.Len() {
				if got.Len() != want.Len() || Compare(got, i, want, i) != 0 {
					t.Fatalf("column %d is %v, want %v", k, got, want)
				}
			}
		}
	})
}

// overwritingAllocator overwrites memory that is freed, as the next user of a pooled buffer would.
type overwritingAllocator struct{ memory.Allocator }

func (o overwritingAllocator) Free(b []byte) {
	memory.Set(b, 0xa5)
	o.Allocator.Free(b)
}

// TestSelectedOutlivesAReadColumn uses the source and the rows of a column, which only the selection holds, after it is read.
func TestSelectedOutlivesAReadColumn(t *testing.T) {
	forTypes(t, func(t *testing.T, r *rand.Rand, checked memory.Allocator, typ arrow.DataType) {
		mem, given := overwritingAllocator{checked}, []int32{7, 2, 2, 29, 0}
		a := random(r, mem, typ, 30)
		s := NewSelection(mem, arrow.NewSchema([]arrow.Field{{Type: typ}}, nil), len(given))
		s.AddRows(a, given)
		a.Release()
		source, rows := Selected(s, 0)
		column := s.Column(0)
		for i, row := range given {
			if Compare(column, i, source, int(row)) != 0 {
				t.Errorf("row %d of %v is not row %d of %v", i, column, row, source)
			}
		}
		s.Release()
		if !slices.Equal(rows, given) {
			t.Errorf("the rows are %v after the release, want %v", rows, given)
		}
	})
}

// TestFieldsOutliveAReadStruct reads a field of a struct column after the whole column.
func TestFieldsOutliveAReadStruct(t *testing.T) {
	checked := memory.NewCheckedAllocator(memory.NewGoAllocator())
	defer checked.AssertSize(t, 0)
	mem, typ := overwritingAllocator{checked}, parse(t, "struct<a:string>").(*arrow.StructType)
	given := NewSelection(mem, arrow.NewSchema(typ.Fields(), nil), 30)
	given.AddArray(random(rand.New(rand.NewPCG(1, 2)), mem, typ.Field(0).Type, 30))
	s := NewSelection(mem, arrow.NewSchema([]arrow.Field{{Type: typ}}, nil), 30)
	defer s.Release()
	s.AddStruct(nil, given)
	fields := s.Fields(0)
	want := s.Column(0).(*array.Struct).Field(0)
	if got := fields.Column(0); !array.Equal(got, want) {
		t.Errorf("the field is %v, want %v", got, want)
	}
}

// TestSelectionOfNoRows checks that an empty list is not taken for the nil list, which selects all rows.
func TestSelectionOfNoRows(t *testing.T) {
	forTypes(t, func(t *testing.T, r *rand.Rand, mem memory.Allocator, typ arrow.DataType) {
		a, schema := random(r, mem, typ, 30), arrow.NewSchema([]arrow.Field{{Type: typ}}, nil)
		defer a.Release()
		rec := array.NewRecord(schema, []arrow.Array{a}, 30)
		defer rec.Release()
		some, added := Select(mem, rec, []int32{3, 1}), NewSelection(mem, schema, 0)
		defer some.Release()
		added.AddRows(a, nil)
		for name, none := range map[string]arrow.Record{
			"added": added, "of a batch": Select(mem, rec, []int32{}), "of a selection": Select(mem, some, []int32{}), "sliced": some.NewSlice(1, 1),
		} {
			if n := none.Column(0).Len(); n != 0 {
				t.Errorf("%s: the column has %d rows", name, n)
			}
			none.Release()
		}
	})
}
