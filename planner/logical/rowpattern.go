package logical

import (
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// RowPattern makes a Window search its partitions for a pattern. It reads the window's input only through Inputs and
// Frame. Its other expressions read columns of its own, so rules can ignore them.
type RowPattern struct {
	Term   *winnowpb.PatternTerm
	Output winnowpb.RowPattern_Output
	Skip   winnowpb.RowPattern_Skip
	SkipTo []int32
	Seek   bool
	Text   string // the fields above, as SQL
	Frame  Frame  // if Output is WINDOW

	Inputs             []expr.Expr
	Columns            []Field // one for each of Inputs
	Classifier, Number Field   // two more columns of each matched row

	Variables []string
	Defines   []expr.Expr // by variable, over Operands
	Operands  []MatchValue
	Measures  []MatchValue // the columns that the window adds
}

// Navigation selects rows of a match; see winnowpb.MatchValue.
type Navigation struct {
	Variables    []int32
	First, Final bool
	Skip, Shift  int32
}

// MatchValue is a call over rows of a match, whose arguments read the columns of the RowPattern. If the call has no
// name, the value is that of its only argument, a column, in one row.
type MatchValue struct {
	WindowCall
	Navigation
}

// Reads reports whether v reads a column.
func (v MatchValue) Reads(f Field) bool {
	reads := func(e expr.Expr) bool { return e != nil && slices.Contains(expr.Columns(e), f.ID) }
	return slices.ContainsFunc(v.Args, reads) || reads(v.Filter)
}

// Exprs returns the expressions of p over the input of its window. p may be nil.
func (p *RowPattern) Exprs() (list []expr.Expr) {
	p.Map(func(e expr.Expr) expr.Expr {
		list = append(list, e)
		return e
	})
	return list
}

// Map returns p with f applied to each of its Exprs. p may be nil.
func (p *RowPattern) Map(f func(expr.Expr) expr.Expr) *RowPattern {
	if p == nil {
		return nil
	}
	c := *p
	c.Inputs = MapList(p.Inputs, f)
	c.Frame.End.Offset = mapOne(p.Frame.End.Offset, f)
	return &c
}

// Keep returns p with only the wanted measures and the inputs that it then needs, or nil if it has no effect any more.
// p may be nil.
func (p *RowPattern) Keep(want map[uint32]bool) *RowPattern {
	if p == nil {
		return nil
	}
	c := *p
	c.Measures = slices.DeleteFunc(slices.Clone(p.Measures), func(v MatchValue) bool { return !want[v.Out.ID] })
	if len(c.Measures) == 0 && p.Output == winnowpb.RowPattern_WINDOW {
		return nil
	}
	c.Inputs, c.Columns = nil, nil
	values := slices.Concat(c.Operands, c.Measures)
	for i, f := range p.Columns {
		if slices.ContainsFunc(values, func(v MatchValue) bool { return v.Reads(f) }) {
			c.Inputs, c.Columns = append(c.Inputs, p.Inputs[i]), append(c.Columns, f)
		}
	}
	return &c
}

func (p *RowPattern) describe() string {
	var defines, measures []string
	for i, cond := range p.Defines {
		if !expr.IsTrue(cond) {
			defines = append(defines, p.Variables[i]+" as "+expr.Print(cond))
		}
	}
	for _, v := range p.Measures {
		measures = append(measures, v.Out.Name)
	}
	s := p.Text + " define [" + strings.Join(defines, ", ") + "] [" + strings.Join(measures, ", ") + "]"
	if p.Output == winnowpb.RowPattern_WINDOW {
		return describeFrame(p.Frame) + " " + s
	}
	return s
}

// Equal reports whether n and o are the same.
func (n Navigation) Equal(o Navigation) bool {
	sameOffsets := n.Skip == o.Skip && n.Shift == o.Shift
	return slices.Equal(n.Variables, o.Variables) && n.First == o.First && n.Final == o.Final && sameOffsets
}

// NameOf returns the name of v in EXPLAIN.
func (p *RowPattern) NameOf(v MatchValue) string {
	s := list(v.Args)
	if v.Name != "" {
		s = call(v.Name, v.Args, v.Distinct, v.Filter)
	}
	var names []string
	for _, i := range v.Variables {
		names = append(names, p.Variables[i])
	}
	if names != nil {
		s = strings.Join(names, "|") + "." + s
	}
	if v.First {
		s = "first(" + s + number(", ", int64(v.Skip)) + ")"
	} else if v.Skip > 0 {
		s = fmt.Sprintf("last(%s, %d)", s, v.Skip)
	}
	if v.Final {
		s = "final " + s
	}
	if v.Shift < 0 {
		s = fmt.Sprintf("prev(%s, %d)", s, -v.Shift)
	} else if v.Shift > 0 {
		s = fmt.Sprintf("next(%s, %d)", s, v.Shift)
	}
	return s
}
