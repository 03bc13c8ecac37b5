package parquet

import (
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/parquet"
	"github.com/apache/arrow/go/v15/parquet/schema"

	"github.com/winnowdb/winnow/exec/datatype"
)

// node is a column of a file, or a part of one: an item, a key, a field.
//
// Files store nested values as levels. Each entry of a leaf has a definition level, which is the depth down to which there is a value, and a
// repetition level, which is the depth of the list that the entry continues; 0 begins a row.
type node struct {
	name string // in lower case
	kind nodeKind
	def  int16 // the definition level from which on there is a value
	rep  int16 // the repetition level of the innermost list around the node: entries with a higher one belong to the value before
	item int16 // the definition level from which on that list has an item here
	kids []*node
	leaf int            // its place among the file's leaves
	col  *schema.Column // of a leaf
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
			return unsupported(f.path, "its schema is nested more than %d levels deep, or has a group without fields", mostDepth)
		}
		f.fields = append(f.fields, n)
	}
	return nil
}

// node returns the node of s below nodes with these levels. It is nil for an invalid schema.
func (f *File) node(s schema.Node, def, rep, item int16, leaves *int, depth int) *node {
	switch s.RepetitionType() {
	case parquet.Repetitions.Optional:
		def++
	case parquet.Repetitions.Repeated:
		// A repeated field without an enclosing list is treated as a list without NULLs.
		n := &node{name: strings.ToLower(s.Name()), kind: listNode, def: def, rep: rep, item: item}
		return n.with(f.value(s, def+1, rep+1, def+1, leaves, depth+1))
	}
	return f.value(s, def, rep, item, leaves, depth)
}

// value is like node, for a schema node that def already accounts for.
func (f *File) value(s schema.Node, def, rep, item int16, leaves *int, depth int) *node {
	if depth > mostDepth {
		return nil
	}
	n := &node{name: strings.ToLower(s.Name()), def: def, rep: rep, item: item}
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

// isItem reports whether entry, which repeats, is itself the item of the list called name: files of old writers have only two levels. In the
// standard's three levels it is a group with the item, which does not repeat.
func isItem(entry schema.Node, name string) bool {
	g, ok := entry.(*schema.GroupNode)
	return !ok || g.NumFields() != 1 || g.Field(0).RepetitionType() == parquet.Repetitions.Repeated || g.Name() == "array" || g.Name() == name+"_tuple"
}

// first returns the first leaf of n. Its levels show where n has values.
func (n *node) first() *node {
	for n.kind != leafNode {
		n = n.kids[0]
	}
	return n
}

// isVoid reports whether n has the logical type UNKNOWN. It has only NULL, and so it fits every type.
func (n *node) isVoid() bool {
	return n.kind == leafNode && n.col.LogicalType().Equals(schema.NullLogicalType{})
}

// untyped counts the leaves of n that are void.
func (n *node) untyped() (count int) {
	if n.isVoid() {
		return 1
	}
	for _, k := range n.kids {
		count += k.untyped()
	}
	return count
}

// natural returns the type that holds all values of n.
func (n *node) natural() arrow.DataType {
	switch n.kind {
	case listNode:
		return datatype.Array(n.kids[0].natural())
	case mapNode:
		return datatype.Map(n.kids[0].natural(), n.kids[1].natural())
	case structNode:
		fields := make([]arrow.Field, len(n.kids))
		for i, k := range n.kids {
			fields[i] = arrow.Field{Name: k.name, Type: k.natural()}
		}
		return datatype.Struct(fields...)
	}
	return naturalLeaf(n.col)
}

// typeName returns the type of n for messages.
func (n *node) typeName() string { return datatype.Name(n.natural()) }
