package schedule

import (
	"strings"
	"testing"
	"time"
)

func zone(t *testing.T, name string) *time.Location {
	t.Helper()
	z, err := time.LoadLocation(name)
	if err != nil {
		t.Fatal(err)
	}
	return z
}

func parse(t *testing.T, expr, zoneName string) *Schedule {
	t.Helper()
	s, err := Parse(expr, zone(t, zoneName))
	if err != nil {
		t.Fatalf("%s: %v", expr, err)
	}
	return s
}

// TestSummerTime: the days on which clocks change, by what the clock shows when a run begins.
func TestSummerTime(t *testing.T) {
	for _, c := range []struct{ zone, day, expr, want string }{
		{"Europe/Berlin", "2027-03-28", "30 1 * * *", "01:30+01"},
		{"Europe/Berlin", "2027-03-28", "15 2 * * *", "03:00+02"},
		{"Europe/Berlin", "2027-03-28", "15,45 2 * * *", "03:00+02"},
		{"Europe/Berlin", "2027-03-28", "15 0-3 * * *", "00:15+01 01:15+01 03:00+02 03:15+02"},
		{"Europe/Berlin", "2027-03-28", "15 * * * *", "00:15+01 01:15+01 03:15+02 04:15+02 05:15+02"},
		{"Europe/Berlin", "2027-10-31", "30 1 * * *", "01:30+02"},
		{"Europe/Berlin", "2027-10-31", "15 2 * * *", "02:15+02"},
		{"Europe/Berlin", "2027-10-31", "15 * * * *", "00:15+02 01:15+02 02:15+02 02:15+01 03:15+01"},
		{"America/New_York", "2027-03-14", "15 2 * * *", "03:00-04"},
		{"America/New_York", "2027-11-07", "30 1 * * *", "01:30-04"},
		{"America/New_York", "2027-11-07", "15 * * * *", "00:15-04 01:15-04 01:15-05 02:15-05 03:15-05"},
		{"Australia/Lord_Howe", "2027-04-04", "30 1 * * *", "01:30+11"},
		{"Australia/Lord_Howe", "2027-04-04", "15 2 * * *", "02:15+1030"},
		{"Australia/Lord_Howe", "2027-04-04", "15 * * * *", "00:15+11 01:15+11 02:15+1030 03:15+1030 04:15+1030"},
		{"Australia/Lord_Howe", "2027-10-03", "15 2 * * *", "02:30+11"},
		{"Australia/Lord_Howe", "2027-10-03", "0 * * * *", "00:00+1030 01:00+1030 03:00+11 04:00+11 05:00+11"},
		{"Australia/Lord_Howe", "2027-10-03", "30 * * * *", "00:30+1030 01:30+1030 02:30+11 03:30+11 04:30+11"},
	} {
		s := parse(t, c.expr, c.zone)
		day, err := time.ParseInLocation(time.DateOnly, c.day, s.zone)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for next := s.Next(day.Add(-time.Second)); next.At.Before(day.Add(5 * time.Hour)); next = s.Next(next.At) {
			got = append(got, strings.TrimSuffix(next.At.In(s.zone).Format("15:04-0700"), "00"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s, %s, %s: %v, want %s", c.zone, c.day, c.expr, got, c.want)
		}
	}
}

// TestNuuk: the clock skips the last hour of a day, and the run is still that day's.
func TestNuuk(t *testing.T) {
	s := parse(t, "30 23 * * *", "America/Nuuk")
	next := s.Next(time.Date(2027, 3, 28, 0, 0, 0, 0, time.UTC))
	if got := next.Clock.Format(time.DateTime); got != "2027-03-27 23:30:00" {
		t.Errorf("%s at %s", got, next.At)
	}
}

// TestEveryMinute: the times around the changes of a year are those that a look at each minute finds.
func TestEveryMinute(t *testing.T) {
	zones := []string{"UTC", "Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "America/Nuuk", "Africa/Casablanca", "Asia/Kathmandu"}
	for _, name := range zones {
		checkMinutes(t, name, time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), 72*time.Hour)
		_, change := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).In(zone(t, name)).ZoneBounds()
		for ; change.Year() == 2027; _, change = change.ZoneBounds() {
			checkMinutes(t, name, change.UTC().Add(-36*time.Hour), 72*time.Hour)
		}
	}
}

func checkMinutes(t *testing.T, name string, start time.Time, length time.Duration) {
	t.Helper()
	for _, expr := range []string{"*/15 * * * *", "30 6 * * *", "15 2 * * 1-5", "45 23 L * *", "0 */6 * * *", "5 1,2,3 * * *", "0 0 * * *"} {
		s := parse(t, expr, name)
		next := s.Next(start)
		latest := s.Clock(start) // the latest that the clock has shown
		for at := start.Add(time.Minute); at.Before(start.Add(length)); at = at.Add(time.Minute) {
			clock := s.Clock(at)
			var due bool
			if s.elapsed {
				due = s.spec.Next(clock.Add(-time.Second)).Equal(clock)
			} else if clock.After(latest) {
				due = !s.spec.Next(latest).After(clock)
				latest = clock
			}
			if due != at.Equal(next.At) {
				t.Fatalf("%s, %s: due at %s: %t; Next says %s", name, expr, at.In(s.zone), due, next.At.In(s.zone))
			}
			if due {
				next = s.Next(at)
			}
		}
	}
}

// TestQuartz: expressions of six and seven fields mean what Quartz's do.
func TestQuartz(t *testing.T) {
	from := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC) // a Friday
	for expr, want := range map[string]string{
		"0 30 6 * * ? *":       "2027-01-01 06:30:00",
		"0 30 6 ? * 2":         "2027-01-04 06:30:00", // Monday
		"0 30 6 ? * MON-FRI":   "2027-01-01 06:30:00",
		"0 0 0 ? * 6L":         "2027-01-29 00:00:00", // the last Friday
		"0 0 0 ? * FRIL":       "2027-01-29 00:00:00",
		"0 0 0 ? * 6#3":        "2027-01-15 00:00:00",
		"0 0 0 ? * L":          "2027-01-02 00:00:00",
		"0 0 0 ? * THU":        "2027-01-07 00:00:00",
		"0 0 12 1 1 ? 2029":    "2029-01-01 12:00:00",
		"10 0/5 * * * ?":       "2027-01-01 00:00:10",
		"0 0 8 L-2 * ?":        "2027-01-29 08:00:00",
		"0 0 8 LW * ?":         "2027-01-29 08:00:00",
		"0 0 8 ? * 1,7":        "2027-01-02 08:00:00",
		"0 0 8 29 2 ?":         "2028-02-29 08:00:00",
		"0 0 0 ? JAN-MAR 1":    "2027-01-03 00:00:00",
		"30 6 * * 1":           "2027-01-04 06:30:00", // crontab's Monday
		"30 6 * * 7":           "2027-01-03 06:30:00",
		"0 0/7 9-17 ? * MON,3": "2027-01-04 09:00:00",
	} {
		if got := parse(t, expr, "UTC").Next(from).At.Format(time.DateTime); got != want {
			t.Errorf("%s: %s, want %s", expr, got, want)
		}
	}
}

