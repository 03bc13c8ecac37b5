package schedule

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	_ "github.com/winnowdb/winnow/proto/scaletest" // for its setting of the garbage collector
)

// memory is a State without a catalog.
type memory struct {
	queries []*Query
	all     []*Execution
	last    uint64
	spans   map[uint64][]Span
	logins  bool
}

func (m *memory) Queries() ([]*Query, error) { return m.queries, nil }

func (m *memory) PutQuery(q *Query) error {
	if q.ID == 0 {
		m.last++
		q.ID = m.last
	}
	if !slices.Contains(m.queries, q) {
		m.queries = append(m.queries, q)
	}
	return nil
}

func (m *memory) DropQuery(q *Query) error {
	m.queries = slices.DeleteFunc(m.queries, func(o *Query) bool { return o == q })
	return nil
}

func (m *memory) Put(e *Execution) error {
	if e.ID == 0 {
		m.last++
		e.ID = m.last
		m.all = append(m.all, e)
		slices.SortStableFunc(m.all, func(a, b *Execution) int {
			return cmp.Or(a.Planned.Compare(b.Planned), cmp.Compare(a.Repeat, b.Repeat))
		})
	}
	return nil
}

func (m *memory) Find(query uint64, planned time.Time, repeat int) (*Execution, error) {
	for _, e := range m.all {
		if e.Query == query && e.Planned.Equal(planned) && e.Repeat == repeat {
			return e, nil
		}
	}
	return nil, nil
}

func (m *memory) Open(query uint64) (out []*Execution, _ error) {
	for _, e := range m.all {
		if e.Query == query && !e.Status.Ended() {
			out = append(out, e)
		}
	}
	return out, nil
}

func (m *memory) History(query uint64, after, until time.Time, limit int) (out []*Execution, _ error) {
	for _, e := range slices.Backward(m.all) {
		if e.Query == query && e.Status.Ended() && e.Planned.After(after) && !e.Planned.After(until) && len(out) < limit {
			out = append(out, e)
		}
	}
	return out, nil
}

func (m *memory) Covered(query uint64, since time.Time) ([]Span, error) {
	return slices.DeleteFunc(slices.Clone(m.spans[query]), func(p Span) bool { return p.Until.Before(since) }), nil
}

func (m *memory) PutCovered(query uint64, since time.Time, spans []Span) error {
	if m.spans == nil {
		m.spans = map[uint64][]Span{}
	}
	m.spans[query] = append(slices.DeleteFunc(m.spans[query], func(p Span) bool { return !p.Until.Before(since) }), spans...)
	return nil
}

func (m *memory) Logins() bool { return m.logins }

func (m *memory) SetLogins() error {
	m.logins = true
	return nil
}

func (m *memory) Messages() ([]*Message, error) { return nil, nil }

func (m *memory) PutMessage(*Message) error { return nil }

func (m *memory) DropMessage(uint64) error { return nil }

// living are the owners that have not died.
type living map[uint64]bool

func (l living) Alive(owner uint64) (bool, error) { return l[owner], nil }

func query(t *testing.T, s State, name, when string, props map[string]string, now time.Time) *Query {
	t.Helper()
	q := &Query{Name: name, When: when, Zone: "Europe/Berlin", Statement: "select '${run.date}'", Props: props, Created: now, Entered: now}
	if err := q.Check(now); err != nil {
		t.Fatal(err)
	}
	if err := Order(s, q); err != nil {
		t.Fatal(err)
	}
	if err := s.PutQuery(q); err != nil {
		t.Fatal(err)
	}
	return q
}

