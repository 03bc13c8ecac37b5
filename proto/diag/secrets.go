package diag

import (
	"errors"

	"github.com/winnowdb/winnow/proto/diag/redact"
)

// WithoutSecrets returns err with a message that has none of the secrets in k. It stays the same error for errors.Is, errors.As and KindOf.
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
