package model

import (
	"fmt"
	"strings"
	"time"
)

// Schedule is the name of the scheduled query of a warehouse.
const Schedule = "q"

// pastDays is the number of days before the start of the history that a backfill can cover.
const pastDays = 4

// Noon returns the time at which the steps of a day run. That day's run of the scheduled query is due by then.
func Noon(day int) time.Time { return time.Date(2040, 3, 10+day, 12, 0, 0, 0, time.UTC) }

// schedule is a scheduled query that runs an INSERT daily. It inserts either the rows of a table, or literal rows whose string value is the scheduled
// date. Each run looks its tables up by name.
type schedule struct {
	defined    bool
	paused     bool
	inDatabase bool // it runs in d
	user       string
	to         target
	from       source
	entered    int    // the last day whose planned run has been made
	covered    uint64 // the days whose runs have succeeded; bit 0 is the first of pastDays
}

func (d *draft) defineSchedule() *Step {
	if d.schedule.paused {
		return statement("alter scheduled query "+Schedule+" enable", func(e *effect) verdict {
			v := when(!e.schedule.paused, unspecified)
			e.schedule.paused, e.schedule.entered = false, e.day
			return v
		})
	}
	if d.schedule.defined && d.oneIn(5) {
		return statement("drop scheduled query "+Schedule, func(e *effect) verdict {
			v := when(!e.schedule.defined, fails)
			e.schedule = schedule{}
			return v
		})
	}
	to, from := d.target(), d.source()
	if to.name == "" {
		return nil
	}
	if from.table == "" {
		from.values = from.values[:1]
		from.values[0].text = "${run.date}"
	}
	name, inD := strings.CutPrefix(to.name, "d.") // the name means the table only in this session's database
	redefine, user := d.schedule.defined, pick(d, Admin, ann, bob)
	text := fmt.Sprintf("create scheduled query %s cron '0 6 * * *' executed as '%s' properties ('catch.up' = 'all') as ", Schedule, user)
	if redefine {
		text = "alter scheduled query " + Schedule + " defined as "
	}
	if inD {
		text = "use d; " + text
	}
	step := statement(text+to.clause(name)+" "+from.from(), func(e *effect) verdict {
		q := &e.schedule
		if q.defined != redefine {
			return fails
		}
		if !redefine {
			*q = schedule{defined: true, user: user, entered: e.day}
		}
		q.to, q.from, q.inDatabase = to, from, inD
		_, trial := e.try(e.day)
		return max(when(trial != succeeds, mayFail), when(!e.hasTables(), unspecified))
	})
	step.Concurrent = false
	return step
}

// hasTables reports whether the tables of the scheduled query exist.
func (e *effect) hasTables() bool {
	_, to := e.tables[e.schedule.to.name]
	_, from := e.tables[e.schedule.from.table]
	return to && (from || e.schedule.from.table == "")
}

// try returns the state that would result from running the scheduled query for the given day. It does not modify e.
func (e *effect) try(day int) (*state, verdict) {
	q, next := e.schedule, e.state.clone()
	if !q.defined {
		return next, unspecified
	}
	run := &effect{scope: next.scope(e.index, q.user), number: e.number}
	rows, v := run.read(q.from)
	for i := range rows {
		if q.from.table == "" {
			rows[i].text = Noon(day).Format(time.DateOnly)
		}
	}
	return next, max(v, run.write(q.to, rows))
}

// runFor runs the scheduled query. A run that fails changes nothing, and does not fail the command.
func (e *effect) runFor(day int, planned bool) verdict {
	q := e.schedule
	next, v := e.try(day)
	if v == succeeds {
		if *e.state = *next; planned {
			e.schedule.covered |= 1 << (day + pastDays)
		}
	}
	return when(v == mayFail || v == unspecified || q.paused || e.borrows && (inDatabase(q.to.name) || inDatabase(q.from.table)), unspecified)
}

// runDue performs the planned runs up to today.
func (e *effect) runDue() (v verdict) {
	for e.schedule.defined && !e.schedule.paused && e.schedule.entered < e.day {
		e.schedule.entered++
		v = max(v, e.runFor(e.schedule.entered, true))
	}
	return v
}

// report generates a command that runs the scheduled query. If such a command is killed, a RunDue step follows to finish its work. RunNow and Backfill
// are generated only when no run is due, so that the RunDue step starts no other runs.
func (d *draft) report() *Step {
	if !d.schedule.defined {
		return nil
	}
	if d.schedule.entered < d.day {
		return &Step{Command: RunDue, Killable: true, apply: (*effect).runDue}
	}
	idle := func(e *effect) verdict { return when(!e.schedule.defined || e.schedule.entered < e.day, unspecified) }
	switch d.rnd.IntN(4) {
	case 0:
		return &Step{Command: NextDay, apply: func(e *effect) verdict {
			e.day++
			return succeeds
		}}
	case 1:
		return &Step{Command: RunNow, Killable: true, apply: func(e *effect) verdict { return max(idle(e), e.runFor(e.day, false)) }}
	}
	to := d.day - d.rnd.IntN(pastDays/2+1)
	from := to - d.rnd.IntN(pastDays/2+1)
	return &Step{Command: Backfill, From: from, To: to, Killable: true, apply: func(e *effect) verdict {
		v := max(idle(e), when(to > e.day, unspecified))
		for day := from; day <= to; day++ {
			if e.schedule.covered>>(day+pastDays)&1 == 0 {
				v = max(v, e.runFor(day, true))
			}
		}
		return v
	}}
}
