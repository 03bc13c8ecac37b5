package parquet

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// Column is a column of a table: its name in lower case and its type.
type Column struct {
	Name string
	Type arrow.DataType
	// Fields are the needed fields of a struct, as paths of names in lower case joined by dots. The other fields are NULL. nil: all are needed.
	Fields []string
}

// Options configure how a file is read.
type Options struct {
	Rows  int   // most of a batch
	Piece int64 // how many bytes of a column are asked for at once
	// Mem has the memory of the arrays and of pages on the way to them. It need not be cleared. nil: the allocator of Go.
	Mem memory.Allocator
}

// Reader reads columns of row groups of a file. It is used by one goroutine.
type Reader struct {
	file   *File
	src    Source
	opts   Options
	want   []Column
	groups []int
	cols   []*column // of the open row group; nil for those that the file lacks
	left   int64     // rows of it
	open   bool
	batch  int // rows read at once
	total  int64
}

// column is a needed column of a row group.
type column struct {
	bound  *bound
	leaves []*leaf
	rest   arrow.Array // rows that have been read and belong to the next batch
}

// bound is a node of a file and the column, or part of one, that it is read into.
type bound struct {
	*node
	typ   arrow.DataType
	kids  []*bound // of a struct: by the fields of typ; nil for those that the file lacks
	where *leaf    // its levels tell where there are values
}

