package budget

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Buffers is the memory of one reader or writer of files. It cannot spill, so it does not count against the limit of a
// query's operators. Instead, the Buffers of one Purpose in a statement share an allowance. Beyond it they get no
// optional memory, and take turns at large amounts: many files with large pages are then read one after another.
//
// A nil *Buffers counts nothing.
type Buffers struct {
	// Idle, if set, is called to run a function that waits. It can release the task's slot meanwhile.
	Idle func(wait func())

	ctx       context.Context
	statement *statement
	allowance *allowance
	steps     atomic.Uint64

	mu      sync.Mutex
	uses    []use
	bytes   int64
	hadTurn bool
}

type use struct {
	name  string
	bytes int64
}

// Purpose selects an allowance. Each has its own turn, because a task that reads a file may also write one.
type Purpose int

// The purposes.
const (
	Reading Purpose = iota
	Prefetching
	Fetching // of the columns of remote files
	Uploading
	Workbooks
	purposes
)

type allowance struct {
	limit, used atomic.Int64            // a limit of 0 is none
	turn        atomic.Pointer[Buffers] // which may exceed the limit
}

const (
	leastAllowance = 64 << 20
	// An allowance has 1/assuredPart of the process's memory even if that is short.
	assuredPart = 64
	// A buffer of more than 1/hugePart of that memory is preceded by a garbage collection. The runtime would begin one
	// only afterwards, and the buffer of the previous turn would still be there.
	hugePart = 8
	// Fetching has at most 1/fetchingPart of that memory. It comes before the pages that are decoded from it, which
	// are larger and not optional.
	fetchingPart = 32
	// smallUse is the size up to which nobody waits.
	smallUse = 4 << 20
	// A turn passes on if its holder has not advanced for longestStall. It may be waiting for the one that is next.
	longestStall = 5 * time.Second
)

// BoundBuffers makes the limit of b the size of its statement's allowances.
func (b *Budget) BoundBuffers() {
	if b.Limit() == 0 || b.statement == nil {
		return
	}
	for i := range b.statement.allowances {
		limit := max(b.limit, leastAllowance)
		if total := b.statement.process.levels.Total; Purpose(i) == Fetching && total > 0 {
			limit = min(limit, total/fetchingPart)
		}
		b.statement.allowances[i].limit.Store(limit)
	}
}

// NewBuffers returns empty Buffers of the statement of ctx, or nil if there is none. The caller releases them.
func NewBuffers(ctx context.Context, p Purpose) *Buffers {
	b := FromContext(ctx)
	if b == nil || b.statement == nil {
		return nil
	}
	return &Buffers{ctx: ctx, statement: b.statement, allowance: &b.statement.allowances[p]}
}

// Need raises the memory of the named use to n bytes, before they are allocated. It may wait for its turn. The error is
// that of Budget.Take, or the cause of the context's end.
func (b *Buffers) Need(name string, n int64) error {
	if b == nil {
		return nil
	}
	more := b.lacks(name, n)
	if more <= 0 {
		return nil
	}
	if n <= smallUse {
		b.allowance.used.Add(more)
	} else if err := b.await(more); err != nil {
		return err
	}
	if p := b.statement.process; p.levels.Total > 0 && more > p.levels.Total/hugePart {
		p.collect()
	}
	if err := b.statement.budget.Take(more); err != nil {
		b.allowance.used.Add(-more)
		return err
	}
	b.note(name, more)
	return nil
}

// Want is Need for optional memory. It never waits or makes a statement fail, and reports whether there was room.
func (b *Buffers) Want(name string, n int64) bool {
	if b == nil {
		return true
	}
	more := b.lacks(name, n)
	if more <= 0 {
		return true
	}
	if !b.claim(more) {
		return false
	}
	b.statement.budget.add(more)
	b.note(name, more)
	return true
}

func (b *Buffers) lacks(name string, n int64) int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return n - b.use(name).bytes
}

func (b *Buffers) note(name string, more int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.use(name).bytes += more
	b.bytes += more
}

func (b *Buffers) use(name string) *use {
	i := slices.IndexFunc(b.uses, func(u use) bool { return u.name == name })
	if i < 0 {
		i = len(b.uses)
		b.uses = append(b.uses, use{name: name})
	}
	return &b.uses[i]
}

// claim takes n bytes of the allowance if it has room.
func (b *Buffers) claim(n int64) bool {
	a, process := b.allowance, b.statement.process
	for {
		used, limit := a.used.Load(), a.limit.Load()
		withinLimit := limit == 0 || used+n <= limit
		affordable := used+n <= process.levels.Fail/assuredPart || process.hasSpare(n)
		if !withinLimit || !affordable {
			return false
		}
		if a.used.CompareAndSwap(used, used+n) {
			return true
		}
	}
}

// exceed takes n bytes beyond the allowance if b has had the turn, or can take it over from the given holder.
func (b *Buffers) exceed(n int64, from *Buffers) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hadTurn = b.hadTurn || b.allowance.turn.CompareAndSwap(from, b)
	if b.hadTurn {
		b.allowance.used.Add(n)
	}
	return b.hadTurn
}

// await takes n bytes of the allowance, as soon as it has room or it is the turn of b.
func (b *Buffers) await(n int64) (err error) {
	if b.claim(n) || b.exceed(n, nil) {
		return nil
	}
	if b.Idle == nil {
		return b.poll(n)
	}
	b.Idle(func() { err = b.poll(n) })
	return err
}

func (b *Buffers) poll(n int64) error {
	var holder *Buffers
	var steps uint64
	for advanced := time.Now(); b.ctx.Err() == nil; time.Sleep(watchEvery) {
		if now := b.allowance.turn.Load(); now != nil && (now != holder || now.steps.Load() != steps) {
			holder, steps, advanced = now, now.steps.Load(), time.Now()
		}
		stalled := time.Since(advanced) > longestStall
		if b.claim(n) || b.exceed(n, nil) || stalled && b.exceed(n, holder) {
			return nil
		}
	}
	return context.Cause(b.ctx)
}

// Advance tells those that wait for their turn that the owner of b is still at work.
func (b *Buffers) Advance() {
	if b != nil {
		b.steps.Add(1)
	}
}

// Exceeded reports whether b has gone beyond the allowance. Such memory should not be kept for reuse.
func (b *Buffers) Exceeded() bool {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.hadTurn
}

// Release gives back all memory and the turn. b can be used again.
func (b *Buffers) Release() {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.statement.budget.add(-b.bytes)
	b.allowance.used.Add(-b.bytes)
	b.allowance.turn.CompareAndSwap(b, nil)
	b.uses, b.bytes, b.hadTurn = nil, 0, false
}
