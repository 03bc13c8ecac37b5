package schedule

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// finish runs the open executions of q, of which those fail that fails names, and then forgets the history. It returns those that succeeded.
func finish(t *testing.T, s *memory, q *Query, fails func(*Execution) bool) (done []*Execution) {
	t.Helper()
	open, _ := s.Open(q.ID)
	for _, e := range open {
		if fails != nil && fails(e) {
			continue
		}
		if err := Cover(s, q, e); err != nil {
			t.Fatal(err)
		}
		done = append(done, e)
	}
	s.all = nil
	return done
}

func backfill(t *testing.T, s State, q *Query, from, to, now time.Time) int {
	t.Helper()
	when, err := q.Schedule()
	if err != nil {
		t.Fatal(err)
	}
	times, err := when.Between(from, to)
	if err != nil {
		t.Fatal(err)
	}
	times = slices.DeleteFunc(times, func(at Time) bool { return at.At.After(now) })
	if len(times) == 0 {
		return 0
	}
	added, err := Backfill(s, q, times, now, false)
	if err != nil {
		t.Fatal(err)
	}
	return added
}

func TestBackfillWithoutHistory(t *testing.T) {
	day := func(n int) time.Time { return time.Date(2020, 3, n, 0, 0, 0, 0, time.UTC) } // the 2nd is a Monday, and summer time begins on the 29th
	now := day(400)
	s := &memory{}
	q := query(t, s, "q", "0 6 * * 1-5", nil, now)
	for _, step := range []struct {
		when         string
		from, to     int
		fails        int
		added, spans int
	}{
		{when: "0 6 * * 1-5", from: 2, to: 37, fails: 11, added: 25, spans: 2},
		{when: "0 6 * * 1-5", from: 2, to: 37, added: 1, spans: 1},
		{when: "0 6 * * 1-5", from: 2, to: 38, added: 1, spans: 1},
		{when: "0 7 * * 1-5", from: 2, to: 38, added: 0, spans: 1}, // another hour of the same days
		{when: "0 6 * * *", from: 2, to: 16, added: 4, spans: 3},   // the weekends have not run
	} {
		q.When = step.when
		added := backfill(t, s, q, day(step.from), day(step.to), now)
		if again := backfill(t, s, q, day(step.from), day(step.to), now); again != 0 {
			t.Errorf("%+v: %d runs are added beside those that wait", step, again)
		}
		finish(t, s, q, func(e *Execution) bool { return e.Clock.Day() == step.fails })
		if added != step.added || len(s.spans[q.ID]) != step.spans {
			t.Errorf("%+v: %d runs, spans %v", step, added, s.spans[q.ID])
		}
	}
}

// TestRangesFit: whatever mix of planned runs, runs by hand, backfills, failures, pauses and new schedules has happened, the ranges of the
// successful runs do not overlap, and a backfill leaves no gap.
func TestRangesFit(t *testing.T) {
	for seed := range uint64(30) {
		rnd := rand.New(rand.NewPCG(seed, 2))
		start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
		now := start.Add(48 * time.Hour)
		s := &memory{}
		q := query(t, s, "q", "0 * * * *", map[string]string{"catch.up": []string{"all", "last"}[seed%2]}, now)
		q.Statement, q.Zone = "insert into t select '${run.previous}', '${run.time}'", "UTC"
		var done []*Execution
		for range 60 {
			now = now.Add(time.Duration(rnd.IntN(9000)) * time.Second)
			var err error
			switch rnd.IntN(7) {
			case 0:
				_, err = Now(s, q, now)
			case 1:
				from := start.Add(time.Duration(rnd.Int64N(int64(now.Sub(start)))))
				backfill(t, s, q, from, from.Add(5*time.Hour), now)
			case 2:
				err = SetDisabled(s, q, rnd.IntN(3) == 0, now)
			case 3:
				err = q.Change([]string{"0 * * * *", "20 */3 * * *", "0 5 * * *", "0 17 * * *"}[rnd.IntN(4)], "UTC", now)
			case 4:
				err = Enter(s, q, now)
			default:
				done = append(done, finish(t, s, q, func(*Execution) bool { return rnd.IntN(5) == 0 })...)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		done = append(done, finish(t, s, q, nil)...)
		now = now.Add(24 * time.Hour)
		backfill(t, s, q, start.AddDate(0, 0, -3), now, now)
		done = append(done, finish(t, s, q, nil)...)
		backfill(t, s, q, start.AddDate(0, 0, -3), now, now)
		done = append(done, finish(t, s, q, nil)...)
		done = slices.DeleteFunc(done, func(e *Execution) bool { return !e.Previous.Before(e.Clock) })
		slices.SortFunc(done, func(a, b *Execution) int { return a.Clock.Compare(b.Clock) })
		for i, e := range done[1:] {
			if !e.Previous.Equal(done[i].Clock) {
				t.Fatalf("seed %d: (%s, %s] follows (%s, %s]", seed, e.Previous, e.Clock, done[i].Previous, done[i].Clock)
			}
		}
	}
}

func TestReadsRangeInEverySpelling(t *testing.T) {
	for statement, want := range map[string]bool{
		"select '${run.previous}'":                true,
		"select '${run.PREVIOUS - 5 minutes}'":    true,
		"select '${run. previous | yyyyMMdd}'":    true,
		"select '${run.time}', '${run.previous}'": true,
		"select '${run.\u00a0previous-1 hour}'":   true,
		"select '${run.previous|yyyyMMdd}'":       true,
		"select '${run.previously}'":              false,
		"select '${run.time}' previous":           false,
		"select run.previous from run":            false,
	} {
		if got := (&Query{Statement: statement}).ReadsRange(); got != want {
			t.Errorf("%s: ReadsRange() = %t, want %t", statement, got, want)
		}
	}
}
