package op

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/proto/diag"
)

// Budget is the memory in bytes that the tasks of one query may use in one process. Blocking operators reserve from it as they grow. They spill when the
// budget of the query or of the whole process is used up.
type Budget struct {
	limit int64   // 0: no limit
	of    *Budget // parent budget: the query's for an operator, the process's for a query; nil: none
	used  atomic.Int64
	peak  atomic.Int64
}

// NewBudget returns a budget of limit bytes; 0 means no limit.
func NewBudget(limit int64) *Budget { return &Budget{limit: limit} }

// Query returns a child budget of b for one query. b may be nil. Call Close on the result when the query ends.
func (b *Budget) Query(limit int64) *Budget { return &Budget{limit: limit, of: b} }

// Operator returns a child budget of b that tracks the memory of one operator. It has the same limit as b.
func (b *Budget) Operator() *Budget {
	if b == nil {
		return nil
	}
	return b.Query(b.limit)
}

// Close releases all bytes reserved in a query's budget back to the budget of the process.
func (b *Budget) Close() { b.Grow(-b.Used()) }

// Grow reserves n bytes, or releases them if n is negative. It returns false if the budget is exceeded. The bytes are counted in any case: the
// operator should then spill and release them.
func (b *Budget) Grow(n int64) bool {
	ok := b.of == nil || b.of.Grow(n)
	used := b.used.Add(n)
	for peak := b.peak.Load(); used > peak && !b.peak.CompareAndSwap(peak, used); peak = b.peak.Load() {
	}
	return ok && (b.limit == 0 || used <= b.limit)
}

// Used returns the number of bytes reserved.
func (b *Budget) Used() int64 { return b.used.Load() }

// Peak returns the highest number of bytes reserved at any one time.
func (b *Budget) Peak() int64 {
	if b == nil {
		return 0
	}
	return b.peak.Load()
}

// Limit returns the limit in bytes; 0 means no limit.
func (b *Budget) Limit() int64 { return b.limit }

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

// Own registers c to be closed by Close.
func (s *Shared) Own(c io.Closer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owned = append(s.owned, c)
}

// Close closes the resources that tasks have registered with Own. No task may be running.
func (s *Shared) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, c := range s.owned {
		errs = append(errs, c.Close())
	}
	s.owned = nil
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
func (s *Shared) Allocator(mem memory.Allocator) memory.Allocator {
	if s == nil {
		return vec.NewPoolAllocator(mem)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.mem == nil {
		s.mem = vec.NewPoolAllocator(mem)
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
