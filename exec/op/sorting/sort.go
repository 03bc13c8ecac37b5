// Package sorting sorts rows in memory, spills sorted runs, and merges them. It is not called sort because the standard library has a
// package of that name.
//
// Read Sorter first.
package sorting

import (
	"context"
	"errors"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// operator sorts the rows of its input.
type operator struct {
	op.Unary
	rows   *Sorter
	sorted op.Operator
}

// New returns the operator of a Sort node.
func New(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	o, err := NewKeys(n.GetSort().Keys)
	if err != nil {
		return nil, err
	}
	return Open(env, in, o, vec.First{Count: n.GetSort().Limit}), nil
}

// Open returns an operator that sorts its input by the keys o and returns the top rows. The parameter first specifies which rows count as top rows. If
// it is not a plain row count and the operator spills, other rows may be returned too.
func Open(env *op.Env, in op.Operator, o Keys, first vec.First) *operator {
	s := &operator{Unary: op.Unary{Env: env, Input: in, OutSchema: in.Schema()}, rows: newSorter(env, in.Schema(), o, first)}
	if s.rows.limit() > 0 && len(o.Exprs) > 0 {
		op.PushTopKey(in, o.Exprs[0], op.Before(s.rows, o.Exprs...), true)
	}
	return s
}

func (s *operator) Next(ctx context.Context) (arrow.Record, error) {
	if s.sorted == nil {
		err := op.Drain(ctx, s.Input, func(rec arrow.Record) error { return s.rows.Add(ctx, rec) })
		if err != nil {
			return nil, err
		}
		if s.sorted, err = s.rows.Finish(ctx); err != nil {
			return nil, err
		}
	}
	return s.sorted.Next(ctx)
}

func (s *operator) Close() error {
	errs := []error{s.Input.Close(), s.rows.Close()}
	if s.sorted != nil {
		errs = append(errs, s.sorted.Close())
	}
	return errors.Join(errs...)
}
