package execution

import (
	"context"
	"errors"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// ErrMustRun is the cause of a bind error for a statement that is only being planned, not executed. It means that binding would require running part of
// the statement. WITH RECURSIVE and PIVOT, for example, need rows at bind time.
var ErrMustRun = errors.New("the query cannot be planned without running it, because its plan depends on the data")

const (
	// maxStepRows stops a recursion whose steps multiply their rows.
	maxStepRows = 1_000_000
	// Rows become part of a plan if they take at most 1/inlinePart of --memory, within these bounds.
	inlinePart              = 32
	leastInline, mostInline = 1 << 20, 128 << 20
	// inlineCopies is how often such rows exist at a time: as a literal, in the plan, and in a task.
	inlineCopies = 4
)

// steps implements bind.Steps. Its rows are kept until ctx ends.
type steps struct {
	ctx     context.Context
	s       *Statement
	rows    *spool  // a list for each step; nil before the first
	bytes   []int64 // of each step
	seen    *hashtable.Set
	hashed  op.Reservation // for seen
	inlined op.Reservation // for the last result of Inline
}

func (s *Statement) newSteps(ctx context.Context, distinct bool) (bind.Steps, error) {
	if s.Tracked == nil {
		return nil, diag.Errorf(diag.Unsupported, "%w", ErrMustRun)
	}
	part := s.Tracked.Memory.Part(s.executor.MemoryBytes)
	t := &steps{ctx: ctx, s: s, hashed: op.NewReservation(part), inlined: op.NewReservation(part)}
	if distinct {
		t.seen = &hashtable.Set{}
	}
	return t, nil
}

// Run implements bind.Steps.
func (t *steps) Run(n logical.Node) (kept int64, err error) {
	s := t.s
	continues, preliminary := s.continues, s.preliminary
	s.continues, s.preliminary = true, true
	defer func() { s.continues, s.preliminary = continues, preliminary }()
	ctx, release := forOnePlan(t.ctx)
	defer release()
	out, err := s.execute(ctx, n)
	if err != nil {
		return 0, err
	}
	defer out.Close()
	if t.rows == nil {
		t.rows = s.newSpool(numbered(out.Schema))
		context.AfterFunc(t.ctx, func() { t.rows.closeWith(context.Cause(t.ctx)) })
	}
	step, produced := len(t.bytes), int64(0)
	t.bytes = append(t.bytes, 0)
	err = s.drain(ctx, out, func(rec arrow.Record) error {
		if produced += rec.NumRows(); produced > maxStepRows {
			return diag.Errorf(diag.Limit, "a recursive query exceeded the limit of %d rows in one step", maxStepRows)
		}
		if t.seen != nil {
			fresh := t.seen.Add(rec.Columns(), make([]uint32, rec.NumRows()))
			t.hashed.Set(t.seen.Size())
			if err := t.hashed.LimitError("a recursive UNION without ALL"); err != nil || len(fresh) == 0 {
				return err
			}
			rec = vec.TakeRecord(memory.DefaultAllocator, rec, fresh)
			defer rec.Release()
		}
		kept += rec.NumRows()
		t.bytes[step] += vec.Size(rec)
		return t.rows.add(step, rec)
	})
	return kept, err
}

// numbered returns schema with the names col1, col2 and so on.
func numbered(schema *arrow.Schema) *arrow.Schema {
	fields := schema.Fields()
	for i := range fields {
		fields[i].Name = "col" + strconv.Itoa(i+1)
	}
	return arrow.NewSchema(fields, nil)
}

// End implements bind.Steps.
func (t *steps) End() {
	t.seen = nil
	t.hashed.Free()
}

// Inline implements bind.Steps.
func (t *steps) Inline(first int) (*array.Struct, error) {
	size := int64(0)
	for _, n := range t.bytes[first:] {
		size += n
	}
	if size > max(leastInline, budget.Lower(t.s.executor.MemoryBytes/inlinePart, mostInline)) {
		t.inlined.Free()
		return nil, nil
	}
	t.inlined.Set(inlineCopies * size)
	if err := context.Cause(t.ctx); err != nil {
		return nil, err
	}
	var all []arrow.Record
	defer func() { vec.ReleaseRecords(all) }()
	err := t.rows.each(first, len(t.bytes), func(rec arrow.Record) bool {
		rec.Retain()
		all = append(all, rec)
		return true
	})
	if err != nil {
		return nil, err
	}
	return structsOf(t.rows.schema, all), nil
}

// structsOf returns a struct for each row of the batches.
func structsOf(schema *arrow.Schema, batches []arrow.Record) *array.Struct {
	t := datatype.Struct(schema.Fields()...)
	if len(batches) == 0 {
		return datatype.Nulls(memory.DefaultAllocator, t, 0).(*array.Struct)
	}
	whole := vec.ConcatRecords(memory.DefaultAllocator, batches)
	defer whole.Release()
	var columns []arrow.ArrayData
	for _, c := range whole.Columns() {
		columns = append(columns, c.Data())
	}
	return array.NewStructData(array.NewData(t, int(whole.NumRows()), []*memory.Buffer{nil}, columns, 0, 0))
}

// Table implements bind.Steps.
func (t *steps) Table(first int) *catalog.Table {
	t.s.LocalOnly = "the rows of WITH RECURSIVE"
	table, end := catalog.Table{Database: "recursive", Name: "steps"}, len(t.bytes)
	for _, f := range t.rows.schema.Fields() {
		table.Columns = append(table.Columns, catalog.Column{Name: f.Name, Type: f.Type})
	}
	return t.s.Supply(table, func(_ context.Context, yield func(arrow.Record) bool) error {
		return t.rows.each(first, end, yield)
	})
}
