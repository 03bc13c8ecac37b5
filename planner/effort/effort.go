// Package effort stops the planning of a statement that is cancelled, runs out of memory, or grows too large.
//
// Read Meter first.
package effort

import (
	"context"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// MaxTerms is the number of terms that a Meter allows.
	MaxTerms = 5_000_000
	// TermBytes is about the memory of a term.
	TermBytes = 200
	// batch is the number of terms that are charged together. Most statements have fewer.
	batch = 4096
)

// Meter counts the terms that planning creates: columns, and parts of expressions. Once it has returned an error it
// always does, so a recursion that cannot return errors may just unwind and ask again. A nil *Meter never fails.
type Meter struct {
	ctx            context.Context
	memory         *budget.Budget
	terms, charged int
	err            error
}

// New returns a Meter that fails when ctx ends, and charges the terms to memory, which may be nil.
func New(ctx context.Context, memory *budget.Budget) *Meter { return &Meter{ctx: ctx, memory: memory} }

// Add counts terms, and returns an error if planning must stop.
func (m *Meter) Add(terms int) error {
	if m == nil {
		return nil
	}
	m.terms += terms
	switch due := m.terms - m.charged; {
	case m.err != nil:
	case m.ctx.Err() != nil:
		m.err = context.Cause(m.ctx)
	case m.terms > MaxTerms:
		m.err = diag.Errorf(diag.Limit, "the plan has more than %d columns and terms of expressions", MaxTerms).
			WithHint("split the statement, or store a part of it with CREATE TABLE AS")
	case due >= batch:
		m.err = m.memory.Take(int64(due) * TermBytes)
		m.charged = m.terms
	}
	return m.err
}

// Err returns an error if planning must stop.
func (m *Meter) Err() error { return m.Add(0) }

// Spare returns the number of terms that optional work may add. It is a small share of the limits, so that such work
// does not make a statement fail.
func (m *Meter) Spare() int {
	const share = 16
	if m == nil {
		return MaxTerms / share
	}
	return max(0, int(budget.Lower(MaxTerms, m.memory.Limit()/TermBytes))/share-m.terms)
}
