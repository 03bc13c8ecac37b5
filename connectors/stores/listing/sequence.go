package listing

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"sync"

	"github.com/winnowdb/winnow/connectors"
)

// runAhead is the number of objects by which a listing may run ahead of its fastest reader.
const runAhead = PageSize

var errEnd = errors.New("the listing has ended")

// sequence is a listing in progress that several readers can read, each from its start. If it outgrows the cache, the
// first reader to get there takes it over, and the others list again.
type sequence struct {
	store  *Store
	prefix string
	goesOn func(listed []connectors.Object) bool // is asked after each object

	mu      sync.Mutex
	changed sync.Cond
	objects []connectors.Object
	wanted  int         // how many objects the furthest reader has requested
	err     error       // errEnd after the last object
	rest    chan pulled // has the paused listing after errFull, until somebody takes it
}

// pulled is a listing in the form of iter.Pull2.
type pulled struct {
	next   func() (connectors.Object, error, bool)
	stop   func()
	cancel context.CancelFunc // unlike stop, it may be called during next
}

// newSequence returns a listing of prefix, which run carries out. It stays about runAhead objects ahead of the fastest
// reader.
func newSequence(store *Store, prefix string) *sequence {
	s := &sequence{store: store, prefix: prefix, rest: make(chan pulled, 1)}
	s.goesOn = func([]connectors.Object) bool { return !store.isFull() }
	s.changed.L = &s.mu
	return s
}

func (s *sequence) run() {
	ctx, cancel := context.WithCancel(s.store.ctx)
	defer context.AfterFunc(ctx, s.wake)()
	all := pulled{cancel: cancel}
	all.next, all.stop = iter.Pull2(s.store.uncached(ctx, s.prefix))
	end := s.fill(ctx, all)
	s.rest <- all
	rest := s.rest // unlike s, it may stay in memory until ctx ends
	context.AfterFunc(ctx, func() {
		if all, ok := <-rest; ok {
			all.stop()
		}
	})
	close(s.rest)
	if end != errFull {
		cancel()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = end
	s.changed.Broadcast()
}

// fill appends objects, and returns why it has stopped.
func (s *sequence) fill(ctx context.Context, all pulled) error {
	for {
		o, err, more := all.next()
		if !more || err != nil {
			return cmp.Or(err, errEnd)
		}
		s.mu.Lock()
		s.objects = append(s.objects, o)
		s.changed.Broadcast()
		for len(s.objects) > s.wanted+runAhead && ctx.Err() == nil {
			s.changed.Wait()
		}
		s.mu.Unlock()
		if s.store.keep(o); !s.goesOn(s.objects) {
			return errFull
		}
	}
}

// yieldRest yields the objects that follow the cached ones.
func (s *sequence) yieldRest(ctx context.Context, yield func(connectors.Object, error) bool) {
	all, isFirst := <-s.rest
	if !isFirst {
		s.store.listRest(ctx, s.prefix, s.objects)(yield)
		return
	}
	s.store.mu.Lock()
	delete(s.store.lists, s.prefix)
	s.store.mu.Unlock()
	defer all.stop()
	defer all.cancel()
	defer context.AfterFunc(ctx, all.cancel)()
	for {
		o, err, more := all.next()
		if !more || !yield(o, err) || err != nil {
			return
		}
	}
}

func (s *sequence) wake() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.changed.Broadcast()
}

// from yields the objects from the start of the listing. It waits for more objects until ctx ends.
func (s *sequence) from(ctx context.Context) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		defer context.AfterFunc(ctx, s.wake)()
		for i := 0; ; i++ {
			o, err := s.at(ctx, i)
			if err == errFull {
				s.yieldRest(ctx, yield)
				return
			}
			if err == errEnd || !yield(o, err) || err != nil {
				return
			}
		}
	}
}

func (s *sequence) at(ctx context.Context, i int) (connectors.Object, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i >= s.wanted {
		s.wanted = i + 1
		s.changed.Broadcast()
	}
	for i >= len(s.objects) {
		if err := ctx.Err(); err != nil {
			return connectors.Object{}, err
		}
		if s.err != nil {
			return connectors.Object{}, s.err
		}
		s.changed.Wait()
	}
	return s.objects[i], ctx.Err()
}
