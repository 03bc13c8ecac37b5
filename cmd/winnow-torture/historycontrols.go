package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/scheduler"
	"github.com/winnowdb/winnow/cmd/winnow-torture/model"
)

// defence is a safety mechanism of winnow that a control run disables.
type defence string

const (
	ownersDefence     defence = "owners of locations"
	copyDefence       defence = "the folders that a copy shares"
	recordDefence     defence = "the record of writes"
	validationDefence defence = "validation at commit"
	userDefence       defence = "executed as"
	coverageDefence   defence = "the record of covered times"
)

// controls lists the control runs. Each names the defence to disable and the kinds of steps to prefer, so that a failure is found with few seeds.
var controls = []struct {
	without defence
	prefer  []string
}{
	{ownersDefence, []string{"create", "drop", "add partition", "rename partition"}},
	{copyDefence, []string{"database", "create as", "copy", "truncate"}},
	{recordDefence, []string{"slow query", "truncate"}},
	{validationDefence, []string{"insert", "rename partition"}},
	{userDefence, []string{"schedule", "report"}},
	{coverageDefence, []string{"schedule", "report"}},
}

// controlSeeds is the maximum number of histories that a control run tries in order to provoke a failure.
const controlSeeds = 300

// controlHistories disables each defence in turn. Some history that passes with the defence must then fail.
func controlHistories(out *fence, dir string, r *result) {
	missed := 0
	for _, c := range controls {
		t, shown := trial{out: out, dir: dir, prefer: c.prefer}, false
		for !shown && t.seed < controlSeeds {
			t.seed++
			t.without = c.without
			if _, events, err := t.random(); errors.Is(err, errWrong) {
				t.without = ""
				_, err = t.replay(events)
				shown = err == nil
			}
		}
		r.Counts["seeds without "+string(c.without)] = int(t.seed)
		if shown {
			missed++
		} else {
			r.Failed++
			r.say("without %s nothing was wrong in %d histories", c.without, t.seed)
		}
	}
	r.control(missed, len(controls))
}

// warehouse returns w with defence d disabled.
func (d defence) warehouse(w catalog.Warehouse) catalog.Warehouse {
	switch d {
	case ownersDefence:
		return ownerless{w}
	case copyDefence:
		return unshared{w}
	case recordDefence:
		return lax{lax{w, numbersRule}, replacedRule}
	case validationDefence:
		return unvalidated{w}
	}
	return w
}

// ownerless is a catalog in which no location has an owner.
type ownerless struct{ catalog.Warehouse }

// Owners implements catalog.Warehouse.
func (ownerless) Owners(context.Context, catalog.Question) ([]catalog.Owner, error) { return nil, nil }

// Apply implements catalog.Warehouse.
func (o ownerless) Apply(ctx context.Context, w *catalog.Write, changes ...catalog.Change) error {
	return o.Warehouse.Apply(ctx, w, slices.DeleteFunc(slices.Clone(changes), func(c catalog.Change) bool {
		_, checks := c.(catalog.CheckOwners)
		return checks
	})...)
}

// unshared is a catalog that cannot tell itself from its copies.
type unshared struct{ catalog.Warehouse }

// Identity implements catalog.Warehouse.
func (u unshared) Identity(ctx context.Context) (catalog.Identity, error) {
	me, err := u.Warehouse.Identity(ctx)
	return catalog.Identity{Family: me.Family, Tag: me.Tag}, err
}

// unvalidated is a catalog that commits a write without checking the folders that the write has accessed.
type unvalidated struct{ catalog.Warehouse }

// Apply implements catalog.Warehouse.
func (u unvalidated) Apply(ctx context.Context, w *catalog.Write, changes ...catalog.Change) error {
	if w != nil {
		w.Access = catalog.Access{}
	}
	return u.Warehouse.Apply(ctx, w, changes...)
}

// laxSchedules wraps the store of scheduled queries and disables one of its safety mechanisms.
type laxSchedules struct {
	schedules
	without defence
}

// schedules is an alias that renames the embedded field, which would otherwise hide the method Schedules.
type schedules = scheduler.Schedules

// ChangeSchedules implements scheduler.Schedules.
func (l laxSchedules) ChangeSchedules(ctx context.Context, f func(schedule.State) error) error {
	return l.schedules.ChangeSchedules(ctx, func(s schedule.State) error { return f(laxState{s, l.without}) })
}

type laxState struct {
	schedule.State
	without defence
}

// Queries implements schedule.State.
func (l laxState) Queries() ([]*schedule.Query, error) {
	all, err := l.State.Queries()
	for _, q := range all {
		if l.without == userDefence {
			q.User = model.Admin
		}
	}
	return all, err
}

// Covered implements schedule.State.
func (l laxState) Covered(query uint64, since time.Time) ([]schedule.Span, error) {
	if l.without == coverageDefence {
		return nil, nil
	}
	return l.State.Covered(query, since)
}
