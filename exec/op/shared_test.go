package op

import (
	"runtime"
	"testing"
	"testing/synctest"
	"weak"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/diag"
)

// TestSharedWaitsWithoutSlot has one slot for a task that makes a value and for one that waits for it. If the first panics, the second gets an
// error.
func TestSharedWaitsWithoutSlot(t *testing.T) {
	for _, panics := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			pool, shared, input := slots.NewPool(1), NewShared(), make(chan struct{})
			maker, waiter := pool.Slot("ann", "q"), pool.Slot("ann", "q")
			acquire := func(s *slots.Slot) {
				if err := s.Acquire(t.Context()); err != nil {
					t.Error(err)
				}
			}
			go func() {
				defer maker.Release()
				defer func() {
					if caught := recover(); (caught != nil) != panics {
						t.Errorf("the maker caught %v", caught)
					}
				}()
				acquire(maker)
				value, err := shared.Do(maker, "key", func() (any, error) {
					if maker.Without(func() { <-input }); panics {
						panic("broken")
					}
					return 7, nil
				})
				if value != 7 || err != nil {
					t.Errorf("the maker got %v, %v", value, err)
				}
			}()
			synctest.Wait()
			acquire(waiter)
			defer waiter.Release()
			close(input)
			value, err := shared.Do(waiter, "key", nil)
			if panics && diag.KindOf(err) != diag.Internal || !panics && (value != 7 || err != nil) {
				t.Errorf("the waiter got %v, %v", value, err)
			}
		})
	}
}

func TestClosedSharedHoldsNoMemory(t *testing.T) {
	const size = 1 << 20
	s, mem := NewShared(), memory.NewCheckedAllocator(memory.NewGoAllocator())
	pool := s.Allocator(mem, nil)
	pool.Free(pool.Allocate(size))
	var table weak.Pointer[[size]byte]
	_, err := s.Do(nil, "table", func() (any, error) {
		value := new([size]byte)
		table = weak.Make(value)
		return value, nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	if table.Value() != nil {
		t.Error("the shared value is still reachable")
	}
	mem.AssertSize(t, 0)
	runtime.KeepAlive(s)
}
