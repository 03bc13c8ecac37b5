package sessions

import (
	"errors"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// Secrets returns the secrets that appear in sql, and the secrets in the session's settings and variables.
func (s *Session) Secrets(sql string) redact.Known {
	k := redact.KnownOf(sql)
	s.mu.Lock()
	defer s.mu.Unlock()
	return k.WithSettings(s.effective()).WithSettings(s.vars)
}

// RedactUnparsed returns an unparsable statement and its error in a form that is safe to record. If the session holds a secret, a statement without
// spaces is hidden entirely. Such a statement may be the rest of the secret, if a client has split a script at a semicolon inside the secret.
func (s *Session) RedactUnparsed(sql string, err error) (string, error) {
	shown := redact.Unparsed(sql)
	if len(strings.Fields(sql)) == 1 && s.holdsSecret() {
		shown = redact.Mark
	}
	var d *diag.Error
	if shown == sql || !errors.As(err, &d) || d.Span == (diag.Span{}) {
		return shown, err
	}
	return shown, diag.Errorf(d.Kind, "the statement cannot be parsed; the reason is not recorded, because it may quote a secret")
}

// holdsSecret reports whether a setting or variable of the session is a secret.
func (s *Session) holdsSecret() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, values := range []map[string]string{s.settings, s.vars} {
		for name, value := range values {
			if redact.Setting(name, value) != value {
				return true
			}
		}
	}
	return false
}
