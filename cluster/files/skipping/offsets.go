package skipping

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file lets conditions on $offset skip blocks. Their bounds come from the layout, so no task summarizes them.

func (c *column) isOffset() bool { return c.source.Source == winnowpb.ScanColumn_BLOCK_OFFSET }

// useOffsets is like use, if c is $offset.
func (s *Scan) useOffsets(c *column, need bounds.Need) bounds.Need {
	if !c.isOffset() || s.index == nil || s.trusted != allStatistics {
		return 0
	}
	c.used |= need & bounds.Range
	return need & bounds.Range
}

// offsets returns the bounds of $offset.
func (z *zones) offsets() *bounds.Column {
	// The last record of a block can begin after its end, by the length of a byte order mark or of a delimiter.
	props := z.s.spec.Properties
	overlap := int64(len("\ufeff") + len(props[property.RecordDelimiter.Key]) + len(props[property.LineDelimiter.Key]))
	least, largest := array.NewInt64Builder(z.s.funcs.Mem), array.NewInt64Builder(z.s.funcs.Mem)
	for i, f := range z.files {
		z.readable[i] = z.readable[i] || f.Block != nil // a damaged file has no blocks
		least.Append(f.Block.GetStart().GetText())
		if z.mayHaveAllRecords(i) {
			largest.Append(math.MaxInt64)
		} else {
			largest.Append(f.Block.End.Text + overlap)
		}
	}
	nulls := slices.Repeat([]bounds.Verdict{bounds.None}, len(z.files))
	return &bounds.Column{Least: least.NewArray(), Largest: largest.NewArray(), Nulls: nulls}
}

// mayHaveAllRecords reports whether file range i may stand for its whole file. A first block does if the layout is that
// of another table, and this one finds that it cannot divide the file. Rows in the second block refute that.
func (z *zones) mayHaveAllRecords(i int) bool {
	s, f := z.s, z.files[i]
	if f.Block == nil || f.Offset > 0 {
		return f.Block == nil
	}
	if s.division.lineRule(s.index.FindLayout(layoutKey(listedOf(f)))) != "" {
		return false
	}
	if hasSecond := i+1 < len(z.files) && follows(z.files[i+1], f); !hasSecond {
		return true
	}
	second, ok := s.countable(s.countableKind(nil), z.files[i+1])
	return !ok || summary.CountRows(second.data) == 0
}
