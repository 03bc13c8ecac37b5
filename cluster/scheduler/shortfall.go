package scheduler

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file decides whether a run has had far less input than comparable earlier runs.

const (
	day = 24 * time.Hour

	// shortfallSigmas is lower than rowCountSigmas, because a shortfall only marks a report.
	shortfallSigmas = 2
	// lastingRuns is the number of comparable runs after which a lower amount is the usual one.
	lastingRuns = 2
	// evenDays is the length from which a period has about the same share of weekends wherever it begins.
	evenDays = 14
	// keptRuns is how many earlier runs are searched, for a schedule that runs at most once a day.
	keptRuns = 100
	// recordBytes is the largest size that is assumed of a record, to tell how much the bytes of rare events vary by chance.
	recordBytes = 1 << 10
)

// shortfall is a table in which a run has found far fewer records than usual.
type shortfall struct {
	schedule.Input
	Usual int64
	Size  int64 `json:",omitempty"` // if it is set, it and Usual are bytes
}

func (s shortfall) warning() warning.Warning {
	place := "its files"
	if s.Table != "" {
		place = "the table " + s.Table
	}
	text := "this run found far fewer records than usual in " + place
	amount := counted(s.Records, "record")
	if s.Size > 0 {
		amount = counted(s.Size, "byte")
	}
	if !s.Hidden {
		text = "this run found " + amount + " in " + place + ", where comparable earlier runs found about " + number(s.Usual)
	}
	return warning.Warning{Code: warning.LittleInput, Class: warning.RowsMissing, Table: s.Table, Text: text}
}

// counting returns how the input of the run is counted, or nil if the report has turned that off.
func (r *report) counting() func(context.Context, func(context.Context)) {
	if property.InputCount.Get(r.q.Props) != "check" {
		return nil
	}
	return r.deadlines.Aside
}

// weighInputs adds the inputs of the run to its verdict, and those of them that are far smaller than usual.
func (r *report) weighInputs(ctx context.Context, inputs []schedule.Input) error {
	if len(inputs) == 0 { // an attempt that only delivers saved rows has the saved verdict
		return nil
	}
	when, err := r.q.Schedule()
	if err != nil {
		return err
	}
	r.e.Inputs, r.verdict.Inputs = inputs, inputs
	return r.Schedules.Schedules(ctx, func(s schedule.State) error {
		earlier, err := earlierRuns(s, when, r.e)
		r.verdict.Shortfalls = shortfalls(r.q, r.e, earlier)
		return err
	})
}

// earlierRuns returns the runs before e among which some may be comparable.
func earlierRuns(s schedule.State, when *schedule.Schedule, e *schedule.Execution) (runs []*schedule.Execution, _ error) {
	if when.Daily() {
		return s.History(e.Query, time.Time{}, e.Planned.Add(-time.Second), keptRuns)
	}
	// Shortly after the clocks have changed, a run may ask for an hour that was skipped.
	const recently = 6 * time.Hour
	if e.Clock.Sub(when.Clock(e.Planned.Add(-recently))) != recently {
		return nil, nil
	}
	for week := 1; week <= schedule.ComparedWeeks; week++ {
		// The hours on either side count too, since summer time moves the busy hours of people against those of UTC.
		for _, shift := range []time.Duration{time.Hour, 0, -time.Hour} {
			at := when.At(e.Clock.AddDate(0, 0, -7*week).Add(shift)).At
			found, err := s.History(e.Query, at.Add(-time.Second), at, 1)
			if err != nil {
				return nil, err
			}
			runs = append(runs, found...)
		}
	}
	return runs, nil
}

// shortfalls returns the inputs of e that are far smaller than in comparable runs among the earlier ones.
func shortfalls(q *schedule.Query, e *schedule.Execution, earlier []*schedule.Execution) (found []shortfall) {
	isIncremental := q.ReadsRange()
	earlier = slices.DeleteFunc(slices.Clone(earlier), func(p *schedule.Execution) bool {
		sameTables := slices.EqualFunc(p.Inputs, e.Inputs, func(a, b schedule.Input) bool { return a.Table == b.Table })
		coversMore := isIncremental && isMuchLonger(p.Clock.Sub(p.Previous), e.Clock.Sub(e.Previous))
		return p.Definition != e.Definition || !sameTables || coversMore
	})
	for i, input := range e.Inputs {
		// Each run of a backfill then finds all records up to now, and so fewer than the run before.
		if input.Endless && isLate(e) {
			continue
		}
		if s, short := weigh(q, e, earlier, i); short {
			found = append(found, s)
		}
	}
	return found
}

