package execution

import (
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// spool holds numbered lists of batches for a statement, outside its plans. The spools of a statement share a part of
// --memory, and write the rest to disk. Several goroutines may use a spool.
type spool struct {
	schema *arrow.Schema

	mu    sync.Mutex
	store *exchange.Store
	lists *exchange.Output
	ended error // why it was closed; nil before
}

// spoolPart is the divisor of --memory for spools. The plans that run beside them need the rest.
const spoolPart = 2

var errEnded = diag.Errorf(diag.Cancelled, "the statement has ended")

// newSpool returns an empty spool, which the caller closes.
func (s *Statement) newSpool(schema *arrow.Schema) *spool {
	if s.spooled == nil {
		s.spooled = s.Tracked.Memory.Part(s.executor.MemoryBytes / spoolPart)
	}
	store := exchange.NewStore(s.executor.Machine, s.spooled)
	return &spool{schema: schema, store: store, lists: store.NewOutput()}
}

// add appends the rows of rec to a list, as one or more batches. The caller still owns rec.
func (p *spool) add(list int, rec arrow.Record) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended != nil {
		return p.ended
	}
	return p.lists.Add(uint32(list), rec)
}

// at returns batch i of a list, or nil if there are fewer. The caller releases it.
func (p *spool) at(list, i int) (arrow.Record, error) {
	return p.read(func() (arrow.Record, error) { return p.lists.Record(uint32(list), i) })
}

// each yields the batches of the lists from first to before end. A batch is valid until yield returns.
func (p *spool) each(first, end int, yield func(arrow.Record) bool) error {
	for list, i := first, 0; list < end; {
		rec, err := p.at(list, i)
		if err != nil {
			return err
		}
		if rec == nil {
			list, i = list+1, 0
			continue
		}
		more := yield(rec)
		rec.Release()
		if !more {
			break
		}
		i++
	}
	return nil
}

// pop is like at for the first batch, and removes it.
func (p *spool) pop(list int) (arrow.Record, error) {
	return p.read(func() (arrow.Record, error) { return p.lists.Pop(uint32(list)) })
}

func (p *spool) read(batch func() (arrow.Record, error)) (arrow.Record, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended != nil {
		return nil, p.ended
	}
	rec, err := batch()
	if rec == nil {
		return nil, err
	}
	defer rec.Release()
	return datatype.RelabelRecord(rec, p.schema), nil
}

// close drops all batches. It may be called twice.
func (p *spool) close() { p.closeWith(errEnded) }

// closeWith is like close. Those who still use the spool get cause.
func (p *spool) closeWith(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended == nil {
		p.lists.Release()
		p.ended = cause
		p.store.Close() // its files have no names, and their content is no longer needed
	}
}
