// Package exchange stores the outputs of tasks, and delivers them to the tasks that read them, on the same node or on another one. It does not know
// which outputs are committed or what to do when one is lost: the dispatcher decides that.
//
// Read Store first, then Service and Inputs.
package exchange

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/diag"
)

// Store holds the task outputs of one query on one node. It keeps them in memory up to a fraction of the query's memory budget, and writes the rest to a
// single spill file. File space used by failed attempts is not reclaimed until the query ends. A Store is safe for concurrent use.
type Store struct {
	machine *sys.Machine
	budget  *op.Budget
	held    atomic.Int64 // bytes in memory
	onDisk  atomic.Bool  // no more batches are stored in memory

	mu        sync.RWMutex // also guards the batches of published outputs
	published map[uint32]*Output

	writing sync.Mutex
	file    sys.File // nil: nothing was spilled
	end     int64    // of the file
}

// outputPart is a divisor: outputs use at most 1/outputPart of a query's memory, because operators need the rest.
const outputPart = 2

// NewStore returns an empty store, which takes its memory from budget. The caller closes it.
func NewStore(machine *sys.Machine, budget *op.Budget) *Store {
	return &Store{machine: machine, budget: budget, published: map[uint32]*Output{}}
}

// NewOutput returns an empty output. The caller publishes or releases it.
func (s *Store) NewOutput() *Output { return &Output{store: s} }

// Publish makes o readable under id and transfers its ownership to the store. No batch may be added to o afterwards.
func (s *Store) Publish(id uint32, o *Output) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.published[id] = o
}

// Drop releases the output with this ID, if there is one.
func (s *Store) Drop(id uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o := s.published[id]; o != nil {
		o.Release()
		delete(s.published, id)
	}
}

// output returns the published output with the given ID. If there is none, it returns an error with the code Lost.
func (s *Store) output(id uint32) (*Output, error) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	if o := s.published[id]; o != nil {
		return o, nil
	}
	return nil, errGone
}

var errGone = diag.Errorf(diag.Lost, "the output of a task is no longer available")

// UseDisk sends all later batches to the spill file.
func (s *Store) UseDisk() { s.onDisk.Store(true) }

// reserve takes n bytes of the budget. It returns false if they are not free.
func (s *Store) reserve(n int64) bool {
	if s.onDisk.Load() {
		return false
	}
	held, fits, limit := s.held.Add(n), s.budget.Grow(n), s.budget.Limit()
	if fits && (limit == 0 || held <= limit/outputPart) {
		return true
	}
	s.free(n)
	return false
}

func (s *Store) free(n int64) {
	s.held.Add(-n)
	s.budget.Grow(-n)
}

// write appends b to the spill file, and returns the file and the offset of b.
func (s *Store) write(b []byte) (_ sys.File, off int64, err error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.machine.Fault("exchange.write"); err != nil {
		return nil, 0, op.SpillError(err)
	}
	if s.file == nil {
		file, err := s.machine.Spill()
		if err != nil {
			return nil, 0, op.SpillError(err)
		}
		s.file = file
	}
	off = s.end
	n, err := s.file.Write(b)
	s.end += int64(n)
	if err != nil {
		return nil, 0, op.SpillError(err)
	}
	return s.file, off, nil
}

// read returns the bytes of a batch in the spill file.
func (s *Store) read(b batch) ([]byte, error) {
	if err := s.machine.Fault("exchange.read"); err != nil {
		return nil, op.SpillError(err)
	}
	buf := make([]byte, b.bytes)
	if _, err := b.file.ReadAt(buf, b.off); err != nil {
		return nil, op.SpillError(fmt.Errorf("read %s: %w", b.file.Name(), err))
	}
	return buf, nil
}

// Spilled returns the number of bytes that were written to the spill file.
func (s *Store) Spilled() int64 {
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.end
}

// Close releases the published outputs and removes the spill file. No batch may be added afterwards; readers get an error.
func (s *Store) Close() error {
	s.mu.Lock()
	for _, o := range s.published {
		o.Release()
	}
	clear(s.published)
	s.mu.Unlock()
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.file == nil {
		return nil
	}
	err := s.file.Close()
	s.file = nil
	return err
}
