package row

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

type filter struct {
	op.Unary
	cond expr.Expr
	rows []int32 // memory for the rows that pass
}

// NewFilter returns the operator of a Filter node.
func NewFilter(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	cond, err := expr.FromProto(n.GetFilter().Predicate)
	if err != nil {
		return nil, err
	}
	return &filter{Unary: op.Unary{Env: env, Input: in, OutSchema: in.Schema()}, cond: cond}, nil
}

// PushFilter implements op.FilterTarget.
func (f *filter) PushFilter(key expr.Expr, d *op.DynamicFilter) error {
	return op.PushFilter(f.Input, key, d)
}

// PushTopKey implements op.TopKeyTarget.
func (f *filter) PushTopKey(column int, t op.TopKeyFilter, _ bool) {
	op.PushTopKey(f.Input, &expr.Column{Index: column}, op.Before(t, f.cond), false)
}

func (f *filter) Next(ctx context.Context) (arrow.Record, error) {
	for {
		rec, err := f.Input.Next(ctx)
		if err != nil {
			return nil, err
		}
		sel, err := expr.EvalBoolInto(f.Env.Funcs, f.cond, rec, f.rows)
		f.rows = sel
		switch {
		case err != nil:
			rec.Release()
			return nil, err
		case int64(len(sel)) == rec.NumRows():
			return rec, nil
		case len(sel) > 0:
			out := vec.Select(f.Env.Mem, rec, sel)
			rec.Release()
			return out, nil
		}
		rec.Release()
	}
}
