package expr

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/zeebo/xxh3"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// dictionary is the dictionary encoding of a source expression (see notes) over one input: its distinct values and a code for each row.
type dictionary struct {
	firsts *input  // the first row with each value; distinctRows keeps their order, so that the first error is the same
	codes  []int32 // for each row, the row of firsts with its value
}

// repeats tracks, across batches, whether the values of a source expression (see notes) repeat often enough for dictionary encoding to pay off.
type repeats struct {
	cost  int                            // of the most expensive expression of it
	pause atomic.Int64                   // rows until distinct values are searched again
	spare atomic.Pointer[[]uint64]       // memory for the large table of distinctRows
	keys  atomic.Pointer[hashtable.Keys] // memory for runs
}

const (
	minDistinctRows = 64   // fewer rows are not worth a search
	minRunRows      = 8    // shorter runs are not worth copying the results
	pauseFactor     = 8    // after a fruitless search, this many times as many rows are not searched
	sampleRows      = 1024 // a search ends after so many rows if hardly any value has repeated
)

// computeDistinct is like compute, but evaluates e only once per distinct value of its source (see notes) if that is faster.
func computeDistinct(c *funcs.Ctx, e Expr, n *notes, in *input) (funcs.Vec, error) {
	if values, rows := in.overSource(c, e); values != nil {
		return funcs.Vec{Array: vec.Take(c.Mem, values, rows)}, nil
	}
	values, places, err := in.valuesByEntry(c, n)
	if err != nil {
		return funcs.Vec{}, err
	}
	if values == nil {
		return computeByValue(c, e, n, in)
	}
	defer values.Release()
	return funcs.Vec{Array: vec.Take(c.Mem, values, places)}, nil
}

// valuesByEntry is byEntry for the values of the expression that n describes.
func (in *input) valuesByEntry(c *funcs.Ctx, n *notes) (values arrow.Array, places []int32, err error) {
	return in.byEntry(c, n, &n.values, func(c *funcs.Ctx, in *input) (funcs.Vec, error) {
		return computeByValue(c, n.of, n, in)
	})
}

// computeByValue is computeDistinct for a source whose repeats can only be found by comparing its values.
func computeByValue(c *funcs.Ctx, e Expr, n *notes, in *input) (funcs.Vec, error) {
	d, err := in.dictionary(c, n)
	if err != nil {
		return funcs.Vec{}, err
	}
	if d == nil {
		return compute(c, e, in)
	}
	v, err := eval(c, e, d.firsts)
	if err != nil || v.Const {
		return v, err
	}
	defer v.Release()
	return funcs.Vec{Array: vec.Take(c.Mem, v.Array, d.codes)}, nil
}

// dictionary returns the dictionary encoding of n.source over the rows of the input. It returns nil if evaluating the expression for each row is
// cheaper.
func (in *input) dictionary(c *funcs.Ctx, n *notes) (*dictionary, error) {
	if in.distinct || in.n < minDistinctRows || n.repeats == nil {
		return nil, nil
	}
	d, searched := in.dictionaries[n.source]
	if searched {
		return d, nil
	}
	if n.repeats.pause.Load() > 0 {
		n.repeats.pause.Add(-int64(in.n))
	} else {
		v, err := eval(c, n.source, in)
		if err != nil {
			return nil, err
		}
		defer v.Release()
		if v.Const {
			return nil, nil
		}
		if firsts, codes := n.repeats.encode(v.Array); codes != nil {
			d = &dictionary{firsts: in.sub(firsts), codes: codes}
			d.firsts.distinct = true
		} else {
			n.repeats.pause.Store(pauseFactor * int64(in.n))
		}
	}
	if in.dictionaries == nil {
		in.dictionaries = map[Expr]*dictionary{}
	}
	in.dictionaries[n.source] = d
	return d, nil
}

// encode returns the result of runs or of distinctRows, if either pays off.
func (r *repeats) encode(a arrow.Array) (firsts, codes []int32) {
	lookup := lookupCost(a.DataType())
	if firsts, codes = r.runs(a); codes != nil || r.cost < 2*lookup {
		return firsts, codes
	}
	return r.distinctRows(a, a.Len()*9/10-a.Len()*lookup/r.cost)
}

