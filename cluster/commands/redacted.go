package commands

import (
	"strings"

	"github.com/winnowdb/winnow/proto/diag/redact"
)

// WarnRedacted warns if a definition has the placeholder for a redacted secret as a value, as in the output of SHOW CREATE.
func (s *Statement) WarnRedacted(text string) {
	if strings.Contains(text, "'"+redact.Mark+"'") {
		s.Warn(redact.Mark + " is a placeholder for a secret that SHOW CREATE has hidden: set the real value")
	}
}
