package warning

import (
	"slices"
	"strings"
)

// Some problems show only in the values of several tasks together. The tasks report examples in the form of warnings,
// which the coordinator replaces by its verdict. No user sees them.

const extremesCode Code = "EXTREMES"

// maxExamples bounds the examples of one subject.
const maxExamples = 400

// Example is a value that a task has seen.
type Example struct{ Group, Text string }

// Extremes returns a report of examples. A List keeps the least and the greatest text of each subject and group.
func Extremes(subject string, examples []Example) Warning {
	lines := make([]string, len(examples))
	for i, e := range examples {
		lines[i] = e.Group + "\t" + strings.ReplaceAll(valid(e.Text), "\n", " ")
	}
	return Warning{Code: extremesCode, Class: Advice, Note: true, Column: subject, Text: strings.Join(lines, "\n")}
}

// Extremes is the reverse of that function. Other warnings have no examples.
func (w Warning) Extremes() (subject string, examples []Example) {
	if w.Code != extremesCode {
		return "", nil
	}
	for line := range strings.SplitSeq(w.Text, "\n") {
		group, text, _ := strings.Cut(line, "\t")
		examples = append(examples, Example{group, text})
	}
	return w.Column, examples
}

// addExtremes is Add for a result of Extremes.
func (l *List) addExtremes(w Warning) {
	at := slices.IndexFunc(*l, w.resembles)
	if at < 0 {
		*l = append(*l, w)
		return
	}
	lines := slices.Sorted(strings.SplitSeq((*l)[at].Text+"\n"+w.Text, "\n"))
	var kept []string
	for i, line := range lines {
		group := line[:strings.IndexByte(line, '\t')+1]
		inGroup := func(k int) bool { return k >= 0 && k < len(lines) && strings.HasPrefix(lines[k], group) }
		if isBetween := inGroup(i-1) && inGroup(i+1); !isBetween && len(kept) < maxExamples {
			kept = append(kept, line)
		}
	}
	(*l)[at].Text = strings.Join(kept, "\n")
}
