package bounds

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
)

// Memo tests the same conditions on one list of zones after another. It prepares their constants only once, and passes
// the same pointers to Column.Has and Column.HasWords each time. It is not safe for concurrent use.
type Memo struct {
	searches map[*expr.Call][]*Search
	lists    map[*expr.Call]*valueList
}

// NewMemo returns an empty Memo.
func NewMemo() *Memo {
	return &Memo{searches: map[*expr.Call][]*Search{}, lists: map[*expr.Call]*valueList{}}
}

// Test is like the function Test, but also uses Column.HasWords. It leaves some arrays to the garbage collector, so the
// allocator of c must not count them.
func (m *Memo) Test(c *funcs.Ctx, cond expr.Expr, zones int, column func(*expr.Column) *Column) []Verdict {
	t := newTester(c, zones, column)
	t.memo = m
	return t.verdicts(cond)
}

// SearchesOf returns searches of which one finds each row for which e is true, or nil.
func (m *Memo) SearchesOf(e *expr.Call) []*Search {
	s, ok := m.searches[e]
	if !ok {
		s = searchesOf(e)
		m.searches[e] = s
	}
	return s
}
