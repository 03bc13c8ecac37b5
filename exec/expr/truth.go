package expr

import (
	"encoding/binary"
	"math/bits"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// truth is a bitmap over n rows. A bit is set if a condition is true, and clear if it is false or NULL. The bits after the last row are 0.
type truth struct {
	words []uint64
	n     int
}

func allFalse(n int) truth { return truth{make([]uint64, (n+63)/64), n} }

func allTrue(n int) truth {
	t := allFalse(n)
	for i := range t.words {
		t.words[i] = ^uint64(0)
	}
	if n%64 != 0 {
		t.words[n/64] = 1<<(n%64) - 1
	}
	return t
}

// truthOf converts v, the value of a condition over n rows, to a bitmap.
func truthOf(v funcs.Vec, n int, at diag.Span) (truth, error) {
	if v.DataType().ID() == arrow.NULL {
		return allFalse(n), nil
	}
	cond, ok := v.Array.(*array.Boolean)
	switch {
	case !ok:
		return truth{}, diag.At(at, diag.Type, "a condition must be boolean, not %s", datatype.Name(v.DataType()))
	case n == 0 || v.Const && (cond.IsNull(0) || !cond.Value(0)):
		return allFalse(n), nil
	}
	t := allTrue(n)
	if !v.Const {
		d := cond.Data()
		t.andBitmap(d.Buffers()[1].Bytes(), d.Offset())
		if cond.NullN() > 0 {
			t.andBitmap(cond.NullBitmapBytes(), d.Offset())
		}
	}
	return t, nil
}

func (t truth) andBitmap(b []byte, offset int) {
	for i := range t.words {
		t.words[i] &= bitsFrom(b, offset+64*i)
	}
}

// bitsFrom returns 64 bits of the bitmap b, starting at index from. Bits past the end of b are 0.
func bitsFrom(b []byte, from int) uint64 {
	at, shift := from>>3, from&7
	if at+9 <= len(b) {
		return binary.LittleEndian.Uint64(b[at:])>>shift | uint64(b[at+8])<<(64-shift) // 0 for shift 0, as Go shifts by 64
	}
	w := uint64(0)
	for k := range min(len(b)-at, 9) {
		if k == 0 {
			w = uint64(b[at]) >> shift
		} else {
			w |= uint64(b[at+k]) << (8*k - shift)
		}
	}
	return w
}

func (t truth) set(row int32) { t.words[row>>6] |= 1 << (row & 63) }

func (t truth) and(other truth) {
	for i, w := range other.words {
		t.words[i] &= w
	}
}

func (t truth) or(other truth) {
	for i, w := range other.words {
		t.words[i] |= w
	}
}

// without returns the rows of t that are not in other.
func (t truth) without(other truth) truth {
	out := allFalse(t.n)
	for i, w := range other.words {
		out.words[i] = t.words[i] &^ w
	}
	return out
}

// take returns a new bitmap that consists of the bits of t at the given rows.
func (t truth) take(rows []int32) truth {
	out := allFalse(len(rows))
	vec.PickBits(out.words, arrow.GetBytes(t.words), 0, t.n, rows)
	return out
}

// count returns the number of rows for which the condition is true.
func (t truth) count() int {
	n := 0
	for _, w := range t.words {
		n += bits.OnesCount64(w)
	}
	return n
}

// rows returns the rows for which the condition is true.
func (t truth) rows() []int32 { return t.rowsInto(nil) }

// rowsInto is rows with its result in the memory of out, if that is large enough. The result is never nil.
func (t truth) rowsInto(out []int32) []int32 {
	if n := t.count(); out == nil || cap(out) < n {
		out = make([]int32, n)
	} else {
		out = out[:n]
	}
	k := 0
	for i, w := range t.words {
		if w == ^uint64(0) {
			for j := range out[k : k+64] {
				out[k+j] = int32(64*i + j)
			}
			k += 64
			continue
		}
		for ; w != 0; w &= w - 1 {
			out[k] = int32(64*i + bits.TrailingZeros64(w))
			k++
		}
	}
	return out
}

// array returns t as a boolean array without NULLs.
func (t truth) array() arrow.Array {
	bitmap := make([]byte, 0, 8*len(t.words))
	for _, w := range t.words {
		bitmap = binary.LittleEndian.AppendUint64(bitmap, w)
	}
	return array.NewBoolean(t.n, memory.NewBufferBytes(bitmap), nil, 0)
}
