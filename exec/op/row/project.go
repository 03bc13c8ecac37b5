// Package row contains the streaming operators: filter, project, limit, union, values, table functions, samples, external commands,
// and the exchange that reads the output of another stage.
//
// Read NewProject first.
package row

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

type project struct {
	op.BatchMapper
	exprs      []expr.Expr
	columns    []int // see onlyColumns
	fitsSchema bool  // otherwise NewRecord reports the faulty plan
}

// NewProject returns the operator of a Project node.
func NewProject(env *op.Env, n *winnowpb.Node, in op.Operator) (op.Operator, error) {
	schema, err := env.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	es, err := env.ExprsOf(n.GetProject().Exprs)
	if err != nil {
		return nil, err
	}
	mapper := op.BatchMapper{Unary: op.Unary{Env: env, Input: in, OutSchema: schema}, BatchSize: op.NewBatchSize(env, es)}
	fits := func(e expr.Expr, f arrow.Field) bool { return op.StoredAlike(e.Type(), f.Type) }
	return &project{mapper, es, onlyColumns(es, in.Schema(), schema), slices.EqualFunc(es, schema.Fields(), fits)}, nil
}

// onlyColumns returns the input column index of each expression if the projection only selects columns. Otherwise it returns nil.
func onlyColumns(es []expr.Expr, in, out *arrow.Schema) (columns []int) {
	if len(es) != out.NumFields() {
		return nil
	}
	for i, e := range es {
		c, ok := e.(*expr.Column)
		if !ok || c.Index >= in.NumFields() || !op.StoredAlike(in.Field(c.Index).Type, out.Field(i).Type) {
			return nil
		}
		columns = append(columns, c.Index)
	}
	return columns
}

// PushFilter implements op.FilterTarget.
func (p *project) PushFilter(key expr.Expr, f *op.DynamicFilter) error {
	key = op.MapColumns(key, func(c *expr.Column) expr.Expr { return p.exprs[c.Index] })
	return op.PushFilter(p.Input, key, f)
}

// PushTopKey implements op.TopKeyTarget.
func (p *project) PushTopKey(column int, f op.TopKeyFilter, every bool) {
	op.PushTopKey(p.Input, p.exprs[column], op.Before(f, p.exprs...), every)
}

// PushOutline implements op.OutlineTarget.
func (p *project) PushOutline(o op.Outline) {
	below := op.Outline{Counts: o.Counts}
	for i, e := range p.exprs {
		below.See(e, o.Columns[i])
	}
	op.PushOutline(p.Input, below)
}

func (p *project) Next(ctx context.Context) (arrow.Record, error) { return p.Map(ctx, p.compute) }

func (p *project) compute(rec arrow.Record) (arrow.Record, error) {
	if p.columns != nil {
		out := vec.NewSelection(p.Env.Mem, p.OutSchema, int(rec.NumRows()))
		out.Add(rec, p.columns, nil)
		return out, nil
	}
	if s, ok := rec.(*vec.Selection); ok && p.fitsSchema {
		return p.computeSelected(s)
	}
	cols, err := op.EvalAll(p.Env, p.exprs, rec)
	if err != nil {
		return nil, err
	}
	return op.NewRecord(p.OutSchema, cols, int(rec.NumRows()))
}

// computeSelected passes on the columns and fields that are only selected without copying them.
func (p *project) computeSelected(rec *vec.Selection) (arrow.Record, error) {
	var common expr.Common
	defer common.Done()
	out := vec.NewSelection(p.Env.Mem, p.OutSchema, int(rec.NumRows()))
	defer out.Release()
	for _, e := range p.exprs {
		if from, column := expr.Locate(rec, e); from != nil {
			out.Add(from, []int{column}, nil)
			continue
		}
		values, rows, err := common.EvalSelected(p.Env.Funcs, e, rec)
		if err != nil {
			return nil, err
		}
		if rows == nil {
			out.AddArray(values)
			continue
		}
		out.AddRows(values, rows)
		values.Release()
	}
	out.Retain()
	return out, nil
}
