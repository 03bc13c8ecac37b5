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

// If only the process is short of memory, an operator may hold a batch, or minCrowdedSpill bytes if that is more. Other
// statements can keep it short for hours, and small queries should not crawl through tiny files meanwhile.
const minCrowdedSpill = 4 << 20

// ShouldSpill reports whether the operator should spill now.
func (h *Reservation) ShouldSpill() bool {
	if h.budget == nil || h.withinBudget || h.held == 0 || h.budget.Limit() == 0 {
		return false
	}
	if !h.budget.Over() {
		return h.held >= max(minCrowdedSpill, BatchBytes(h.budget))
	}
	return h.held >= min(minSpill, h.budget.Limit()/minSpillPart)
}

const moreMemory = "give queries more memory (--memory)"

// minLimit is how many bytes an operator may always hold if it cannot spill.
const minLimit = 64 << 20

// All reservations of an operator, with its working memory, may hold workFactor times as much as one.
const workFactor = 4

// Err returns the LIMIT error of a statement that has to give up its memory. An operator that has reserved memory in
// advance asks before it allocates.
func (h *Reservation) Err() error { return h.budget.Take(0) }

// LimitError is Err for an operator that cannot spill any further. It also fails if the operator holds too much for the
// query's budget. The argument names the operator in the error message.
func (h *Reservation) LimitError(what string) error {
	if exceeds(h.budget, h.held) {
		return cannotSpill(h.budget, what, h.held)
	}
	return CheckTotal(h.budget, what)
}

// CheckTotal is the part of LimitError that applies to all reservations in b, the budget of an operator.
func CheckTotal(b *budget.Budget, what string) error {
	if exceeds(b, b.Used()/workFactor) {
		return cannotSpill(b, what, b.Used())
	}
	return b.Take(0)
}

func exceeds(b *budget.Budget, n int64) bool { return b.Limit() > 0 && n > max(minLimit, b.Limit()) }

func cannotSpill(b *budget.Budget, what string, n int64) error {
	return diag.Errorf(diag.Limit, "%s needs %d MiB and cannot spill; a query may use %d MiB", what, n>>20, b.Limit()>>20).
		WithReason(diag.TooLarge).WithHint(moreMemory)
}
