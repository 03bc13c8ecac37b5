package scan

import (
	"cmp"
	"context"

	"github.com/apache/arrow/go/v15/arrow/bitutil"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// deletedRows marks the rows of a range that delete files name.
type deletedRows struct {
	rowSpan           // the rows that have a bit
	starts    []int64 // see groupStarts
	bits      []byte
	lacksKeys bool // the equality deletes wait until a row group is read
}

// add marks a row, unless it belongs to another range.
func (d *deletedRows) add(position int64) {
	if d.first <= position && position < d.end {
		bitutil.SetBit(d.bits, int(position-d.first))
	}
}

// positionDeletes is the content of a position delete file or of a deletion vector.
type positionDeletes interface {
	// mark adds the positions in the named data file to rows.
	mark(name string, rows *deletedRows)
}

func hasDeletes(rng *winnowpb.FileRange) bool {
	return len(rng.Listed.GetDeletes()) > 0 || len(rng.Listed.GetEqualityDeletes()) > 0
}

// findDeleted returns the deleted rows in some row groups of f, or nil if there can be none.
func (p *columnarScan) findDeleted(
	ctx context.Context, rng *winnowpb.FileRange, f columnar.File, groups []int,
) (*deletedRows, error) {
	if !hasDeletes(rng) || len(groups) == 0 {
		return nil, nil
	}
	out := &deletedRows{starts: groupStarts(f), lacksKeys: len(rng.Listed.EqualityDeletes) > 0}
	out.first, out.end = out.starts[groups[0]], out.starts[groups[len(groups)-1]+1]
	size := (out.end-out.first)/8 + 1
	if err := p.memory.Need("deleted rows", size); err != nil {
		return nil, err
	}
	out.bits = make([]byte, size)
	for _, file := range rng.Listed.Deletes {
		d, err := p.share(ctx, deleteKeyOf(file), func() (sized, error) {
			if file.VectorSize > 0 {
				return p.readVector(ctx, file)
			}
			return p.readDeleteFile(ctx, file)
		})
		if err != nil {
			return nil, p.listedError(wholeRange(file), err)
		}
		d.(positionDeletes).mark(cmp.Or(rng.Listed.Name, rng.Path), out)
	}
	return out, nil
}

// batchBit returns the bit of the batch's first row. It counts back from the end of the row group, because the reader
// may have skipped or repeated rows.
func (r *columnarRange) batchBit() int {
	return int(r.deleted.starts[r.group+1]-r.deleted.first-r.rows.Left()) - r.batch
}

// liveCount returns the number of rows of the batch that are not deleted.
func (r *columnarRange) liveCount() int {
	if r.deleted == nil {
		return r.batch
	}
	return r.batch - bitutil.CountSetBits(r.deleted.bits, r.batchBit(), r.batch)
}

// liveRows returns the rows of the batch that are not deleted.
func (p *columnarScan) liveRows() []int32 {
	r := p.open
	if r.liveCount() == r.batch {
		return p.firstRows(r.batch)
	}
	p.live = vec.Sized(p.live, r.batch)
	live, bits, from, n := p.live, r.deleted.bits, r.batchBit(), 0
	for row := range live { // without a branch, as in simd.Marked
		bit := from + row
		live[n] = int32(row)
		n += int(^bits[bit>>3] >> (bit & 7) & 1)
	}
	return live[:n]
}
