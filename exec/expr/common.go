package expr

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Common evaluates several expressions over a batch and caches the values of their common subexpressions until Done is called or the batch changes. The
// expressions must come from a single call of Prepare or AllFromProto. The zero value is ready to use. A Common is not safe for concurrent use.
type Common struct {
	batch arrow.Record
	in    *input
}

// Eval is like the package-level Eval, but reuses the common subexpressions already computed for b.
func (c *Common) Eval(ctx *funcs.Ctx, e Expr, b arrow.Record) (v funcs.Vec, err error) {
	c.begin(b)
	err = ctx.Quota.Within(1, func() error { // the values of all portions are in memory together
		v, err = evalPortions(ctx, e, b, c.in)
		return err
	})
	if err != nil {
		c.Done()
	}
	return v, err
}

// EvalAll is like the package-level EvalAll, but reuses the common subexpressions already computed for b.
func (c *Common) EvalAll(ctx *funcs.Ctx, es []Expr, b arrow.Record) ([]arrow.Array, error) {
	out := make([]arrow.Array, 0, len(es)+4) // callers append columns
	for _, e := range es {
		var a arrow.Array
		v, err := c.Eval(ctx, e, b)
		if err == nil {
			a, err = Expand(ctx, v, int(b.NumRows()))
			v.Release()
		}
		if err != nil {
			vec.ReleaseAll(out)
			return nil, err
		}
		out = append(out, a)
	}
	return out, nil
}

// EvalSelected is like EvalArray, but does not copy a string for each row if e has computed it for an entry of a
// dictionary. It then returns the index in values for each row, and otherwise nil. The caller releases values.
func (c *Common) EvalSelected(ctx *funcs.Ctx, e Expr, b arrow.Record) (values arrow.Array, rows []int32, err error) {
	c.begin(b)
	n := notesOf(e)
	needsComputing := n != nil && n.paths == nil && c.in.holder(e) == nil // else it is cached, or read with other paths
	if needsComputing && e.Type().ID() == arrow.STRING {
		err = ctx.Quota.Within(c.in.n, func() (err error) {
			if values, rows, err = c.in.valuesByEntry(ctx, n); values == nil {
				return err
			}
			ctx.Quota.Check(vec.Longest(values) * int64(len(rows))) // a later copy would have no limit
			return warnOfLosses(ctx, e, c.in)
		})
	}
	if values != nil && err == nil {
		return values, rows, nil
	}
	if values != nil {
		values.Release()
	}
	if err != nil && !errors.Is(err, vec.ErrOutgrown) {
		c.Done()
		return nil, nil, err
	}
	all, err := c.EvalAll(ctx, []Expr{e}, b)
	if err != nil {
		return nil, nil, err
	}
	return all[0], nil, nil
}

func (c *Common) begin(b arrow.Record) {
	if b != c.batch {
		c.Done()
		c.batch, c.in = b, wholeBatch(b)
	}
}

// Done releases the values cached for the current batch.
func (c *Common) Done() {
	if c.in != nil {
		c.in.release()
	}
	c.batch, c.in = nil, nil
}
