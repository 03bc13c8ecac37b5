package optimize

import (
	"github.com/winnowdb/winnow/exec/expr"
)

// facts holds the conditions that are true for all rows of a node, by the classes of equal columns that they test. A
// join takes over the facts of its inputs, so that a chain of joins looks at each condition once.
type facts struct {
	all     expr.Set
	classes map[uint32]*class // by column
	// unsettled has a column of each class in which some columns may lack a test of the others.
	unsettled []uint32
}

// class is a set of columns that are equal in every row.
type class struct {
	columns []uint32
	forms   expr.Set // of tests
	tests   []test
}

// test is a condition on one column.
type test struct {
	cond    expr.Expr
	column  uint32
	form    expr.Expr // cond without the ID of its column
	order   int       // its position among the facts
	columns int       // how many columns of the class are known to pass it
}

func newFacts(conds []expr.Expr) *facts {
	f := &facts{classes: map[uint32]*class{}}
	f.learn(conds)
	return f
}

func (f *facts) classOf(id uint32) *class {
	if f.classes[id] == nil {
		f.classes[id] = &class{columns: []uint32{id}}
	}
	return f.classes[id]
}

func (f *facts) learn(conds []expr.Expr) {
	for _, e := range conds {
		order, isNew := f.all.Add(e)
		if !isNew {
			continue
		}
		if t, ok := asTest(e, order); ok {
			f.classOf(t.column).add(t)
			f.unsettled = append(f.unsettled, t.column)
		} else if a, b, ok := equated(e); ok {
			f.merge(f.classOf(a), f.classOf(b))
			f.unsettled = append(f.unsettled, a)
		}
	}
}

func asTest(cond expr.Expr, order int) (test, bool) {
	ids := expr.Columns(cond)
	if len(ids) != 1 || expr.IsVolatile(cond) {
		return test{}, false
	}
	form, _ := expr.Inline(cond, func(c *expr.Column) expr.Expr { return &expr.Column{ID: 1, T: c.T} })
	return test{cond: cond, column: ids[0], form: form, order: order, columns: 1}, true
}

func (f *facts) merge(a, b *class) {
	if a == b {
		return
	}
	if len(a.columns) < len(b.columns) {
		a, b = b, a
	}
	for _, id := range b.columns {
		f.classes[id] = a
	}
	a.columns = append(a.columns, b.columns...)
	for _, t := range b.tests {
		a.add(t)
	}
}

func (c *class) add(t test) {
	if i, isNew := c.forms.Add(t.form); isNew {
		c.tests = append(c.tests, t)
	} else {
		c.tests[i].columns += t.columns
	}
}

// passes reports whether all columns of c are known to pass t.
func (c *class) passes(t test) bool {
	i := c.forms.Index(t.form)
	return i >= 0 && c.tests[i].columns == len(c.columns)
}
