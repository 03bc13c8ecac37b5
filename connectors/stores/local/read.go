package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/meter"
)

// OpenRange returns a reader for n bytes of o, starting at offset off; see connectors.Store. If the file has only grown since it was listed, as an
// active log file does, it is read up to the listed length.
func (s *Store) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	if c := s.Pipes.copyOf(o.Path); c != nil {
		return c.openRange(ctx, off, n)
	}
	r, err := s.openRange(ctx, o, off, n)
	if err != nil {
		return nil, err
	}
	r.account.Request()
	return r, nil
}

func (s *Store) openRange(ctx context.Context, o connectors.Object, off, n int64) (*reader, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if off < 0 || n < 0 || off+n > o.Size {
		return nil, fmt.Errorf("open %s: range %d+%d is not within its %d bytes", o.Path, off, n, o.Size)
	}
	r := &reader{ctx: ctx, account: meter.Reads(ctx), store: s, kept: s.kept.use(o), o: o, off: off, end: off + n}
	var err error
	if r.kept != nil {
		r.f = r.kept.file
	} else if r.f, err = s.open(o); err != nil {
		return nil, err
	}
	if err = r.check(); err == nil {
		err = r.remember()
	}
	if err = r.resume(err); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

// open opens the file at o.Path, without checking that it is still the version that o describes.
func (s *Store) open(o connectors.Object) (*file, error) {
	if err := s.machine.Fault("local.read"); err != nil {
		return nil, err
	}
	return openPath(o.Path)
}

func openPath(listed string) (*file, error) {
	path, err := name(listed)
	if err != nil {
		return nil, err
	}
	f, err := openFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s: %w (%w)", listed, connectors.ErrChanged, fs.ErrNotExist)
	}
	return f, fault(err)
}

// reader reads one range of one version of a file. The context is stored because Read has no parameter for it.
type reader struct {
	ctx      context.Context
	account  meter.Account
	store    *Store
	f        *file
	o        connectors.Object
	off, end int64
	closed   bool
	kept     *kept         // owns f; nil: the reader does
	copied   io.ReadCloser // has the bytes from off on, if the file was truncated
	known    version       // the last version of the open file that matched the listed one
}

// Read fills p, and then checks that the bytes belong to the listed version.
func (r *reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	if r.off >= r.end {
		return 0, io.EOF
	}
	if err := r.store.machine.Fault("local.read"); err != nil {
		return 0, err
	}
	p = p[:min(int64(len(p)), r.end-r.off)]
	if r.copied == nil {
		n, err := r.readFile(p)
		if err = r.resume(err); r.copied == nil {
			return n, err
		}
	}
	return r.readCopied(p)
}

// readAt is io.ReaderAt for the open file, and does not check its version.
func (r *reader) readAt(p []byte, off int64) (int, error) {
	cached := readCached(r.f, p, off)
	rest, err := r.f.ReadAt(p[cached:], off+int64(cached))
	return cached + rest, err
}

func (r *reader) readFile(p []byte) (int, error) {
	n, err := r.readAt(p, r.off)
	if err != nil && err != io.EOF {
		return 0, fault(err)
	}
	if n < len(p) {
		return 0, r.shorter()
	}
	if err := r.check(); err != nil {
		return 0, err
	}
	r.off += int64(n)
	r.account.Bytes(int64(n))
	return n, nil
}

func (r *reader) shorter() error {
	return fmt.Errorf("%s: %w: it has become shorter", r.o.Path, connectors.ErrChanged)
}

// Close closes the file.
func (r *reader) Close() error {
	if r.closed {
		return fs.ErrClosed
	}
	r.closed = true
	if r.kept == nil {
		return r.f.Close()
	}
	defer r.store.kept.release(r.kept)
	if r.copied == nil {
		return nil
	}
	return r.copied.Close()
}

// check compares the open file with the version that was listed.
func (r *reader) check() error {
	v, err := r.f.version()
	switch {
	case err != nil:
		return fault(err)
	case v == r.known:
		return nil
	}
	same := r.o.ETag == "" || v.sameContent(r.o.ETag)
	if !same {
		if same, err = r.onlyGrown(v); err != nil {
			return err
		}
	}
	if !same || !v.regular {
		return fmt.Errorf("%s: %w", r.o.Path, connectors.ErrChanged)
	}
	r.known = v
	return nil
}
