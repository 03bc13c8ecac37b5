package commands

import (
	"strings"

	"github.com/winnowdb/winnow/proto/diag/redact"
)

// WarnRedacted warns if the text of a definition has the mark of a secret for a value, as SHOW CREATE writes it.
func (s *Statement) WarnRedacted(text string) {
	if strings.Contains(text, "'"+redact.Mark+"'") {
		s.Warn(redact.Mark + " is a placeholder for a secret that SHOW CREATE has hidden: set the real value")
	}
}
