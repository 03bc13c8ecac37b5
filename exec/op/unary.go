package op

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// SchemaOf returns the output schema of a plan node.
func SchemaOf(fields []*winnowpb.Field) (*arrow.Schema, error) {
	return schemaOf(fields, datatype.Parse)
}

func schemaOf(fields []*winnowpb.Field, parse func(string) (arrow.DataType, error)) (*arrow.Schema, error) {
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		t, err := parse(f.Type)
		if err != nil && diag.KindOf(err) == diag.Limit { // expressions can nest types without naming them
			return nil, err
		}
		if err != nil {
			return nil, diag.Errorf(diag.Internal, "plan: column %s: %w", f.Name, err)
		}
		out[i] = arrow.Field{Name: f.Name, Type: t, Nullable: true}
	}
	return arrow.NewSchema(out, nil), nil
}

// Unary is the base of operators with one input.
type Unary struct {
	Env       *Env
	Input     Operator
	OutSchema *arrow.Schema
}

func (u *Unary) Schema() *arrow.Schema { return u.OutSchema }
func (u *Unary) Close() error          { return u.Input.Close() }

// EvalAll evaluates all of es over rec. The caller releases the arrays.
func EvalAll(env *Env, es []expr.Expr, rec arrow.Record) ([]arrow.Array, error) {
	return expr.EvalAll(env.Funcs, es, rec)
}

// Drain calls add with each batch of in. It does not close in.
func Drain(ctx context.Context, in Operator, add func(arrow.Record) error) error {
	for {
		rec, err := in.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		err = add(rec)
		rec.Release()
		if err != nil {
			return err
		}
	}
}

// SchemaOfTypes returns a schema with one column for each type, for uses where column names do not matter.
func SchemaOfTypes(types []arrow.DataType) *arrow.Schema {
	fields := make([]arrow.Field, len(types))
	for i, t := range types {
		fields[i] = arrow.Field{Name: "c", Type: t, Nullable: true}
	}
	return arrow.NewSchema(fields, nil)
}
