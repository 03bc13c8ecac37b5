package slots

import "context"

// Size returns the number of slots in the pool of s.
func (s *Slot) Size() int {
	if s == nil {
		return 1
	}
	return s.pool.size
}

// Each calls piece for each i below n, in the task itself and in as many other slots as its query is granted. It is for
// a step that the rest of the query waits for. A piece must use the slot that it is given, not s. All pieces run even
// if the task is cancelled. If one panics, Each panics with the same value once no piece is running.
func (s *Slot) Each(n int, piece func(slot *Slot, i int)) {
	if min(n, s.Size()) <= 1 {
		for i := range n {
			piece(s, i)
			s.Yield()
		}
		return
	}
	l := newLoop(n)
	needed, allBegun := context.WithCancel(context.Background())
	for range min(n, s.Size()) - 1 {
		l.running.Go(func() { s.assist(needed, l, piece) })
	}
	l.work(s, piece)
	allBegun()
	l.wait()
}

// Ranges is Each for the consecutive ranges of up to size numbers that cover [0, n).
func (s *Slot) Ranges(n, size int, piece func(from, to int)) {
	s.Each((n+size-1)/size, func(_ *Slot, i int) { piece(i*size, min(n, (i+1)*size)) })
}

// assist works on l if it gets a slot before ctx ends. The time counts as that of the task of s.
func (s *Slot) assist(ctx context.Context, l *loop, piece func(*Slot, int)) {
	other := &Slot{pool: s.pool, userName: s.userName, queryID: s.queryID, began: true}
	if other.Acquire(ctx) == nil {
		l.work(other, piece)
	}
	held := other.Release()
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.held += held
}
