package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// This file answers min, max and count from footers. In the place of a row group, the scan returns rows that are made
// from its statistics, and that the aggregation cannot tell from the real ones.

// standInRows is the size of their batches, which are made once and then repeated.
const standInRows = 4096

// standIn is such rows.
type standIn struct {
	columns    []standInColumn // by output column; empty for those that are not in the file
	rows, done int64
}

// standInColumn has its least value in the first row, then its largest, and NULL from the row filled on.
type standInColumn struct {
	ends   arrow.Array
	filled int64
	batch  arrow.Array // repeats the value of the last row
}

// PushOutline implements op.OutlineTarget.
func (p *columnarScan) PushOutline(o op.Outline) {
	for i, from := range p.columns.from {
		_, whole := p.columns.wholeColumn(i)
		if hasStatistics := whole && !datatype.IsNested(p.schema.Field(i).Type); from.decoded >= 0 && !hasStatistics {
			return
		}
	}
	if p.spec.Limit == 0 && !p.env.Plain && len(p.want) > 0 {
		p.seen = &o
	}
}

// outline returns the stand-in for a row group, or nil if it must be read.
func (p *columnarScan) outline(r *columnarRange, group int) *standIn {
	if p.seen == nil || p.summariesNeedRows(r, group) {
		return nil
	}
	allPass := len(p.filters) == 0 && (len(p.written) == 0 || r.verdicts[group] == bounds.All)
	rows := r.file.GroupRows(group)
	if !allPass || hasDeletes(r.rng) || rows <= 0 {
		return nil
	}
	s := &standIn{columns: make([]standInColumn, len(p.all)), rows: rows}
	for i, from := range p.columns.from {
		if from.decoded < 0 {
			continue
		}
		b := r.file.Bounds(group, p.want[from.decoded], funcs.CastStored)
		var ok bool
		if s.columns[i], ok = standInFor(b, p.schema.Field(i).Type, p.seen.Columns[i]); !ok {
			return nil
		}
	}
	if !p.seen.Counts {
		s.rows = min(s.rows, 2)
	}
	return s
}

func standInFor(b columnar.Bounds, t arrow.DataType, seen op.Detail) (c standInColumn, ok bool) {
	if b.Nulls < 0 || b.Nulls > b.Rows || t.ID() == arrow.NULL {
		return c, false
	}
	c.filled = b.Rows - b.Nulls
	if seen <= op.Nulls || c.filled == 0 {
		c.ends = zeroValues(t, 2)
		return c, true
	}
	// Among floating-point numbers, bounds tell neither NaN nor the sign of zero.
	if b.Min == nil || b.Max == nil || datatype.IsFloating(t) || !datatype.Equal(b.Min.DataType(), t) {
		return c, false
	}
	const longestText = 256 // it is repeated in every row of a batch
	if text, isText := b.Min.(*array.String); isText && len(text.Value(0)) > longestText {
		return c, false
	}
	c.ends = vec.Concat(memory.DefaultAllocator, []arrow.Array{b.Min, b.Max})
	order := vec.Compare(b.Min, 0, b.Max, 0)
	if seen == op.Values {
		return c, order == 0 && b.Nulls == 0
	}
	return c, order == 0 || b.Exact && order < 0 && c.filled > 1
}

// zeroValues returns n values of a primitive type that are not NULL.
func zeroValues(t arrow.DataType, n int) arrow.Array {
	buffers := slices.Clone(datatype.Nulls(memory.DefaultAllocator, t, n).Data().Buffers())
	buffers[0] = nil
	return array.MakeFromData(array.NewData(t, n, buffers, nil, 0, 0))
}

// standInBatch returns the next rows of the open range's stand-in.
func (p *columnarScan) standInBatch() (arrow.Record, error) {
	s := p.open.standIn
	n := s.nextRows(int64(min(p.batchRows(), standInRows)))
	out := vec.NewSelection(p.env.Mem, p.schema, int(n))
	for i := range s.columns {
		if c := &s.columns[i]; c.ends != nil {
			out.AddArray(c.rows(s.done, n))
		} else if err := p.addColumn(out, i, p.firstRows(int(n))); err != nil {
			out.Release()
			return nil, err
		}
	}
	if s.done += n; s.done == s.rows {
		p.open.standIn = nil
	}
	return out, nil
}

// nextRows returns how many of the next rows are all the same, up to most.
func (s *standIn) nextRows(most int64) int64 {
	if s.done == 0 {
		return 1
	}
	end := min(s.rows, s.done+most)
	for _, c := range s.columns {
		if c.filled > s.done {
			end = min(end, c.filled)
		}
	}
	return end - s.done
}

// rows returns n times the value of the row from.
func (c *standInColumn) rows(from, n int64) arrow.Array {
	if changes := from <= 1 || from == c.filled; changes || int64(c.batch.Len()) < n {
		position := int32(min(from, 1))
		if from >= c.filled {
			position = -1
		}
		c.batch = vec.Take(memory.DefaultAllocator, c.ends, slices.Repeat([]int32{position}, int(n)))
	}
	return array.NewSlice(c.batch, 0, n)
}