// runs is like distinctRows, but only adjacent rows share a code, which needs no hashing. The times of logs and metrics
// repeat in this way. The dearer the expression, the longer the runs must be, since a value can be in many of them.
func (r *repeats) runs(a arrow.Array) (firsts, codes []int32) {
	if datatype.CarriesZone(a.DataType()) { // equal keys can have different zones
		return nil, nil
	}
	keys := r.keys.Swap(nil)
	if keys == nil {
		keys = new(hashtable.Keys)
	}
	defer r.keys.Store(keys)
	keys.Set([]arrow.Array{a}, a.Len())
	if firsts = keys.LongRuns(max(minRunRows, r.cost/funcs.TimeCost)); firsts == nil {
		return nil, nil
	}
	codes = make([]int32, a.Len())
	numbers := make([]int32, len(firsts))
	for run := range numbers {
		numbers[run] = int32(run)
	}
	hashtable.FillRuns(codes, numbers, firsts)
	return slices.Clone(firsts), codes
}

// distinctRows dictionary-encodes a. firsts holds the first row with each distinct value, and codes holds each row's index into firsts. NULL counts as a
// value. The parameter most limits the number of distinct values. Both results are nil if that limit is exceeded, or if a sample of the first rows
// suggests that it will be.
func (r *repeats) distinctRows(a arrow.Array, most int) (firsts, codes []int32) {
	values, hasNulls := storedOf(a), a.NullN() > 0
	// A slot holds the upper half of a hash and the code plus 1. The table starts small so that it fits in the CPU cache when there are few values.
	table := make([]uint64, 2*sampleRows)
	codes = make([]int32, a.Len())
	null := int32(-1)
	large := cmp.Or(r.spare.Swap(nil), new([]uint64))
	defer r.spare.Store(large)
	for i := range codes {
		if len(firsts) > most || i == sampleRows && len(firsts) > sampleRows-sampleRows/32 {
			return nil, nil
		}
		if hasNulls && a.IsNull(i) {
			if null < 0 {
				null, firsts = int32(len(firsts)), append(firsts, int32(i))
			}
			codes[i] = null
			continue
		}
		value := values.at(i)
		hash := xxh3.Hash(value) >> 32
		mask := uint64(len(table) - 1)
		at := hash & mask
		for table[at] != 0 && (table[at]>>32 != hash || !bytes.Equal(value, values.at(int(firsts[uint32(table[at])-1])))) {
			at = (at + 1) & mask
		}
		if table[at] != 0 {
			codes[i] = int32(table[at]) - 1
			continue
		}
		codes[i], firsts = int32(len(firsts)), append(firsts, int32(i))
		if table[at] = hash<<32 | uint64(len(firsts)); 2*len(firsts) > len(table) {
			*large = vec.Zeroed(*large, 2<<bits.Len(uint(most)))
			table = rehashed(table, *large)
		}
	}
	return firsts, codes
}

func rehashed(old, table []uint64) []uint64 {
	mask := uint64(len(table) - 1)
	for _, slot := range old {
		if slot == 0 {
			continue
		}
		at := slot >> 32 & mask
		for table[at] != 0 {
			at = (at + 1) & mask
		}
		table[at] = slot
	}
	return table
}

// stored gives access to the raw bytes of the values in a string or fixed-width Arrow array.
type stored struct {
	data    []byte
	offsets []int32 // nil if the width is fixed
	width   int
}

func storedOf(a arrow.Array) (s stored) {
	d := a.Data()
	last := d.Buffers()[len(d.Buffers())-1]
	if a.NullN() == a.Len() { // it may lack its buffers
		return s
	}
	if last != nil {
		s.data = last.Bytes()
	}
	if t, ok := d.DataType().(arrow.FixedWidthDataType); ok {
		s.data, s.width = s.data[d.Offset()*t.Bytes():], t.Bytes()
	} else {
		s.offsets = arrow.GetOffsets[int32](d, 1)
	}
	return s
}

func (s *stored) at(i int) []byte {
	if s.offsets == nil {
		return s.data[i*s.width:][:s.width]
	}
	return s.data[s.offsets[i]:s.offsets[i+1]]
}