// weigh reports whether input i of e falls short. It compares records, unless more comparable runs have bytes.
//
// Compression and conversion change the size of the same records. So bytes are compared only between runs whose files
// have the same formats, and those of each format must fall short: while files are being compressed, one grows.
func weigh(q *schedule.Query, e *schedule.Execution, earlier []*schedule.Execution, i int) (_ shortfall, short bool) {
	input := e.Inputs[i]
	counts, allCounts := amounts(q, e, earlier, i, func(other schedule.Input) (int64, bool) {
		return other.Records, !input.Uncounted && !other.Uncounted
	})
	byBytes := shortfall{Input: input}
	for format, bytes := range input.Bytes {
		sizes, allSizes := amounts(q, e, earlier, i, func(other schedule.Input) (int64, bool) {
			return other.Bytes[format], maps.EqualFunc(input.Bytes, other.Bytes, func(_, _ int64) bool { return true })
		})
		if len(sizes) <= len(counts) {
			break
		}
		usual, short := fallsShort(float64(bytes), min(float64(bytes), recordSize(allSizes)), sizes, allSizes)
		if !short {
			return shortfall{}, false
		}
		byBytes.Size, byBytes.Usual = byBytes.Size+bytes, byBytes.Usual+int64(math.Round(usual))
	}
	if byBytes.Size > 0 {
		return byBytes, true
	}
	usual, short := fallsShort(float64(input.Records), 1, counts, allCounts)
	return shortfall{Input: input, Usual: int64(math.Round(usual))}, short
}

// recordSize estimates the bytes of a record from the bytes of earlier days. A table that varies little must have small
// records, because the variance of a random number of records is their total size times the size of one.
func recordSize(sizes []float64) float64 {
	if len(sizes) < schedule.ComparedRuns {
		return recordBytes
	}
	return min(recordBytes, spread(sizes)*spread(sizes)/median(sizes))
}

// amounts returns the measure of input i on the earlier days that have it, the latest first. The runs of anyWeekday
// differ from e in nothing that explains a smaller amount, except the day of the week. Those of alike do not differ in
// that either.
func amounts(
	q *schedule.Query, e *schedule.Execution, earlier []*schedule.Execution, i int,
	measure func(schedule.Input) (amount int64, known bool),
) (alike, anyWeekday []float64) {
	// Without variables, the period depends on when the run begins, as with current_date.
	followsClock := !schedule.HasVariables(q.Statement)
	input, least := e.Inputs[i], map[int]int64{} // by the number of days before e
	for _, p := range earlier {
		other := p.Inputs[i]
		amount, known := measure(other)
		if !known {
			continue
		}
		isLonger := input.Days > 0 && isMuchLonger(other.Days, input.Days) // "this month" begins again
		// A report of "today so far" finds more in the evening, and more in a backfill.
		otherHour := (timeOfDay(p)-timeOfDay(e)).Abs() > time.Hour && !(input.AnyHour && other.AnyHour)
		otherDelay := isLate(p) != isLate(e) && (input.Open || other.Open || followsClock)
		if isLonger || otherHour || otherDelay {
			continue
		}
		before := int(e.Clock.Truncate(day).Sub(p.Clock.Truncate(day)) / day)
		if smallest, ok := least[before]; !ok || amount < smallest {
			least[before] = amount
		}
	}
	days := cmp.Or(input.Days, int(e.Clock.Sub(e.Previous)/day))
	for _, before := range slices.Sorted(maps.Keys(least)) {
		anyWeekday = append(anyWeekday, float64(least[before]))
		if (before%7 == 0 || days >= evenDays) && len(alike) < schedule.ComparedWeeks {
			alike = append(alike, float64(least[before]))
		}
	}
	return alike, anyWeekday
}

func isMuchLonger[T int | time.Duration](length, than T) bool { return length > than+than/4 }

func timeOfDay(e *schedule.Execution) time.Duration { return e.Clock.Sub(e.Clock.Truncate(day)) }

func isLate(e *schedule.Execution) bool { return e.Started.Sub(e.Planned) > time.Hour }

// fallsShort reports whether an amount is far below the usual one, which it returns. record is the amount of one
// record. See amounts for the other arguments.
func fallsShort(amount, record float64, alike, anyWeekday []float64) (usual float64, short bool) {
	if len(alike) == 0 {
		return 0, false
	}
	if len(alike) > lastingRuns && slices.Max(alike[:lastingRuns]) < median(alike)/2 {
		alike = alike[:lastingRuns]
	}
	usual, far := unusual(amount, alike, shortfallSigmas)
	// A single run may have seen a flood of logs, so the other days must agree.
	unconfirmed := len(alike) == 1 && amount >= median(anyWeekday)/2
	// Rare events vary by about the square root of their number. A table that always has the same size does not.
	isConstant := len(anyWeekday) >= schedule.ComparedRuns && spread(anyWeekday) == 0
	byChance := usual-amount <= 3*math.Sqrt(usual*record) && !isConstant
	return usual, far && amount < usual && !unconfirmed && !byChance
}
