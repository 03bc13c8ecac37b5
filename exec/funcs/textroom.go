package funcs

import "github.com/apache/arrow/go/v15/arrow/memory"

// textRoom holds the bytes of a string column under construction. Kernels append to its data field. Before that slice fills up, textRoom moves the bytes
// to a buffer whose size is predicted from the rows so far. The allocator reuses such buffers, whereas append would allocate new memory several times.
type textRoom struct {
	c       *Ctx
	data    []byte
	limit   int              // of len(data), beyond which the owner calls grow
	counted int              // of the capacity of data, as scratch
	buffers []*memory.Buffer // data is in the last, unless append has moved it. The others stay, since kernels may hold slices of them.
}

// These thresholds, in bytes, control how a textRoom grows. With less data than minPredicted, it does not try to predict the final size. Growth beyond
// maxReused is left to append.
const (
	minPredicted = 1 << 12
	maxReused    = 1 << 22
)

// reserve moves data to a buffer of size bytes.
func (r *textRoom) reserve(size int) {
	if size <= 0 {
		return
	}
	b := memory.NewResizableBuffer(r.c.Mem)
	b.Resize(size)
	r.buffers = append(r.buffers, b)
	r.data = append(b.Bytes()[:0:size], r.data...)
	r.limit = size - size/64
}

// grow enlarges the buffer to the size predicted for the whole column. rows is the total number of rows, and done is the number already in r.data.
func (r *textRoom) grow(done, rows int) {
	size := len(r.data)
	if size >= minPredicted && size < maxReused/2 && done < rows {
		predicted := int64(size) * int64(rows) / int64(done)
		if predicted > int64(cap(r.data)) {
			// Reserving memory must not fail a batch that would otherwise fit.
			if want := min(max(predicted+predicted/8, int64(size)*3/2), maxReused); want <= r.c.Quota.Left()/4 {
				r.reserve(int(want))
				return
			}
		}
	}
	if r.limit = cap(r.data); !r.inBuffer() {
		r.counted = r.c.scratch(r.counted, max(r.counted, r.limit), 1)
	}
}

func (r *textRoom) inBuffer() bool {
	return len(r.buffers) > 0 && len(r.data) > 0 && &r.data[0] == &r.buffers[len(r.buffers)-1].Bytes()[0]
}

// buffer returns an Arrow buffer that holds r.data. The caller must release both the buffer and r.
func (r *textRoom) buffer() *memory.Buffer {
	if r.inBuffer() && len(r.data) > cap(r.data)/2 {
		b := r.buffers[len(r.buffers)-1]
		b.Retain()
		b.ResizeNoShrink(len(r.data))
		return b
	}
	if len(r.data) < maxReused {
		return bufferOf(r.c.Mem, r.data)
	}
	return r.c.Quota.Buffer(r.data)
}

func (r *textRoom) release() {
	for _, b := range r.buffers {
		b.Release()
	}
	r.buffers = nil
}
