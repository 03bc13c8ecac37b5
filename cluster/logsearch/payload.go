package logsearch

import (
	"strings"

	"github.com/winnowdb/winnow/exec/envelope"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// escapedPayload returns the SQL for the text that a program wrote, if the records of t hold it as a JSON string.
// Otherwise it returns "".
func (t *Table) escapedPayload() string {
	e := envelope.Find(t.details[property.Envelope.Key])
	if !t.Records || e == nil || e.Prefix != "" || e.Payload == "" {
		return ""
	}
	return "coalesce(json_extract_scalar(" + t.Text + ", '$." + e.Payload + "'), '')"
}

// mayBeEscaped reports whether p has a character that JSON writers escape. Those in Go, such as Docker, include <, >
// and &. Other patterns are spared the decoding.
func (p Pattern) mayBeEscaped() bool {
	return strings.ContainsFunc(p.Text, func(r rune) bool {
		return strings.ContainsRune(`"\<>&`, r) || r < ' ' && r != '\n' || r > '~'
	})
}
