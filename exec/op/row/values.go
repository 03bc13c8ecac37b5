package row

import (
	"bytes"
	"context"
	"io"
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// values returns the rows of a VALUES list.
type values struct {
	env    *op.Env
	schema *arrow.Schema
	rows   [][]expr.Expr // not yet returned
}

// NewValues returns the operator of a Values node.
func NewValues(env *op.Env, n *winnowpb.Node) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	v := &values{env: env, schema: schema}
	var above []*winnowpb.Expr
	for _, r := range n.GetValues().Rows {
		es := make([]expr.Expr, len(r.Values))
		for i, p := range r.Values {
			if i < len(above) && sameLiteral(p, above[i]) { // common in system tables, and a literal is slow to make
				es[i] = v.rows[len(v.rows)-1][i]
			} else if es[i], err = expr.FromProto(p); err != nil {
				return nil, err
			}
		}
		above = r.Values
		v.rows = append(v.rows, es)
	}
	return v, nil
}

// sameLiteral reports whether a and b are the same literal. proto.Equal takes longer than making the literal, and treats
// -0.0 as equal to 0.0.
func sameLiteral(a, b *winnowpb.Expr) bool {
	x, y := a.GetLiteral(), b.GetLiteral()
	if x == nil || y == nil || a.Type != b.Type || x.GetNull() != y.GetNull() || x.GetBoolean() != y.GetBoolean() {
		return false
	}
	sameNumber := x.GetInteger() == y.GetInteger() && math.Float64bits(x.GetFloating()) == math.Float64bits(y.GetFloating())
	return sameNumber && bytes.Equal(x.GetBytes(), y.GetBytes()) && bytes.Equal(x.GetIpc(), y.GetIpc())
}

func (v *values) Schema() *arrow.Schema { return v.schema }
func (v *values) Close() error          { return nil }

func (v *values) Next(ctx context.Context) (arrow.Record, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if len(v.rows) == 0 {
		return nil, io.EOF
	}
	rows := v.rows[:min(len(v.rows), v.env.BatchRows)]
	v.rows = v.rows[len(rows):]
	one := array.NewRecord(arrow.NewSchema(nil, nil), nil, 1)
	defer one.Release()
	cols := make([]arrow.Array, 0, len(v.schema.Fields()))
	for j, f := range v.schema.Fields() {
		col, err := v.column(rows, j, f.Type, one)
		if err != nil {
			vec.ReleaseAll(cols)
			return nil, err
		}
		cols = append(cols, col)
	}
	return op.NewRecord(v.schema, cols, len(rows))
}

// column evaluates expression j of each row and returns the results as one Arrow array.
func (v *values) column(rows [][]expr.Expr, j int, t arrow.DataType, one arrow.Record) (arrow.Array, error) {
	parts := make([]arrow.Array, 0, len(rows))
	defer func() { vec.ReleaseAll(parts) }()
	for _, row := range rows {
		if j >= len(row) {
			return nil, diag.Errorf(diag.Internal, "plan: a row has %d values, not %d", len(row), len(v.schema.Fields()))
		}
		a, err := v.cell(row[j], one)
		if err != nil {
			return nil, err
		}
		if !op.StoredAlike(a.DataType(), t) {
			a.Release()
			return nil, diag.Errorf(diag.Internal, "plan: a value of type %s in a column of type %s", datatype.Name(a.DataType()), datatype.Name(t))
		}
		parts = append(parts, a)
	}
	return vec.Concat(v.env.Mem, parts), nil
}

// cell evaluates one expression of the VALUES list.
func (v *values) cell(e expr.Expr, one arrow.Record) (arrow.Array, error) {
	if l, ok := e.(*expr.Literal); ok {
		l.Value.Retain()
		return l.Value, nil
	}
	return expr.EvalArray(v.env.Funcs, e, one)
}
