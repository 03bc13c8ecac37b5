package diag

import (
	"errors"

	"github.com/winnowdb/winnow/proto/diag/redact"
)

// WithoutSecrets returns err with the secrets in k removed from its message. errors.Is, errors.As and KindOf treat the result like err.
func WithoutSecrets(k redact.Known, err error) error {
	var d *Error
	if !errors.As(err, &d) {
		if text := k.Text(err.Error()); text != err.Error() {
			return &redactedError{text, err}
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

// redactedError is an error with a redacted message.
type redactedError struct {
	text string
	err  error
}

func (e *redactedError) Error() string { return e.text }

func (e *redactedError) Unwrap() error { return e.err }
