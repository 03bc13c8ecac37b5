package parse

import (
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/exec/text/javatime"
	"github.com/winnowdb/winnow/planner/habit"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// runVariables lists the names that can follow "run." in a variable of a scheduled query, such as ${run.date}.
var runVariables = []string{"time", "date", "previous", "id", "name"}

// Expand replaces each variable of the form ${run.NAME [± n UNIT]… [| FORMAT]} in sql by its value for the given run of a scheduled query. FORMAT is a
// pattern as accepted by date_format. Values contain only letters, digits and the characters "-_:. ", so they mean the same inside and outside quotes.
func Expand(sql string, run schedule.Run) (string, error) {
	text, _, err := expand(sql, run)
	return text, err
}

// Place converts a span in the result of Expand to a span in sql.
func Place(sql string, run schedule.Run, span diag.Span) diag.Span {
	_, put, err := expand(sql, run)
	if err != nil || span == (diag.Span{}) {
		return span
	}
	at := func(offset int, end bool) int {
		moved := 0
		for _, p := range put {
			switch {
			case offset >= p.at+p.length:
				moved = p.from.End - p.at - p.length
			case offset > p.at && end:
				return p.from.End
			case offset >= p.at:
				return p.from.Start
			}
		}
		return offset + moved
	}
	return diag.Span{Start: at(span.Start, false), End: at(span.End, true)}
}

// PatternWarnings returns what date_format would say about the formats of the run variables in text. It leaves invalid
// variables to Expand.
func PatternWarnings(text string) (all warning.List) {
	_, put, _ := expand(text, schedule.Run{})
	for _, p := range put {
		variable := text[p.from.Start:p.from.End]
		_, pattern, _ := strings.Cut(strings.TrimSuffix(variable, "}"), "|")
		if w, found := habit.CheckVariable(strings.TrimSpace(pattern)); found {
			w.Text = variable + ": " + w.Text
			all.AddNew(w)
		}
	}
	return all
}

// expanded is a value that was substituted for a variable.
type expanded struct {
	from       diag.Span // of the variable
	at, length int       // of the value, in the new text
}

func expand(sql string, run schedule.Run) (text string, put []expanded, err error) {
	var out strings.Builder
	for rest, at := sql, 0; ; {
		i := strings.Index(rest, "${run.")
		if i < 0 {
			out.WriteString(rest)
			return out.String(), put, nil
		}
		out.WriteString(rest[:i])
		length := strings.IndexByte(rest[i:], '}')
		span := diag.Span{Start: at + i, End: at + i + len("${run.")}
		if length < 0 {
			return "", nil, diag.At(span, diag.Syntax, "${run. without }")
		}
		span.End = at + i + length + 1
		v, err := valueOf(run, rest[i+len("${run."):i+length])
		if err != nil {
			err.Span = span
			return "", nil, err
		}
		put = append(put, expanded{from: span, at: out.Len(), length: len(v)})
		out.WriteString(v)
		rest, at = rest[i+length+1:], span.End
	}
}

// valueOf returns the value of the text between "${run." and "}".
func valueOf(r schedule.Run, text string) (string, *diag.Error) {
	name, rest := schedule.CutVariableName(text)
	offsets, pattern, formatted := strings.Cut(rest, "|")
	// A sign needs no surrounding spaces, because units cannot contain it.
	words := strings.Fields(strings.NewReplacer("-", " - ", "+", " + ").Replace(offsets))
	var t time.Time
	layout := time.DateTime
	switch name {
	case "id", "name":
		if len(words) > 0 || formatted {
			return "", diag.Errorf(diag.Type, "${run.%s} is a string, so it accepts neither a time offset nor a format", name)
		}
		if name == "id" {
			return r.ID, nil
		}
		return r.Name, nil
	case "time":
		t = r.Time
	case "previous":
		t = r.Previous
	case "date":
		t = time.Date(r.Time.Year(), r.Time.Month(), r.Time.Day(), 0, 0, 0, 0, time.UTC)
		layout = time.DateOnly
	default:
		err := diag.Errorf(diag.Unknown, "no variable ${run.%s}", name).WithHint("supported: %s", strings.Join(runVariables, ", "))
		if near := diag.DidYouMean(name, runVariables); near != "" {
			err.Hint = near
		}
		return "", err
	}
	for ; len(words) > 0; words = words[3:] {
		if len(words) < 3 || words[0] != "+" && words[0] != "-" {
			return "", diag.Errorf(diag.Syntax, "expected + or -, a number and a unit in ${run.%s}", text).WithHint("${run.date - 1 day | yyyyMMdd}")
		}
		n, err := strconv.Atoi(words[1])
		if err != nil {
			return "", diag.Errorf(diag.Syntax, "%q in ${run.%s} is not a whole number", words[1], text)
		}
		if words[0] == "-" {
			n = -n
		}
		moved, unit := shiftTime(t, n, words[2])
		if !unit {
			return "", diag.Errorf(diag.Unknown, "%q in ${run.%s} is not a unit of time", words[2], text).WithHint("minute, hour, day, week, month, quarter or year")
		}
		if t = moved; layout == time.DateOnly && t.Hour()+t.Minute() > 0 {
			layout = time.DateTime
		}
	}
	if !formatted {
		return t.Format(layout), nil
	}
	pattern = strings.TrimSpace(pattern)
	if pattern == "" { // a condition on the empty string would select all rows or none
		return "", diag.Errorf(diag.Syntax, "expected a format after | in ${run.%s}", text).WithHint("${run.date | yyyyMMdd}")
	}
	format, err := javatime.New(pattern)
	if err != nil {
		return "", diag.Errorf(diag.BadValue, "the format of ${run.%s}: %w", text, err)
	}
	value := string(format.AppendLocal(nil, t.Unix(), 0, time.UTC))
	if i := strings.IndexFunc(value, func(c rune) bool { return !harmless(c) }); i >= 0 || strings.ContainsAny(pattern, `'"`) {
		return "", diag.Errorf(diag.BadValue, "the format of ${run.%s} can contain only letters, digits and the characters - _ . :", text).
			WithHint("for folders, join several variables, as in ${run.date | yyyy}/${run.date | MM}")
	}
	return value, nil
}

func harmless(c rune) bool {
	return c >= '0' && c <= '9' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || strings.ContainsRune("-_:. ", c)
}

// shiftTime adds n of the given time unit to t. If the resulting month is too short for the day, the result is the last day of that month, as in
// add_months.
func shiftTime(t time.Time, n int, unit string) (time.Time, bool) {
	switch strings.TrimSuffix(strings.ToLower(unit), "s") {
	case "minute":
		return t.Add(time.Duration(n) * time.Minute), true
	case "hour":
		return t.Add(time.Duration(n) * time.Hour), true
	case "day":
		return t.AddDate(0, 0, n), true
	case "week":
		return t.AddDate(0, 0, 7*n), true
	case "month":
		return addMonths(t, n), true
	case "quarter":
		return addMonths(t, 3*n), true
	case "year":
		return addMonths(t, 12*n), true
	}
	return t, false
}

func addMonths(t time.Time, n int) time.Time {
	first := time.Date(t.Year(), t.Month()+time.Month(n), 1, t.Hour(), t.Minute(), t.Second(), 0, time.UTC)
	last := first.AddDate(0, 1, -1).Day()
	return first.AddDate(0, 0, min(t.Day(), last)-1)
}
