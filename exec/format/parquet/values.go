package parquet

import (
	"encoding/binary"
	"fmt"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/bitutil"
	"github.com/apache/arrow/go/v15/arrow/memory"
)

// values decodes the values of a leaf column and collects them in the engine's representation.
type values interface {
	// use sets the allocator for values, and the pages that continue the bytes which the other methods get, or nil.
	use(mem memory.Allocator, from *pages)
	// takesParts reports whether plain and some ask the pages for missing bytes.
	takesParts() bool
	// release frees the memory that no array owns.
	release()
	// limit sets the bytes of strings beyond which the error is errLong; nil: 2 GB. finish subtracts from them.
	limit(room *int)
	// reset drops the values and the dictionary.
	reset()
	// plain adds n values that are encoded as PLAIN at the start of b, and returns the rest of b.
	plain(b []byte, n int) ([]byte, error)
	// some is plain, but adds only the values at these ascending positions.
	some(b []byte, n int, at []int32) ([]byte, error)
	// dictionary sets the dictionary of the next pages to the n values in b.
	dictionary(b []byte, n int) error
	// pick adds the values with the given codes. A code is a dictionary index plus one. Code 0 adds a placeholder for NULL.
	pick(codes []uint32) error
	// spread expands the last values, whose number is there, to n values. It inserts placeholders where the bits of valid, starting at index from, are
	// not set.
	spread(valid []byte, from, there, n int)
	// finish returns the n values as an array, with NULL where valid is not set. A nil valid means that there is no NULL. Then the reader
	// starts again with no values.
	finish(t arrow.DataType, valid []byte, n int) arrow.ArrayData
}

// misfit is the error for a stored value that is out of range for the type that the file declares.
type misfit struct{ value string }

func (m *misfit) Error() string { return m.value }

// allocated holds the allocator for an implementation of values.
type allocated struct {
	mem  memory.Allocator
	from *pages
	room *int
}

func (a *allocated) use(mem memory.Allocator, from *pages) { a.mem, a.from = mem, from }
func (a *allocated) limit(room *int)                       { a.room = room }

// fixed collects fixed-width values.
type fixed[T any] struct {
	allocated
	width int                      // bytes of a value in PLAIN; 0 if values are length-prefixed
	same  bool                     // a value has the same bytes here and there
	read  func(b []byte) (T, bool) // unless same; false: no T holds the value
	// all, if set, decodes all values of out in one call. If it returns false, read is used to find the value that does not fit.
	all  func(out []T, b []byte) bool
	out  []T
	dict []T    // by code
	raw  []byte // memory for some
}

func (f *fixed[T]) takesParts() bool { return f.width > 0 }

func (f *fixed[T]) plain(b []byte, n int) (rest []byte, err error) {
	if b, err = f.from.atLeast(b, n*f.width); err != nil {
		return nil, err
	}
	f.out, rest, err = f.append(f.out, b, n)
	return rest, err
}

func (f *fixed[T]) some(b []byte, n int, at []int32) (rest []byte, err error) {
	w := f.width
	if w == 0 {
		return eachText(b, n, at, func(stored []byte) (err error) {
			_, err = f.plain(stored, 1)
			return err
		})
	}
	if len(at) == 0 {
		return f.from.after(b, n*w)
	}
	if b, err = f.from.atLeast(b, n*w); err != nil {
		return nil, err
	}
	f.raw = resize(f.mem, f.raw, len(at)*w)
	switch w {
	case 4:
		gather(view[[4]byte](f.raw), view[[4]byte](b), at)
	case 8:
		gather(view[[8]byte](f.raw), view[[8]byte](b), at)
	default:
		for k, i := range at {
			copy(f.raw[k*w:(k+1)*w], b[int(i)*w:])
		}
	}
	_, err = f.plain(f.raw, len(at))
	return b[n*w:], err
}

