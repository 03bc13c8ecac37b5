package sample

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/warning"
)

// The lengths in a summary, in bytes, since no character is wider than its encoding is long.
const (
	maxSummary = 2*80 - len("note: ") // two lines of a terminal
	maxSchema  = maxSummary - 24      // leaves room for the end of any location
	maxFormat  = 80
)

// summary returns the location, the format and as many columns as fit.
func (t *Table) summary(location string) string {
	format := t.What
	if len(format) > maxFormat {
		format = strings.ToValidUTF8(format[:maxFormat], "") + "…"
	}
	var columns []string
	schema := func(more ...string) string {
		return " is read as " + format + " (" + strings.Join(slices.Concat(columns, more), ", ") + ")"
	}
	for _, c := range slices.Concat(t.Columns, t.Partition) {
		columns = append(columns, c.Name+" "+c.Type)
	}
	text := schema()
	columns = columns[:min(len(columns), maxSchema)]
	for ; len(text) > maxSchema; columns = columns[:max(0, len(columns)-1)] {
		text = schema("… see DESCRIBE")
	}
	if room := maxSummary - len(text); len(location) > room {
		location = redact.Text(location) // a part of a secret would not be recognised
		location = "…" + strings.ToValidUTF8(location[max(0, len(location)-room+len("…")):], "")
	}
	return location + text
}

// schemaNote matches a summary, but not the remarks, which follow a location and a colon.
var schemaNote = lazyregexp.New(`^(?:[^:]|:\S)* is read as [^;]*\)$`)

// WithoutSchemas drops the summaries of Table.Report. It goes by their text, which is all that servers send.
func WithoutSchemas(all warning.List) warning.List {
	return all.Where(func(w warning.Warning) bool { return w.Code != warning.Inferred || !schemaNote().MatchString(w.Text) })
}
