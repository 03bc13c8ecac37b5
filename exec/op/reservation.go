package op

import (
	"github.com/winnowdb/winnow/proto/diag"
)

// Reservation is the share of one operator in the memory budget.
type Reservation struct {
	budget       *Budget
	held         int64
	withinBudget bool
}

// NewReservation returns a reservation of no bytes. b may be nil: then there is no limit.
func NewReservation(b *Budget) Reservation { return Reservation{budget: b} }

// Bytes returns the size of the reservation.
func (h *Reservation) Bytes() int64 { return h.held }

// Set changes the reservation to n bytes.
func (h *Reservation) Set(n int64) {
	if h.budget != nil {
		h.withinBudget = h.budget.Grow(n - h.held)
	}
	h.held = n
}

// Add increases the reservation by n bytes.
func (h *Reservation) Add(n int64) { h.Set(h.held + n) }

// Free returns all bytes to the budget.
func (h *Reservation) Free() { h.Set(0) }

// An operator with less than minSpill bytes, or less than this fraction of a small budget, does not spill. In that case other operators hold the memory,
// and spilling would not help.
const (
	minSpill     = 1 << 20
	minSpillPart = 8
)

// ShouldSpill reports whether the operator should spill now.
func (h *Reservation) ShouldSpill() bool {
	if h.budget == nil || h.withinBudget || h.held == 0 || h.budget.Limit() == 0 {
		return false
	}
	return h.held >= min(minSpill, h.budget.Limit()/minSpillPart)
}

// Hints for errors that report a query as too large for winnow. The coordinator appends another remedy if one is available.
const (
	MoreMemory = "give queries more memory (--memory)"
	FewerRows  = "filter rows before the join"
)

// minLimit is how many bytes an operator may always hold if it cannot spill.
const minLimit = 64 << 20

// LimitError returns an error if an operator that can no longer spill holds more than the query's budget, or more than half of it while the query as a
// whole is far beyond its budget. The parameter what names the operator.
func (h *Reservation) LimitError(what string) error {
	if h.budget == nil || h.budget.Limit() == 0 || h.withinBudget {
		return nil
	}
	most := h.budget.Limit()
	if h.budget.Used() > most+most/2 {
		most /= 2
	}
	if h.held <= max(minLimit, most) {
		return nil
	}
	return diag.Errorf(diag.Limit, "%s needs %d MiB and cannot spill; a query may use %d MiB", what, h.held>>20, h.budget.Limit()>>20).
		WithHint(MoreMemory)
}
