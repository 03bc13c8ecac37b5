package window

import (
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// frameNeeds describes which rows a call needs to compute the value of a row. If no call needs the whole partition at once, a partition
// that does not fit in memory is computed in chunks.
type frameNeeds struct {
	partition   bool // the whole partition at once
	prefix      bool // all earlier rows, but for the last `back`, as one partial state
	total       bool // all rows, as one partial state or the one row that is picked
	count       bool // the number of rows in the partition
	ties        bool // all peers of the row
	back, ahead int  // this many rows before and after
	reach       bool // the rows of the frame, which depend on the ORDER BY values

	// The numbers of rows needed whose argument can be picked: from the start of the partition, directly before the row, and directly after it.
	first, last, next int
}

// partialState reports whether the call needs a partial aggregate state for the rows outside the chunk.
func (s frameNeeds) partialState() bool { return s.prefix || s.total }

// wholePartition is the frameNeeds value of a call that needs its whole partition at once, and so cannot be computed in chunks.
var wholePartition = frameNeeds{partition: true}

// maxLookaround is the maximum number of preceding or following rows that a call may need when it is computed in chunks, since those rows are held in
// memory.
const maxLookaround = 1 << 16

// findNeeds determines which rows c needs to compute the value of a row. ordered is true if the window has an ORDER BY.
func (c *boundCall) findNeeds(env *op.Env, ordered bool) (s frameNeeds, err error) {
	if c.function != nil {
		return c.functionNeeds(), nil
	}
	f := c.frame
	if f == nil {
		f = defaultFrame()
	}
	start, err := boundNeeds(env, f.GetUnit(), f.GetStart(), ordered)
	if err != nil {
		return s, err
	}
	end, err := boundNeeds(env, f.GetUnit(), f.GetEnd(), ordered)
	if err != nil {
		return s, err
	}
	if start.partition || end.partition || c.nthVaries {
		return wholePartition, nil
	}
	s = frameNeeds{ties: start.ties || end.ties, back: max(start.back, end.back), ahead: max(start.ahead, end.ahead), reach: start.reach || end.reach}
	if f.Exclude != winnowpb.Frame_NO_OTHERS {
		s.ties, s.partition = true, start.prefix || end.total
		return s, nil
	}
	if c.agg == nil {
		return c.pickNeeds(s, start, end), nil
	}
	switch {
	case start.prefix && end.total:
		s.total = true
	case start.prefix && !end.reach:
		s.prefix = true
		s.partition = c.distinct && s.back+s.ahead > 0
	case start.prefix || end.total:
		s.partition = true
	}
	return s, nil
}

func (c *boundCall) functionNeeds() frameNeeds {
	p := c.function.Part
	if !p.Parts || max(p.Back, p.Ahead) > maxLookaround {
		return wholePartition
	}
	s := frameNeeds{ties: p.Ties, count: p.Total}
	if p.NotNull {
		s.last, s.next = p.Back, p.Ahead
	} else {
		s.back, s.ahead = p.Back, p.Ahead
	}
	return s
}

// pickNeeds completes s for a call of first_value, last_value or nth_value. start and end are the needs of the two bounds of its frame.
func (c *boundCall) pickNeeds(s, start, end frameNeeds) frameNeeds {
	last := c.name == "last_value"
	switch {
	case !start.prefix && !end.total:
	case c.nth > maxLookaround:
		return wholePartition
	case start.prefix && end.total:
		if s.total = last || c.ignoreNulls || c.nth > 1; !s.total {
			s.first = 1
		}
	case start.prefix && end.reach:
		return wholePartition
	case start.prefix && last:
		if c.ignoreNulls {
			s.last = 1
		}
	case start.prefix:
		s.first = int(c.nth)
	case c.ignoreNulls || start.reach:
		return wholePartition
	case last: // the last row of the partition, unless the frame is empty
		if s.total = true; start.ahead > 0 {
			return wholePartition
		}
	default:
		s.ahead += int(max(0, c.nth))
	}
	return s
}

// boundNeeds returns the rows that one bound of a frame needs. In the result, prefix means that the frame starts at the first row of the partition, and
// total means that it ends at the last row.
func boundNeeds(env *op.Env, unit winnowpb.Frame_Unit, b *winnowpb.Frame_Bound, ordered bool) (s frameNeeds, err error) {
	rows := unit == winnowpb.Frame_ROWS
	switch b.GetKind() {
	case winnowpb.Frame_Bound_UNBOUNDED_PRECEDING:
		return frameNeeds{prefix: true}, nil
	case winnowpb.Frame_Bound_UNBOUNDED_FOLLOWING:
		return frameNeeds{total: true}, nil
	case winnowpb.Frame_Bound_CURRENT_ROW:
		if !rows && !ordered { // all rows are peers
			return frameNeeds{prefix: true, total: true}, nil
		}
		return frameNeeds{ties: !rows}, nil
	}
	e, err := expr.FromProto(b.Offset)
	if err != nil {
		return s, err
	}
	if varies(e) {
		return wholePartition, nil
	}
	if !rows {
		return frameNeeds{reach: true, ties: true}, nil
	}
	k, err := rowOffset(env, e)
	if err != nil {
		return s, err
	}
	if k < 0 || k > maxLookaround {
		return wholePartition, nil
	}
	if b.Kind == winnowpb.Frame_Bound_PRECEDING {
		return frameNeeds{back: int(k)}, nil
	}
	return frameNeeds{ahead: int(k)}, nil
}
