package scheduler

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
	"github.com/winnowdb/winnow/proto/timezone"
)

// history holds the runs of a report, in order.
type history struct {
	schedule.State // only History is called

	q    schedule.Query
	when *schedule.Schedule
	last schedule.Time
	runs []*schedule.Execution
}

// newHistory returns a report whose first run is the next after Monday, 6 January 2025, in Berlin.
func newHistory(t *testing.T, cron, statement string) *history {
	h := &history{q: schedule.Query{When: cron, Zone: "Europe/Berlin", Statement: statement}}
	var err error
	if h.when, err = h.q.Schedule(); err != nil {
		t.Fatal(err)
	}
	h.last = h.when.At(time.Date(2025, 1, 6, 0, 0, 0, 0, time.UTC))
	return h
}

func (h *history) History(_ uint64, after, until time.Time, limit int) ([]*schedule.Execution, error) {
	position := func(at time.Time) int {
		return sort.Search(len(h.runs), func(i int) bool { return h.runs[i].Planned.After(at) })
	}
	end := position(until)
	found := slices.Clone(h.runs[max(position(after), end-limit):end])
	slices.Reverse(found)
	return found, nil
}

// run adds the next run, which fill completes, and reports whether it is marked.
func (h *history) run(t *testing.T, fill func(*schedule.Execution) schedule.Input) bool {
	next := h.when.Next(h.last.At)
	e := &schedule.Execution{Planned: next.At, Started: next.At, Clock: next.Clock, Previous: h.last.Clock}
	e.Inputs = []schedule.Input{fill(e)}
	earlier, err := earlierRuns(h, h.when, e)
	if err != nil {
		t.Fatal(err)
	}
	h.last, h.runs = next, append(h.runs, e)
	return len(shortfalls(&h.q, e, earlier)) > 0
}

func isWeekend(t time.Time) bool { return t.Weekday() == time.Saturday || t.Weekday() == time.Sunday }

// TestTwentyYearsOfDailyReports loses three quarters of the logs on 2 % of the days, from the first day on. Four
// holidays a year are as quiet as a weekend, and 1 % of the days have a flood of logs.
func TestTwentyYearsOfDailyReports(t *testing.T) {
	for _, m := range measures {
		t.Run(m.name, func(t *testing.T) { simulateYears(t, m.of) })
	}
}

// measureFunc returns what a run records on day n.
type measureFunc func(r *rand.Rand, n int, records float64) schedule.Input

// sized returns the bytes of 24 hourly files. Their records differ in length from day to day.
func sized(r *rand.Rand, format string, records float64) map[string]int64 {
	bytes := 200 * records * math.Exp(0.05*r.NormFloat64())
	switch format {
	case "json.gz": // small files compress less
		bytes = 24*100 + math.Pow(bytes, 0.97)/6
	case "parquet":
		bytes = 24*600 + bytes/20
	}
	return map[string]int64{format: int64(bytes)}
}

var measures = []struct {
	name string
	of   measureFunc
}{
	{"records", func(_ *rand.Rand, _ int, records float64) schedule.Input {
		return schedule.Input{Records: int64(records)}
	}},
	{"bytes", func(r *rand.Rand, _ int, records float64) schedule.Input {
		return schedule.Input{Uncounted: true, Bytes: sized(r, "json", records)}
	}},
	{"compressed bytes", func(r *rand.Rand, _ int, records float64) schedule.Input {
		return schedule.Input{Uncounted: true, Bytes: sized(r, "json.gz", records)}
	}},
	{"records on half of the days", func(r *rand.Rand, _ int, records float64) schedule.Input {
		if r.IntN(2) == 0 {
			return schedule.Input{Records: int64(records), Bytes: sized(r, "json.gz", records)}
		}
		return schedule.Input{Uncounted: true, Bytes: sized(r, "json.gz", records)}
	}},
	{"records, then bytes in three formats", func(r *rand.Rand, n int, records float64) schedule.Input {
		if format := []string{"", "json", "json.gz", "parquet"}[n/(5*365)]; format != "" {
			return schedule.Input{Uncounted: true, Bytes: sized(r, format, records)}
		}
		return schedule.Input{Records: int64(records)}
	}},
}

func simulateYears(t *testing.T, measure measureFunc) {
	holidays := []string{"01-01", "05-01", "12-25", "12-26"}
	for seed, c := range []struct {
		name                   string
		records                float64 // of a weekday at first
		weekend, growth, noise float64 // factors for a weekend and a year, and the standard deviation of a day's logarithm
	}{
		{"shop", 2e6, 0.7, 1.3, 0.15},
		{"office", 5e4, 0.15, 1.1, 0.1},
		{"start-up", 500, 0.5, 2, 0.12},
		{"in decline", 1e7, 0.6, 0.8, 0.12},
	} {
		r, h := rand.New(rand.NewPCG(uint64(seed), 0)), newHistory(t, "0 7 * * *", "${run.date}")
		days, marked := map[bool]float64{}, map[bool]float64{} // by whether logs were lost
		for n := range 20 * 365 {
			isLost := r.Float64() < 0.02
			isMarked := h.run(t, func(e *schedule.Execution) schedule.Input {
				date := e.Clock.Add(-day)
				season := 1 + 0.15*math.Sin(2*math.Pi*float64(n)/365)
				records := c.records * math.Pow(c.growth, float64(n)/365) * season * math.Exp(c.noise*r.NormFloat64())
				if isWeekend(date) || slices.Contains(holidays, date.Format("01-02")) {
					records *= c.weekend
				}
				if r.Float64() < 0.01 {
					records *= 2 + 3*r.Float64()
				}
				if isLost {
					records /= 4
				}
				input := measure(r, n, records)
				input.Days, input.AnyHour = 1, true
				return input
			})
			days[isLost]++
			if isMarked {
				marked[isLost]++
			}
		}
		found, alarms := 100*marked[true]/days[true], 100*marked[false]/days[false]
		t.Logf("%s: marked %.1f %% of %.0f lost days, and %.2f %% of %.0f others", c.name, found, days[true], alarms, days[false])
		if found < 95 || alarms > 1 {
			t.Errorf("%s: want at least 95 %% of the lost days, and at most 1 %% of the others", c.name)
		}
	}
}

