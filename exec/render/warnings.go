package render

import (
	"fmt"

	"github.com/winnowdb/winnow/proto/winnowpb"
)

// MaxWarnings is the number of kinds of warnings that are shown after a statement; \warnings shows the rest.
const MaxWarnings = 5

// Warnings returns the warnings of a statement, one line for each kind.
func Warnings(stats *winnowpb.Stats) []string { return stats.WarningList().Grouped().Texts() }

// WarningHeader is the name of the HTTP headers and gRPC trailers that carry the warnings of a statement.
const WarningHeader = "winnow-warning"

// HeaderWarnings returns up to MaxWarnings warnings as values for WarningHeader.
func HeaderWarnings(stats *winnowpb.Stats) []string {
	all := Warnings(stats)
	out := all[:min(len(all), MaxWarnings)]
	for i, text := range out {
		out[i] = HeaderText(text)
	}
	return out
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
