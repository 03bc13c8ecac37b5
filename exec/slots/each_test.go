package slots

import (
	"sync"
	"sync/atomic"
	"testing"
)

func TestEach(t *testing.T) {
	p := NewPool(3)
	acquire := func() *Slot {
		s := p.Slot("user", "query")
		if err := s.Acquire(t.Context()); err != nil {
			t.Fatal(err)
		}
		return s
	}
	s := acquire()
	var together sync.WaitGroup
	var sum atomic.Int64
	together.Add(3)
	s.Each(3, func(slot *Slot, _ int) {
		together.Done()
		together.Wait() // all slots are in use
		slot.Ranges(100, 7, func(from, to int) { sum.Add(int64(to - from)) })
	})
	if sum.Load() != 300 {
		t.Errorf("the nested ranges have %d numbers", sum.Load())
	}
	func() {
		defer func() {
			if caught := recover(); caught != "failed" {
				t.Errorf("recovered %v", caught)
			}
		}()
		s.Each(9, func(*Slot, int) { panic("failed") })
	}()
	acquire()
	acquire()
	s = p.Exempt("user", "query")
	if err := s.Acquire(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Each(9, func(slot *Slot, _ int) {
		if slot != s {
			t.Error("a piece got a slot of a full pool")
		}
	})
	if busy, waiting := p.Load(); busy != 3 || waiting != 0 {
		t.Errorf("%d slots are held and %d tasks wait", busy, waiting)
	}
}
