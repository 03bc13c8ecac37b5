package coord

import (
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// SQL returns the statement without its secrets.
func (r *Running) SQL() string { return redact.SQL(cut(r.sql, redact.Longest)) }

// known returns the secrets that the statement has to do with: its own, those that its session has set, and those of the tables that it reads.
func (r *Running) known() redact.Known {
	r.conn.coord.mu.Lock()
	planned := r.planned
	r.conn.coord.mu.Unlock()
	return r.knownIn(planned)
}

// knownIn is known for a plan that need not run; it may be nil.
func (r *Running) knownIn(p *planner.Planned) redact.Known {
	k := r.conn.known(r.sql)
	if p != nil {
		for _, scan := range p.Scans() {
			k = k.WithProperties(scan.Table.Props).WithProperties(scan.Table.Format.Props)
		}
	}
	return k
}

// known returns the secrets of sql, and those that the session has set.
func (n *Conn) known(sql string) redact.Known {
	k := redact.KnownOf(sql)
	n.mu.Lock()
	defer n.mu.Unlock()
	return k.WithSettings(n.settings).WithSettings(n.vars)
}

// hideUnparsed returns what may be recorded of a text that does not parse, and of its error. A client that splits a script cuts a secret at a
// semicolon, so in a session with a secret a text without blanks may be the rest of one.
func (n *Conn) hideUnparsed(sql string, err error) (string, error) {
	shown := redact.Unparsed(sql)
	if len(strings.Fields(sql)) == 1 && n.holdsSecret() {
		shown = redact.Mark
	}
	var d *diag.Error
	if shown == sql || !errors.As(err, &d) || d.Span == (diag.Span{}) {
		return shown, err
	}
	return shown, diag.Errorf(d.Kind, "the statement does not parse; the reason is not recorded, since it may quote a secret")
}

// holdsSecret reports whether a setting or variable of the session is a secret.
func (n *Conn) holdsSecret() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, values := range []map[string]string{n.settings, n.vars} {
		for name, value := range values {
			if redact.Setting(name, value) != value {
				return true
			}
		}
	}
	return false
}

// hide returns err with a text that has no secrets. It stays the error that it was for errors.Is, errors.As and diag.KindOf.
func (r *Running) hide(err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return withoutSecrets(r.known(), err)
}

// withoutSecrets returns err with a text that tells nothing of k.
func withoutSecrets(k redact.Known, err error) error {
	var d *diag.Error
	if !errors.As(err, &d) {
		if text := k.Text(err.Error()); text != err.Error() {
			return &hiddenError{text, err}
		}
		return err
	}
	msg, hint := k.Text(d.Msg), k.Text(d.Hint)
	if msg == d.Msg && hint == d.Hint {
		return err
	}
	clean := *d
	clean.Msg, clean.Hint, clean.Err = msg, hint, err
	return &clean
}

// hiddenError is an error with another text.
type hiddenError struct {
	text string
	err  error
}

func (e *hiddenError) Error() string { return e.text }
func (e *hiddenError) Unwrap() error { return e.err }

// hideAll returns texts that tell of the statement without secrets.
func (r *Running) hideAll(texts ...string) []string {
	var k redact.Known
	out := make([]string, len(texts))
	for i, t := range texts {
		if t == "" {
			continue
		}
		if k == nil {
			k = r.known()
		}
		out[i] = k.Text(t)
	}
	return out
}

// warnLeftOut warns of a definition that has the mark of a secret for a value, as SHOW CREATE writes it.
func (s *statement) warnLeftOut(text string) {
	if strings.Contains(text, "'"+redact.Mark+"'") {
		s.warned = append(s.warned, redact.Mark+" stands for a secret that SHOW CREATE has left out: set the value itself")
	}
}
