package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cmd/winnow-torture/model"
	"github.com/winnowdb/winnow/proto/diag"
)

// event is a step together with the circumstances, such as a fault, under which it runs.
type event struct {
	step   *model.Step
	beside *model.Step // runs while step waits; nil: none
	at     int         // the fault point at which step waits for beside, or else is killed; 0: none
	unseen bool        // nothing is read after the kill, so the next step encounters its leftovers
	all    bool        // every table is read afterwards, not only those that the event could change
}

// history is a running test: the real warehouses (site), and the model states that are consistent with what has been observed in them.
type history struct {
	*site
	states model.States
	slow   *slowQuery  // nil: none runs
	killed *model.Step // nil: no clean-up is due
	script []string
	counts map[string]int // of steps that succeeded, by kind
}

// slowQuery is a query that waits while other steps run.
type slowQuery struct {
	*held
	query           model.Query
	rows            []string
	expectedResults []string // that the table has had since the query began
	// disturbed is set if another warehouse or program has been active meanwhile, or an export has run. A query is not isolated from these.
	disturbed bool
}

// errWrong marks errors that report an incorrect result from winnow.
var errWrong = errors.New("wrong")

func wrong(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errWrong, fmt.Sprintf(format, args...))
}

// play runs an event and compares the tables with the model.
func (h *history) play(e event) (err error) {
	if h.killed != nil && (e.beside != nil || !e.step.FollowsDirectly(h.killed)) {
		if err := h.cleanUp(); err != nil {
			return err
		}
	}
	// Tables are read if they can change, or could have changed had the steps succeeded.
	possible := h.states.After(e.step, model.Killed)
	switch {
	case e.beside != nil:
		possible = h.states.AfterBoth(e.step, e.beside, model.Killed, model.Killed)
		err = h.together(e)
	case e.at > 0:
		err = h.kill(e)
	default:
		err = h.alone(e.step)
	}
	if err == nil && len(h.states) == 0 {
		err = wrong("the model allows no such outcome")
	}
	if err != nil {
		return err
	}
	if h.slow != nil {
		h.slow.expectedResults = append(h.slow.expectedResults, possible.Answers(h.slow.query)...)
		h.slow.disturbed = h.slow.disturbed || e.step.Warehouse != model.First || e.step.Command == model.PutFile ||
			e.step.Exports() || e.beside != nil && e.beside.Exports()
	}
	if e.unseen {
		return nil
	}
	err = h.cleanUp()
	for warehouse := 0; warehouse < model.Warehouses && err == nil; warehouse++ {
		h.states, err = h.compare(h.states, warehouse, func(q model.Query) bool {
			expectedResults := possible.Answers(q)
			return len(expectedResults) > 1 || e.all && (q.User == model.Admin || expectedResults[0] != model.Failure)
		})
	}
	return err
}

// record appends step to the history's script and returns the step's outcome. refusal is the error that winnow returned for the step, if any.
func (h *history) record(step *model.Step, circumstances string, refusal error) (model.Outcome, error) {
	line := step.Text + "; --"
	if step.Command != model.SQL {
		line = "-- " + step.Describe() + ":"
	}
	outcome, said := model.Succeeded, "ok"
	switch {
	case errors.Is(refusal, errKilled):
		outcome = model.Killed
	case circumstances != "" && (diag.KindOf(refusal) == diag.Conflict || ownFormatAppeared(refusal)):
		outcome = model.Conflicted
	case refusal != nil:
		outcome = model.Refused
	default:
		h.counts[step.Kind]++
	}
	if refusal != nil {
		said = strings.ReplaceAll(withoutStatement(refusal).Error(), "\n", " ")
	}
	h.script = append(h.script, fmt.Sprintf("%s warehouse %d, %s%s: %s", line, step.Warehouse, step.User, circumstances, said))
	return outcome, crashed(refusal)
}

// withoutStatement returns the *diag.Error inside err, without the statement text that world.do adds. Other errors are returned unchanged.
func withoutStatement(err error) error {
	if d := (*diag.Error)(nil); errors.As(err, &d) {
		return d
	}
	return err
}

// crashed returns err if it reports a hang or an internal error, neither of which is ever acceptable. Otherwise it returns nil.
func crashed(err error) error {
	var known *diag.Error
	if errors.Is(err, errHung) || errors.As(err, &known) && known.Kind == diag.Internal {
		return err
	}
	return nil
}

func (h *history) alone(step *model.Step) (err error) {
	var refusal error
	switch step.Command {
	case model.BeginRead:
		err = h.beginSlowQuery(model.Query{Warehouse: step.Warehouse, User: step.User, Table: step.Text})
	case model.EndRead:
		err = h.endSlowQuery()
	default:
		refusal, err = h.run(step)
	}
	outcome, crash := h.record(step, "", refusal)
	h.states = h.states.After(step, outcome)
	return errors.Join(err, crash)
}

// ownFormatAppeared reports whether an INSERT was refused because, by the time its files were written, a target partition had a different file format. A
// concurrent statement may have added that partition.
func ownFormatAppeared(refusal error) bool {
	return diag.KindOf(refusal) == diag.Unsupported && strings.Contains(refusal.Error(), "has a format of its own")
}

var errKilled = errors.New("killed")

