package hashtable

import (
	"math"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// Keys holds the keys of a batch of rows and their hashes. The hashes must be the same on all machines, because they determine which node a row is sent
// to. Keys refers to the memory of the input columns, so the columns must not be released before the last call of Insert or Find.
type Keys struct {
	rows    int
	columns []keyColumn
	hashes  []uint64
	hashed  bool

	freshHashed bool // see freshHashes
	runs        runs
	some        *Keys     // buffer of subset
	whole       keyColumn // buffer of SetSelected
}

// keyColumn is a key column normalized so that equal values have equal bytes. A NULL is stored as zero or as the empty string.
type keyColumn struct {
	width  int     // bytes of a value, or stringWidth
	data   []byte  // the values
	starts []int32 // of strings in data
	ends   []int32
	null   []int8 // 1 for each NULL; empty: there is none

	// Memory for values that cannot be used as they are.
	ownData    []byte
	ownOffsets []int32
	nested     vec.KeyBuffer
}

// stringWidth is the special width value that marks a column of strings.
const stringWidth = 0

type integer interface{ int8 | int16 | int32 | int64 }

// pair is a value of 16 bytes.
type pair struct{ a, b uint64 }

const pairBytes = 16

// as reinterprets the memory of b as values of type T.
func as[T integer | pair](b []byte) []T {
	var v T
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/int(unsafe.Sizeof(v)))
}

// Set replaces the keys with the n rows of cols. Their hashes are computed later, and only if a table needs them.
func (k *Keys) Set(cols []arrow.Array, n int) { k.SetSelected(cols, nil, n) }

func (k *Keys) reset(columns, rows int) {
	k.rows, k.columns = rows, vec.Sized(k.columns, columns)
	k.hashed, k.freshHashed = false, false
}

// Hash replaces the keys with the n rows of cols and returns their hashes.
func (k *Keys) Hash(cols []arrow.Array, n int) []uint64 {
	k.Set(cols, n)
	return k.Hashes()
}

// Hashes returns the hash of each key. The result is valid until the keys are replaced.
func (k *Keys) Hashes() []uint64 {
	if k.hashed {
		return k.hashes
	}
	k.hashes, k.hashed = vec.Zeroed(k.hashes, k.rows), true
	for c := 0; c < len(k.columns) && k.rows > 0; c++ {
		k.columns[c].hash(k.hashes)
	}
	return k.hashes
}

// hash mixes each row's value into the row's hash.
func (c *keyColumn) hash(hashes []uint64) {
	switch c.width {
	case stringWidth:
		hashStrings(hashes, c.starts, c.ends, c.data)
	case 1:
		hashNumbers(hashes, as[int8](c.data))
	case 2:
		hashNumbers(hashes, as[int16](c.data))
	case 4:
		hashNumbers(hashes, as[int32](c.data))
	case 8:
		hashNumbers(hashes, as[int64](c.data))
	default:
		hashPairs(hashes, as[pair](c.data))
	}
	for i, is := range c.null {
		hashes[i] ^= nullHash & uint64(-int64(is))
	}
}

func (c *keyColumn) set(col arrow.Array, n int) {
	d := col.Data()
	if c.null = vec.NullFlags(col, c.null); len(c.null) > n {
		c.null = c.null[:n]
	}
	if datatype.CarriesZone(d.DataType()) {
		c.setInstants(col, n)
		return
	}
	switch a := col.(type) {
	case *array.String, *array.Binary:
		c.setStrings(d, n)
		return
	case array.ListLike, *array.Struct:
		c.setNested(col, n)
		return
	case *array.Null:
		clear(c.own(1, n))
	case *array.Boolean:
		for i := range c.own(1, n) {
			c.data[i] = byte(one(a.Value(i)))
		}
	case *array.Float32:
		for i, keys := 0, as[int32](c.own(4, n)); i < n; i++ {
			keys[i] = int32(vec.FloatKey32(a.Value(i)))
		}
	case *array.Float64:
		for i, keys := 0, as[int64](c.own(8, n)); i < n; i++ {
			keys[i] = int64(vec.FloatKey64(a.Value(i)))
		}
	default:
		c.width = d.DataType().(arrow.FixedWidthDataType).Bytes()
		if d.NullN() == d.Len() { // an array of NULLs may lack values
			clear(c.own(c.width, n))
			return
		}
		c.data = d.Buffers()[1].Bytes()[d.Offset()*c.width:][:n*c.width]
	}
	if len(c.null) > 0 {
		c.zeroNulls(n)
	}
}

