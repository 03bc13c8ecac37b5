package hdfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"time"
	"unicode/utf8"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

// closeFor is how long Close waits for the data nodes to report the last block.
const closeFor = time.Minute

// Create returns a writer for a new file, which replaces any existing file; see connectors.Store. It creates the parent folders. Until Close, the data
// goes to a hidden file (.winnow-…) in the same folder. The writer is a connectors.Aborter.
func (s *Store) Create(ctx context.Context, location string) (io.WriteCloser, error) {
	return s.create(ctx, location, nil)
}

// create is Create for a file with the protection p, or with the default mode if p is nil.
func (s *Store) create(ctx context.Context, location string, p *protection.Protection) (io.WriteCloser, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	c, name, err := s.file(location)
	if err != nil {
		return nil, err
	}
	if !utf8.ValidString(name) {
		return nil, diag.Errorf(diag.BadValue, "%q is not valid UTF-8, which HDFS requires for file names", location)
	}
	info, err := c.stat(ctx, name)
	if err == nil && info.IsDir() {
		return nil, diag.Errorf(diag.Exists, "cannot write the file %q: it is a folder", location)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, c.explain(err, location)
	}
	if err := c.mkdir(ctx, path.Dir(name)); err != nil {
		return nil, c.explain(err, location)
	}
	w := &writer{ctx: ctx, machine: s.machine, c: c, location: location, to: name}
	made, err := get(ctx, c, meter.Write, func(u *session) (opened, error) {
		// Each attempt uses a new name, because an attempt without a response may have created its file.
		o := opened{tmp: path.Join(path.Dir(name), fmt.Sprintf(".winnow-%016x", s.machine.Rand())), session: u}
		var err error
		o.file, err = u.client.Create(o.tmp)
		if err == nil {
			u.retain()
		}
		return o, err
	})
	if err != nil {
		return nil, c.explain(err, location)
	}
	w.opened = made
	if p != nil {
		if err := w.c.protect(w.ctx, w.tmp, w.location, *p); err != nil {
			return nil, errors.Join(err, w.Abort())
		}
	}
	return w, nil
}

// opened holds the hidden temporary file that a writer writes to, and the session that holds the HDFS lease on it.
type opened struct {
	tmp     string
	file    *hdfs.FileWriter
	session *session
}

// writer writes a new file. It stores the context because Write and Close have no parameter for it.
type writer struct {
	opened
	ctx      context.Context
	machine  *sys.Machine
	c        *cluster
	location string
	to       string
	closed   bool
	err      error // of the first Close
}

func (u *session) retain() {
	u.c.mu.Lock()
	defer u.c.mu.Unlock()
	u.users++
}

// Write appends p.
func (w *writer) Write(p []byte) (int, error) {
	if w.closed {
		return 0, fs.ErrClosed
	}
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	if err := w.machine.Fault("hdfs.write"); err != nil {
		return 0, err
	}
	if len(p) == 0 {
		return 0, nil // the library would begin a block, which no data node ever reports
	}
	n, err := w.file.Write(p)
	meter.Of(w.ctx, meter.Write).Bytes(int64(n))
	return n, w.explain(err)
}

func (w *writer) explain(err error) error {
	if err != nil && !isResponse(err) {
		err = &lost{err: err}
	}
	return w.c.explain(err, w.location)
}

// Close renames the hidden file to its final name. After an error there is no new file.
func (w *writer) Close() error {
	if w.closed {
		return w.err
	}
	w.closed = true
	w.err = w.finish()
	w.session.release()
	if w.err != nil {
		w.clean()
	}
	return w.err
}

func (w *writer) finish() error {
	if err := w.ctx.Err(); err != nil {
		return err
	}
	if err := w.machine.Fault("hdfs.write"); err != nil {
		return err
	}
	if err := w.complete(w.ctx); err != nil {
		return w.explain(err)
	}
	info, err := w.c.stat(w.ctx, w.tmp)
	if err == nil {
		err = w.c.rename(w.ctx, w.tmp, w.to, info)
	}
	return w.c.explain(err, w.location)
}

// complete closes the hidden temporary file. The name node refuses to close a file until the data nodes have reported its last block, so complete
// retries with increasing delays, as the Java client does.
func (w *writer) complete(ctx context.Context) error {
	end := w.machine.Now().Add(closeFor)
	for pause := 10 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		err := w.file.Close()
		if !hdfs.IsErrReplicating(err) || w.machine.Now().After(end) {
			return err
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Abort deletes the unfinished file. After Close it does nothing.
func (w *writer) Abort() error {
	if w.closed {
		return nil
	}
	w.closed, w.err = true, fs.ErrClosed
	err := w.clean()
	w.session.release()
	return err
}

// clean deletes the hidden file, even if it is still open for writing. It also works after the writer's context has ended.
func (w *writer) clean() error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.ctx), closeFor)
	defer cancel()
	return w.c.explain(w.c.do(ctx, meter.Write, func(u *session) error {
		err := u.client.Remove(w.tmp)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	}), w.location)
}
