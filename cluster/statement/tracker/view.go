package tracker

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// View gives access to the statements that one user may see. Users see their own statements, and an administrator sees all.
type View struct {
	tracker *Tracker
	rights  *privileges.Set
}

// View returns the view for the user with the privileges r. If r is nil, the view includes all statements.
func (t *Tracker) View(r *privileges.Set) View { return View{t, r} }

// Sees reports whether the view includes the statements of a user.
func (v View) Sees(user string) bool {
	return v.rights == nil || v.rights.Admin() || strings.EqualFold(user, v.rights.User())
}

// Statements returns the running statements, oldest first.
func (v View) Statements() []*Statement {
	return slices.DeleteFunc(v.tracker.Running(), func(s *Statement) bool { return !v.Sees(s.User) })
}

// Kill is like Tracker.Kill, but only for a statement in the view.
func (v View) Kill(id, message string) error {
	if !slices.ContainsFunc(v.Statements(), func(s *Statement) bool { return s.ID == id }) {
		return notRunning(id)
	}
	return v.tracker.Kill(id, message)
}

// Running describes the running statements, the latest first. The web UI polls it, so it reads no history.
func (v View) Running() []*history.Statement {
	out := []*history.Statement{}
	for _, s := range slices.Backward(v.Statements()) {
		out = append(out, v.visible(v.tracker.describe(s, v.tracker.machine.Now())))
	}
	return out
}

// All describes the running statements and those in the history, the latest first. Large fields that are not in parts may be empty.
// They are charged to held.
func (v View) All(parts history.Parts, held *budget.Budget) ([]*history.Statement, error) {
	past, err := v.tracker.opts.History.All(parts, held)
	if err != nil {
		return nil, err
	}
	out := v.Running()
	for _, q := range past {
		if v.Sees(q.User) {
			out = append(out, v.visible(q))
		}
	}
	return out, nil
}

// Find describes a statement that is running or has ended. The error code is NOT_FOUND if the view has no statement with this ID.
func (v View) Find(id string) (*history.Statement, error) {
	running := v.Running()
	if i := slices.IndexFunc(running, func(q *history.Statement) bool { return q.ID == id }); i >= 0 {
		return running[i], nil
	}
	past, err := v.tracker.opts.History.Find(id)
	if err != nil {
		return nil, err
	}
	if past != nil && v.Sees(past.User) {
		return v.visible(past), nil
	}
	return nil, diag.Errorf(diag.NotFound, "no query %q is running or in the history", id)
}

// visible returns the part of q that the user may see. If the statistics of q are hidden from the user, the result has no metrics, plan or error
// message.
func (v View) visible(q *history.Statement) *history.Statement {
	if !q.Closed || v.rights == nil || v.rights.Admin() {
		return q
	}
	visible := &history.Statement{
		ID: q.ID, User: q.User, Client: q.Client, State: q.State, SQL: q.SQL, Started: q.Started, Wall: q.Wall,
		Rows: q.Rows, Kind: q.Kind,
	}
	var kinds warning.List
	for i, code := range q.Codes {
		kinds = append(kinds, code.New(q.Warnings[i]))
	}
	visible.SetWarnings(kinds.Restricted())
	return visible
}
