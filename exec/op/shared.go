package op

import (
	"errors"
	"io"
	"sync"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// Shared holds the data that the tasks of a query share within a process.
type Shared struct {
	mu    sync.Mutex
	m     map[any]*entry
	pools map[any]*sync.Pool
	mem   *vec.PoolAllocator
	owned []io.Closer
}

type entry struct {
	done  chan struct{} // closed when value and err are set
	value any
	err   error
}

// NewShared returns an empty Shared.
func NewShared() *Shared { return &Shared{m: map[any]*entry{}, pools: map[any]*sync.Pool{}} }

// Do returns the shared value for key. The first caller creates it by calling build, while concurrent callers release their execution slots and wait. If
// build fails, all of them get the error, and the next caller tries again.
func (s *Shared) Do(slot *slots.Slot, key any, build func() (any, error)) (any, error) {
	s.mu.Lock()
	e, found := s.m[key]
	if !found {
		e = &entry{done: make(chan struct{})}
		s.m[key] = e
	}
	s.mu.Unlock()
	if found {
		slot.Without(func() { <-e.done })
		return e.value, e.err
	}
	defer func() {
		caught := recover()
		if d, ok := caught.(*diag.Error); ok {
			e.err = d
		} else if caught != nil {
			e.err = diag.Errorf(diag.Internal, "another task of the query failed: %v", caught)
		}
		if e.err != nil {
			s.mu.Lock()
			delete(s.m, key)
			s.mu.Unlock()
		}
		if close(e.done); caught != nil {
			panic(caught)
		}
	}()
	e.value, e.err = build()
	return e.value, e.err
}

// Has reports whether the value for key exists or is being built. s may be nil.
func (s *Shared) Has(key any) bool {
	if s == nil {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.m[key] != nil
}

// Forget drops the value for key, so that the next call of Do builds it again.
func (s *Shared) Forget(key any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.m, key)
}

// Own registers c to be closed by Close.
func (s *Shared) Own(c io.Closer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owned = append(s.owned, c)
}

// Close closes the resources that tasks have registered with Own, and gives up the values and buffers, because the
// history refers to an ended query for a while. No task may be running.
func (s *Shared) Close() error {
	s.Shrink()
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, c := range s.owned {
		errs = append(errs, c.Close())
	}
	s.owned = nil
	clear(s.m)
	// What a pool holds survives the next collection and raises the goal of the one after, so with many short queries
	// the heap would keep growing.
	for _, p := range s.pools {
		for p.Get() != nil {
		}
	}
	return errors.Join(errs...)
}

// Allocator returns the query's allocator, which reuses the buffers that its tasks release. Reuse matters because obtaining a new page of memory costs
// more than filling it with values.
func (s *Shared) Allocator(mem memory.Allocator, b *budget.Budget) memory.Allocator {
	if s == nil {
		return vec.NewPoolAllocator(mem)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mem == nil {
		s.mem = vec.NewPoolAllocator(mem)
		s.mem.Budget = b
	}
	return s.mem
}

// Shrink frees the buffers that the allocator caches for reuse, and stops caching. It is for a query that will mostly wait.
func (s *Shared) Shrink() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mem != nil {
		s.mem.StopReusing()
	}
}

// Pool returns the pool for key, through which one task passes reusable memory to the next. If s is nil, it returns a new, unshared pool.
func (s *Shared) Pool(key any) *sync.Pool {
	if s == nil {
		return new(sync.Pool)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.pools[key]
	if p == nil {
		p = new(sync.Pool)
		s.pools[key] = p
	}
	return p
}
