package orc

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sort"
	"unsafe"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// input gives the streams of one reader their bytes and their memory.
type input struct {
	file *file
	src  columnar.Source
	opts columnar.Options
	decompressor
	packed, unpacked []byte // one chunk

	extents []extent // of the current stripe, in order
	decoded int64    // bytes
	held    int64    // bytes of memory
}

// extent is several small streams that are fetched in one request, when the first of them is read.
type extent struct {
	section
	data []byte
}

func newInput(f *file, src columnar.Source, opts columnar.Options) *input {
	if opts.Mem == nil {
		opts.Mem = vec.UninitializedAllocator{}
	}
	return &input{file: f, src: src, opts: opts}
}

// plan joins the wanted streams to extents, unless the Source has done that. Piece tells how costly a request is.
func (in *input) plan(wanted []columnar.Section) {
	in.dropExtents()
	if in.opts.Planned {
		return
	}
	total := int64(0)
	for _, joined := range columnar.Merge(wanted, in.opts.Piece/64, in.opts.Piece/4) {
		if !slices.Contains(wanted, joined) && in.opts.Memory.Want("extents", total+joined.Size()) {
			total += joined.Size()
			in.extents = append(in.extents, extent{section: section{joined.From, joined.To}})
		}
	}
}

func (in *input) dropExtents() {
	for _, e := range in.extents {
		if e.data != nil {
			in.opts.Mem.Free(e.data)
		}
	}
	in.extents = nil
}

// OpenRange implements columnar.Source. It sends no request for bytes that are in memory.
func (in *input) OpenRange(off, n int64) (io.ReadCloser, error) {
	if at := off - in.file.size + int64(len(in.file.tail)); at >= 0 {
		return io.NopCloser(bytes.NewReader(in.file.tail[at:][:n])), nil
	}
	i := sort.Search(len(in.extents), func(i int) bool { return in.extents[i].to >= off+n })
	if i == len(in.extents) || in.extents[i].from > off {
		return in.src.OpenRange(off, n)
	}
	e := &in.extents[i]
	if e.data == nil {
		data := in.opts.Mem.Allocate(int(e.size()))
		if err := columnar.ReadAt(in.src, e.from, data); err != nil {
			in.opts.Mem.Free(data)
			return nil, err
		}
		e.data = data
	}
	return io.NopCloser(bytes.NewReader(e.data[off-e.from:][:n])), nil
}

// message reads a section that has metadata. The caller frees the result.
func (in *input) message(at section) (message, error) {
	const mostMessage = 1 << 30
	var s stream
	s.open(in, at)
	b, err := s.peek(mostMessage)
	if err == nil && (len(b) >= mostMessage || !message(b).valid()) {
		err = errMessage
	}
	if err != nil {
		return nil, errors.Join(err, s.close())
	}
	return b, nil
}

// hold charges n more bytes, before they are allocated.
func (in *input) hold(n int64) error {
	in.held += n
	return in.opts.Memory.Need("streams", in.held)
}

// reserve gives *s a capacity of at least n. It keeps the elements; further ones are not zeroed.
func reserve[T byte | int32 | int64](in *input, s *[]T, n int) error {
	if n <= cap(*s) {
		return nil
	}
	width := int(unsafe.Sizeof(T(0)))
	size := width * max(n+n/8, 2*len(*s))
	if err := in.hold(int64(size)); err != nil {
		return err
	}
	b := in.opts.Mem.Allocate(size)
	in.held += int64(cap(b) - size)
	larger := view[T](b[:cap(b)])
	larger = larger[:copy(larger, *s)]
	free(in, s)
	*s = larger
	return nil
}

// free gives back the memory that reserve has allocated.
func free[S ~[]T, T byte | int32 | int64](in *input, s *S) {
	if b := view[byte]((*s)[:cap(*s)]); len(b) > 0 {
		in.held -= int64(len(b))
		in.opts.Mem.Free(b)
	}
	*s = nil
}

// view reinterprets memory. The types must not contain pointers.
func view[To, From any](s []From) []To {
	n := uintptr(len(s)) * unsafe.Sizeof(*new(From)) / unsafe.Sizeof(*new(To))
	return unsafe.Slice((*To)(unsafe.Pointer(unsafe.SliceData(s))), n)
}
