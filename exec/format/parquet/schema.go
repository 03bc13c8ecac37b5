package parquet

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
)

// node is a column in a file's schema, or a nested part of one, such as a list item, a map key or a struct field.
//
// Parquet encodes nesting with two levels for each entry of a leaf column. The definition level is the depth down to which the entry's path is not NULL.
// The repetition level is the depth of the list that the entry continues; 0 begins a new row.
type node struct {
	name string // in lower case
	kind nodeKind
	def  int16 // the definition level from which on there is a value
	rep  int16 // the repetition level of the innermost list around the node: entries with a higher one belong to the value before
	item int16 // the definition level from which on that list has an item here
	kids []*node
	leaf int            // its place among the file's leaves
	col  *schema.Column // of a leaf
	of   schema.Node    // has its ID and the spelling of its name
}

type nodeKind uint8

const (
	leafNode nodeKind = iota
	listNode
	mapNode
	structNode
)

// mostDepth is the maximum nesting depth of types.
const mostDepth = 100

// readSchema creates the nodes of the columns.
func (f *File) readSchema() error {
	root := f.meta.Schema.Root()
	leaves := 0
	for i := range root.NumFields() {
		n := f.node(root.Field(i), 0, 0, 0, &leaves, 0)
		if n == nil {
			return columnar.Unsupported(f.path, "its schema is nested more than %d levels deep, or has a group without fields", mostDepth)
		}
		f.fields = append(f.fields, n)
	}
	return nil
}

// node converts the Parquet schema node s. def, rep and item are the levels inherited from the parent of s. It returns nil for an invalid schema.
func (f *File) node(s schema.Node, def, rep, item int16, leaves *int, depth int) *node {
	switch s.RepetitionType() {
	case parquet.Repetitions.Optional:
		def++
	case parquet.Repetitions.Repeated:
		// A repeated field without an enclosing list is treated as a list without NULLs.
		n := &node{name: strings.ToLower(s.Name()), of: s, kind: listNode, def: def, rep: rep, item: item}
		return n.with(f.value(s, def+1, rep+1, def+1, leaves, depth+1))
	}
	return f.value(s, def, rep, item, leaves, depth)
}

// value is like File.node, but expects the levels to include the repetition type of s already.
func (f *File) value(s schema.Node, def, rep, item int16, leaves *int, depth int) *node {
	if depth > mostDepth {
		return nil
	}
	n := &node{name: strings.ToLower(s.Name()), of: s, def: def, rep: rep, item: item}
	group, isGroup := s.(*schema.GroupNode)
	if !isGroup {
		n.leaf, n.col = *leaves, f.meta.Schema.Column(*leaves)
		*leaves++
		return n
	}
	if group.NumFields() == 0 {
		return nil
	}
	if group.NumFields() == 1 && group.Field(0).RepetitionType() == parquet.Repetitions.Repeated {
		entry := group.Field(0)
		switch s.ConvertedType() {
		case schema.ConvertedTypes.List:
			n.kind = listNode
			if isItem(entry, s.Name()) {
				return n.with(f.value(entry, def+1, rep+1, def+1, leaves, depth+1))
			}
			return n.with(f.node(entry.(*schema.GroupNode).Field(0), def+1, rep+1, def+1, leaves, depth+1))
		case schema.ConvertedTypes.Map, schema.ConvertedTypes.MapKeyValue:
			pair, ok := entry.(*schema.GroupNode)
			if !ok || pair.NumFields() != 2 {
				break
			}
			n.kind = mapNode
			key := f.node(pair.Field(0), def+1, rep+1, def+1, leaves, depth+1)
			return n.with(key, f.node(pair.Field(1), def+1, rep+1, def+1, leaves, depth+1))
		}
	}
	n.kind = structNode
	kids := make([]*node, group.NumFields())
	for i := range kids {
		kids[i] = f.node(group.Field(i), def, rep, item, leaves, depth+1)
	}
	return n.with(kids...)
}

func (n *node) with(kids ...*node) *node {
	for _, k := range kids {
		if k == nil {
			return nil
		}
	}
	n.kids = kids
	return n
}

// isItem reports whether the repeated node entry is itself the item of the list with the given name. That is the case in the two-level list layout of
// old writers. In the standard three-level layout, entry is a group that contains the item as a non-repeated field.
func isItem(entry schema.Node, name string) bool {
	g, ok := entry.(*schema.GroupNode)
	return !ok || g.NumFields() != 1 || g.Field(0).RepetitionType() == parquet.Repetitions.Repeated || g.Name() == "array" || g.Name() == name+"_tuple"
}

// first returns the first leaf column below n. The definition and repetition levels of that leaf show which entries of n have values.
func (n *node) first() *node {
	for n.kind != leafNode {
		n = n.kids[0]
	}
	return n
}

// isVoid reports whether n has the logical type UNKNOWN. Such a column contains only NULL, so it can be read as any type.
func (n *node) isVoid() bool {
	return n.kind == leafNode && n.col.LogicalType().Equals(schema.NullLogicalType{})
}

// natural returns the type that holds all values of n.
func (n *node) natural() arrow.DataType { return columnar.Declared(n.stored()) }

// stored is like natural, but has void for leaves without a type.
func (n *node) stored() arrow.DataType {
	if n.isVoid() {
		return datatype.Void
	}
	switch n.kind {
	case listNode:
		return datatype.Array(n.kids[0].stored())
	case mapNode:
		return datatype.Map(n.kids[0].stored(), n.kids[1].stored())
	case structNode:
		fields := make([]arrow.Field, len(n.kids))
		for i, k := range n.kids {
			fields[i] = arrow.Field{Name: k.name, Type: k.stored()}
		}
		return datatype.Struct(fields...)
	}
	return naturalLeaf(n.col)
}

// typeName returns the type of n for messages.
func (n *node) typeName() string { return datatype.Name(n.natural()) }
