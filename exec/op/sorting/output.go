package sorting

import (
	"context"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Spill writes the rows in memory to disk as a sorted run.
func (s *Sorter) Spill(ctx context.Context) error {
	if s.rows == 0 {
		return nil
	}
	if err := s.memory.Err(); err != nil {
		return err
	}
	size := s.memory.Bytes()
	p := s.rowsOf(s.sort())
	p.batch, s.kept = min(p.batch, runBatchRows), 0
	return s.runs.add(ctx, p, size)
}

// Finish returns all rows in order and leaves the sorter empty. The caller closes the operator.
func (s *Sorter) Finish(ctx context.Context) (op.Operator, error) {
	if s.leaders != nil {
		if err := s.truncate(ctx, s.survivors()); err != nil {
			return nil, err
		}
		s.dropLeaders()
	}
	if len(s.runs.files) == 0 {
		return s.inMemory(), nil
	}
	if len(s.runs.files) >= s.runs.fanIn() {
		if err := s.Spill(ctx); err != nil {
			return nil, err
		}
	}
	inputs, err := s.runs.take(ctx)
	if err != nil {
		return nil, err
	}
	m := NewMerge(s.env, s.schema, s.keys, append(inputs, s.rowsOf(s.sort())))
	m.limit = s.limit()
	return m, nil
}

// inMemory returns an operator that yields the rows held in memory, in sorted order. If the rows were added in order, as they are by a window operator
// with the same keys, they are not copied.
func (s *Sorter) inMemory() op.Operator {
	refs := s.sort()
	s.setBound(refs) // for later tasks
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
	s.dropLeaders()
	vec.ReleaseRecords(s.recs)
	s.recs = nil
	s.dropKeys()
	s.memory.Free()
	return s.runs.close()
}

// sortedRows is an operator that returns the rows of recs selected by refs, in batches. It owns recs.
type sortedRows struct {
	env    *op.Env
	schema *arrow.Schema
	recs   []arrow.Record
	refs   []vec.Ref
	batch  int // rows per batch
	memory op.Reservation

	maxBytes int64 // of a batch
	longest  int64 // see vec.LongestRow; 0: all rows together are small
}

func (p *sortedRows) Schema() *arrow.Schema { return p.schema }

func (p *sortedRows) Next(context.Context) (arrow.Record, error) {
	if len(p.refs) == 0 {
		p.Close()
		return nil, io.EOF
	}
	n := min(len(p.refs), p.batch)
	if int64(n)*p.longest > op.SkewFactor*p.maxBytes { // sorting can bring the long rows together
		most, room := n, p.maxBytes
		for n = 0; n < most && room > 0; n++ {
			room -= vec.RowSize(p.recs[p.refs[n].Batch], p.refs[n].Row)
		}
	}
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
