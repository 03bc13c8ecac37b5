package op

import (
	"bytes"
	"sync/atomic"

	"github.com/apache/arrow/go/v15/arrow"
)

// Bound is the last of the first rows that a sort with a limit has seen. It never changes.
type Bound struct {
	Key        []byte      // all its sort keys, encoded
	First      arrow.Array // the value of its first key, on the heap
	NullsFirst bool        // in the order of that key
}

// BoundShare connects a task to the best Bound of its stage, whose sorted outputs are merged and cut at the same limit.
// A nil *BoundShare connects to nothing.
type BoundShare struct {
	Best *atomic.Pointer[Bound]
	// MayBorrow allows the task to drop rows that only other tasks have beaten. Borrowed is set if it may have done so,
	// and then its output is right only together with theirs.
	MayBorrow, Borrowed bool
}

func (b *Bound) isBefore(other *Bound) bool {
	return b != nil && b != other && (other == nil || bytes.Compare(b.Key, other.Key) < 0)
}

// Offer tells the other tasks of a bound.
func (s *BoundShare) Offer(own *Bound) {
	for s != nil {
		if best := s.Best.Load(); !own.isBefore(best) || s.Best.CompareAndSwap(best, own) {
			return
		}
	}
}

// Borrow returns the bound of another task if that excludes more rows than own, which may be nil. Otherwise it returns own.
func (s *BoundShare) Borrow(own *Bound) *Bound {
	if s == nil || !s.MayBorrow {
		return own
	}
	best := s.Best.Load()
	if !best.isBefore(own) {
		return own
	}
	s.Borrowed = true
	return best
}
