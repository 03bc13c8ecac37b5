package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/cmd/winnow-torture/model"
	"github.com/winnowdb/winnow/connectors/stores/s3/s3test"
)

const (
	eventsPerHistory = 20
	// mostPoints is the approximate maximum number of fault points in a step. Early points are chosen more often, since all steps have them.
	mostPoints = 14
)

// trial holds the parameters of one history (a random sequence of events), apart from the events themselves. They are derived from a seed.
type trial struct {
	out     *fence
	dir     string
	seed    uint64
	without defence
	prefer  []string // kinds of steps
}

func (t trial) onS3() bool { return t.seed%4 == 0 }

// play runs a history, that is, a sequence of events. It calls next to get each event, until next returns false.
func (t trial) play(next func(model.States) (event, bool)) (h *history, err error) {
	h = &history{site: &site{out: t.out, dir: filepath.Join(t.dir, fmt.Sprint(t.seed)), without: t.without}, counts: map[string]int{}}
	if t.onS3() {
		h.s3 = s3test.New()
	}
	var prepare []*model.Step
	h.states, prepare = model.Begin()
	for _, step := range prepare {
		err = errors.Join(err, h.alone(step))
	}
	for err == nil {
		e, ok := next(h.states)
		if !ok {
			break
		}
		err = h.play(e)
	}
	if h.slow != nil {
		err = errors.Join(err, h.endSlowQuery())
	}
	return h, errors.Join(err, h.close())
}

// random generates and runs the random history for the trial's seed, and returns its events.
func (t trial) random() (h *history, events []event, err error) {
	rnd := rand.New(rand.NewPCG(t.seed, 32))
	steps := model.NewGenerator(rnd, t.prefer)
	h, err = t.play(func(states model.States) (event, bool) {
		if len(events) == eventsPerHistory {
			return event{}, false
		}
		warehouse := model.First
		if t.seed%3 == 0 && rnd.IntN(2) == 0 || rnd.IntN(3) == 0 && slices.ContainsFunc(events, replacesSecond) {
			warehouse = model.Second
		}
		e := event{step: steps.Draw(states, warehouse, nil), all: (len(events)+1)%(eventsPerHistory/2) == 0}
		point := 1 + rnd.IntN(1+rnd.IntN(mostPoints))
		if e.step.Killable && rnd.IntN(stepsPerKill(e.step)) == 0 {
			e.at, e.unseen = point, !e.all && rnd.IntN(2) == 0
		} else if e.step.Concurrent && rnd.IntN(5) == 0 {
			e.at, e.beside = point, steps.Draw(states, e.step.Warehouse, e.step)
		}
		events = append(events, e)
		return e, true
	})
	return h, events, err
}

// stepsPerKill returns how many steps like the given one run for each that is killed.
func stepsPerKill(step *model.Step) int {
	if step.Kind == model.DeleteRows { // it adds and removes files, so a torn one both loses and doubles rows
		return 4
	}
	return 16
}

func replacesSecond(e event) bool {
	return e.step.Command == model.Copy || e.step.Command == model.Restore
}

// replay runs the given events and reads all tables after each one. It stops at the first event whose outcome the model leaves unspecified.
func (t trial) replay(events []event) (*history, error) {
	return t.play(func(states model.States) (event, bool) {
		if len(events) == 0 || !states.Specifies(events[0].step, events[0].beside) {
			return event{}, false
		}
		e := events[0]
		e.all, events = true, events[1:]
		return e, true
	})
}

// shorten minimizes a failing history by removing events and faults that make no difference, and returns its script and error.
func (t trial) shorten(h *history, events []event, err error) string {
	adopt := func(fewer []event) bool {
		again, failure := t.replay(fewer)
		if failure != nil {
			h, events, err = again, fewer, failure
		}
		return failure != nil
	}
	for i := len(events) - 1; i >= 0; i-- {
		e := events[i]
		var simpler [][]event
		if e.at > 0 {
			simpler = append(simpler, []event{{step: e.step}})
		}
		if e.beside != nil {
			simpler = append(simpler, []event{{step: e.beside}})
		}
		for _, instead := range slices.Insert(simpler, 0, nil) {
			if adopt(slices.Concat(events[:i], instead, events[i+1:])) {
				break
			}
		}
	}
	return fmt.Sprintf("seed %d, %s = %s: %v\n%s\n", t.seed, model.SharedRoot, h.shared(), err, strings.Join(h.script, "\n"))
}

const (
	mostScripts      = 10  // failing histories that are shortened and printed
	seedsForAllKinds = 200 // in so many histories each kind of step must succeed
)

// randomHistories runs a random sequence of events (a history) for each seed. Then it disables each of winnow's safety mechanisms in turn and expects
// some history to fail without it.
func randomHistories(out *fence, dir string, first, seeds uint64) (r result) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // little stays alive, so the collector would run all the time
	r.Counts = map[string]int{}
	for seed := first; seed < first+seeds; seed++ {
		t, start := trial{out: out, dir: dir, seed: seed}, time.Now()
		h, events, err := t.random()
		r.Runs++
		r.took = append(r.took, time.Since(start))
		for kind, n := range h.counts {
			r.Counts[kind] += n
		}
		switch {
		case err == nil:
			continue
		case errors.Is(err, errWrong):
			r.Wrong++
		default:
			r.Failed++
		}
		if len(r.messages) < mostScripts {
			r.say("%s", t.shorten(h, events, err))
		}
	}
	delete(r.Counts, "") // the preparations
	for _, kind := range model.Kinds() {
		if seeds >= seedsForAllKinds && r.Counts[kind] == 0 {
			r.Failed++
			r.say("no step of the kind %q has succeeded", kind)
		}
	}
	if r.Wrong+r.Failed == 0 && seeds >= seedsForAllKinds { // the controls alone play about a hundred histories
		controlHistories(out, dir, &r)
	}
	return r
}
