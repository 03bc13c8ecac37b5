package columnar

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// constant is the value of a column, or of a field in it, that a file lacks.
type constant struct {
	column string
	path   []int       // the Arrow children that lead to the field
	value  arrow.Array // one value, not NULL
}

// filledFile is a file that has constants in the place of some NULL columns and fields.
type filledFile struct {
	File
	constants []constant
}

// Bounds implements File.
func (f *filledFile) Bounds(g int, c Column, cast Cast) Bounds {
	i := slices.IndexFunc(f.constants, func(k constant) bool { return k.column == c.Name && len(k.path) == 0 })
	if i < 0 {
		return f.File.Bounds(g, c, cast)
	}
	b := Bounds{Rows: f.GroupRows(g)}
	if value := f.constants[i].value; !vec.IsNaN(value, 0) {
		b.Min, b.Max = value, value
	}
	return b
}

// NewReader implements File.
func (f *filledFile) NewReader(src Source, want []Column, opts Options) (Reader, error) {
	r, err := f.File.NewReader(src, want, opts)
	if err != nil {
		return nil, err
	}
	if opts.Mem == nil {
		opts.Mem = memory.DefaultAllocator
	}
	return &filledReader{Reader: r, want: want, constants: f.constants, mem: opts.Mem}, nil
}

type filledReader struct {
	Reader
	want      []Column
	constants []constant
	mem       memory.Allocator
	zeros     []int32
}

// Values implements Reader.
func (r *filledReader) Values(i int, rows []int32) (arrow.Array, error) {
	a, err := r.Reader.Values(i, rows)
	for _, k := range r.constants {
		if err == nil && k.column == r.want[i].Name {
			stored := a
			a, err = r.fill(stored.Data(), k.path, k.value)
			stored.Release()
		}
	}
	return a, err
}

// fill returns d with value in all rows of the child at path.
func (r *filledReader) fill(d arrow.ArrayData, path []int, value arrow.Array) (arrow.Array, error) {
	if len(path) == 0 {
		if !datatype.Equal(d.DataType(), value.DataType()) {
			return nil, diag.Errorf(diag.Internal, "plan: a field of type %s has a constant of type %s",
				datatype.Name(d.DataType()), datatype.Name(value.DataType()))
		}
		r.zeros = vec.Zeroed(r.zeros, d.Len())
		return vec.Take(r.mem, value, r.zeros), nil
	}
	children := slices.Clone(d.Children())
	child, err := r.fill(children[path[0]], path[1:], value)
	if err != nil {
		return nil, err
	}
	defer child.Release()
	children[path[0]] = child.Data()
	filled := array.NewData(d.DataType(), d.Len(), d.Buffers(), children, d.NullN(), d.Offset())
	defer filled.Release()
	return array.MakeFromData(filled), nil
}
