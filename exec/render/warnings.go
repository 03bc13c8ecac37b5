package render

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/sortby"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// MaxWarnings is the number of kinds of warnings that are shown after a statement; \warnings shows the rest.
const MaxWarnings = 5

// notice groups the warnings of one kind.
type notice struct {
	text  string // of the first, or of the column
	file  string // of a column's bad values
	count int64  // of those
	more  int    // files with the same problem
	mild  bool   // the rows are correct nevertheless
}

// String returns the line that is shown.
func (n notice) String() string {
	text := n.text
	if n.file != "" {
		text = fmt.Sprintf("%d %s: %s", n.count, n.text, n.file)
	}
	switch {
	case n.more == 0:
		return text
	case n.file == "" && !path().MatchString(text):
		return fmt.Sprintf("%s (and %d more of this kind)", text, n.more)
	case n.more == 1:
		return text + " (and in 1 more file)"
	}
	return fmt.Sprintf("%s (and in %d more files)", text, n.more)
}

// path matches an absolute path or a URL.
var path = lazyregexp.New(`(^|[\s"(])/|://`)

// variable matches the parts that differ between warnings of the same kind: paths, quoted strings from the data, and numbers.
var variable = lazyregexp.New(`"(?:[^"\\]|\\.)*"|\S*/\S*|\d+`)

// notices returns the warnings of a statement, one line for each kind. Warnings that may indicate wrong results come first, followed by counts of bad
// data and then by minor warnings.
func notices(stats *winnowpb.Stats) []notice {
	var out []notice
	at := map[string]int{}
	add := func(kind string, n notice) {
		if i, ok := at[kind]; ok {
			out[i].more++
			out[i].count += n.count
			return
		}
		at[kind] = len(out)
		out = append(out, n)
	}
	for _, b := range stats.GetBad() {
		place, kind := " of "+b.Column+" in "+b.File+" ", "value"
		if b.Column == "" {
			place, kind = " records of "+b.File+" ", ""
		}
		if slices.ContainsFunc(stats.Warnings, func(w string) bool { return strings.Contains(w, place) && strings.Contains(w, kind) }) {
			continue // it shows a value or record too
		}
		what := "corrupt rows"
		if b.Column != "" {
			what = "bad values in " + b.Column
		}
		add(b.Table+"."+b.Column, notice{text: what, file: b.File, count: b.Count})
	}
	for _, w := range stats.GetWarnings() {
		mild := strings.Contains(w, "whatever its name") || strings.Contains(w, "though its name says") || strings.Contains(w, "after the end of the")
		add(variable().ReplaceAllString(w, "…"), notice{text: w, mild: mild})
	}
	rank := func(n notice) int {
		switch {
		case n.mild:
			return 2
		case n.file != "":
			return 1 // after the warnings that may be their cause
		}
		return 0
	}
	sortby.StableFunc(out, func(a, b notice) int { return cmp.Compare(rank(a), rank(b)) })
	return out
}

// Warnings returns the warnings of a statement, one line for each kind.
func Warnings(stats *winnowpb.Stats) []string {
	var out []string
	for _, n := range notices(stats) {
		out = append(out, n.String())
	}
	return out
}

// WarningHeader is the name of the HTTP headers and gRPC trailers that carry the warnings of a statement.
const WarningHeader = "winnow-warning"

// HeaderWarnings returns up to MaxWarnings warnings as values for WarningHeader. Each value is escaped to printable ASCII and truncated to stay within
// the header size limits of clients and proxies.
func HeaderWarnings(stats *winnowpb.Stats) []string {
	const maxBytes = 600
	all := Warnings(stats)
	out := all[:min(len(all), MaxWarnings)]
	for i, text := range out {
		var b []byte
		for _, r := range text {
			if r < ' ' || r > '~' {
				b = fmt.Appendf(b, `\u%04x`, r)
			} else {
				b = append(b, byte(r))
			}
		}
		out[i] = string(b[:min(len(b), maxBytes)])
	}
	return out
}