func TestRefusedExpressions(t *testing.T) {
	for expr, want := range map[string]string{
		"":                 "needs five fields",
		"* * *":            "needs five fields",
		"61 * * * *":       "is not a cron expression",
		"0 0 30 2 *":       "would never run",
		"0 0 0 31 4,6,9 ?": "would never run",
		"30 6 * * FUNDAY":  "is not a cron expression",
		"0 0 0 ? * 8":      "is not a cron expression",
		"@every 5m x y z":  "is not a cron expression",
	} {
		_, err := Parse(expr, time.UTC)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", expr, err, want)
		}
	}
}

func TestEvery(t *testing.T) {
	for _, c := range []struct {
		n      int
		unit   string
		offset time.Duration
		want   string
	}{
		{1, "hour", 5 * time.Minute, "0 5 0/1 * * ?"},
		{45, "minute", 0, "0 0/45 * * * ?"},
		{1, "day", 11*time.Hour + 35*time.Minute + 30*time.Second, "30 35 11 * * ?"},
		{10, "second", 0, "0/10 * * * * ?"},
		{2, "hour", 90 * time.Minute, "0 30 1/2 * * ?"},
		{2, "day", 0, "does not divide a day evenly"},
		{90, "minute", 0, "does not divide an hour evenly"},
		{0, "hour", 0, "does not divide a day evenly"},
		{1, "hour", 2 * time.Hour, "longer than"},
	} {
		got, err := Every(c.n, c.unit, c.offset)
		if err != nil {
			got = err.Error()
		} else if _, err := Parse(got, time.UTC); err != nil {
			t.Error(err)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("every %d %s, %s: %s, want %s", c.n, c.unit, c.offset, got, c.want)
		}
	}
}

func TestDistantRuns(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for expr, want := range map[string]string{
		"0 0 12 1 1 ? 2099":     "2099-01-01 11:00:00",
		"0 0 * 1 1 ? 2099":      "2098-12-31 23:00:00",
		"0 0 * 1 7 ? 2020,2099": "2099-06-30 22:00:00",
		"0 30 * 31 12 ? 2096":   "2096-12-30 23:30:00",
		"0 0 12 ? 2 MON#5":      "2044-02-29 11:00:00",
	} {
		s, err := Parse(expr, berlin)
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Next(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)).At.Format(time.DateTime); got != want {
			t.Errorf("%s: %s, want %s", expr, got, want)
		}
	}
}
