package schedule

import (
	"maps"
	"slices"
)

// The states of a notification.
const (
	Sent      = "SENT"
	Queued    = "QUEUED"
	Retrying  = "RETRYING"
	Abandoned = "ABANDONED"
)

// Delivery says what has become of one notification.
type Delivery struct {
	State   string
	Trouble string `json:",omitempty"` // set if an attempt has failed
}

// SetDelivery records what has become of the notification m.
func (e *Execution) SetDelivery(m *Message, d Delivery) {
	if e.Deliveries == nil {
		e.Deliveries = map[uint64]Delivery{}
	}
	e.Deliveries[m.ID] = d
}

// Notification returns the worst state among the notifications of e, or "" if it has none.
func (e *Execution) Notification() string {
	states, worst := []string{"", Sent, Queued, Retrying, Abandoned}, 0
	for _, d := range e.Deliveries {
		worst = max(worst, slices.Index(states, d.State))
	}
	return states[worst]
}

// AllWarnings returns the warnings of the run, followed by those about its notifications.
func (e *Execution) AllWarnings() []string {
	all := slices.Clone(e.Warnings)
	for _, id := range slices.Sorted(maps.Keys(e.Deliveries)) {
		if trouble := e.Deliveries[id].Trouble; trouble != "" {
			all = append(all, trouble)
		}
	}
	return all
}
