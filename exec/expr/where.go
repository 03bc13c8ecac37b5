package expr

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// cursor evaluates conditions in sequence, each for the rows that the earlier conditions left undecided (the open rows).
type cursor struct {
	top  *input
	in   *input  // top, or a part of it that has all open rows
	rows []int32 // those of top that in has; nil: all
	open truth   // of the rows of in
}

// newCursor returns a cursor over the given input. The bitmap open marks the rows that are still undecided. The caller must release the cursor.
func newCursor(in *input, open truth) *cursor { return &cursor{top: in, in: in, open: open} }

func (s *cursor) release() {
	for ; s.in != s.top; s.in = s.in.parent {
		s.in.release()
	}
}

// sparse is the threshold for copying rows. If fewer than one in this many rows are still undecided, copying those rows is cheaper than evaluating even
// a comparison for all rows.
const sparse = 8

// test returns the undecided rows of s.in for which e is true. It first restricts s.in to the undecided rows, unless e can harmlessly be evaluated for
// the other rows too.
func (s *cursor) test(c *funcs.Ctx, e Expr) (truth, error) {
	count := s.open.count()
	if count*sparse >= s.in.n {
		if values, rows := s.in.overSource(c, e); values != nil {
			return takeTruth(values, rows, s.open, e)
		}
	}
	if s.narrows(e, count) {
		sel := s.open.rows()
		if s.in != s.top {
			s.in.releaseColumns()
		}
		s.in, s.rows, s.open = s.in.sub(sel), s.inTop(sel), allTrue(count)
	}
	return where(c, e, s.in, s.open)
}

// narrows reports whether e is to be tested only for the open rows of s.in, of which there are count.
func (s *cursor) narrows(e Expr, count int) bool {
	switch decided := s.in.n - count; {
	case decided == 0:
		return false
	case count*sparse < s.in.n:
		return true
	case decided < count && isPlainTest(e): // testing the decided strings costs less than copying the open ones
		return false
	}
	return !s.in.harmless(e)
}

// isPlainTest reports whether e takes one pass over a column, such as a LIKE, and can neither fail nor warn.
func isPlainTest(e Expr) bool {
	call, ok := e.(*Call)
	if !ok || notesOf(e) == nil {
		return false
	}
	if call.notes.cost > funcs.TextCost || call.notes.volatile {
		return false
	}
	hasOnlyLeaves := !slices.ContainsFunc(call.Args, func(a Expr) bool { return !isLeaf(a) })
	return hasOnlyLeaves && !call.IsWatched() && !MayComplain(e)
}

// inTop converts row numbers of s.in to row numbers of s.top.
func (s *cursor) inTop(rows []int32) []int32 {
	if s.rows == nil {
		return rows
	}
	return vec.Pick(s.rows, rows)
}

// widen converts t from a bitmap over the rows of s.in to a bitmap over the rows of s.top.
func (s *cursor) widen(t truth) truth {
	if s.rows == nil {
		return t
	}
	out := allFalse(s.top.n)
	for _, r := range t.rows() {
		out.set(s.rows[r])
	}
	return out
}

// where returns a bitmap of the input rows for which e is true. Only the rows marked in the bitmap open can appear in the result, but e may be evaluated
// for the other rows too.
func where(c *funcs.Ctx, e Expr, in *input, open truth) (truth, error) {
	if n := notesOf(e); n != nil && n.connective {
		return whereConnected(c, e.(*Call), n, in, open)
	}
	v, err := eval(c, e, in)
	if err != nil {
		return truth{}, err
	}
	defer v.Release()
	t, err := truthOf(v, in.n, e.Span())
	if err == nil {
		t.and(open)
	}
	return t, err
}

// whereConnected handles AND and OR expressions for the where function.
func whereConnected(c *funcs.Ctx, e *Call, n *notes, in *input, open truth) (truth, error) {
	values, places, err := in.byEntry(c, n, &n.truths, func(c *funcs.Ctx, in *input) (funcs.Vec, error) {
		t, err := whereByValue(c, e, n, in, allTrue(in.n))
		return funcs.Vec{Array: t.array()}, err
	})
	if err != nil {
		return truth{}, err
	}
	if values == nil {
		return whereByValue(c, e, n, in, open)
	}
	defer values.Release()
	return takeTruth(values, places, open, e)
}

// takeTruth returns the open rows for which the condition e is true. places has the index in values for each row.
func takeTruth(values arrow.Array, places []int32, open truth, e Expr) (truth, error) {
	t, err := truthOf(funcs.Vec{Array: values}, values.Len(), e.Span())
	if err == nil {
		t = t.take(places)
		t.and(open)
	}
	return t, err
}

// whereByValue is whereConnected for a source whose repeats can only be found by comparing its values.
func whereByValue(c *funcs.Ctx, e *Call, n *notes, in *input, open truth) (truth, error) {
	d, err := in.dictionary(c, n)
	switch {
	case err != nil:
		return truth{}, err
	case d != nil:
		t, err := where(c, e, d.firsts, allTrue(d.firsts.n))
		if err != nil {
			return truth{}, err
		}
		t = t.take(d.codes)
		t.and(open)
		return t, nil
	case e.Name == "and":
		return whereAll(c, e.Args, in, open)
	}
	return whereAny(c, e.Args, in, open)
}

// whereAll is like the where function, for the AND of conds.
func whereAll(c *funcs.Ctx, conds []Expr, in *input, open truth) (truth, error) {
	s := newCursor(in, open)
	defer s.release()
	var failed []Expr
	for i, e := range conds {
		passed, err := s.test(c, e)
		othersRemain := i < len(conds)-1 || len(failed) > 0
		if failsOnRow(err) && othersRemain {
			failed = append(failed, e)
			continue
		}
		if err != nil {
			return truth{}, err
		}
		if s.open = passed; passed.count() == 0 {
			break
		}
	}
	if len(failed) > 0 {
		if err := s.retry(c, failed); err != nil {
			return truth{}, err
		}
	}
	return s.widen(s.open), nil
}

// whereAny is like the where function, for the OR of conds.
func whereAny(c *funcs.Ctx, conds []Expr, in *input, open truth) (truth, error) {
	s := newCursor(in, open)
	defer s.release()
	out := allFalse(in.n)
	for _, e := range conds {
		t, err := s.test(c, e)
		if err != nil {
			return truth{}, err
		}
		out.or(s.widen(t))
		if s.open = s.open.without(t); s.open.count() == 0 {
			break
		}
	}
	return out, nil
}
