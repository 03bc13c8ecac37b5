package connectors

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/winnowdb/winnow/proto/diag"
)

// ErrOvertaken means that an object was not replaced, because somebody else had written it since it was read.
var ErrOvertaken = errors.New("changed by another program in the meantime")

// Swapper is a Store without locks that can replace an object on the condition that it is unchanged.
type Swapper interface {
	// Swap is Create for an object that replaces the version old, or that must be new if old is nil. If that does not hold when the writer is
	// closed, the error is ErrOvertaken and nothing is written.
	Swap(ctx context.Context, path string, old *Object) (io.WriteCloser, error)
}

// Overtaken returns a user-facing error for path that wraps ErrOvertaken.
func Overtaken(path string) error {
	return diag.Errorf(diag.Conflict, "%s was %w", path, ErrOvertaken).WithHint("run the statement again")
}

// Swap is like Swapper.Swap, but works with any store. It checks the object's version just before replacing the object. No stronger guarantee is
// possible if the store is not a Swapper or if its server ignores preconditions. The writer implements Aborter.
func Swap(ctx context.Context, s Store, path string, old *Object) (io.WriteCloser, error) {
	var w io.WriteCloser
	var err error
	if swapper, ok := s.(Swapper); ok {
		w, err = swapper.Swap(ctx, path, old)
	} else {
		w, err = s.Create(ctx, path)
	}
	if err != nil {
		return nil, err
	}
	return &swap{w, func() error {
		now, err := Find(ctx, s, path)
		if err == nil && ((now == nil) != (old == nil) || now != nil && (!SameETag(now.ETag, old.ETag) || now.Size != old.Size)) {
			err = Overtaken(path)
		}
		return err
	}}, nil
}

// swap is a writer whose Close first calls check, and aborts the write if check fails.
type swap struct {
	io.WriteCloser
	check func() error
}

// Close implements io.Closer.
func (w *swap) Close() error {
	if err := w.check(); err != nil {
		w.Abort() // the error of the check is returned
		return err
	}
	return w.WriteCloser.Close()
}

// Abort implements Aborter.
func (w *swap) Abort() error {
	if a, ok := w.WriteCloser.(Aborter); ok {
		return a.Abort()
	}
	return nil
}

// BareETag returns an ETag without the quotes and the mark of weakness, which servers add in some responses only.
func BareETag(etag string) string { return strings.Trim(strings.TrimPrefix(etag, `W/"`), `"`) }

// SameETag reports whether two ETags name the same version.
func SameETag(a, b string) bool { return BareETag(a) == BareETag(b) }
