package op

import (
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

// Reservation tracks the memory that one operator has reserved from a Budget.
type Reservation struct {
	budget       *budget.Budget
	held         int64
	withinBudget bool
}

// NewReservation returns a reservation of no bytes. b may be nil: then there is no limit.
func NewReservation(b *budget.Budget) Reservation { return Reservation{budget: b} }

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

// An operator does not spill if it holds less than minSpill bytes or 1/minSpillPart of the budget, whichever is smaller. In that case other operators
// hold the memory, and spilling would not help.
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

const moreMemory = "give queries more memory (--memory)"

// minLimit is how many bytes an operator may always hold if it cannot spill.
const minLimit = 64 << 20

// LimitError checks the memory of an operator that cannot spill any further. It returns an error if the operator holds more than the query's budget. If
// the query as a whole is far over its budget, the limit is half the budget. The argument names the operator in the error message.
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
		WithReason(diag.TooLarge).WithHint(moreMemory)
}
