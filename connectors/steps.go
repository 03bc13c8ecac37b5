package connectors

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/winnowdb/winnow/proto/meter"
)

// ReadInSteps reads an object with range requests that double in size, so that little is fetched if the caller stops
// early. first is the size of the first request. The meter counts the requests as a sample.
func ReadInSteps(ctx context.Context, store Store, o Object, first int64) io.ReadCloser {
	ctx = meter.For(ctx, meter.Sample)
	return &stepReader{ctx: ctx, store: store, object: o, step: first}
}

// stepReader stores the context because Read has no parameter for it.
type stepReader struct {
	ctx    context.Context
	store  Store
	object Object
	step   int64 // size of the next request
	off    int64 // its offset
	open   io.ReadCloser
}

// Read implements io.Reader.
func (r *stepReader) Read(p []byte) (n int, err error) {
	if r.open == nil {
		size := min(r.step, r.object.Size-r.off)
		if size == 0 {
			return 0, io.EOF
		}
		if r.open, err = r.store.OpenRange(r.ctx, r.object, r.off, size); err != nil {
			r.open = nil
			return 0, fmt.Errorf("open %s: %w", r.object.Path, err)
		}
		r.off, r.step = r.off+size, 2*r.step
	}
	if n, err = r.open.Read(p); errors.Is(err, io.EOF) {
		err = r.Close()
	}
	return n, err
}

// Close closes the current range request, if any.
func (r *stepReader) Close() error {
	open := r.open
	if r.open = nil; open == nil {
		return nil
	}
	return open.Close()
}
