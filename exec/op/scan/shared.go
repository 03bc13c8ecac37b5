package scan

import (
	"context"
	"sync"

	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
)

// sized is something that one task has read and others may need: a footer or a delete file.
type sized interface{ Memory() int64 }

// sharedKey is the key of sharedValues in Env.Shared.
type sharedKey struct{ room int64 }

// sharedValues lists what scans have put in Env.Shared, oldest first, so that a query of many files does not keep it all.
type sharedValues struct {
	mu     sync.Mutex
	list   []sharedValue
	memory op.Reservation
}

type sharedValue struct {
	key   any
	bytes int64
}

// share returns the value for key. It calls read unless another task of the query has recently done so.
func (s *scan) share(ctx context.Context, key any, read func() (sized, error)) (any, error) {
	return s.shareWithin(ctx, 4*op.BatchBytes(s.env.Budget), key, read)
}

// shareWithin is share for a kind of values of which room bytes are kept.
func (s *scan) shareWithin(ctx context.Context, room int64, key any, read func() (sized, error)) (any, error) {
	shared := s.env.Shared
	if shared == nil {
		return read()
	}
	values, err := shared.Do(s.env.Slot, sharedKey{room}, func() (any, error) {
		values := &sharedValues{memory: op.NewReservation(budget.FromContext(ctx))}
		shared.Own(values)
		return values, nil
	})
	if err != nil {
		return nil, err
	}
	for {
		own := false
		v, err := shared.Do(s.env.Slot, key, func() (any, error) {
			own = true
			v, err := read()
			if err == nil {
				values.(*sharedValues).add(s.env, room, sharedValue{key, v.Memory()})
			}
			return v, err
		})
		if err == nil || own { // another task may have failed only because it was cancelled
			return v, err
		}
	}
}

// add notes a value, and forgets older ones until they fit in room.
func (s *sharedValues) add(env *op.Env, room int64, v sharedValue) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.memory.Bytes() > room {
		env.Shared.Forget(s.list[0].key)
		s.memory.Add(-s.list[0].bytes)
		s.list = s.list[1:]
	}
	s.list = append(s.list, v)
	s.memory.Add(v.bytes)
}

// Close releases the memory.
func (s *sharedValues) Close() error {
	s.memory.Free()
	return nil
}