// TestRunsOnce: over both changes of summer time, with owners that die and errors that pass, each planned time has one run that
// ended well, in order, and a daily report never runs before the hours of its day.
func TestRunsOnce(t *testing.T) {
	for seed := range uint64(4) {
		rnd := rand.New(rand.NewPCG(seed, 1))
		now := time.Date(2027, 3, 20, 12, 0, 0, 0, time.UTC)
		end := now.AddDate(0, 0, 12)
		s, alive := &memory{}, living{}
		hourly := query(t, s, "hourly", "5 * * * *", nil, now)
		daily := query(t, s, "daily", "30 2 * * *", map[string]string{"after": "hourly"}, now)
		want := map[uint64][]Time{}
		for _, q := range s.queries {
			when, err := q.Schedule()
			if err != nil {
				t.Fatal(err)
			}
			for next := when.Next(now); next.At.Before(end.Add(-3 * time.Hour)); next = when.Next(next.At) {
				want[q.ID] = append(want[q.ID], next)
			}
		}
		type work struct {
			e     *Execution
			q     *Query
			until time.Time
		}
		under := map[uint64]work{}
		got := map[uint64][]*Execution{}
		for owner := uint64(1); now.Before(end); now = now.Add(time.Duration(1+rnd.IntN(600)) * time.Second) {
			for o, w := range under {
				switch {
				case rnd.IntN(10) == 0: // killed
					delete(alive, o)
				case now.Before(w.until):
					continue
				case rnd.IntN(10) == 0:
					w.e.Fail(w.q, now, "no answer", true)
				default:
					w.e.Status, w.e.Ended, w.e.Owner = Done, now, 0
					if err := Cover(s, w.q, w.e); err != nil {
						t.Fatal(err)
					}
					got[w.q.ID] = append(got[w.q.ID], w.e)
				}
				delete(under, o)
			}
			if rnd.IntN(50) == 0 {
				now = now.Add(2 * time.Hour) // nobody looks
			}
			for range 2 {
				owner++
				alive[owner] = true
				q, e, err := Claim(s, now, owner, alive, false)
				if err != nil {
					t.Fatal(err)
				}
				if e != nil {
					under[owner] = work{e, q, now.Add(time.Duration(rnd.IntN(1200)) * time.Second)}
				}
			}
		}
		for _, q := range []*Query{hourly, daily} {
			if len(got[q.ID]) < len(want[q.ID]) {
				t.Fatalf("seed %d: %s ran %d times, want %d", seed, q.Name, len(got[q.ID]), len(want[q.ID]))
			}
			when, err := q.Schedule()
			if err != nil {
				t.Fatal(err)
			}
			previous := when.Before(want[q.ID][0]).Clock
			for i, w := range want[q.ID] {
				e := got[q.ID][i]
				if !e.Planned.Equal(w.At) || !e.Previous.Equal(previous) {
					t.Fatalf("seed %d: run %d of %s was planned for %s after %s, want %s after %s", seed, i, q.Name, e.Planned, e.Previous, w.At, previous)
				}
				previous = w.Clock
			}
		}
		for _, d := range got[daily.ID] {
			for _, h := range got[hourly.ID] {
				if !h.Planned.After(d.Planned) && h.Ended.After(d.Started) {
					t.Fatalf("seed %d: %s began at %s, before %s had ended at %s", seed, d.Planned, d.Started, h.Planned, h.Ended)
				}
			}
		}
	}
}

func TestCatchUp(t *testing.T) {
	start := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for mode, want := range map[string]string{"": "01 02 03 04 05", "all": "01 02 03 04 05", "last": "05", "none": ""} {
		s := &memory{}
		props := map[string]string{}
		if mode != "" {
			props["catch.up"] = mode
		}
		q := query(t, s, "q", "0 6 * * *", props, start)
		if err := Enter(s, q, start.AddDate(0, 0, 5)); err != nil {
			t.Fatal(err)
		}
		var days []string
		open, _ := s.Open(q.ID)
		for _, e := range open {
			days = append(days, e.Clock.Format("02"))
		}
		if got := strings.Join(days, " "); got != want {
			t.Errorf("%q: %s, want %s", mode, got, want)
		}
	}
}

// runDue completes all runs that can be claimed at now, and returns their days.
func runDue(t *testing.T, s State, now time.Time) string {
	t.Helper()
	var days []string
	for {
		q, e, err := Claim(s, now, 1, living{}, false)
		if err != nil {
			t.Fatal(err)
		}
		if e == nil {
			return strings.Join(days, " ")
		}
		e.Status = Done
		if err := Cover(s, q, e); err != nil {
			t.Fatal(err)
		}
		days = append(days, e.Clock.Format("02"))
	}
}

// sixInBerlin returns 06:00 in the zone of query, on a day of January 2027.
func sixInBerlin(day int) time.Time { return time.Date(2027, 1, day, 5, 0, 0, 0, time.UTC) }

func TestRunIsDueAtItsExactTime(t *testing.T) {
	s, due := &memory{}, sixInBerlin(2)
	query(t, s, "q", "0 6 * * *", nil, sixInBerlin(1))
	for _, attempt := range []string{"the first attempt", "the retry"} {
		if got := runDue(t, s, due.Add(-time.Nanosecond)); got != "" {
			t.Fatalf("%s is early", attempt)
		}
		q, e, err := Claim(s, due, 1, living{}, false)
		if e == nil || err != nil {
			t.Fatalf("%s is not due at %s: %v", attempt, due, err)
		}
		e.Fail(q, due, "no answer", true)
		due = due.Add(time.Minute)
	}
}

