package row

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/sorting"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// exchange reads the output of an earlier stage. It opens that output at the first Next.
type exchange struct {
	env    *op.Env
	schema *arrow.Schema
	stage  uint32
	hashed bool
	order  sorting.Keys
	from   op.Operator
}

// NewExchange returns the operator of an Exchange node.
func NewExchange(env *op.Env, n *winnowpb.Node) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	x := n.GetExchange()
	order, err := sorting.NewKeys(x.MergeBy)
	if err != nil {
		return nil, err
	}
	return &exchange{env: env, schema: schema, stage: x.Stage, hashed: x.Hashed, order: order}, nil
}

func (x *exchange) Schema() *arrow.Schema { return x.schema }

func (x *exchange) Next(ctx context.Context) (arrow.Record, error) {
	if x.from == nil {
		if err := x.open(ctx); err != nil {
			return nil, err
		}
	}
	return x.from.Next(ctx)
}

func (x *exchange) open(ctx context.Context) error {
	merged := len(x.order.Exprs) > 0
	partition := uint32(0)
	if x.hashed {
		partition = x.env.Task.Index
	}
	in, err := x.env.Inputs.Open(ctx, x.stage, partition, x.schema, merged)
	if err != nil {
		return err
	}
	if merged {
		if in, err = sorting.Condense(ctx, x.env, x.schema, x.order, in); err != nil {
			return err
		}
		x.from = sorting.NewParallelMerge(x.env, x.schema, x.order, in)
	} else {
		x.from = &union{schema: x.schema, in: in}
	}
	return nil
}

func (x *exchange) Close() error {
	if x.from == nil {
		return nil
	}
	return x.from.Close()
}
