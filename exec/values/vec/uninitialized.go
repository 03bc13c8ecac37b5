package vec

import (
	"strings"
	"unsafe"
)

// UninitializedAllocator is an allocator that, like PoolAllocator, does not zero its memory. Zeroing would cost as much as writing, and is unnecessary
// because the memory is always written before it is read. The standard library's strings.Builder allocates in the same way.
type UninitializedAllocator struct{}

// Allocate implements memory.Allocator.
func (UninitializedAllocator) Allocate(n int) []byte {
	if n == 0 {
		return nil
	}
	var b strings.Builder
	b.Grow(n)
	b.WriteByte(0)
	buffer := unsafe.Slice(unsafe.StringData(b.String()), n)
	populate(buffer)
	return buffer
}

// Reallocate implements memory.Allocator.
func (u UninitializedAllocator) Reallocate(n int, b []byte) []byte {
	if cap(b) >= n {
		return b[:n]
	}
	grown := u.Allocate(n)
	copy(grown, b)
	return grown
}

// Free implements memory.Allocator.
func (UninitializedAllocator) Free([]byte) {}
