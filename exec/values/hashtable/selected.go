package hashtable

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/vec"
)

// SetSelected is like Set, but column c consists of the given rows[c] of cols[c], or of all if rows or rows[c] is nil.
// The bytes of strings are not copied.
func (k *Keys) SetSelected(cols []arrow.Array, rows [][]int32, n int) {
	if k.reset(len(cols), n); n == 0 {
		return
	}
	for c, col := range cols {
		texts, isText := col.(*array.String)
		switch {
		case rows == nil || rows[c] == nil:
			k.columns[c].set(col, n)
		case isText && col.NullN() < col.Len():
			k.columns[c].selectStrings(texts, rows[c])
		default:
			k.whole.set(col, col.Len())
			k.columns[c].pick(&k.whole, rows[c])
			if k.whole.width == stringWidth { // the column refers to its buffers
				k.whole = keyColumn{}
			}
		}
	}
}

// selectStrings takes no time for the other rows of col, which may be a large dictionary.
func (c *keyColumn) selectStrings(col *array.String, rows []int32) {
	offsets := arrow.GetOffsets[int32](col.Data(), 1)
	c.pick(&keyColumn{width: stringWidth, data: stringBytes(col.Data()), starts: offsets, ends: offsets[1:]}, rows)
	if col.NullN() == 0 {
		return
	}
	c.null = vec.Sized(c.null, len(rows))
	for i, row := range rows {
		c.null[i] = int8(one(col.IsNull(int(row))))
	}
	emptyNulls(c.ends, c.starts, c.ends, c.null)
}

// pick sets c to the given rows of another column.
func (c *keyColumn) pick(from *keyColumn, rows []int32) {
	n := len(rows)
	if c.null = c.null[:0]; len(from.null) > 0 {
		c.null = vec.Sized(c.null, n)
		gather(c.null, from.null, rows)
	}
	if from.width != stringWidth {
		gatherBytes(c.own(from.width, n), from.data, from.width, rows)
		return
	}
	c.ownOffsets = vec.Sized(c.ownOffsets, 2*n)
	c.width, c.data, c.starts, c.ends = stringWidth, from.data, c.ownOffsets[:n], c.ownOffsets[n:]
	gather(c.starts, from.starts, rows)
	gather(c.ends, from.ends, rows)
}

// subset returns the keys of the given rows. They are valid until the next call.
func (k *Keys) subset(rows []int32) *Keys {
	if k.some == nil {
		k.some = new(Keys)
	}
	some := k.some
	some.reset(len(k.columns), len(rows))
	for c := range k.columns {
		some.columns[c].pick(&k.columns[c], rows)
	}
	if k.hashed {
		some.hashes, some.hashed = vec.Sized(some.hashes, len(rows)), true
		gather(some.hashes, k.hashes, rows)
	}
	return some
}

// freshHashes is like Hashes, but only the rows in fresh, the result of Insert, are certain to have their hashes.
func (k *Keys) freshHashes(fresh []int32) []uint64 {
	if !k.hashed && !k.freshHashed {
		k.hashes, k.freshHashed = vec.Sized(k.hashes, k.rows), true
		for j, h := range k.subset(fresh).Hashes() {
			k.hashes[fresh[j]] = h
		}
	}
	return k.hashes
}
