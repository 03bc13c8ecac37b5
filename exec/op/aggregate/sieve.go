package aggregate

import (
	"context"
	"errors"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/hashtable"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// sieve is the input of a final aggregation, and keeps rows out of its hash table. Where there are many groups, most
// have just one partial state, so there is nothing to merge. The sieve holds back its input, finds such lone rows by
// their hashes, and returns them before the others. It also drops the rows that topGroups rules out.
//
// Input that is too small to matter, or too large to be held, passes unchanged.
type sieve struct {
	op.Unary
	*sieveMemory // nil: the rows pass unchanged
	keys         []expr.Expr
	groupBytes   int64      // see aggSpec
	top          *topGroups // nil: all groups are wanted

	held       []heldBatch
	memory     op.Reservation
	nextLone   int      // the next of held whose lone rows are returned
	lone       bool     // no other row has the key of a row of the last batch
	lastHashes []uint32 // of the rows of the last batch, if they are known and needed
	read       bool
	ended      bool // the input is at its end
}

type heldBatch struct {
	rec    arrow.Record
	rows   []int32  // those that are still to be returned; nil: all
	lone   []int32  // those that are returned first, and are not in rows
	hashes []uint32 // of all rows
}

// sieveMemory passes from one task to the next.
type sieveMemory struct {
	hash    hashtable.Keys
	hashes  []uint32
	rows    []int32
	some    []int32
	refs    []vec.Ref
	repeats repeatFilter
	buckets []bucket
}

type sieveMemoryKey struct{}

const (
	// With fewer rows than this, in all or in an average batch, grouping them is as cheap.
	minSievedRows  = 1 << 13
	minSievedBatch = 128
	maxHeldBytes   = 64 << 20
	// So many lone rows are a batch of their own, whose keys are copied only if an operator above reads them.
	minSelectedRows = 1 << 9
	// Unless they may drop rows, the sieves of all slots hold at most 1/heldPart of the memory, lest tables spill.
	heldPart = 8
	// sieveRowBytes is the size of a sieveMemory for each row.
	sieveRowBytes = 12
)

// newSieve returns a sieve over the input of a.
func newSieve(a *aggregate) *sieve {
	return &sieve{
		Unary: op.Unary{Env: a.Env, Input: a.Input, OutSchema: a.Input.Schema()},
		keys:  a.keys, groupBytes: a.groupBytes, memory: op.NewReservation(a.Env.Budget),
	}
}

func (s *sieve) Next(ctx context.Context) (arrow.Record, error) {
	if !s.read {
		s.read = true
		if err := s.hold(ctx); err != nil {
			return nil, err
		}
	}
	if s.lone {
		if rec := s.loneRows(); rec != nil {
			return rec, nil
		}
	}
	s.lone, s.lastHashes = false, nil
	for len(s.held) > 0 {
		b := s.held[0]
		s.held[0], s.held = heldBatch{}, s.held[1:]
		s.memory.Add(-vec.Size(b.rec))
		if b.rows == nil {
			return b.rec, nil
		}
		if rec := op.KeepRows(s.Env, b.rec, b.rows); rec != nil {
			for k, i := range b.rows {
				b.hashes[k] = b.hashes[i]
			}
			s.lastHashes = b.hashes[:len(b.rows)]
			return rec, nil
		}
	}
	s.release()
	if s.ended {
		return nil, io.EOF
	}
	return s.Input.Next(ctx)
}

// hold reads the input, and examines it if all of it fits into memory.
func (s *sieve) hold(ctx context.Context) error {
	rows, most := 0, int64(maxHeldBytes)
	if limit := s.Env.Budget.Limit(); limit > 0 && s.top == nil {
		most = min(most, limit/int64(heldPart*s.Env.Slot.Size()))
	}
	for s.memory.Bytes() < most && !s.memory.ShouldSpill() {
		rec, err := s.Input.Next(ctx)
		if s.ended = errors.Is(err, io.EOF); s.ended {
			return s.examine(rows)
		}
		if err != nil {
			return err
		}
		s.held = append(s.held, heldBatch{rec: rec})
		s.memory.Add(vec.Size(rec))
		rows += int(rec.NumRows())
	}
	return nil
}

func (s *sieve) examine(rows int) error {
	if rows < minSievedRows {
		return nil
	}
	if s.sieveMemory, _ = s.Env.Shared.Pool(sieveMemoryKey{}).Get().(*sieveMemory); s.sieveMemory == nil {
		s.sieveMemory = new(sieveMemory)
	}
	s.memory.Add(sieveRowBytes * int64(rows))
	s.hashes, s.rows = vec.Sized(s.hashes, rows)[:0], vec.Sized(s.rows, rows)[:0]
	if s.top != nil {
		if err := s.hashAll(s.held); err != nil {
			return err
		}
		s.buckets = vec.Zeroed(s.buckets, rows/rowsPerBucket)
		rows = s.top.narrow(s.held, s.buckets)
	}
	if rows < max(minSievedRows, minSievedBatch*len(s.held)) {
		return nil
	}
	return s.findLone(rows)
}

// findLone sets the lone rows of the batches apart, unless it sees that they are few.
func (s *sieve) findLone(rows int) error {
	s.repeats = vec.Zeroed(s.repeats, rows/rowsPerCell)
	seen, repeated := 0, 0
	for from := 0; from < len(s.held); from = 2*from + 1 { // in few turns, since hashing evicts the filter from the cache
		some := s.held[from:min(2*from+1, len(s.held))]
		if err := s.hashAll(some); err != nil {
			return err
		}
		for _, b := range some {
			seen += len(b.rows)
			repeated += s.repeats.add(b.hashes, b.rows)
		}
		if fewAreLone := 3*repeated > max(seen, minSievedRows); fewAreLone {
			return nil
		}
	}
	for i := range s.held {
		b := &s.held[i]
		s.some = vec.Sized(s.some, len(b.rows))
		n := s.repeats.split(b.hashes, b.rows, s.some)
		b.lone, b.rows = b.rows[:n], b.rows[n:]
	}
	s.lone = true
	return nil
}

func (s *sieve) hashAll(batches []heldBatch) error {
	for i := range batches {
		if err := s.hashBatch(&batches[i]); err != nil {
			return err
		}
	}
	return nil
}

// hashBatch sets the hashes and rows of b, unless it has them.
func (s *sieve) hashBatch(b *heldBatch) error {
	if b.hashes != nil {
		return nil
	}
	s.Env.Slot.Yield()
	keys, err := op.EvalAll(s.Env, s.keys, b.rec)
	if err != nil {
		return err
	}
	defer vec.ReleaseAll(keys)
	from, n := len(s.hashes), int(b.rec.NumRows())
	s.hashes, s.rows = s.hashes[:from+n], s.rows[:from+n]
	hashes, rows := s.hashes[from:], s.rows[from:]
	for i, h := range s.hash.Hash(keys, n) {
		hashes[i], rows[i] = uint32(h>>32), int32(i) // the lower bits have chosen this task
	}
	b.hashes, b.rows = hashes, rows
	return nil
}

// loneRows returns the next lone rows that are wanted, or nil. It joins those of small batches, because each result
// becomes a batch of the output, and small ones slow down all operators above.
func (s *sieve) loneRows() arrow.Record {
	var from []arrow.Record
	refs, bytes, most := s.refs[:0], int64(0), s.Env.BatchRows
	if s.top != nil { // each batch tightens the bound of the sort
		most = min(most, unboundedBatch)
	}
	for ; s.nextLone < len(s.held); s.nextLone++ {
		b := &s.held[s.nextLone]
		if s.top != nil {
			b.lone = s.top.contenders(b.rec, b.lone)
		}
		if len(refs) == 0 && len(b.lone) >= minSelectedRows {
			s.nextLone++
			return vec.Select(s.Env.Mem, b.rec, b.lone)
		}
		bytes += vec.Size(b.rec) + s.groupBytes*int64(len(b.lone))
		if isFull := len(refs)+len(b.lone) > most || bytes > op.BatchBytes(s.Env.Budget); isFull && len(refs) > 0 {
			break
		}
		for _, row := range b.lone {
			refs = append(refs, vec.Ref{Batch: int32(len(from)), Row: row})
		}
		from = append(from, b.rec)
	}
	if s.refs = refs; len(refs) == 0 {
		return nil
	}
	return vec.InterleaveRecords(s.Env.Mem, s.OutSchema, from, refs)
}

func (s *sieve) release() {
	for _, b := range s.held {
		b.rec.Release()
	}
	if s.sieveMemory != nil && isWorthKeeping(s.Env, sieveRowBytes*int64(cap(s.rows))) {
		s.Env.Shared.Pool(sieveMemoryKey{}).Put(s.sieveMemory)
	}
	s.held, s.sieveMemory = nil, nil
	s.memory.Free()
}

func (s *sieve) Close() error {
	s.release()
	return s.Input.Close()
}
