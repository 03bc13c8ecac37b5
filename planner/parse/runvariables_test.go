package parse

import (
	"strings"
	"testing"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/proto/diag"
)

func TestExpand(t *testing.T) {
	run := schedule.Run{
		ID: "r1", Name: "errors_by_day",
		Time: time.Date(2027, 3, 31, 6, 30, 0, 0, time.UTC), Previous: time.Date(2027, 3, 30, 6, 30, 0, 0, time.UTC),
	}
	for text, want := range map[string]string{
		"day = '${run.date}'":                   "day = '2027-03-31'",
		"day = '${run.date - 1 day}'":           "day = '2027-03-30'",
		"day = '${run.date-1 day | yyyyMMdd}'":  "day = '20270330'",
		"${run.date - 1 month}":                 "2027-02-28",
		"${run.date + 1 year - 2 days}":         "2028-03-29",
		"${run.date - 1 hour}":                  "2027-03-30 23:00:00",
		"${run.time}, ${run.previous}":          "2027-03-31 06:30:00, 2027-03-30 06:30:00",
		"${run.time - 45 minutes}":              "2027-03-31 05:45:00",
		"${run.ID} of ${run.name}, not ${day}":  "r1 of errors_by_day, not ${day}",
		"select 1":                              "select 1",
		"${run.dat}":                            "1:1: no variable ${run.dat}",
		"${run.date - 1 fortnight}":             "is not a unit of time",
		"${run.date - day}":                     "expected + or -",
		"${run.date | yyyy/MM}":                 "can contain only letters",
		"${run.date | }":                        "expected a format after |",
		"${run.id - 1 day}":                     "is a string",
		"select ${run.date":                     "without }",
		"a ${run.time | yyyy} b ${run.nothing}": "no variable ${run.nothing}",
	} {
		got, err := Expand(text, run)
		if err != nil {
			got = err.Error()
		}
		if err == nil && got != want || err != nil && !strings.Contains(got, strings.TrimPrefix(want, "1:1: ")) {
			t.Errorf("%s\n gives %s\n  want %s", text, got, want)
		}
	}
}

// TestPlace: an error of the expanded statement is shown in the one that the user wrote.
func TestPlace(t *testing.T) {
	run := schedule.Run{ID: "r1", Time: time.Date(2027, 3, 31, 6, 30, 0, 0, time.UTC)}
	sql := "select a from t where day = '${run.date - 1 day}' and bad = ${run.date | yyyy} + wrong"
	text, err := Expand(sql, run)
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range []string{"select", "bad", "wrong"} {
		i := strings.Index(text, word)
		got := Place(sql, run, diag.Span{Start: i, End: i + len(word)})
		if sql[got.Start:got.End] != word {
			t.Errorf("%s is at %q", word, sql[got.Start:got.End])
		}
	}
	i := strings.Index(text, "2027 ")
	if got := Place(sql, run, diag.Span{Start: i, End: i + 4}); sql[got.Start:got.End] != "${run.date | yyyy}" {
		t.Errorf("the year is at %q", sql[got.Start:got.End])
	}
}
