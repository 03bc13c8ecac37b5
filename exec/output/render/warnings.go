package render

import (
	"fmt"

	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// MaxWarnings is the number of kinds of warnings that are shown after a statement; \warnings shows the rest.
const MaxWarnings = 5

// Warnings returns the warnings of a statement, one line for each kind.
func Warnings(stats *winnowpb.Stats) []string {
	warnings, _ := stats.WarningList().ForPeople()
	return warnings.Texts()
}

// The HTTP headers and gRPC trailers that carry warnings. Each has one value for each warning, in the same order.
const (
	WarningHeader     = "winnow-warning"
	WarningCodeHeader = "winnow-warning-code" // such as BAD_VALUES;class=VALUES_CHANGED
)

// InHeaders returns the warnings of a statement for which headers have room: the most severe ones.
func InHeaders(stats *winnowpb.Stats) warning.List {
	all := stats.WarningList().Grouped()
	return all[:min(len(all), MaxWarnings)]
}

// Headers returns the headers that carry the warnings.
func Headers(warnings warning.List) map[string][]string {
	h := map[string][]string{}
	for _, w := range warnings {
		h[WarningHeader] = append(h[WarningHeader], HeaderText(w.Text))
		h[WarningCodeHeader] = append(h[WarningCodeHeader], HeaderText(fmt.Sprintf("%s;class=%s", w.Code, w.Class)))
	}
	return h
}

// HeaderText escapes text to printable ASCII, and truncates it to stay within the header limits of clients and proxies.
func HeaderText(text string) string {
	const maxBytes = 600
	var b []byte
	for _, r := range text {
		if r < ' ' || r > '~' {
			b = fmt.Appendf(b, `\u%04x`, r)
		} else {
			b = append(b, byte(r))
		}
	}
	return string(b[:min(len(b), maxBytes)])
}
