package join

import (
	"encoding/binary"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// keyIndex groups rows by equal keys. Without keys all rows are one group.
type keyIndex struct {
	perfect *perfectHash // numbers the keys; nil: table does
	table   *hashtable.Table
	// The rows of key k are order[starts[k]:starts[k+1]]. If no key has two rows, starts is nil and the row of key k is order[k], or -1.
	starts   []int32
	order    []int32
	inOrder  bool // the number of each key is its only row
	longest  int  // rows of the largest group
	hasNulls bool // some rows are in no group, since they have NULL in a key that = compares
}

// hashRows is how many keys are encoded at a time while an index is built.
const hashRows = 4096

// newKeyIndex builds an index on the n rows of keys. n must be at least 1.
func newKeyIndex(env *op.Env, keys []arrow.Array, nullSafe []bool, n int) *keyIndex {
	x := &keyIndex{}
	ids, groups := make([]int32, n), 1
	if len(keys) == 1 && !nullSafe[0] && !env.Plain {
		x.perfect = newPerfectHash(keys[0])
	}
	switch {
	case x.perfect != nil:
		env.Slot.Ranges(n, pieceRows, func(from, to int) {
			some := vec.SliceAll(keys, from, to)
			defer vec.ReleaseAll(some)
			x.perfect.find(some[0], ids[from:to])
		})
		groups = x.perfect.size
	case len(keys) > 0:
		x.insert(env, keys, ids)
		groups = x.table.Len()
	}
	env.Slot.Yield()
	x.hasNulls = dropNulls(ids, keys, nullSafe)
	x.groupRows(env.Slot, ids, groups)
	return x
}

// insert adds the keys to a hash table and stores their numbers in ids. If the first rows indicate that most keys are distinct, it builds the table in
// parallel.
func (x *keyIndex) insert(env *op.Env, keys []arrow.Array, ids []int32) {
	var hash hashtable.Keys
	add := func(from int) {
		to := min(from+hashRows, len(ids))
		some := vec.SliceAll(keys, from, to)
		defer vec.ReleaseAll(some)
		hash.Set(some, to-from)
		x.table.Insert(&hash, arrow.GetData[uint32](arrow.GetBytes(ids[from:to])))
	}
	x.table = hashtable.New()
	x.table.AlwaysHash(env.Plain)
	add(0)
	if !env.Plain && len(ids) > 4*hashRows && x.table.Len() > hashRows*63/64 {
		x.table = hashtable.Build(env.Slot, keys, ids)
		return
	}
	for from := hashRows; from < len(ids); from += hashRows {
		env.Slot.Yield()
		add(from)
	}
}

// renumber replaces each row number r in the index with rows[r].
func (x *keyIndex) renumber(rows []int32) {
	x.inOrder = false
	for i, r := range x.order {
		if r >= 0 {
			x.order[i] = rows[r]
		}
	}
}

// find sets ids to the key number of each row, or to -1 for unknown keys and NULLs. hash is used as scratch space.
func (x *keyIndex) find(keys []arrow.Array, nullSafe []bool, hash *hashtable.Keys, ids []int32) {
	switch {
	case x.perfect != nil:
		x.perfect.find(keys[0], ids)
	case x.table != nil:
		hash.Set(keys, len(ids))
		x.table.Find(hash, ids)
	default:
		clear(ids)
	}
	dropNulls(ids, keys, nullSafe)
}

// group returns the range of positions in x.order that holds the rows of key number id.
func (x *keyIndex) group(id int32) (from, to int32) {
	switch {
	case id < 0:
	case x.starts != nil:
		return x.starts[id], x.starts[id+1]
	case x.order[id] >= 0:
		return id, id + 1
	}
	return 0, 0
}

// onlyRows replaces each key number by the row of that key, or by -1. No key may have two rows.
//
//go:noinline
func (x *keyIndex) onlyRows(ids []int32) {
	if x.inOrder {
		return
	}
	order := x.order
	for i, id := range ids {
		ids[i] = order[id&^(id>>31)] | id>>31 // -1 for -1, without a branch
	}
}

// spans returns the candidates of the rows with the key numbers ids, in the memory of buf. Empty spans are dropped in
// a loop of their own, so that the cache misses of the first loop overlap.
func (x *keyIndex) spans(buf []span, ids []int32) []span {
	buf = vec.Sized(buf, len(ids))
	for row, id := range ids {
		from, to := x.group(id)
		buf[row] = span{int32(row), from, to}
	}
	n := 0
	for _, sp := range buf {
		buf[n] = sp
		n += lessThan(int64(sp.from), int64(sp.to))
	}
	return buf[:n]
}

// size returns the memory of the index in bytes.
func (x *keyIndex) size() int64 {
	n := 4 * int64(cap(x.order)+len(x.starts))
	if x.table != nil {
		n += x.table.Size()
	}
	if x.perfect != nil {
		n += 8 * int64(len(x.perfect.ranks))
	}
	return n
}

// dropNulls sets ids to -1 for rows that have NULL in a key that is not null-safe (compared with = rather than <=>). It reports whether there are any
// such rows.
func dropNulls(ids []int32, keys []arrow.Array, nullSafe []bool) (found bool) {
	for k, a := range keys {
		if !nullSafe[k] {
			eachNull(a, func(row int) { ids[row], found = -1, true })
		}
	}
	return found
}

// eachNull calls f with the rows of a that are NULL, in order.
func eachNull(a arrow.Array, f func(row int)) {
	n, row := a.Len(), 0
	switch {
	case a.DataType().ID() == arrow.NULL:
	case a.NullN() == 0:
		return
	case a.Data().Offset()%8 == 0:
		for valid := a.NullBitmapBytes()[a.Data().Offset()/8:]; row+64 <= n; row += 64 {
			for w := ^binary.LittleEndian.Uint64(valid[row/8:]); w != 0; w &= w - 1 {
				f(row + bits.TrailingZeros64(w))
			}
		}
	}
	for ; row < n; row++ {
		if vec.IsNull(a, row) {
			f(row)
		}
	}
}

func fill[T any](s []T, v T) {
	for i := range s {
		s[i] = v
	}
}
