package parquet

import (
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// bound binds a node of a file's schema to the table column, or nested part of a column, into which the node is read.
type bound struct {
	*node
	typ   arrow.DataType
	kids  []*bound // of a struct: by the fields of typ; nil for those that the file lacks
	where *leaf    // its levels show where there are values
}

// bindNode binds n to the type t, and appends the leaf columns that must be read to *leaves. It returns nil if the values of n cannot be read as t.
func (f *File) bindNode(n *node, t arrow.DataType, fields []string, leaves *[]*leaf) *bound {
	b := &bound{node: n, typ: t}
	first := len(*leaves)
	if n.isVoid() {
		b.where = levelsOf(n)
		*leaves = append(*leaves, b.where)
		return b
	}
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
		b.kids = []*bound{f.bindNode(n.kids[0], t.Elem(), fields, leaves)}
		if b.kids[0] == nil {
			return nil
		}
	case *arrow.StructType:
		if _, union := datatype.UnionMembers(t); union || n.kind != structNode {
			return nil
		}
		for _, field := range t.Fields() {
			name := strings.ToLower(field.Name)
			below, wanted := columnar.Within(fields, name)
			var kid *bound
			if k := n.kid(name); k != nil && wanted {
				if kid = f.bindNode(k, field.Type, below, leaves); kid == nil {
					return nil
				}
			}
			b.kids = append(b.kids, kid)
		}
		if len(*leaves) == first { // the levels of any leaf show where there is a struct
			*leaves = append(*leaves, levelsOf(n.first()))
		}
	default:
		if n.kind != leafNode {
			return nil
		}
		v, change := readAs(n.col, t, f.calendar())
		if v == nil {
			return nil
		}
		*leaves = append(*leaves, &leaf{node: n, values: v, change: change})
	}
	b.where = (*leaves)[first]
	return b
}

// levelsOf returns a reader for the leaf column n that is needed only for its definition and repetition levels.
func levelsOf(n *node) *leaf {
	return &leaf{node: n, values: newValues(n.col, naturalLeaf(n.col), calendar{})}
}

func (n *node) kid(name string) *node {
	for _, k := range n.kids {
		if k.name == name {
			return k
		}
	}
	return nil
}

// readNested returns the next n rows of a nested column.
func (c *column) readNested(n int) (arrow.Array, error) {
	for _, l := range c.leaves {
		if err := l.read(n); err != nil {
			return nil, err
		}
		if l.rows != n {
			return nil, errCut
		}
	}
	d, err := c.bound.data()
	if err != nil {
		return nil, err
	}
	defer d.Release()
	if d.Len() != n {
		return nil, errCut
	}
	c.row += int64(n)
	return array.MakeFromData(d), nil
}

// read reads the entries of the next n rows, or of fewer if the column ends. The last row can continue in the next page.
func (l *leaf) read(n int) error {
	l.rows, l.entries, l.there, l.def, l.rep = 0, 0, 0, l.def[:0], l.rep[:0]
	lists := l.node.col.MaxRepetitionLevel() > 0
	for l.rows < n || lists && l.left == 0 {
		if l.left == 0 {
			p, err := l.nextHeader()
			if p == nil {
				return err
			}
			if err := l.openPage(p); err != nil {
				return err
			}
		}
		take := 0
		if lists {
			for ; take < l.left && (l.reps[take] > 0 || l.rows < n); take++ {
				if l.reps[take] == 0 {
					l.rows++
				}
			}
		} else {
			take = min(n-l.rows, l.left)
			l.rows += take
		}
		if err := l.take(take); err != nil {
			return err
		}
	}
	return nil
}

// take reads the next n entries of the current page, adding their levels and values to those collected for the batch.
func (l *leaf) take(n int) (err error) {
	if err := l.holdItems(n); err != nil {
		return err
	}
	there := n
	most := l.node.col.MaxDefinitionLevel()
	switch {
	case l.defs != nil:
		there = 0
		for _, d := range l.defs[:n] {
			if d == most {
				there++
			}
		}
		l.def = append(l.def, l.defs[:n]...)
		l.defs = l.defs[n:]
	case most > 0:
		at := len(l.def)
		l.def = slices.Grow(l.def, n)[:at+n]
		for i := range l.def[at:] {
			l.def[at+i] = most
		}
	}
	if l.reps != nil {
		l.rep = append(l.rep, l.reps[:n]...)
		l.reps = l.reps[n:]
	}
	l.left -= n
	l.entries += n
	l.there += there
	if !l.indexed {
		l.data, err = l.values.plain(l.data, there)
		return err
	}
	l.codes = vec.Sized(l.codes, there)
	if err := l.places.fill(l.codes); err != nil {
		return err
	}
	if err := l.holdPicked(); err != nil {
		return err
	}
	return l.values.pick(l.codes)
}

// data builds Arrow array data from the entries that have been read for b.
func (b *bound) data() (arrow.ArrayData, error) {
	n, valid := b.valid()
	switch b.kind {
	case leafNode:
		if b.isVoid() {
			return dataOf(datatype.Nulls(memory.DefaultAllocator, b.typ, n)), nil
		}
		if valid != nil {
			b.where.values.spread(valid, 0, b.where.there, n)
		}
		a, err := b.finish(valid, n)
		if err != nil {
			return nil, err
		}
		return dataOf(a), nil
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
		if b.kids[0].where.change != nil && items.NullN() > 0 {
			return nil, errNullKey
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

// errNullKey is the error for a map key that became NULL in a conversion.
var errNullKey = errors.New("a key is NULL")

// finish returns the n values that have been collected for a leaf column as an Arrow array. valid has the same meaning as for values.finish.
func (b *bound) finish(valid []byte, n int) (arrow.Array, error) {
	return finishAs(&b.where.pages.of.opts, b.where.values, b.where.change, b.typ, valid, n)
}

// dataOf returns the data of a and takes ownership of a.
func dataOf(a arrow.Array) arrow.ArrayData {
	defer a.Release()
	d := a.Data()
	d.Retain()
	return d
}

func (b *bound) nested(t arrow.DataType, n int, valid []byte, kids []arrow.ArrayData, buffers ...*memory.Buffer) arrow.ArrayData {
	nulls := 0
	var bitmap *memory.Buffer
	if valid != nil {
		bitmap, nulls = memory.NewBufferBytes(valid), n-bitutil.CountSetBits(valid, 0, n)
	}
	return array.NewData(t, n, append([]*memory.Buffer{bitmap}, buffers...), kids, nulls, 0)
}

// valid returns the number of entries of b and a bitmap of the entries that have a value. The bitmap is nil if all do.
func (b *bound) valid() (int, []byte) {
	l := b.where
	if len(l.rep) == 0 {
		if b.def == 0 || l.there == l.entries {
			return l.entries, nil
		}
		return l.entries, atLeast(l.def, b.def)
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

// atLeast returns a bitmap in which bit i is set if levels[i] >= from. It returns nil if all bits would be set.
func atLeast(levels []int16, from int16) []byte {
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

// ends returns the offsets of n lists: where the items of each list begin, followed by the end of the last list.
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
