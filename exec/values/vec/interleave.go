package vec

import (
	"math"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/decimal128"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// Ref refers to a value of one of several arrays, or to a row of one of several batches.
type Ref struct {
	Batch int32 // which array; -1 means NULL
	Row   int32
}

// Interleave returns the values of arrays that refs refers to, in that order. All arrays have type t. The caller releases the result. It panics as
// Take does.
func Interleave(mem memory.Allocator, t arrow.DataType, arrays []arrow.Array, refs []Ref) arrow.Array {
	used := make([]int32, len(arrays)) // 1 + the place among parts, 0: not used
	var parts []arrow.Array
	missing := false
	for _, r := range refs {
		if r.Batch < 0 {
			missing = true
		} else if used[r.Batch] == 0 {
			parts = append(parts, arrays[r.Batch])
			used[r.Batch] = int32(len(parts))
		}
	}
	if len(parts) <= 1 {
		idx := make([]int32, len(refs))
		for k, r := range refs {
			idx[k] = r.Row
			if r.Batch < 0 {
				idx[k] = -1
			}
		}
		if len(parts) == 1 {
			return Take(mem, parts[0], idx)
		}
		empty := emptyOf(mem, t)
		defer empty.Release()
		return Take(mem, empty, idx)
	}
	if d := gather(mem, t, arrays, used, refs, missing); d != nil {
		defer d.Release()
		return array.MakeFromData(d)
	}
	return interleave(mem, parts, used, refs)
}

// gather is the fast path of Interleave for fixed-width, string and binary types. It returns nil for other types. It reads only the arrays that are
// marked in used.
func gather(mem memory.Allocator, t arrow.DataType, arrays []arrow.Array, used []int32, refs []Ref, missing bool) *array.Data {
	var buffers []*memory.Buffer
	switch t.ID() {
	case arrow.NULL, arrow.BOOL, arrow.LIST, arrow.MAP, arrow.STRUCT:
		return nil
	case arrow.STRING, arrow.BINARY:
		buffers = gatherBytes(mem, t, arrays, used, refs)
	default:
		switch t.(arrow.FixedWidthDataType).BitWidth() {
		case 8:
			buffers = gatherAs[uint8](mem, 1, arrays, used, refs)
		case 16:
			buffers = gatherAs[uint16](mem, 2, arrays, used, refs)
		case 32:
			buffers = gatherAs[uint32](mem, 4, arrays, used, refs)
		case 64:
			buffers = gatherAs[uint64](mem, 8, arrays, used, refs)
		default:
			buffers = gatherAs[decimal128.Num](mem, 16, arrays, used, refs)
		}
	}
	valid, count := gatherValid(mem, arrays, used, refs, missing)
	buffers = append([]*memory.Buffer{valid}, buffers...)
	d := array.NewData(t, len(refs), buffers, nil, count, 0)
	for _, b := range buffers {
		if b != nil {
			b.Release()
		}
	}
	return d
}

// gatherValid returns the validity bitmap of the values that refs selects, and the number of NULLs among them. missing must be true if any element of
// refs stands for NULL.
func gatherValid(mem memory.Allocator, arrays []arrow.Array, used []int32, refs []Ref, missing bool) (*memory.Buffer, int) {
	some := missing
	for b, a := range arrays {
		some = some || used[b] != 0 && a.NullN() > 0
	}
	if !some {
		return nil, 0
	}
	views := make([]nulls, len(arrays))
	for b, a := range arrays {
		if used[b] != 0 {
			views[b] = nullsOf(a.Data())
		}
	}
	buf := newBuffer(mem, int(bitutil.BytesForBits(int64(len(refs)))))
	bits := buf.Bytes()
	clear(bits)
	count := 0
	for k, r := range refs {
		null := uint64(1)
		if r.Batch >= 0 {
			null = views[r.Batch].bit(int(r.Row))
		}
		bits[k>>3] |= byte(null^1) << (k & 7)
		count += int(null)
	}
	return buf, count
}

func gatherAs[T arrow.FixedWidthType](mem memory.Allocator, width int, arrays []arrow.Array, used []int32, refs []Ref) []*memory.Buffer {
	vals := make([][]T, len(arrays))
	for b, a := range arrays {
		if used[b] == 0 {
			continue
		}
		if vals[b] = arrow.GetValues[T](a.Data(), 1); vals[b] == nil {
			vals[b] = make([]T, a.Len()) // an array of NULLs may lack values
		}
	}
	buf := newBuffer(mem, len(refs)*width)
	dst := arrow.GetData[T](buf.Bytes())[:len(refs)]
	for k, r := range refs {
		if r.Batch >= 0 {
			dst[k] = vals[r.Batch][r.Row]
		} else {
			var zero T
			dst[k] = zero
		}
	}
	return []*memory.Buffer{buf}
}

func gatherBytes(mem memory.Allocator, t arrow.DataType, arrays []arrow.Array, used []int32, refs []Ref) []*memory.Buffer {
	texts := make([]textView, len(arrays))
	for b, a := range arrays {
		if used[b] != 0 {
			texts[b] = textView{offsetsOf(a.Data()), bytesOf(a.Data(), 2)}
		}
	}
	offsets := newBuffer(mem, (len(refs)+1)*4)
	dst := int32sOf(offsets)[:len(refs)+1]
	dst[0] = 0
	total := int64(0)
	for k, r := range refs {
		if r.Batch >= 0 {
			o := texts[r.Batch].offsets
			total += int64(o[r.Row+1] - o[r.Row])
		}
		dst[k+1] = int32(total)
	}
	if total > math.MaxInt32 {
		offsets.Release()
		panic(tooLong(t))
	}
	data := newBuffer(mem, int(total))
	for from := 0; from < len(refs); from += copyStep {
		copyTexts(data.Bytes(), dst[from:], texts, refs[from:min(from+copyStep, len(refs))])
	}
	return []*memory.Buffer{offsets, data}
}

// copyStep is how many strings copyTexts processes at a time.
const copyStep = 128

// copyTexts copies the string that refs[k] selects to out[offsets[k]:offsets[k+1]], for every k. A first pass copies only the first and last byte of
// each string. That pass does not branch on string length, so the processor can fetch many strings from memory in parallel.
func copyTexts(out []byte, offsets []int32, texts []textView, refs []Ref) {
	var starts [copyStep]int32
	for k, r := range refs {
		if from, to := offsets[k], offsets[k+1]; from < to {
			t := &texts[r.Batch]
			start := t.offsets[r.Row]
			starts[k], out[from], out[to-1] = start, t.data[start], t.data[start+to-from-1]
		}
	}
	for k, r := range refs {
		from, to := offsets[k], offsets[k+1]
		if from == to {
			continue
		}
		const block = 16 // is copied without a call; the next string overwrites the excess
		if dst, src := out[from:], texts[r.Batch].data[starts[k]:]; to-from <= block && min(len(dst), len(src)) >= block {
			*(*[block]byte)(dst) = [block]byte(src)
		} else {
			copy(dst[:to-from], src)
		}
	}
}

// interleave is the general path of Interleave. It first takes the needed values from each array in parts, in the order of refs, and then merges them.
// The cost therefore does not depend on the size of those arrays.
func interleave(mem memory.Allocator, parts []arrow.Array, used []int32, refs []Ref) arrow.Array {
	counts := make([]int32, len(parts)+1)
	for _, r := range refs {
		if r.Batch >= 0 {
			counts[used[r.Batch]]++
		}
	}
	for p := 1; p <= len(parts); p++ {
		counts[p] += counts[p-1]
	}
	next := append([]int32{0}, counts[:len(parts)]...) // next[p]: where part p-1 is filled on
	rows := make([]int32, counts[len(parts)])
	merge := make([]int32, len(refs))
	for k, r := range refs {
		if r.Batch < 0 {
			merge[k] = -1
			continue
		}
		p := used[r.Batch]
		rows[next[p]] = r.Row
		merge[k] = next[p]
		next[p]++
	}
	pieces := make([]arrow.Array, len(parts))
	for p := range parts {
		pieces[p] = Take(mem, parts[p], rows[counts[p]:counts[p+1]])
		defer pieces[p].Release()
	}
	whole := Concat(mem, pieces)
	defer whole.Release()
	return Take(mem, whole, merge)
}

// InterleaveRecords returns a batch with the rows of recs that refs selects, in the order of refs. All batches must have the schema s. The caller
// releases the result.
func InterleaveRecords(mem memory.Allocator, s *arrow.Schema, recs []arrow.Record, refs []Ref) arrow.Record {
	cols := make([]arrow.Array, len(s.Fields()))
	arrays := make([]arrow.Array, len(recs))
	for c := range cols {
		for i, r := range recs {
			arrays[i] = r.Column(c)
		}
		cols[c] = Interleave(mem, s.Field(c).Type, arrays, refs)
		defer cols[c].Release()
	}
	return array.NewRecord(s, cols, int64(len(refs)))
}
