package sorting

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/vec"
)

// maxRuns is how many runs are merged at a time. Each needs an open file and a batch of up to spillBatchRows rows.
const (
	maxRuns        = 64
	spillBatchRows = 2048
	spillBatchPart = 8 // and this part of the bytes of a usual batch
)

// Spill writes the rows in memory to disk as a sorted run.
func (s *Sorter) Spill(ctx context.Context) error {
	if s.rows == 0 {
		return nil
	}
	batch := min(spillBatchRows, s.env.RowsPerBatch(s.rows, spillBatchPart*s.memory.Bytes()))
	p := s.rowsOf(s.sort())
	defer p.Close()
	p.batch, s.kept = batch, 0
	if err := s.write(ctx, p); err != nil {
		return err
	}
	if len(s.runs) < 2*maxRuns {
		return nil
	}
	inputs := make([]op.Operator, 0, maxRuns)
	for _, r := range s.runs[:maxRuns] {
		inputs = append(inputs, r)
	}
	s.runs = s.runs[maxRuns:]
	m := NewMerge(s.env, s.schema, s.keys, inputs)
	defer m.Close()
	if err := s.write(ctx, m); err != nil {
		return err
	}
	last := len(s.runs) - 1 // the merged run has the oldest rows
	s.runs = slices.Insert(s.runs[:last:last], 0, s.runs[last])
	return nil
}

// write writes the rows of the given operator to a new run on disk. It stops at the sorter's row limit.
func (s *Sorter) write(ctx context.Context, from op.Operator) error {
	r, err := op.NewSpillFile(s.env, s.schema)
	if err != nil {
		return err
	}
	s.runs = append(s.runs, r)
	limit := s.limit()
	left := limit
	for {
		rec, err := from.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if limit > 0 && rec.NumRows() > left {
			cut := rec.NewSlice(0, left)
			rec.Release()
			rec = cut
		}
		left -= rec.NumRows()
		err = r.Write(rec)
		rec.Release()
		if err != nil || limit > 0 && left == 0 {
			return err
		}
	}
}

// Finish returns all rows in order and leaves the sorter empty. The caller closes the operator.
func (s *Sorter) Finish(ctx context.Context) (op.Operator, error) {
	if len(s.runs) == 0 {
		return s.inMemory(), nil
	}
	if len(s.runs) >= maxRuns {
		if err := s.Spill(ctx); err != nil {
			return nil, err
		}
	}
	inputs := make([]op.Operator, 0, len(s.runs)+1)
	for _, r := range s.runs {
		inputs = append(inputs, r)
	}
	s.runs = nil
	inputs = append(inputs, s.rowsOf(s.sort()))
	m := NewMerge(s.env, s.schema, s.keys, inputs)
	m.limit = s.limit()
	return m, nil
}

// inMemory returns an operator that yields the rows held in memory, in sorted order. If the rows were added in order, as they are by a window operator
// with the same keys, they are not copied.
func (s *Sorter) inMemory() op.Operator {
	refs := s.sort()
	if int64(len(refs)) < s.rows || !slices.IsSortedFunc(refs, compareRefs) {
		return s.rowsOf(refs)
	}
	return batches{s.rowsOf(nil)}
}

func compareRefs(a, b vec.Ref) int {
	if a.Batch != b.Batch {
		return int(a.Batch - b.Batch)
	}
	return int(a.Row - b.Row)
}

// Close frees all rows that Finish has not returned.
func (s *Sorter) Close() error {
	vec.ReleaseRecords(s.recs)
	s.recs = nil
	s.dropKeys()
	s.memory.Free()
	var errs []error
	for _, r := range s.runs {
		errs = append(errs, r.Close())
	}
	s.runs = nil
	return errors.Join(errs...)
}

// sortedRows is an operator that returns the rows of recs selected by refs, in batches. It owns recs.
type sortedRows struct {
	env    *op.Env
	schema *arrow.Schema
	recs   []arrow.Record
	refs   []vec.Ref
	batch  int // rows per batch
	memory op.Reservation
}

func (p *sortedRows) Schema() *arrow.Schema { return p.schema }

func (p *sortedRows) Next(context.Context) (arrow.Record, error) {
	if len(p.refs) == 0 {
		p.Close()
		return nil, io.EOF
	}
	n := min(len(p.refs), p.batch)
	out := vec.InterleaveRecords(p.env.Mem, p.schema, p.recs, p.refs[:n])
	p.refs = p.refs[n:]
	return out, nil
}

func (p *sortedRows) Close() error {
	vec.ReleaseRecords(p.recs)
	p.recs, p.refs = nil, nil
	p.memory.Free()
	return nil
}

// batches is an operator that returns the batches of sortedRows unchanged.
type batches struct{ *sortedRows }

func (p batches) Next(context.Context) (arrow.Record, error) {
	if len(p.recs) == 0 {
		p.Close()
		return nil, io.EOF
	}
	rec := p.recs[0]
	p.recs[0], p.recs = nil, p.recs[1:]
	p.memory.Set(max(0, p.memory.Bytes()-vec.Size(rec)-sortBytes*rec.NumRows()))
	return rec, nil
}
