package vec

import (
	"math/bits"
	"sync"

	"github.com/apache/arrow/go/v15/arrow/memory"
)

// PoolAllocator is an allocator that reuses large buffers after they have been freed. This pays off because batches have similar sizes, and because
// recently freed memory is still in the CPU cache, whereas new memory must be cleared and loaded. The returned memory is not cleared. It is safe for
// concurrent use.
type PoolAllocator struct {
	mem  memory.Allocator
	mu   sync.Mutex
	free [sizesRecycled][][]byte // by class of their capacity
	held int                     // bytes in free
	off  bool                    // no buffers are cached in free
}

// These constants define the size classes of PoolAllocator, of which there are four from each power of two to the next. Allocations outside this range
// go to the underlying allocator. Freed buffers are also returned to that allocator once the pool holds heldRecycled bytes.
const (
	minRecycled   = 1 << 11
	maxRecycled   = 1 << 22
	heldRecycled  = 1 << 24
	sizesRecycled = 4 * 23
)

// NewPoolAllocator returns an allocator that reuses memory from mem.
func NewPoolAllocator(mem memory.Allocator) *PoolAllocator { return &PoolAllocator{mem: mem} }

// class returns the index and the buffer size of the smallest size class that holds n bytes. ok is false if buffers of n bytes are not pooled.
func class(n int) (c, size int, ok bool) {
	if n < minRecycled || n > maxRecycled {
		return 0, 0, false
	}
	power := bits.Len(uint(n - 1))
	quarter := (n-1)>>(power-3) - 3 // 1 to 4 above half of the power
	return 4*power + quarter - 4, (4 + quarter) << (power - 3), true
}

// Allocate implements memory.Allocator.
func (r *PoolAllocator) Allocate(n int) []byte {
	c, size, ok := class(n)
	if !ok {
		return r.mem.Allocate(n)
	}
	if b := r.reuse(c); b != nil {
		return b[:n]
	}
	return r.mem.Allocate(size)[:n]
}

// reuse returns a free buffer of class c, or nil.
func (r *PoolAllocator) reuse(c int) []byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := len(r.free[c]) - 1
	if last < 0 {
		return nil
	}
	b := r.free[c][last]
	r.free[c][last], r.free[c] = nil, r.free[c][:last]
	r.held -= cap(b)
	return b
}

// Reallocate implements memory.Allocator.
func (r *PoolAllocator) Reallocate(n int, b []byte) []byte {
	had, _, ok := class(cap(b))
	if wants, _, recycled := class(n); ok && recycled && had == wants && n <= cap(b) {
		return b[:n]
	}
	grown := r.Allocate(n)
	copy(grown, b)
	r.Free(b)
	return grown
}

// Free implements memory.Allocator.
func (r *PoolAllocator) Free(b []byte) {
	c, size, ok := class(cap(b))
	if !ok || cap(b) != size {
		r.mem.Free(b)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.held >= heldRecycled || r.off {
		r.mem.Free(b)
		return
	}
	r.free[c] = append(r.free[c], b)
	r.held += size
}

// StopReusing frees the buffers that are waiting for reuse. From then on, buffers are freed immediately.
func (r *PoolAllocator) StopReusing() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for c, free := range r.free {
		for _, b := range free {
			r.mem.Free(b)
		}
		r.free[c] = nil
	}
	r.held, r.off = 0, true
}