// eachText consumes n length-prefixed values of b and returns the remaining bytes. The slice at selects some of these values by index. For each selected
// value, eachText calls f with the part of b that starts at that value.
func eachText(b []byte, n int, at []int32, f func(stored []byte) error) (rest []byte, err error) {
	next := 0
	for _, i := range at {
		if b, err = skipTexts(b, int(i)-next); err != nil {
			return nil, err
		}
		if err := f(b); err != nil {
			return nil, err
		}
		next = int(i)
	}
	return skipTexts(b, n-next)
}

// gather sets dst to the values of src at these positions.
func gather[T any](dst, src []T, at []int32) {
	dst = dst[:len(at)]
	for k, i := range at {
		dst[k] = src[i]
	}
}

func (f *fixed[T]) dictionary(b []byte, n int) (err error) {
	if n > len(b) {
		return errCut
	}
	var blank T
	f.dict, _, err = f.append(append(resize(f.mem, f.dict, n+1)[:0], blank), b, n)
	return err
}

func (f *fixed[T]) append(out []T, b []byte, n int) ([]T, []byte, error) {
	if f.width > 0 && len(b)/f.width < n {
		return out, nil, errCut
	}
	out = grow(f.mem, out, n)
	at := len(out)
	out = out[:at+n]
	if f.same {
		size := n * f.width
		copy(bytesOf(out[at:]), b[:size])
		return out, b[size:], nil
	}
	if f.all != nil && f.all(out[at:], b) {
		return out, b[n*f.width:], nil
	}
	for i := at; i < len(out); i++ {
		raw := b
		if f.width > 0 {
			raw, b = b[:f.width], b[f.width:]
		} else {
			var err error
			if raw, b, err = cutText(b); err != nil {
				return out[:at], nil, err
			}
		}
		v, ok := f.read(raw)
		if !ok {
			return out[:at], nil, &misfit{showRaw(raw)}
		}
		out[i] = v
	}
	return out, b, nil
}

// showRaw formats the raw bytes of an out-of-range number for an error message.
func showRaw(b []byte) string {
	switch len(b) {
	case 4:
		return fmt.Sprint(int32(binary.LittleEndian.Uint32(b)))
	case 8:
		return fmt.Sprint(int64(binary.LittleEndian.Uint64(b)))
	}
	return fmt.Sprintf("0x%x", b)
}

func (f *fixed[T]) pick(codes []uint32) error {
	if len(f.dict) == 0 { // a column of NULLs needs none
		if err := f.dictionary(nil, 0); err != nil {
			return err
		}
	}
	at := len(f.out)
	f.out = grow(f.mem, f.out, len(codes))[:at+len(codes)]
	out, dict := f.out[at:][:len(codes)], f.dict
	for i, c := range codes {
		if uint(c) >= uint(len(dict)) {
			return errPlace
		}
		out[i] = dict[c]
	}
	return nil
}

var errPlace = fmt.Errorf("a value is not in the dictionary")

func (f *fixed[T]) spread(valid []byte, from, there, n int) {
	at := len(f.out) - there
	f.out = grow(f.mem, f.out, n-there)[:at+n]
	spread(f.out[at:], there, valid, from)
}

func (f *fixed[T]) finish(t arrow.DataType, valid []byte, n int) arrow.ArrayData {
	out := f.out
	f.out = nil
	return newData(t, n, valid, bufferOf(f.mem, out))
}

func (f *fixed[T]) reset() { f.out, f.dict = f.out[:0], f.dict[:0] }

func (f *fixed[T]) release() {
	free(f.mem, f.out)
	free(f.mem, f.dict)
	free(f.mem, f.raw)
	f.out, f.dict, f.raw = nil, nil, nil
}

// booleans collects boolean values. It stores them as bytes and packs them into bits when it builds the array.
type booleans struct {
	allocated
	out   []byte
	dict  []byte // the bits of the dictionary
	known int    // their number
	at    int    // bits of the page's next byte that have been read
}

func (b *booleans) plain(data []byte, n int) ([]byte, error) {
	from := b.at
	rest, err := b.some(data, n, nil)
	for i := from; err == nil && i < from+n; i++ {
		b.out = append(b.out, data[i>>3]>>(i&7)&1)
	}
	return rest, err
}