func TestCatchUpSkipsABackfilledRun(t *testing.T) {
	s, now := &memory{}, sixInBerlin(4).Add(time.Hour)
	q := query(t, s, "q", "0 6 * * *", nil, sixInBerlin(1))
	q.Disabled = true
	third := parse(t, q.When, q.Zone).Next(sixInBerlin(2))
	if _, err := Backfill(s, q, []Time{third}, now, false); err != nil {
		t.Fatal(err)
	}
	if got := runDue(t, s, now); got != "03" {
		t.Fatalf("the backfill ran for the days %q", got)
	}
	q.Disabled = false
	if got := runDue(t, s, now); got != "02 04" {
		t.Errorf("the catch-up ran for the days %q", got)
	}
}

func TestClockThatIsSetBackRepeatsNoRun(t *testing.T) {
	s := &memory{}
	q := query(t, s, "q", "0 6 * * *", nil, sixInBerlin(1))
	for _, day := range []int{4, 1} {
		if err := Enter(s, q, sixInBerlin(day)); err != nil {
			t.Fatal(err)
		}
	}
	if got := runDue(t, s, sixInBerlin(5)); got != "02 03 04 05" {
		t.Errorf("it ran for the days %q", got)
	}
}

// TestChange: a report that is moved to another time of the day runs once on that day.
func TestChange(t *testing.T) {
	for _, c := range []struct{ old, new, at, want string }{
		{"30 6 * * *", "0 7 * * *", "06:45", "02 07:00"}, // today's has run
		{"0 7 * * *", "0 6 * * *", "06:30", "01 06:00"},  // today's has not, and its new time has passed
		{"0 7 * * *", "0 8 * * *", "06:30", "01 08:00"},
		{"0 6 * * *", "0 5 * * *", "06:30", "02 05:00"},
		{"0 * * * *", "30 * * * *", "06:15", "01 06:30"},
	} {
		s := &memory{}
		at, err := time.Parse("15:04", c.at)
		if err != nil {
			t.Fatal(err)
		}
		day := time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC)
		q := query(t, s, "q", c.old, map[string]string{}, day.Add(-time.Second))
		q.Zone = "UTC"
		now := day.Add(time.Duration(at.Hour())*time.Hour + time.Duration(at.Minute())*time.Minute)
		if err := Enter(s, q, now); err != nil {
			t.Fatal(err)
		}
		if err := q.Change(c.new, "UTC", now); err != nil {
			t.Fatal(err)
		}
		when, _ := q.Schedule()
		if got := when.Next(q.Entered).Clock.Format("02 15:04"); got != c.want {
			t.Errorf("%s to %s at %s: next %s, want %s", c.old, c.new, c.at, got, c.want)
		}
	}
}

func TestRefusedQueries(t *testing.T) {
	s := &memory{}
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	query(t, s, "load", "0 1 * * *", map[string]string{}, now)
	query(t, s, "report", "0 2 * * *", map[string]string{"after": "load"}, now)
	for _, c := range []struct {
		q    Query
		want string
	}{
		{Query{Name: "load", When: "0 1 * * *", Zone: "UTC", Props: map[string]string{"after": "report"}}, "load after report after load"},
		{Query{Name: "x", When: "0 1 * * *", Zone: "UTC", Props: map[string]string{"after": "lod"}}, `no scheduled query "lod"`},
		{Query{Name: "x", When: "0 1 * * *", Zone: "Europe/Berln"}, "unknown time zone"},
		{Query{Name: "x", When: "0 0 1 1 1 ? 2020", Zone: "UTC"}, "all its times are in the past"},
		{Query{Name: "x", When: "0 1 * * *", Zone: "UTC", Props: map[string]string{"retris": "3"}}, "unknown scheduled query property"},
		{Query{Name: "x", When: "0 1 * * *", Zone: "UTC", Props: map[string]string{"empty": "maybe"}}, "empty ="},
	} {
		err := cmp.Or(c.q.Check(now), CheckProperties(c.q.Props))
		if err == nil {
			err = Order(s, &c.q)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want %s", c.q, err, c.want)
		}
	}
}
