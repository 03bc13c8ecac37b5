package logfields

import (
	"bytes"
	"io"
)

// pushbackReader reads text, of which the caller may hand back the last part. It repeats the first error of the text.
type pushbackReader struct {
	text    io.Reader
	pending bytes.Buffer // the bytes that were handed back
	err     error
}

func (r *pushbackReader) reset(text io.Reader) {
	r.text, r.err = text, nil
	r.pending.Reset()
}

// Read implements io.Reader.
func (r *pushbackReader) Read(p []byte) (n int, _ error) {
	if r.pending.Len() > 0 {
		return r.pending.Read(p)
	}
	if r.err == nil {
		n, r.err = r.text.Read(p)
	}
	return n, r.err
}