func (b *booleans) some(data []byte, n int, at []int32) ([]byte, error) {
	end := b.at + n
	if len(data)*8 < end {
		return nil, errCut
	}
	for _, i := range at {
		bit := b.at + int(i)
		b.out = append(b.out, data[bit>>3]>>(bit&7)&1)
	}
	b.at = end % 8
	return data[end/8:], nil
}

func (b *booleans) dictionary(data []byte, n int) error {
	if len(data)*8 < n {
		return errCut
	}
	b.dict, b.known = append(b.dict[:0], data...), n
	return nil
}

func (b *booleans) pick(codes []uint32) error {
	for _, c := range codes {
		v := byte(0)
		if uint(c) > uint(b.known) {
			return errPlace
		} else if c > 0 {
			v = b.dict[(c-1)/8] >> ((c - 1) % 8) & 1
		}
		b.out = append(b.out, v)
	}
	return nil
}

func (b *booleans) reset()           { b.out, b.known = b.out[:0], 0 }
func (b *booleans) release()         {}
func (b *booleans) takesParts() bool { return false }

func (b *booleans) spread(valid []byte, from, there, n int) {
	at := len(b.out) - there
	b.out = append(b.out, make([]byte, n-there)...)
	spread(b.out[at:], there, valid, from)
}

func (b *booleans) finish(t arrow.DataType, valid []byte, n int) arrow.ArrayData {
	bits := make([]byte, bitutil.BytesForBits(int64(n)))
	for i, v := range b.out {
		bits[i>>3] |= v << (i & 7)
	}
	b.out = b.out[:0]
	return newData(t, n, valid, memory.NewBufferBytes(bits))
}

// newData creates array data that takes ownership of buffers. valid is its validity bitmap.
func newData(t arrow.DataType, n int, valid []byte, buffers ...*memory.Buffer) arrow.ArrayData {
	nulls := 0
	var bitmap *memory.Buffer
	if valid != nil {
		bitmap = memory.NewBufferBytes(valid)
		nulls = n - bitutil.CountSetBits(valid, 0, n)
	}
	d := array.NewData(t, n, append([]*memory.Buffer{bitmap}, buffers...), nil, nulls, 0)
	for _, b := range buffers {
		b.Release()
	}
	return d
}

// grow returns s with capacity for n more elements. New memory is not zeroed. The original s must not be used afterwards.
func grow[T any](mem memory.Allocator, s []T, n int) []T {
	if cap(s)-len(s) >= n {
		return s
	}
	size := int(unsafe.Sizeof(*new(T)))
	b := mem.Allocate(max(len(s)+n, 2*len(s)) * size)
	out := unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), cap(b)/size)
	out = out[:copy(out, s)]
	free(mem, s)
	return out
}

// resize returns a slice of length n. It reuses the memory of s if possible, and otherwise allocates new memory with spare capacity. The contents of s
// are lost.
func resize[T any](mem memory.Allocator, s []T, n int) []T {
	if cap(s) < n {
		s = grow(mem, s[:0], n+n/8)
	}
	return s[:n]
}

// view reinterprets the complete values in b as a slice of T, which must not contain pointers.
func view[T any](b []byte) []T {
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(b))), len(b)/int(unsafe.Sizeof(*new(T))))
}

// free returns the memory of s to mem, which allocated it.
func free[T any](mem memory.Allocator, s []T) {
	if cap(s) > 0 {
		mem.Free(bytesOf(s))
	}
}

// bufferOf wraps s, which mem allocated, in a buffer that frees it on release.
func bufferOf[T any](mem memory.Allocator, s []T) *memory.Buffer {
	return memory.NewBufferWithAllocator(bytesOf(s), mem)
}

// bytesOf reinterprets the memory of s as bytes. T must not contain pointers.
func bytesOf[T any](s []T) []byte {
	size := int(unsafe.Sizeof(*new(T)))
	return unsafe.Slice((*byte)(unsafe.Pointer(unsafe.SliceData(s))), cap(s)*size)[:len(s)*size]
}