// own switches c to a buffer of its own for n values, and returns that buffer.
func (c *keyColumn) own(width, n int) []byte {
	c.ownData = vec.Sized(c.ownData, (n*width+pairBytes)&^(pairBytes-1)) // the allocator aligns such sizes
	c.width, c.data = width, c.ownData[:n*width]
	return c.data
}

// zeroNulls replaces the values by a copy with zero for each NULL.
func (c *keyColumn) zeroNulls(n int) {
	from := c.data
	switch to := c.own(c.width, n); c.width {
	case 1:
		zeroNulls(as[int8](to), as[int8](from), c.null)
	case 2:
		zeroNulls(as[int16](to), as[int16](from), c.null)
	case 4:
		zeroNulls(as[int32](to), as[int32](from), c.null)
	case 8:
		zeroNulls(as[int64](to), as[int64](from), c.null)
	default:
		out := as[pair](to)
		for i, v := range as[pair](from) {
			keep := uint64(int64(c.null[i]) - 1)
			out[i] = pair{v.a & keep, v.b & keep}
		}
	}
}

func zeroNulls[T integer](to, from []T, null []int8) {
	to, from = to[:len(null)], from[:len(null)]
	for i, is := range null {
		to[i] = from[i] & T(is-1)
	}
}

func (c *keyColumn) setStrings(d arrow.ArrayData, n int) {
	c.width, c.data = stringWidth, nil
	if d.NullN() == d.Len() { // an array of NULLs may lack offsets
		c.ownOffsets = vec.Zeroed(c.ownOffsets, n)
		c.starts, c.ends = c.ownOffsets, c.ownOffsets
		return
	}
	offsets := arrow.GetOffsets[int32](d, 1)
	c.data, c.starts, c.ends = stringBytes(d), offsets[:n], offsets[1:n+1]
	if len(c.null) > 0 {
		c.ownOffsets = vec.Sized(c.ownOffsets, n)
		emptyNulls(c.ownOffsets, c.starts, c.ends, c.null)
		c.ends = c.ownOffsets
	}
}

func stringBytes(d arrow.ArrayData) []byte {
	if b := d.Buffers()[2]; b != nil {
		return b.Bytes()
	}
	return nil
}

// emptyNulls copies the ends of strings, and cuts off the bytes that NULLs hide.
func emptyNulls(to, starts, ends []int32, null []int8) {
	to, starts, ends = to[:len(null)], starts[:len(null)], ends[:len(null)]
	for i, is := range null {
		to[i] = ends[i] - (ends[i]-starts[i])*int32(is)
	}
}

func (c *keyColumn) setInstants(col arrow.Array, n int) {
	keys := as[pair](c.own(pairBytes, n))
	clear(keys)
	for i := range keys {
		if len(c.null) == 0 || c.null[i] == 0 {
			v := vec.InstantAt(col, i)
			keys[i] = pair{v.LowBits(), uint64(v.HighBits())}
		}
	}
}

// setNested encodes each array, map or struct as a string. The encoding of NULL differs from all others.
func (c *keyColumn) setNested(col arrow.Array, n int) {
	vec.AppendKeyBytes([]arrow.Array{col}, n, &c.nested)
	if len(c.nested.Data) > math.MaxInt32 {
		panic(diag.Errorf(diag.Limit, "the keys of one batch exceed the limit of 2 GiB"))
	}
	c.ownOffsets = vec.Sized(c.ownOffsets, n+1)
	for i, end := range c.nested.Ends {
		c.ownOffsets[i] = int32(end)
	}
	c.width, c.data, c.null = stringWidth, c.nested.Data, c.null[:0]
	c.starts, c.ends = c.ownOffsets[:n], c.ownOffsets[1:]
}

// one returns 1 for true and 0 for false, without a branch.
func one(b bool) int {
	if b {
		return 1
	}
	return 0
}
