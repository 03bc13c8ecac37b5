package hashtable

import (
	"math"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/values/simd"
)

// denseIndex maps a key of integers to its number through an array that has a dimension for each column. It needs no
// hashing and no comparisons, and sorted keys access the array sequentially.
type denseIndex struct {
	numbers []uint32 // the number of each key plus one, or 0
	axes    []axis
	retryAt int // a table that uses slots considers the index again when it has so many keys
}

// axis is a dimension of a denseIndex. The positions of its values are followed by one for all values outside of the
// range, whose entries stay 0, and one for NULL.
type axis struct {
	base int64 // the first value
	size uint64
}

func (a axis) positions() uint64 { return a.size + 2 }

const (
	// An index may have minDense entries, or densePerKey per key of one column, but never more than maxDense.
	minDense    = 7 << 10
	densePerKey = 28
	maxDense    = 7 << 26
	// denseSample is the number of rows that rule out an index for most keys that are too far apart.
	denseSample = 64
)

// insertDense implements Insert with the dense index. It returns false if the dense index cannot be used and the keys must be inserted into the hash
// slots.
func (t *Table) insertDense(k *Keys, ids []uint32) bool {
	d := &t.dense
	if len(d.numbers) == 0 && (t.count < d.retryAt || !k.areIntegers()) {
		return false
	}
	if len(d.numbers) == 0 || !d.locate(k.columns, ids) {
		if !t.reindex(k) {
			return false
		}
		d.locate(k.columns, ids)
	}
	t.fresh = t.fresh[:numberEntries(ids, d.numbers, t.fresh[:len(ids)], uint32(t.count))]
	t.store(k, t.fresh)
	return true
}

func (k *Keys) areIntegers() bool {
	for c := range k.columns {
		if width := k.columns[c].width; width == stringWidth || width > 8 {
			return false
		}
	}
	return len(k.columns) > 0
}

// numberEntries replaces each entry by its number. The n rows in fresh have got new ones, from count on.
//
//go:noinline
func numberEntries(entries, numbers []uint32, fresh []int32, count uint32) (n int) {
	for i, at := range entries {
		number := numbers[at]
		if number == 0 {
			fresh[n] = int32(i)
			n++
			number = count + uint32(n)
			numbers[at] = number
		}
		entries[i] = number - 1
	}
	return n
}

// reindex rebuilds the dense index so that it covers both the stored keys and k. If the range of the keys is too wide, it builds the hash
// slots instead and returns false.
func (t *Table) reindex(k *Keys) bool {
	d, stored, sample := &t.dense, make([]keyColumn, len(k.columns)), slices.Clone(k.columns)
	for c, col := range t.columns {
		width := k.columns[c].width
		stored[c] = keyColumn{width: width, data: col.data, null: as[int8](col.null)}
		sample[c].data = sample[c].data[:width*min(k.rows, denseSample)]
	}
	limit := uint64(min(maxDense, max(minDense, densePerKey*(t.count+k.rows)/len(stored))))
	size := d.cover(limit, sample)
	if size <= limit {
		size = d.cover(limit, k.columns, stored)
	}
	if size > limit {
		d.retryAt = 2 * (t.count + k.rows)
		if len(d.numbers) > 0 {
			d.numbers = d.numbers[:0]
			t.hashStored(stored)
		}
		return false
	}
	d.numbers = zeroed(d.numbers, int(size))
	if t.count == 0 {
		return true
	}
	t.slots = t.slots[:0]
	entries := make([]uint32, t.count)
	d.locate(stored, entries)
	for number, at := range entries {
		d.numbers[at] = uint32(number + 1)
	}
	return true
}

// cover sets the axes for the given keys, and returns the number of entries. It stops once that exceeds limit.
func (d *denseIndex) cover(limit uint64, keys ...[]keyColumn) (size uint64) {
	columns := len(keys[0])
	d.axes, size = d.axes[:0], 1
	for c := 0; c < columns && size <= limit; c++ {
		least, most := int64(math.MaxInt64), int64(math.MinInt64)
		for _, some := range keys {
			least, most = some[c].bounds(least, most)
		}
		if least > most { // only NULLs
			least, most = 0, 0
		}
		// Spare positions on both sides make the range grow by a factor each time. The base may wrap around, as the
		// distances from it do.
		span := min(uint64(most-least), limit) + 1
		spare := span / uint64(2*columns)
		a := axis{base: least - int64(spare/2), size: spare/2 + span + spare}
		d.axes = append(d.axes, a)
		size *= a.positions()
	}
	return size
}

// hashStored inserts the keys already stored in the table into the hash slots.
func (t *Table) hashStored(stored []keyColumn) {
	entries := make([]uint64, t.count)
	for c := range stored {
		stored[c].hash(entries)
	}
	for number, h := range entries {
		entries[number] = h>>32<<32 | uint64(number+1)
	}
	t.reserve(t.count)
	t.place(entries)
}

// find implements Table.Find for the dense index.
func (d *denseIndex) find(columns []keyColumn, ids []int32) {
	entries := arrow.GetData[uint32](arrow.GetBytes(ids))
	d.locate(columns, entries)
	numbers := d.numbers
	for i, at := range entries {
		entries[i] = numbers[at] - 1
	}
}

// locate sets entries[i] to the index in d.numbers for row i. It reports whether all keys are within the range that d covers.
func (d *denseIndex) locate(columns []keyColumn, entries []uint32) bool {
	covered := true
	for c, a := range d.axes {
		scale, last := uint32(a.positions())*uint32(one(c > 0)), uint64(0)
		switch col := &columns[c]; col.width {
		case 1:
			last = addPositions(entries, scale, as[int8](col.data), col.null, a)
		case 2:
			last = addPositions(entries, scale, as[int16](col.data), col.null, a)
		case 4:
			last = addPositions(entries, scale, as[int32](col.data), col.null, a)
		default:
			last = addPositions(entries, scale, as[int64](col.data), col.null, a)
		}
		covered = covered && last < a.size
	}
	return covered
}

// addPositions multiplies each entry by scale and adds the position of its key. It returns the last position of a value.
func addPositions[T integer](entries []uint32, scale uint32, keys []T, null []int8, a axis) (last uint64) {
	if len(null) == 0 {
		return uint64(simd.AddDigits(entries, scale, keys, a.base, uint32(a.size)))
	}
	for i, is := range null[:len(entries)] {
		isNull := uint64(-int64(is))
		at := min(uint64(int64(keys[i])-a.base), a.size) &^ isNull
		entries[i] = entries[i]*scale + uint32(at|(a.size+1)&isNull)
		last = max(last, at)
	}
	return last
}

// bounds widens the range [least, most] to include all non-NULL values of c and returns the new range.
func (c *keyColumn) bounds(least, most int64) (int64, int64) {
	switch c.width {
	case 1:
		return bounds(as[int8](c.data), c.null, least, most)
	case 2:
		return bounds(as[int16](c.data), c.null, least, most)
	case 4:
		return bounds(as[int32](c.data), c.null, least, most)
	}
	return bounds(as[int64](c.data), c.null, least, most)
}

func bounds[T integer](keys []T, null []int8, least, most int64) (int64, int64) {
	if len(null) == 0 && len(keys) > 0 {
		lo, hi := simd.Extremes(keys)
		return min(least, int64(lo)), max(most, int64(hi))
	}
	for i, v := range keys {
		if null[i] == 0 {
			least, most = min(least, int64(v)), max(most, int64(v))
		}
	}
	return least, most
}
