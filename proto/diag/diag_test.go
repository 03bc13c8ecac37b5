package diag

import (
	"errors"
	"io"
	"net/url"
	"testing"
)

func TestFailureIsNotEOF(t *testing.T) {
	err := Errorf(Auth, "cannot get a token: %w", errors.Join(&url.Error{Op: "Post", Err: io.EOF}, io.ErrClosedPipe))
	if errors.Is(err, io.EOF) {
		t.Error("the error looks like the end of the rows")
	}
	if !errors.Is(err, io.ErrClosedPipe) || !errors.As(err, new(*url.Error)) {
		t.Error("the other causes are lost")
	}
}
