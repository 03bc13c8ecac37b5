package sorting

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// Sorter sorts the rows added to it, in memory or by merging runs on disk. Rows with equal keys stay in the order in which they were added.
// With a limit it keeps only the first rows.
type Sorter struct {
	env    *op.Env
	schema *arrow.Schema
	keys   Keys
	first  vec.First
	batch  op.BatchSize // of the rows whose keys are computed together

	recs       []arrow.Record
	columns    [][]arrow.Array // the keys of each of recs
	rows       int64
	kept       int64    // the rows that the last truncation left
	ranked     int64    // rows when the bound was last set
	borrows    bool     // see Borrow
	leaders    *leaders // nil: there are none
	hadLeaders bool
	bound      *op.Bound // with a limit: a row with this key or a later one cannot be among the first
	memory     op.Reservation
	runs       runs
	buf        vec.KeyBuffer
}

// NewSorter returns an empty sorter that keeps the first limit rows, or all rows if limit is 0.
func NewSorter(env *op.Env, schema *arrow.Schema, o Keys, limit int64) *Sorter {
	return newSorter(env, schema, o, vec.First{Count: limit})
}

func newSorter(env *op.Env, schema *arrow.Schema, o Keys, first vec.First) *Sorter {
	if len(o.Exprs) == 0 {
		o = Keys{[]expr.Expr{expr.Bool(true)}, []vec.Order{{}}} // all rows tie
	}
	s := &Sorter{env: env, schema: schema, keys: o, first: first, batch: op.NewBatchSize(env, o.Exprs), memory: op.NewReservation(env.Budget)}
	s.runs = runs{env: env, schema: schema, keys: o, limit: s.limit()}
	return s
}

// Schema returns the schema of the rows.
func (s *Sorter) Schema() *arrow.Schema { return s.schema }

// limit returns the maximum number of rows in the result. It returns 0 if there is no fixed maximum, for example because the limit applies per
// partition.
func (s *Sorter) limit() int64 {
	if s.first.Per > 0 || s.first.By != vec.RowNumber {
		return 0
	}
	return s.first.Count
}

// Add adds the rows of rec. The caller still owns rec.
func (s *Sorter) Add(ctx context.Context, rec arrow.Record) error {
	return s.batch.Each(rec, s.addBatch, func() error { return s.makeRoom(ctx) })
}

// addBatch adds the rows of rec that can still be in the result. It returns the size in bytes of the keys that it computed.
func (s *Sorter) addBatch(rec arrow.Record) (int64, error) {
	rec.Retain()
	if s.Bounded() {
		var err error
		if rec, err = s.belowBound(rec); rec == nil {
			return int64(len(s.buf.Data)), err
		}
	}
	return s.keep(rec, true)
}

// sortBytes is the number of bytes that each row needs during a sort. It covers two copies of the row's 64-bit key word and position, plus its position
// in the result.
const sortBytes = 40

// keep adds the rows of rec, except new ones that the leaders beat, and takes ownership of rec. It returns the size in bytes of the keys that it computed.
func (s *Sorter) keep(rec arrow.Record, isNew bool) (int64, error) {
	cols, err := op.EvalAll(s.env, s.keys.Exprs, rec)
	if err != nil {
		rec.Release()
		return 0, err
	}
	computed := s.computedBytes(cols)
	if isNew && s.leaders != nil { // not before the keys, since rows come again after an error
		if rec, cols = s.dropLosers(rec, cols); rec == nil {
			return computed, nil
		}
	}
	s.recs, s.columns = append(s.recs, rec), append(s.columns, cols)
	s.rows += rec.NumRows()
	s.memory.Add(vec.Size(rec) + s.computedBytes(cols) + sortBytes*rec.NumRows())
	return computed, nil
}

// computedBytes returns the memory that the keys of a batch take besides its columns.
func (s *Sorter) computedBytes(cols []arrow.Array) (size int64) {
	for k, e := range s.keys.Exprs {
		_, shared := e.(*expr.Column)
		if _, nested := e.Type().(arrow.NestedType); nested || !shared { // the sort encodes nested values
			size += vec.ArraySize(cols[k])
		}
	}
	return size
}

// makeRoom drops rows beyond the limit, and spills if there is too little memory.
func (s *Sorter) makeRoom(ctx context.Context) error {
	if s.shouldTruncate() {
		if err := s.truncate(ctx, s.survivors()); err != nil {
			return err
		}
	} else if s.shouldRank() {
		s.setBound(s.sort())
		s.ranked = s.rows
	}
	if s.memory.ShouldSpill() {
		return s.Spill(ctx)
	}
	return nil
}

const (
	// spareRows is how many more rows than twice its limit a sort collects before it truncates.
	spareRows = 1024
	// Without a limit on the total number of rows, it is not known how many rows a truncation leaves. So that rows are seldom sorted again, the next
	// truncation waits for keptGrowth times the rows that the last one left, and for spareBatches batches.
	keptGrowth   = 4
	spareBatches = 4
)

// shouldTruncate reports whether enough rows have accumulated to make it worthwhile to sort them and drop those beyond the limit.
func (s *Sorter) shouldTruncate() bool {
	if limit := s.limit(); limit > 0 {
		return (s.rows-int64(min(s.env.BatchRows, spareRows)))/2 > limit
	}
	return s.first.Count > 0 && s.rows >= max(keptGrowth*s.kept, spareBatches*int64(s.env.BatchRows))
}

// truncate drops all rows except refs, the result of survivors.
func (s *Sorter) truncate(ctx context.Context, refs []vec.Ref) error {
	if s.kept = int64(len(refs)); s.kept == s.rows {
		return nil
	}
	s.setBound(refs)
	s.ranked = s.kept
	areNew := s.startLeaders()
	rows := s.rowsOf(refs)
	defer rows.Close()
	return op.Drain(ctx, rows, func(rec arrow.Record) error {
		rec.Retain()
		_, err := s.keep(rec, areNew)
		return err
	})
}

// sort sorts the rows in memory. It returns, in order, the positions of the rows that s.first selects.
func (s *Sorter) sort() []vec.Ref {
	return vec.SortRows(s.columns, s.keys.Orders, s.first, s.env.Slot.Yield)
}

// rowsOf returns an operator that yields the rows identified by refs. The operator takes ownership of the sorter's batches and memory reservation.
func (s *Sorter) rowsOf(refs []vec.Ref) *sortedRows {
	p := &sortedRows{env: s.env, schema: s.schema, recs: s.recs, refs: refs, batch: s.env.RowsPerBatch(s.rows, s.memory.Bytes()), memory: s.memory}
	p.maxBytes = op.BatchBytes(s.env.Budget)
	if len(refs) > 0 && s.memory.Bytes() > op.SkewFactor*p.maxBytes {
		for _, rec := range s.recs {
			p.longest = max(p.longest, vec.LongestRow(rec))
		}
	}
	s.recs, s.memory = nil, op.NewReservation(s.env.Budget)
	s.dropKeys()
	return p
}

func (s *Sorter) dropKeys() {
	for _, cols := range s.columns {
		vec.ReleaseAll(cols)
	}
	s.columns, s.rows = nil, 0
}
