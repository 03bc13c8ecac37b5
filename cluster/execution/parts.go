package execution

import (
	"cmp"
	"context"
	"errors"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// maxRowsFirst is the maximum number of rows in a subquery that runs before the rest of the query is planned. These rows become part of the plan.
const maxRowsFirst = 1_000_000

// ErrMustRun is the cause of a bind error for a statement that is only being planned, not executed. It means that binding would require running part of
// the statement. WITH RECURSIVE and PIVOT, for example, need rows at bind time.
var ErrMustRun = errors.New("the query cannot be planned without running it, because its plan depends on the data")

// rowsFirst runs the subquery n while the statement is being bound. It returns all rows as one SQL literal, an array of structs.
func (s *Statement) rowsFirst(ctx context.Context, n logical.Node) (*expr.Literal, error) {
	if s.Tracked == nil {
		return nil, diag.Errorf(diag.Unsupported, "%w", ErrMustRun)
	}
	continues, preliminary := s.continues, s.preliminary
	s.continues, s.preliminary = true, true
	defer func() { s.continues, s.preliminary = continues, preliminary }()
	r, err := s.execute(ctx, n)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	columns := make([][]arrow.Array, len(r.Schema.Fields()))
	defer func() {
		for _, c := range columns {
			for _, a := range c {
				a.Release()
			}
		}
	}()
	rows := 0
	err = s.drain(ctx, r, func(rec arrow.Record) error {
		for i, c := range rec.Columns() {
			c.Retain()
			columns[i] = append(columns[i], c)
		}
		rows += int(rec.NumRows())
		if rows > maxRowsFirst {
			return diag.Errorf(diag.Limit, "a recursive query exceeded the limit of %d rows in one step", maxRowsFirst)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return arrayOfRows(r.Schema, columns, rows)
}

// arrayOfRows builds an SQL array literal with one struct per row, whose fields are named col1, col2 and so on. columns holds, for each column, its
// Arrow arrays from all batches.
func arrayOfRows(schema *arrow.Schema, columns [][]arrow.Array, rows int) (*expr.Literal, error) {
	fields, data := make([]arrow.Field, len(columns)), make([]arrow.ArrayData, len(columns))
	for i, f := range schema.Fields() {
		fields[i] = arrow.Field{Name: "col" + strconv.Itoa(i+1), Type: f.Type}
		whole := datatype.Nulls(memory.DefaultAllocator, f.Type, 0)
		if len(columns[i]) > 0 {
			whole.Release()
			whole = vec.Concat(memory.DefaultAllocator, columns[i])
		}
		defer whole.Release()
		data[i] = whole.Data()
	}
	list := datatype.Array(datatype.Struct(fields...))
	structs := array.NewData(list.(*arrow.ListType).Elem(), rows, []*memory.Buffer{nil}, data, 0, 0)
	defer structs.Release()
	offsets := memory.NewBufferBytes(arrow.Int32Traits.CastToBytes([]int32{0, int32(rows)}))
	one := array.NewData(list, 1, []*memory.Buffer{nil, offsets}, []arrow.ArrayData{structs}, 0, 0)
	defer one.Release()
	a := array.MakeFromData(one)
	defer a.Release()
	return expr.NewLiteral(a, list, diag.Span{})
}

// firstParts runs subqueries during planning, when the optimiser needs their values.
type firstParts struct {
	s      *Statement
	plans  []logical.Node  // of the parts whose values are in the plan
	read   *winnowpb.Stats // what they have counted
	failed error           // of the first part that has failed
}

// row implements optimize.Env.Row. If the subquery is not replaced by its value, it runs again as part of the main plan, so the metrics and warnings of
// this run are dropped.
func (f *firstParts) row(ctx context.Context, n logical.Node) (row []expr.Expr, ok bool, err error) {
	part := *f.s
	part.isPart, part.continues, part.Warnings, part.Stats = true, true, nil, &winnowpb.Stats{}
	defer f.s.Tracked.Rows.Store(f.s.Tracked.Rows.Load()) // the client does not get these rows
	var r *Output
	p, err := part.PlanAndAdmit(ctx, n)
	if err == nil {
		r, err = part.runCached(ctx, p)
	}
	if err == nil {
		row, ok, err = part.onlyRow(ctx, r)
	}
	if err != nil {
		if kind := diag.KindOf(err); ctx.Err() != nil || errors.Is(err, catalog.ErrStale) || isMisfit(err) ||
			kind == diag.Cancelled || kind == diag.Timeout || kind == diag.Limit || kind == diag.Denied {
			return nil, false, err
		}
		f.failed = cmp.Or(f.failed, err)
		return nil, false, nil
	}
	if ok {
		stats := part.AddStats(r.Progress().Stats)
		stats.Nodes, stats.RowsOut, stats.BadTexts = nil, 0, nil // the last are among the warnings
		op.MergeStats(f.read, stats)
		f.plans = append(append(f.plans, p.Before...), p.Logical)
	}
	return row, ok, nil
}

// onlyRow reads and closes r, and returns its single row. The row is nil if r is empty. ok is false if r has more than one row.
func (s *Statement) onlyRow(ctx context.Context, r *Output) (row []expr.Expr, ok bool, err error) {
	defer r.Close()
	rows := int64(0)
	err = s.drain(ctx, r, func(rec arrow.Record) error {
		if rows += rec.NumRows(); rows == 1 {
			for _, c := range rec.Columns() {
				// The copy does not belong to the memory of the plan.
				row = append(row, &expr.Literal{Value: vec.Interleave(memory.DefaultAllocator, c.DataType(), []arrow.Array{c}, []vec.Ref{{}})})
			}
		}
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	return row, rows <= 1, nil
}

// withParts returns progress plus the metrics of the subqueries that were run while p was being planned.
func withParts(p *planner.Planned, progress dispatch.Progress) dispatch.Progress {
	if len(p.Before) > 0 {
		op.MergeStats(progress.Stats, p.Read)
	}
	return progress
}