func TestWhichRunsFallShort(t *testing.T) {
	const daily, hourly = "0 7 * * *", "0 * * * *"
	berlin, err := timezone.Load("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	type input = schedule.Input
	type run = schedule.Execution
	// choose returns records if cond holds, and otherwise the usual 1,000.
	choose := func(cond bool, records int64) int64 {
		if cond {
			return records
		}
		return 1000
	}
	bytes := func(plain, gzipped int64) input {
		sizes := map[string]int64{"json": plain, "json.gz": gzipped}
		maps.DeleteFunc(sizes, func(_ string, n int64) bool { return n == 0 })
		return input{Uncounted: true, Bytes: sizes}
	}
	for _, c := range []struct {
		name, cron string
		runs       int
		input      func(n int, e *run) input
		want       []int // the runs that are marked
	}{
		{"weekends", daily, 70, func(_ int, e *run) input { return input{Records: choose(isWeekend(e.Clock), 0)} }, nil},
		{"second week", daily, 20, func(n int, _ *run) input { return input{Records: choose(n == 7, 10)} }, []int{7}},
		{"flood in the first week", daily, 30, func(n int, _ *run) input { return input{Records: choose(n == 2, 9000)} }, nil},
		{"rare events", daily, 70, func(n int, _ *run) input { return input{Records: int64(n % 5)} }, nil},
		{"rare events in bytes", daily, 70, func(n int, _ *run) input { return bytes(900*int64(1+n%5), 0) }, nil},
		{"small files", daily, 10, func(n int, _ *run) input { return bytes(choose(n == 7, 40), 0) }, []int{7}},
		{"no measure", daily, 30, func(n int, _ *run) input {
			return input{Records: choose(n%3 == 0, 0), Uncounted: n%3 == 0}
		}, nil},
		{"bytes after records", daily, 30, func(n int, _ *run) input {
			if n < 14 {
				return input{Records: 1e9}
			}
			return bytes(1000*choose(n == 22, 100), 0)
		}, []int{22}},
		{"files get compressed", daily, 30, func(n int, _ *run) input {
			if n < 14 {
				return bytes(1e7, 0)
			}
			return bytes(0, 1000*choose(n == 22, 100))
		}, []int{22}},
		{"compression catches up", daily, 30, func(n int, _ *run) input {
			switch n {
			case 15:
				return bytes(1e6, 23e5)
			case 23:
				return bytes(3e6, 3e5)
			}
			return bytes(12e6, 12e5)
		}, []int{23}},
		{"small table is emptied", daily, 10, func(n int, _ *run) input { return input{Records: int64(3 - n/9*3)} }, []int{9}},
		{"lasting drop, then a loss", "0 7 * * 1", 20, func(n int, _ *run) input {
			if n == 12 {
				return input{Records: 20, Days: 7}
			}
			return input{Records: choose(n >= 10, 200), Days: 7}
		}, []int{10, 11, 12}},
		{"monthly", "0 7 1 * *", 6, func(n int, _ *run) input { return input{Records: choose(n == 4, 200)} }, []int{4}},
		{"this month so far", daily, 120, func(_ int, e *run) input {
			return input{Records: 1000 * int64(e.Clock.Day()), Days: e.Clock.Day()}
		}, nil},
		{"new statement", daily, 30, func(n int, e *run) input {
			e.Definition = uint32(n / 15)
			return input{Records: choose(n >= 15, 10)}
		}, nil},
		{"since a manual run", daily, 20, func(n int, e *run) input {
			if n == 15 {
				e.Previous = e.Clock.Add(-2 * time.Hour)
			}
			return input{Records: choose(n == 15, 80)}
		}, nil},
		{"today so far, after a backfill", daily, 30, func(n int, e *run) input {
			if n < 15 {
				e.Started = e.Started.AddDate(0, 1, 0)
			}
			return input{Records: choose(n >= 15, 200), Open: true}
		}, nil},
		{"yesterday, after a backfill", daily, 16, func(n int, e *run) input {
			if n < 15 {
				e.Started = e.Started.AddDate(0, 1, 0)
			}
			return input{Records: choose(n == 15, 200), Days: 1, AnyHour: true}
		}, []int{15}},
		{"office hours in UTC", hourly, 300 * 24, func(n int, e *run) input {
			hour := e.Planned.Hour()
			return input{Records: choose(hour < 8 || hour > 17 || n == 1020, 50)}
		}, []int{1020}},
		{"hours that the clock skips or repeats", hourly, 300 * 24, func(_ int, e *run) input {
			_, before := e.Planned.Add(-2 * time.Hour).In(berlin).Zone()
			_, now := e.Planned.In(berlin).Zone()
			return input{Records: choose(now != before, 0)}
		}, nil},
	} {
		h := newHistory(t, c.cron, "${run.previous}")
		var got []int
		for n := range c.runs {
			if h.run(t, func(e *run) input { return c.input(n, e) }) {
				got = append(got, n)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: marked %v, want %v", c.name, got, c.want)
		}
	}
}
