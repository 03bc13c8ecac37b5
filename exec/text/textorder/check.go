package textorder

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds out whether a statement has ordered strings wrongly. Two such strings may be read by different
// workers. So each batch reports the first and the last string of each group, and the coordinator compares those.

type witnesses struct {
	group       group
	first, last []byte
}

// Observe notes a string that is ordered as text.
func (r *Reader) Observe(text []byte) {
	if m := measureOf(text); m.kind != unreadable || (!r.keepsText && hasDigit(text) && !beginsWithYear(text)) {
		r.witnesses.add(m.group, text)
	}
}

type witnessList []witnesses

// add copies text if it is the first or the last of its group g so far.
func (l *witnessList) add(g group, text []byte) {
	const maxGroups, maxBytes = 200, 64
	text = text[:min(len(text), maxBytes)]
	list := *l
	at := slices.IndexFunc(list, func(w witnesses) bool { return w.group == g })
	switch {
	case at < 0 && len(list) < maxGroups:
		*l = slices.Grow(list, 1)[:len(list)+1]
		w := &(*l)[len(list)] // after Candidates.Reset, it still has its memory
		*w = witnesses{g, append(w.first[:0], text...), append(w.last[:0], text...)}
	case at < 0, g.kind >= yearless: // one example is enough
	case bytes.Compare(text, list[at].first) < 0:
		list[at].first = append(list[at].first[:0], text...)
	case bytes.Compare(text, list[at].last) > 0:
		list[at].last = append(list[at].last[:0], text...)
	}
}

// Check describes how a statement orders a column.
type Check struct {
	Column, Order string
	Selects       bool // the order decides which values the result has
}

// Report passes on what r has observed, for Judged.
func (c Check) Report(r *Reader, warn warning.Func) {
	var seen []warning.Example
	for _, w := range r.witnesses {
		name := fmt.Sprint(w.group)
		seen = append(seen, warning.Example{Group: name, Text: string(w.first)},
			warning.Example{Group: name, Text: string(w.last)})
	}
	if seen != nil {
		subject, _ := json.Marshal(c) // it cannot fail for strings
		warn(warning.Extremes(string(subject), seen))
	}
}

// Judged returns the warnings of a statement, with verdicts in the place of the reports of its checks.
func Judged(all warning.List) (out warning.List) {
	for _, w := range all {
		subject, seen := w.Extremes()
		var c Check
		if seen == nil || json.Unmarshal([]byte(subject), &c) != nil {
			out = append(out, w)
		} else if x, y := c.misordered(seen); x != nil {
			out = append(out, c.Warning(x, y))
		}
	}
	return out
}

// misordered returns two strings that may have been ordered wrongly, or nil.
func (c Check) misordered(seen []warning.Example) (x, y []byte) {
	order, _ := Parse(c.Order) // the tasks have parsed it
	type value struct {
		measure
		text []byte
	}
	slices.SortFunc(seen, func(a, b warning.Example) int { return strings.Compare(a.Text, b.Text) })
	var earlier []value
	for _, example := range seen {
		r, text := Reader{Order: order}, []byte(example.Text)
		b := value{measureOf(text), text}
		if s, isTime := r.Time(text); isTime {
			b.measure = measure{group: r.groupOf(s, text)}
		}
		for _, a := range earlier {
			if order.mayReverse(a.measure, b.measure) {
				return a.text, b.text
			}
		}
		earlier = append(earlier, b)
	}
	return nil, nil
}

// mayReverse reports whether the keys of two values may be in the wrong order. The text of a is the smaller one.
func (o Order) mayReverse(a, b measure) bool {
	switch {
	case a.kind < yearless && b.kind < yearless:
		return a.mayBe(func(a, b float64) bool { return a > b }, b)
	case a.kind != b.kind:
		year := group{number, len("2024"), 1} // it sorts rightly among dates
		return a.group != year && b.group != year
	}
	monthsApart := max(a.rank-b.rank, b.rank-a.rank) // if that is nearly a year, the later one may be of the year before
	return monthsApart > 9 || (monthsApart > 6 && o.firstMonth == 0)
}

// Warning says that the strings x and y may have been ordered wrongly.
func (c Check) Warning(x, y []byte) warning.Warning {
	code, problem, remedy := warning.SuspiciousSQL, "are ordered as text, not by value", ""
	if c.Selects {
		code = warning.TextOrder
	}
	a, b := measureOf(x), measureOf(y)
	switch {
	case a.kind == number && b.kind == number && (a.hasUnit || b.hasUnit || bytes.ContainsAny(slices.Concat(x, y), "$,")):
		remedy = "if all have one unit and no decimal comma, write cast(regexp_replace(%s, '[^0-9.-]', '') as double)"
	case a.kind == number && b.kind == number:
		remedy = "write try_cast(%s as double)"
	case a.kind == ambiguousDate:
		remedy = "write to_timestamp(%s, '" + datePattern(x) + "'), with d and M swapped if the month is first"
	default:
		problem = "cannot be ordered, since their years or notations are not known"
		remedy = "use `$time`, or read %s with to_timestamp and a pattern"
	}
	return code.Newf("%.60q and %.60q in %s %s: %s", x, y, c.Column, problem, fmt.Sprintf(remedy, c.Column)).
		OfColumn(c.Column)
}

// ShiftAdvice is the warning for the verdict Shifted on the time x and the bound y.
func (c Check) ShiftAdvice(x, y []byte) warning.Warning {
	const text = "the bound %.60q has no offset, so it is taken as UTC, and the clock of times like %.60q in %s would " +
		"select other rows: for an instant, write the bound as a string that ends in Z or an offset; for the clock as " +
		"written, compare substr(%[3]s, 1, %d) with a string in the same spelling"
	return warning.SuspiciousSQL.Newf(text, y, x, c.Column, len(y)).OfColumn(c.Column)
}

// datePattern returns the pattern of an ambiguous date, with the day first.
func datePattern(text []byte) string {
	var pattern []byte
	for _, letter := range []string{"d", "M", "y", "H", "m", "s", "S"} {
		n := leadingDigits(text)
		if n == 0 {
			break
		}
		if !strings.Contains("dMH", letter) {
			letter = strings.Repeat(letter, n)
		}
		rest := bytes.TrimLeft(text[n:], "/.-:, ")
		pattern = append(append(pattern, letter...), text[n:len(text)-len(rest)]...)
		text = rest
	}
	if hasHalfOfDay := len(text) == len("PM"); hasHalfOfDay {
		return strings.Replace(string(pattern), "H", "h", 1) + "a"
	}
	return string(pattern)
}