// NewReader returns a reader of columns. A column that the file does not have is NULL. The error names a column whose values cannot be of the
// table's type, and both types.
func (f *File) NewReader(src Source, want []Column, groups []int, opts Options) (*Reader, error) {
	if opts.Mem == nil {
		opts.Mem = vec.UninitializedAllocator{}
	}
	r := &Reader{file: f, src: src, opts: opts, want: want, groups: groups}
	for _, c := range want {
		if _, err := f.bind(c); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// BytesRead returns the number of bytes that the reader has requested from the file.
func (r *Reader) BytesRead() int64 { return r.total }

// find returns the column called name; nil if the file has none.
func (f *File) find(name string) *node {
	for _, n := range f.fields {
		if n.name == name {
			return n
		}
	}
	return nil
}

// bind returns the column of the file for c; nil if there is none.
func (f *File) bind(c Column) (*column, error) {
	n := f.find(c.Name)
	if n == nil {
		return nil, nil
	}
	out := &column{}
	out.bound = f.bindNode(n, c.Type, c.Fields, &out.leaves)
	if out.bound == nil {
		return nil, diag.Errorf(diag.BadFile, "%s: column %s is %s in the file and %s in the table", f.path, c.Name, n.typeName(), datatype.Name(c.Type)).
			WithHint("columns are matched by name: declare it as %s", n.typeName())
	}
	if len(out.leaves) == 1 {
		l := out.leaves[0]
		l.alone = true
		l.flat = n.kind == leafNode && l.node.col.MaxDefinitionLevel() == 1 && l.node.col.MaxRepetitionLevel() == 0
	}
	return out, nil
}

// bindNode returns nil if values of n are none of t.
func (f *File) bindNode(n *node, t arrow.DataType, fields []string, leaves *[]*leaf) *bound {
	b := &bound{node: n, typ: t}
	first := len(*leaves)
	switch t := t.(type) {
	case *arrow.MapType:
		if n.kind != mapNode {
			return nil
		}
		b.kids = []*bound{f.bindNode(n.kids[0], t.KeyType(), nil, leaves), f.bindNode(n.kids[1], t.ItemType(), nil, leaves)}
		if b.kids[0] == nil || b.kids[1] == nil {
			return nil
		}
	case *arrow.ListType:
		if n.kind != listNode {
			return nil
		}
		b.kids = []*bound{f.bindNode(n.kids[0], t.Elem(), nil, leaves)}
		if b.kids[0] == nil {
			return nil
		}
	case *arrow.StructType:
		if _, union := datatype.UnionMembers(t); union || n.kind != structNode {
			return nil
		}
		for _, field := range t.Fields() {
			name := strings.ToLower(field.Name)
			below, wanted := within(fields, name)
			var kid *bound
			if k := n.kid(name); k != nil && wanted {
				if kid = f.bindNode(k, field.Type, below, leaves); kid == nil {
					return nil
				}
			}
			b.kids = append(b.kids, kid)
		}
		if len(*leaves) == first { // the levels of any leaf tell where there is a struct
			l := n.first()
			*leaves = append(*leaves, &leaf{node: l, values: newValues(l.col, naturalLeaf(l.col), calendar{})})
		}
	default:
		if n.kind != leafNode {
			return nil
		}
		v := newValues(n.col, t, f.calendar())
		if v == nil {
			return nil
		}
		*leaves = append(*leaves, &leaf{node: n, values: v})
	}
	b.where = (*leaves)[first]
	return b
}

func (n *node) kid(name string) *node {
	for _, k := range n.kids {
		if k.name == name {
			return k
		}
	}
	return nil
}

// within returns the paths below field name, and whether the field is needed. nil: all fields.
func within(paths []string, name string) (below []string, wanted bool) {
	if paths == nil {
		return nil, true
	}
	for _, p := range paths {
		if p == name {
			return nil, true
		}
		if rest, ok := strings.CutPrefix(p, name+"."); ok {
			below = append(below, rest)
		}
	}
	return below, below != nil
}

// Next returns the next rows, as an array for each needed column, and their number. io.EOF is the end. The caller releases the arrays.
func (r *Reader) Next() (cols []arrow.Array, rows int, err error) {
	err = r.file.guard(func() (err error) {
		cols, rows, err = r.next()
		if errors.Is(err, io.EOF) {
			rows, err = -1, nil
		}
		return err
	})
	if rows < 0 {
		return nil, 0, io.EOF
	}
	return cols, rows, err
}

func (r *Reader) next() ([]arrow.Array, int, error) {
	for !r.open || r.left == 0 {
		if err := r.Close(); err != nil {
			return nil, 0, &sourceError{err}
		}
		if len(r.groups) == 0 {
			return nil, 0, io.EOF
		}
		if err := r.openGroup(r.groups[0]); err != nil {
			return nil, 0, err
		}
		r.groups = r.groups[1:]
	}
	rows := int(min(r.left, int64(r.batch)))
	for i, c := range r.cols {
		if c == nil {
			continue
		}
		if c.rest == nil {
			if err := c.read(rows); err != nil {
				var m *misfit
				if errors.As(err, &m) {
					return nil, 0, diag.Errorf(diag.BadFile, "%s: column %s has the value %s, which is not a valid %s", r.file.path, r.want[i].Name, m.value,
						datatype.Name(r.want[i].Type)).WithHint("declare it as %s", c.bound.typeName())
				}
				return nil, 0, fmt.Errorf("column %s: %w", r.want[i].Name, err)
			}
		}
		if rows = min(rows, c.rest.Len()); rows == 0 {
			return nil, 0, errCut
		}
	}
	r.left -= int64(rows)
	out := make([]arrow.Array, len(r.want))
	for i, c := range r.cols {
		if c == nil {
			out[i] = datatype.Nulls(memory.DefaultAllocator, r.want[i].Type, rows)
			continue
		}
		if c.rest.Len() == rows {
			out[i], c.rest = c.rest, nil
			continue
		}
		all := c.rest
		out[i], c.rest = array.NewSlice(all, 0, int64(rows)), array.NewSlice(all, int64(rows), int64(all.Len()))
		all.Release()
	}
	return out, rows, nil
}

// mostBatch limits the bytes of a batch, if the file has information about the length of its rows.
const mostBatch = 32 << 20

func (r *Reader) openGroup(g int) error {
	group := r.file.meta.RowGroups[g]
	r.cols, r.left, r.open = make([]*column, len(r.want)), group.NumRows, true
	size := int64(0)
	for i, c := range r.want {
		col, err := r.file.bind(c)
		if err != nil {
			return err
		}
		if r.cols[i] = col; col == nil {
			continue
		}
		for _, l := range col.leaves {
			if l.pages, err = r.file.openPages(r.src, g, l.node, r.opts, &r.total); err != nil {
				return err
			}
			l.values.use(r.opts.Mem)
			size += group.Columns[l.node.leaf].MetaData.TotalUncompressedSize
		}
	}
	r.batch = max(1, r.opts.Rows)
	if len(r.want) == 0 {
		r.batch = math.MaxInt
	} else if r.left > 0 && size/r.left > 0 {
		r.batch = int(max(1, min(int64(r.batch), mostBatch/(size/r.left))))
	}
	return nil
}

// Close closes the reader, which cannot be used afterwards.
func (r *Reader) Close() error {
	var errs []error
	for _, c := range r.cols {
		if c == nil {
			continue
		}
		for _, l := range c.leaves {
			if l.pages != nil {
				errs = append(errs, l.pages.close())
				l.values.release()
			}
		}
		if c.rest != nil {
			c.rest.Release()
			c.rest = nil
		}
	}
	r.cols, r.open = nil, false
	return errors.Join(errs...)
}

// read reads the next rows into rest.
func (c *column) read(rows int) error {
	for _, l := range c.leaves {
		l.begin(rows)
		if err := l.read(rows); err != nil {
			return err
		}
		if l.rows != c.leaves[0].rows {
			return errCut
		}
	}
	d, err := c.bound.data()
	if err != nil {
		return err
	}
	defer d.Release()
	c.rest = array.MakeFromData(d)
	return nil
}

// data returns an array with the entries that have been read.
func (b *bound) data() (arrow.ArrayData, error) {
	n, valid := b.valid()
	switch b.kind {
	case leafNode:
		return b.where.values.finish(b.typ, valid, n), nil
	case structNode:
		kids := make([]arrow.ArrayData, len(b.kids))
		for i, k := range b.kids {
			if k == nil {
				nulls := datatype.Nulls(memory.DefaultAllocator, b.typ.(*arrow.StructType).Field(i).Type, n)
				defer nulls.Release()
				kids[i] = nulls.Data()
				continue
			}
			d, err := k.data()
			if err != nil {
				return nil, err
			}
			defer d.Release()
			if kids[i] = d; d.Len() != n {
				return nil, errCut
			}
		}
		return b.nested(b.typ, n, valid, kids), nil
	}
	ends := b.ends(n)
	items, err := b.kids[0].data()
	if err != nil {
		return nil, err
	}
	defer items.Release()
	if b.kind == mapNode {
		values, err := b.kids[1].data()
		if err != nil {
			return nil, err
		}
		defer values.Release()
		if items.Len() != values.Len() {
			return nil, errCut
		}
		pair := array.NewData(b.typ.(*arrow.MapType).Elem(), items.Len(), []*memory.Buffer{nil}, []arrow.ArrayData{items, values}, 0, 0)
		defer pair.Release()
		items = pair
	}
	if int(ends[n]) != items.Len() {
		return nil, errCut
	}
	return b.nested(b.typ, n, valid, []arrow.ArrayData{items}, memory.NewBufferBytes(bytesOf(ends))), nil
}

func (b *bound) nested(t arrow.DataType, n int, valid []byte, kids []arrow.ArrayData, buffers ...*memory.Buffer) arrow.ArrayData {
	nulls := 0
	var bitmap *memory.Buffer
	if valid != nil {
		bitmap, nulls = memory.NewBufferBytes(valid), n-bitutil.CountSetBits(valid, 0, n)
	}
	return array.NewData(t, n, append([]*memory.Buffer{bitmap}, buffers...), kids, nulls, 0)
}

// valid returns the number of entries of b, and which of them have a value; nil: all.
func (b *bound) valid() (int, []byte) {
	l := b.where
	if len(l.rep) == 0 {
		if b.def == 0 || l.there == l.entries {
			return l.entries, nil
		}
		if l.flat {
			return l.entries, l.bits
		}
		return l.entries, bitmap(l.def, b.def)
	}
	bits := make([]byte, (len(l.def)+7)/8)
	n, nulls := 0, 0
	for i, d := range l.def {
		if d < b.item || l.rep[i] > b.rep {
			continue
		}
		if d >= b.def {
			bits[n>>3] |= 1 << (n & 7)
		} else {
			nulls++
		}
		n++
	}
	if nulls == 0 {
		return n, nil
	}
	return n, bits[:(n+7)/8]
}

// bitmap returns which levels are at least from; nil: all.
func bitmap(levels []int16, from int16) []byte {
	bits := make([]byte, (len(levels)+7)/8)
	there := 0
	for i, d := range levels {
		if d >= from {
			bits[i>>3] |= 1 << (i & 7)
			there++
		}
	}
	if there == len(levels) {
		return nil
	}
	return bits
}

// ends returns where the items of each of n lists begin, and where the last ones end.
func (b *bound) ends(n int) []int32 {
	out := make([]int32, 0, n+1)
	items := int32(0)
	for i, d := range b.where.def {
		if d < b.item {
			continue
		}
		if b.where.rep[i] <= b.rep {
			out = append(out, items)
		}
		if d > b.def && b.where.rep[i] <= b.rep+1 {
			items++
		}
	}
	return append(out, items)
}

// Groups returns the row groups that begin between these bytes of the file.
func (f *File) Groups(from, to int64) (out []int) {
	for g := range f.meta.RowGroups {
		if at := min(f.groupStart(g), f.size-1); from <= at && at < to {
			out = append(out, g)
		}
	}
	return out
}

func (f *File) groupStart(g int) int64 {
	columns := f.meta.RowGroups[g].Columns
	if len(columns) == 0 || columns[0].MetaData == nil {
		return 0
	}
	m := columns[0].MetaData
	if d := m.DictionaryPageOffset; d != nil && *d > 0 {
		return max(0, min(*d, m.DataPageOffset))
	}
	return max(0, m.DataPageOffset)
}
