package scan

import (
	"cmp"
	"context"
	"slices"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file turns equality deletes into deleted positions, in a pass of their own over the key columns. The rest of the
// scan therefore knows only one kind of deletes, and only the columns of the query.
//
// A streaming writer adds a delete file with each commit, so the keys of many files share one hash table. If they are
// too many for the memory, they are cut into portions, each of which takes a pass.

// deletedKeys is the keys of a portion.
type deletedKeys struct {
	table     hashtable.Table
	sequences []int64 // by the number of a key: that of its last delete
}

// Memory implements sized.
func (d *deletedKeys) Memory() int64 {
	return entryOverhead + d.table.Size() + 8*int64(cap(d.sequences))
}

// portion is consecutive rows of delete files.
type portion struct {
	files      []*winnowpb.DeleteFile
	skip, rows int64 // skip rows of the first file come before it
}

// portionKey is the key of deletedKeys in Env.Shared.
type portionKey struct {
	digest, path string
	skip, rows   int64
}

// keyRoom returns the bytes of deleted keys that a query keeps for its other files.
func (p *columnarScan) keyRoom() int64 {
	const least, unlimited = 16 << 20, 1 << 30
	return max(least, cmp.Or(p.env.Budget.Limit()/2, unlimited))
}

// portionsOf cuts the keys into portions that take about the given bytes in a hash table.
func portionsOf(deletes *winnowpb.EqualityDeletes, bytes int64) (all []portion) {
	const rowBytes, columnBytes, compression = 40, 16, 4
	left := int64(0)
	for _, file := range deletes.Files {
		width := rowBytes + columnBytes*int64(len(deletes.Columns)) + compression*(file.Size/max(1, file.Rows))
		for done := int64(0); done < max(1, file.Rows); { // only opening a file shows that it is empty
			if left < width {
				all, left = append(all, portion{skip: done}), bytes
			}
			last, n := &all[len(all)-1], max(1, min(file.Rows-done, left/width))
			last.files = append(last.files, file)
			last.rows += n
			done += n
			left -= n * width
		}
	}
	return all
}

// markDeletedKeys applies the equality deletes of the open range to its current row group and the later ones.
func (p *columnarScan) markDeletedKeys(ctx context.Context) error {
	const largestPortion = 256 << 20
	r := p.open
	for _, deletes := range r.rng.Listed.GetEqualityDeletes() {
		schema, err := p.keySchema(deletes)
		if err != nil {
			return err
		}
		for _, part := range portionsOf(deletes, min(p.keyRoom()/2, largestPortion)) {
			if part.files[len(part.files)-1].Sequence <= r.rng.Listed.Sequence {
				continue
			}
			key := portionKey{string(deletes.Digest), part.files[0].Path, part.skip, part.rows}
			keys, err := p.shareWithin(ctx, p.keyRoom(), key, func() (sized, error) { return p.readPortion(ctx, schema, part) })
			if err != nil {
				return err
			}
			if err := p.markMatches(ctx, schema, keys.(*deletedKeys)); err != nil {
				return err
			}
		}
	}
	r.deleted.lacksKeys = false
	return nil
}

func (p *columnarScan) readPortion(ctx context.Context, schema *columnar.Schema, part portion) (*deletedKeys, error) {
	p.requestDeleteFiles(ctx, part.files)
	d := &deletedKeys{}
	var numbers []uint32
	wanted := rowSpan{part.skip, part.skip + part.rows}
	for _, file := range part.files {
		err := p.readDeletes(ctx, file, schema, wanted, p.withKeys(func(keys *hashtable.Keys, at rowSpan) error {
			numbers = vec.Sized(numbers, int(at.end-at.first))
			d.table.Insert(keys, numbers)
			d.sequences = slices.Grow(d.sequences, d.table.Len()-len(d.sequences))[:d.table.Len()]
			for _, n := range numbers {
				d.sequences[n] = file.Sequence
			}
			return p.memory.Need("delete file", d.Memory())
		}))
		if err != nil {
			return nil, p.listedError(wholeRange(file), err)
		}
		wanted = rowSpan{0, wanted.end - file.Rows}
	}
	return d, nil
}

// markMatches marks the rows whose key was deleted after their file was added.
func (p *columnarScan) markMatches(ctx context.Context, schema *columnar.Schema, d *deletedKeys) error {
	r := p.open
	f, err := listedView(r.file, r.rng, schema)
	if err != nil {
		return err
	}
	src := r.src
	if src.NeedsPlans() { // what the scan has requested can be read only once
		if src, err = p.newInput(ctx, r.rng); err != nil {
			return err
		}
		defer p.closeInput(src)
	}
	groups := slices.DeleteFunc(append([]int{r.group}, r.groups...), func(g int) bool { return r.verdicts[g] == bounds.None })
	var numbers []int32
	pass := filePass{file: f, src: src, columns: schema.Columns, groups: groups, rows: r.deleted.rowSpan}
	return p.eachBatch(ctx, pass, p.withKeys(func(keys *hashtable.Keys, at rowSpan) error {
		numbers = vec.Sized(numbers, int(at.end-at.first))
		d.table.Find(keys, numbers)
		for i, n := range numbers {
			if n >= 0 && d.sequences[n] > r.rng.Listed.Sequence {
				r.deleted.add(at.first + int64(i))
			}
		}
		return nil
	}))
}
