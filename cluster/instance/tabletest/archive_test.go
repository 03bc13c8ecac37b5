package tabletest_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// This file generates archives whose paths mislead about the times of their rows, and questions with their answers.

func oneOf[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

type archiveLayout struct {
	path       string // for time.Format; HOST stands for the writer
	partitions string
	template   string // the value of winnow.layout that a declared time column needs
	period     time.Duration
}

const day = 24 * time.Hour

var archiveLayouts = []archiveLayout{
	{"year=2006/month=01/day=02/hour=15/HOST", "year string, month string, day string, hour string", "", time.Hour},
	{"dt=2006-01-02/HOST", "dt string", "", day},
	{"2006/01/02/15/HOST", "", "{yyyy}/{MM}/{dd}/{HH}", time.Hour},
	{"HOST/2006-01-02/events", "", "*/{yyyy}-{MM}-{dd}", day},
	{"app.2006-01-02-15.HOST", "", "app.{yyyy}-{MM}-{dd}-{HH}*", time.Hour},
}

// notation is a way to write a time. Apart from apacheTime, its texts sort like their times.
type notation struct {
	name, sqlType string
	text          func(time.Time) string
}

func formatting(layout string, zone *time.Location) func(time.Time) string {
	return func(t time.Time) string { return t.In(zone).Format(layout) }
}

var (
	plainTime  = &notation{"timestamp", "timestamp", formatting(time.DateTime, time.UTC)}
	isoTime    = &notation{"ISO", "string", formatting(time.RFC3339, time.UTC)}
	apacheTime = &notation{"Apache", "string", formatting("02/Jan/2006:15:04:05 -0700", time.FixedZone("", 7200))}
	unixTime   = &notation{"seconds", "bigint", func(t time.Time) string { return fmt.Sprint(t.Unix()) }}
	milliTime  = &notation{"millis", "bigint", func(t time.Time) string { return fmt.Sprint(t.UnixMilli()) }}
)

func (n *notation) quoted(t time.Time, quote string) string {
	if n.sqlType == "bigint" {
		return n.text(t)
	}
	return quote + n.text(t) + quote
}

type logEvent struct {
	id, status int
	at         time.Time // zero: it has no time
}

type logFile struct {
	name    string // without an extension
	written time.Time
	events  []logEvent
}

type archive struct {
	archiveLayout
	notation  *notation
	extension string
	files     []*logFile
	events    []logEvent
	times     []time.Time
	strays    []time.Time // the times that are outside the period of their path
}

func newArchive(r *rand.Rand) *archive {
	a := &archive{
		archiveLayout: oneOf(r, archiveLayouts...),
		notation:      oneOf(r, plainTime, isoTime, apacheTime, unixTime, milliTime),
		extension:     oneOf(r, ".json", ".json", ".json", ".json", ".json", ".json.gz", ".json.gz", ".parquet"),
	}
	first := time.Date(2019, 1, 1+r.IntN(365), r.IntN(24), 0, 0, 0, time.UTC).Truncate(a.period)
	startOf := func(period int) time.Time { return first.Add(time.Duration(period) * a.period) }
	hosts, someUntimed := []string{"web", "api"}[:1+r.IntN(2)], r.IntN(4) == 0
	files, count := map[string]*logFile{}, 40+r.IntN(31)
	for _, host := range hosts {
		for i, d := range deliveries(r, count/len(hosts)) {
			name := strings.Replace(startOf(d.period).Format(a.path), "HOST", host, 1) + d.suffix
			if files[name] == nil {
				files[name] = &logFile{name: name}
			}
			f := files[name]
			f.written = startOf(max(i, d.period) + 1)
			for range 1 + r.IntN(3) {
				within := time.Duration(r.Int64N(int64(a.period))).Truncate(time.Second)
				e := logEvent{len(a.events), oneOf(r, 200, 200, 200, 500), startOf(i).Add(within + d.clock)}
				if someUntimed && r.IntN(40) == 0 {
					e.at = time.Time{}
				}
				a.add(f, e, d.period != i || d.clock != 0)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		a.files = append(a.files, files[name])
	}
	if copied := r.IntN(3) == 0; copied {
		for _, f := range a.files {
			f.written = first.AddDate(2, 0, 0).Add(time.Duration(r.IntN(60)) * time.Second)
		}
	}
	return a
}

func (a *archive) add(f *logFile, e logEvent, isStray bool) {
	f.events, a.events = append(f.events, e), append(a.events, e)
	if e.at.IsZero() {
		return
	}
	a.times = append(a.times, e.at)
	if isStray {
		a.strays = append(a.strays, e.at)
	}
}

// delivery says where the events of one period and host end up.
type delivery struct {
	period int // that the path names
	suffix string
	clock  time.Duration // the error of the host's clock
}

// deliveries returns the deliveries of consecutive periods. They make that many files, or a few more.
func deliveries(r *rand.Rand, files int) (all []delivery) {
	incidents := r.Perm(files)[:1+r.IntN(3)]
	for file := range files {
		now := len(all)
		if !slices.Contains(incidents, file) {
			all = append(all, delivery{period: now})
			continue
		}
		length := 2 + r.IntN(24)
		switch oneOf(r, "outage", "backlog", "missed rotation", "wrong clock", "wrong clock") {
		case "outage":
			length = 2 + r.IntN(3)
			for i := range length {
				all = append(all, delivery{period: now + length, suffix: fmt.Sprint("-", i)})
			}
		case "backlog":
			all = append(all, slices.Repeat([]delivery{{period: now + length - 1}}, length)...)
		case "missed rotation":
			all = append(all, slices.Repeat([]delivery{{period: now}}, length)...)
		case "wrong clock":
			clock := oneOf(r, time.Hour, day, 365*day) * time.Duration(oneOf(r, -1, 1)*(2+r.IntN(10)))
			for i := range 1 + r.IntN(2) {
				all = append(all, delivery{period: now + i, clock: clock})
			}
		}
	}
	return all
}

func (a *archive) json(f *logFile) (text []byte) {
	for _, e := range f.events {
		text = fmt.Appendf(text, `{"id":%d,"status":%d`, e.id, e.status)
		if !e.at.IsZero() {
			text = fmt.Appendf(text, `,"ts":%s`, a.notation.quoted(e.at, `"`))
		}
		text = append(text, "}\n"...)
	}
	return text
}

// question is a query with the columns a and b, and its rows in any order.
type question struct {
	sql  string
	rows []string
}

// question returns a random question about a column whose values have the notation n.
func (a *archive) question(r *rand.Rand, from, column string, n *notation) question {
	events := slices.Clone(a.events)
	value := func(e logEvent) string {
		if e.at.IsZero() {
			return "NULL"
		}
		return n.text(e.at)
	}
	word := " where "
	filter := func(condition string, holds func(logEvent) bool) {
		from, word = from+word+condition, " and "
		events = slices.DeleteFunc(events, func(e logEvent) bool { return !holds(e) })
	}
	compare := func(op string, at time.Time, signs ...int) {
		filter(column+op+n.quoted(at, "'"), func(e logEvent) bool {
			return !e.at.IsZero() && slices.Contains(signs, strings.Compare(value(e), n.text(at)))
		})
	}
	if r.IntN(3) == 0 {
		filter("status = 500", func(e logEvent) bool { return e.status == 500 })
	}
	kind := oneOf(r, "range", "range", "extremes", "first")
	if kind == "range" || r.IntN(4) == 0 {
		at := oneOf(r, a.times...)
		if len(a.strays) > 0 && r.IntN(4) > 0 {
			at = oneOf(r, a.strays...)
		}
		width, sides := oneOf(r, time.Second, time.Hour, a.period), oneOf(r, "both", "both", "from", "to")
		isTimeless := func(e logEvent) bool { return e.at.IsZero() }
		if column != "ts" && slices.ContainsFunc(events, isTimeless) { // or a warning would count them
			filter(column+" is not null", func(e logEvent) bool { return !isTimeless(e) })
		}
		if sides != "to" {
			compare(" >= ", at.Truncate(width), 0, 1)
		}
		if sides != "from" {
			compare(" < ", at.Truncate(width).Add(width), -1)
		}
	}
	var timed, untimed []answerRow
	for _, e := range events {
		if row := (answerRow{value(e), e.id}); e.at.IsZero() {
			untimed = append(untimed, row)
		} else {
			timed = append(timed, row)
		}
	}
	slices.SortFunc(timed, func(a, b answerRow) int { return strings.Compare(a.value, b.value) })
	switch kind {
	case "range":
		return allRows(r, from, column, timed)
	case "extremes":
		return extremes(r, from, column, timed)
	}
	return firstRows(r, from, column, timed, untimed)
}

type answerRow struct {
	value string
	id    int
}

func (row answerRow) String() string { return fmt.Sprint(row.value, " | ", row.id) }

func allRows(r *rand.Rand, from, column string, rows []answerRow) question {
	if r.IntN(3) == 0 {
		return question{"select count(*) a, 0 b from " + from, []string{fmt.Sprint(len(rows), " | 0")}}
	}
	q := question{sql: "select " + column + " a, id b from " + from}
	for _, row := range rows {
		q.rows = append(q.rows, row.String())
	}
	return q
}

func extremes(r *rand.Rand, from, column string, sorted []answerRow) question {
	least, most := "NULL", "NULL"
	if len(sorted) > 0 {
		least, most = sorted[0].value, sorted[len(sorted)-1].value
	}
	return oneOf(r,
		question{"select min(" + column + ") a, 0 b from " + from, []string{least + " | 0"}},
		question{"select max(" + column + ") a, 0 b from " + from, []string{most + " | 0"}},
		question{"select min(" + column + ") a, max(" + column + ") b from " + from, []string{least + " | " + most}})
}

func firstRows(r *rand.Rand, from, column string, sorted, untimed []answerRow) question {
	order, nulls, limit := oneOf(r, "asc", "desc"), oneOf(r, "last", "last", "first"), oneOf(r, 1, 3, 10)
	if order == "desc" {
		slices.Reverse(sorted)
	}
	rows := slices.Concat(sorted, untimed)
	if nulls == "first" {
		rows = slices.Concat(untimed, sorted)
	}
	id, endsInTie := "id", len(rows) > limit && rows[limit-1].value == rows[limit].value
	var q question
	for _, row := range rows[:min(limit, len(rows))] {
		if endsInTie {
			id, row.id = "0", 0
		}
		q.rows = append(q.rows, row.String())
	}
	q.sql = fmt.Sprintf("select %s a, %s b from %s order by %[1]s %[4]s nulls %s limit %d",
		column, id, from, order, nulls, limit)
	return q
}
