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
	starts []int64 // see groupStarts
	first  int64   // the position of the row of bit 0
	bits   []byte
}

// findDeleted returns the deleted rows in some row groups of f, or nil if there are none.
func (p *columnarScan) findDeleted(
	ctx context.Context, rng *winnowpb.FileRange, f columnar.File, groups []int,
) (*deletedRows, error) {
	files := rng.Listed.GetDeletes()
	if len(files) == 0 || len(groups) == 0 {
		return nil, nil
	}
	starts := groupStarts(f)
	first, end := starts[groups[0]], starts[groups[len(groups)-1]+1]
	size := (end-first)/8 + 1
	if err := p.memory.Need("deleted rows", size); err != nil {
		return nil, err
	}
	var out *deletedRows
	for _, file := range files {
		d, err := p.share(ctx, deleteKey{file.Path}, func() (sized, error) { return p.readDeleteFile(ctx, wholeRange(file)) })
		if err != nil {
			return nil, p.listedError(wholeRange(file), err)
		}
		list := d.(*deleteFile).byName[cmp.Or(rng.Listed.Name, rng.Path)]
		if list == nil {
			continue
		}
		for position := range list.all {
			if position < 0 {
				return nil, columnar.Damaged(file.Path, "the delete file has the position %d", position)
			}
			if position < first || position >= end {
				continue
			}
			if out == nil {
				out = &deletedRows{starts: starts, first: first, bits: make([]byte, size)}
			}
			bitutil.SetBit(out.bits, int(position-first))
		}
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
