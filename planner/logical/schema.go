package logical

import (
	"slices"

	"github.com/winnowdb/winnow/exec/expr"
)

// Schema is a list of columns that finds them by ID in constant time. It is not safe for concurrent use.
//
// In a chain of joins, windows or lateral views, each node adds columns to those of its input. Their schemas are
// prefixes of one list, so that the chain costs as much as its last node.
type Schema struct {
	list  *fieldList
	width int
}

type fieldList struct {
	fields   []Field
	searches int
	at       map[uint32]int // the first position of each ID in fields[:indexed]
	indexed  int
}

// SchemaOf returns the schema with the given columns.
func SchemaOf(fields []Field) Schema {
	return Schema{&fieldList{fields: slices.Clip(fields)}, len(fields)}
}

// Fields returns the columns, which the caller must not change.
func (s Schema) Fields() []Field { return s.list.fields[:s.width:s.width] }

// few is the number of columns, and of searches, up to which a map does not pay.
const few = 16

// Index returns the position of the column id, or -1.
func (s Schema) Index(id uint32) int {
	l := s.list
	l.searches++
	if s.width <= few || l.searches <= few {
		for i := range s.width {
			if l.fields[i].ID == id {
				return i
			}
		}
		return -1
	}
	if l.at == nil {
		l.at = make(map[uint32]int, s.width)
	}
	for ; l.indexed < s.width; l.indexed++ {
		if _, again := l.at[l.fields[l.indexed].ID]; !again {
			l.at[l.fields[l.indexed].ID] = l.indexed
		}
	}
	if i, ok := l.at[id]; ok && i < s.width {
		return i
	}
	return -1
}

// Has reports whether s has the column id.
func (s Schema) Has(id uint32) bool { return s.Index(id) >= 0 }

// Covers reports whether s has all columns that e reads.
func (s Schema) Covers(e expr.Expr) bool {
	if c, ok := e.(*expr.Column); ok {
		return s.Has(c.ID)
	}
	for _, x := range expr.Children(e) {
		if !s.Covers(x) {
			return false
		}
	}
	return true
}

// plus returns s with more columns at its end.
func (s Schema) plus(more []Field) Schema {
	if len(more) == 0 {
		return s
	}
	if taken := s.width < len(s.list.fields); taken {
		s = SchemaOf(s.Fields())
	}
	s.list.fields = append(s.list.fields, more...)
	return Schema{s.list, len(s.list.fields)}
}

// Output returns the schema of the rows of n.
func Output(n Node) Schema {
	switch n := n.(type) {
	case *Filter:
		return Output(n.Input)
	case *Join:
		return n.output()
	case *Window:
		return n.memo.extend(n.Input, n.added())
	case *Generate:
		return n.memo.extend(n.Input, n.Out)
	}
	return SchemaOf(n.Fields())
}

// extensionMemo remembers the output of a node that adds columns. Rules copy nodes and then change them, so a memo
// holds only while what it was computed from is the same.
type extensionMemo struct {
	input  Node
	added  []Field
	output Schema
}

func (m *extensionMemo) extend(input Node, added []Field) Schema {
	if m.input != input || !slices.Equal(m.added, added) {
		*m = extensionMemo{input, slices.Clone(added), Output(input).plus(added)}
	}
	return m.output
}

// joinMemo is like extensionMemo for a join.
type joinMemo struct {
	left, right Node
	kind        JoinKind
	keep        []uint32
	output      Schema
}

func (n *Join) output() Schema {
	m := &n.memo
	sameKeep := len(m.keep) == len(n.Keep) && (len(n.Keep) == 0 || &m.keep[0] == &n.Keep[0])
	if holds := m.left == n.Left && m.right == n.Right && m.kind == n.Kind && sameKeep; !holds {
		*m = joinMemo{n.Left, n.Right, n.Kind, n.Keep, n.kept()}
	}
	return m.output
}

// Joined returns the columns that n has if Keep is nil, in two parts.
func (n *Join) Joined() (first Schema, rest []Field) {
	switch n.Kind {
	case Semi, Anti, NullAwareAnti, KeyFilter:
		return Output(n.Left), nil
	case RightSemi, RightAnti:
		return Output(n.Right), nil
	case Mark:
		return Output(n.Left), []Field{n.MarkOut}
	}
	return Output(n.Left), n.Right.Fields()
}

func (n *Join) kept() Schema {
	first, rest := n.Joined()
	if n.Keep == nil {
		return first.plus(rest)
	}
	leading := 0
	for leading < min(first.width, len(n.Keep)) && first.list.fields[leading].ID == n.Keep[leading] {
		leading++
	}
	keep := map[uint32]bool{n.MarkOut.ID: n.Kind == Mark}
	for _, id := range n.Keep[leading:] {
		keep[id] = true
	}
	rest = slices.Concat(first.Fields()[leading:], rest)
	return Schema{first.list, leading}.plus(slices.DeleteFunc(rest, func(f Field) bool { return !keep[f.ID] }))
}