// kill runs the step of e in a separate process and kills the process at fault point number e.at, unless the step finishes first.
func (h *history) kill(e event) (err error) {
	o := h.order(e.step.Warehouse)
	if o.Job, err = h.job(e.step); err != nil {
		return err
	}
	o.Kill = e.at
	end, err := o.runApart()
	if err != nil {
		return err
	}
	var refusal error
	if end.refused {
		refusal = errors.New(end.message)
	} else if !end.done {
		refusal = fmt.Errorf("%w at fault point %d", errKilled, e.at)
		h.counts["kill"]++
		if e.step.Kind == model.DeleteRows {
			h.counts["kill of "+model.DeleteRows]++
		}
	}
	outcome, err := h.record(e.step, "", refusal)
	h.states = h.states.After(e.step, outcome)
	if outcome == model.Killed {
		h.killed = e.step
	}
	if next := e.step.Resumption(); outcome == model.Killed && next != nil {
		return errors.Join(err, h.alone(next))
	}
	return err
}

// cleanUp runs a query in a warehouse after a step was killed there. The query makes winnow complete the step's unfinished work. Until then, other
// warehouses do not see the step's commit.
func (h *history) cleanUp() error {
	if h.killed == nil {
		return nil
	}
	refusal, err := h.run(&model.Step{Warehouse: h.killed.Warehouse, User: model.Admin, Text: "select 1"})
	h.killed = nil
	return errors.Join(err, refusal)
}

// lockedOut is how long a step may take while another step is paused at a fault point. After that it is assumed to be waiting for a lock, and both steps
// are allowed to continue.
const lockedOut = 300 * time.Millisecond

// together pauses e.step at a fault point and runs e.beside in the meantime.
func (h *history) together(e event) error {
	first, err := h.job(e.step)
	if err != nil {
		return err
	}
	srv, err := h.server(e.step.Warehouse, heldProcess)
	if err != nil {
		return err
	}
	heldAt := fmt.Sprintf(", held at fault point %d", e.at)
	// At catalog.changed the catalog is still locked, so nothing could happen meanwhile.
	held := hold(srv, e.at, func(point string) bool { return !onlyReads(point) && point != "catalog.changed" }, func() error { return srv.run(first) })
	if err := h.glance(e); err != nil {
		_, crash := h.record(e.step, heldAt, held.finish())
		return errors.Join(err, crash)
	}
	if held.left.Load() <= 0 {
		h.counts["pair"]++
	}
	var refusal error
	done := make(chan struct{})
	go func() { // ends with the step
		defer close(done)
		refusal, err = h.run(e.beside)
	}()
	select {
	case <-done:
	case <-time.After(lockedOut):
	}
	a, crashA := h.record(e.step, heldAt, held.finish())
	<-done
	b, crashB := h.record(e.beside, ", meanwhile", refusal)
	h.states = h.states.AfterBoth(e.step, e.beside, a, b)
	return errors.Join(err, crashA, crashB)
}

// glance checks that, while e.step is paused, its warehouse shows either all of the step's effects or none.
func (h *history) glance(e event) error {
	possible := h.states.After(e.step, model.Killed)
	_, err := h.compare(possible, e.step.Warehouse, func(q model.Query) bool { return q.User == model.Admin && len(possible.Answers(q)) > 1 })
	return err
}

func (h *history) beginSlowQuery(q model.Query) error {
	srv, err := h.server(q.Warehouse, slowProcess)
	if err != nil {
		return err
	}
	slow := &slowQuery{query: q}
	slow.held = hold(srv, 1, onlyReads, func() (err error) {
		slow.rows, err = srv.query(q)
		return err
	})
	h.slow = slow
	return nil
}

// endSlowQuery lets the paused slow query finish, and checks that its result matches the contents of the table at some single moment.
func (h *history) endSlowQuery() error {
	slow := h.slow
	h.slow = nil
	err := slow.finish()
	if got := answerOf(slow.rows, err); !slow.disturbed && !slices.Contains(slow.expectedResults, got) {
		return wrong("the slow query of %s returned %s (%v), expected one of %s", slow.query.Table, got, err, slow.expectedResults)
	}
	return crashed(err)
}

// answerOf returns the result of a query in the model's terms. The error for a table whose folder does not exist is treated as an empty result.
func answerOf(rows []string, err error) string {
	if err != nil && diag.KindOf(err) != diag.NotFound {
		return model.Failure
	}
	return model.Answer(rows)
}

// compare runs the model's queries on a warehouse, and returns the states that are consistent with the results. The function wanted selects the queries
// to run.
func (h *history) compare(states model.States, warehouse int, wanted func(model.Query) bool) (model.States, error) {
	for _, q := range states.Queries(warehouse) {
		if !wanted(q) {
			continue
		}
		srv, err := h.server(warehouse, mainProcess)
		if err != nil {
			return nil, err
		}
		rows, err := srv.query(q)
		got := answerOf(rows, err)
		left := states.Answering(q, got)
		if len(left) == 0 || crashed(err) != nil {
			h.script = append(h.script, fmt.Sprintf("select * from %s; -- warehouse %d, %s", q.Table, warehouse, q.User))
			return nil, wrong("%s has %s (%v), expected %s", q.Table, got, err, strings.Join(states.Answers(q), " or "))
		}
		states = left
	}
	return states, nil
}
