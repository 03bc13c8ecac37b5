package listing

import (
	"context"
	"errors"
	"iter"
	"sync"

	"github.com/winnowdb/winnow/connectors"
)

// runAhead is the number of objects by which a listing may run ahead of its fastest reader.
const runAhead = 4000

var errEnd = errors.New("the listing has ended")

// sequence is a listing in progress that several readers can read, each from its start.
type sequence struct {
	mu      sync.Mutex
	changed sync.Cond
	objects []connectors.Object
	wanted  int   // how many objects the furthest reader has requested
	err     error // errEnd after the last object
}

// newSequence starts consuming the given iterator in the background. It stays about runAhead objects ahead of the fastest reader.
func newSequence(ctx context.Context, all iter.Seq2[connectors.Object, error]) *sequence {
	s := &sequence{}
	s.changed.L = &s.mu
	// The goroutine ends with the listing or with ctx.
	go s.run(ctx, all)
	return s
}

func (s *sequence) run(ctx context.Context, all iter.Seq2[connectors.Object, error]) {
	defer context.AfterFunc(ctx, s.wake)()
	end := errEnd
	for o, err := range all {
		if err != nil {
			end = err
			break
		}
		s.mu.Lock()
		s.objects = append(s.objects, o)
		s.changed.Broadcast()
		for len(s.objects) > s.wanted+runAhead && ctx.Err() == nil {
			s.changed.Wait()
		}
		s.mu.Unlock()
		if n := len(s.objects); n%runAhead == 0 {
			charge(ctx, s.objects[n-runAhead:])
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = end
	s.changed.Broadcast()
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
