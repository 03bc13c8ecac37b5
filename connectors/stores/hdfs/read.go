package hdfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

const (
	// readBuffer is the number of bytes that a reader requests at a time. It has two such buffers.
	readBuffer = 512 << 10
	// maxIdleFaults is how many times in a row a reader reopens a file without getting a byte.
	maxIdleFaults = 5
)

// Expect reads ranges ahead; see connectors.Expecter.
func (s *Store) Expect(ctx context.Context, ranges []connectors.Range, few bool) {
	for len(ranges) > 0 {
		c, _, err := s.file(ranges[0].Path)
		n := 1
		for n < len(ranges) && err == nil {
			if other, _, _ := s.file(ranges[n].Path); other != c {
				break
			}
			n++
		}
		if err == nil { // otherwise OpenRange reports the error
			s.queue.Expect(ctx, c.limit, ranges[:n], few)
		}
		ranges = ranges[n:]
	}
}

// Fetch implements connectors.Expecter.
func (s *Store) Fetch(ctx context.Context, r connectors.Range) connectors.Part {
	c, _, err := s.file(r.Path)
	if err != nil {
		return nil // OpenRange reports the error
	}
	return s.queue.Fetch(ctx, c.limit, r)
}

// CachesRanges implements connectors.Expecter.
func (s *Store) CachesRanges() bool { return false }

// OpenRange returns a reader of n bytes of o from off; see connectors.Store. If a file has only been appended to since the listing, it is read up to the
// listed length. Ranges that were announced by Expect have been read ahead, and long ranges are read with several concurrent requests (see package
// prefetch).
func (s *Store) OpenRange(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if off < 0 || n < 0 || off+n > o.Size {
		return nil, fmt.Errorf("open %s: range %d+%d is not within its %d bytes", o.Path, off, n, o.Size)
	}
	c, _, err := s.file(o.Path)
	if err != nil {
		return nil, err
	}
	if r, ok := s.queue.Open(ctx, c.limit, o, off, n); ok {
		return r, nil
	}
	return s.open(ctx, o, off, n)
}

// open is OpenRange without reading ahead.
func (s *Store) open(ctx context.Context, o connectors.Object, off, n int64) (io.ReadCloser, error) {
	c, name, err := s.file(o.Path)
	if err != nil {
		return nil, err
	}
	r := &reader{ctx: ctx, s: s, stop: make(chan struct{}), full: make(chan chunk, 1), free: make(chan []byte, 2)}
	f := &fetch{ctx: ctx, s: s, c: c, name: name, o: o, pos: off, end: off + n}
	if n > 0 {
		if err := f.check(); err != nil {
			return nil, err
		}
	}
	r.free <- nil
	r.free <- nil
	// The goroutine ends when the range is read or has failed, or when stop is closed. If a data node does not respond, the reader does not wait for the
	// goroutine, which ends when the connection times out.
	go r.run(f)
	return r, nil
}

// reader reads a range of an HDFS file through a goroutine that reads ahead. This lets Read return as soon as its context is cancelled, although the
// client library's reads cannot be cancelled.
type reader struct {
	ctx  context.Context // stored because Read has no parameter for it
	s    *Store
	stop chan struct{}
	once sync.Once
	full chan chunk
	free chan []byte
	now  chunk // the chunk that Read is returning
	used int
}

// chunk is a piece of the data that is being read ahead, or the error that ended the read. At the end of the range the error is io.EOF.
type chunk struct {
	buf []byte
	err error
}

// run fetches the range chunk by chunk.
func (r *reader) run(f *fetch) {
	defer f.drop()
	for {
		var c chunk
		select {
		case c.buf = <-r.free:
		case <-r.stop:
			return
		}
		if c.buf == nil {
			c.buf = make([]byte, min(readBuffer, max(1, f.end-f.pos)))
		}
		var n int
		n, c.err = f.read(c.buf[:cap(c.buf)])
		c.buf = c.buf[:n]
		select {
		case r.full <- c:
		case <-r.stop:
			return
		}
		if c.err != nil {
			return
		}
	}
}

// Read returns bytes that have been read ahead, or waits for them.
func (r *reader) Read(p []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	for r.used == len(r.now.buf) {
		if r.now.err != nil {
			return 0, r.now.err
		}
		if r.now.buf != nil {
			r.free <- r.now.buf // never waits: there are two buffers
		}
		select {
		case r.now = <-r.full:
			r.used = 0
		case <-r.stop:
			return 0, fs.ErrClosed
		case <-r.ctx.Done():
			r.now, r.used = chunk{}, 0
			return 0, r.ctx.Err()
		}
	}
	n := copy(p, r.now.buf[r.used:])
	r.used += n
	return n, nil
}

// Close stops the goroutine that reads ahead.
func (r *reader) Close() error {
	r.once.Do(func() { close(r.stop) })
	return nil
}

// fetch reads one range of one version of a file, and reopens the file if the read breaks.
type fetch struct {
	ctx      context.Context
	s        *Store
	c        *cluster
	name     string
	o        connectors.Object
	pos, end int64

	file    *hdfs.FileReader // nil: not open
	session *session
	pinned  bool // the blocks of the open file are known to be those of the version
}

// check returns an error if the file no longer matches the version that was listed.
func (f *fetch) check() error {
	info, err := f.c.stat(f.ctx, f.name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s: %w (%w)", f.o.Path, connectors.ErrChanged, fs.ErrNotExist)
	}
	if err != nil {
		return f.c.explain(err, f.o.Path)
	}
	if err := readable(info, f.o.Path); err != nil {
		return err
	}
	same := info.Size() >= f.o.Size
	if strings.HasPrefix(f.o.ETag, openMark) {
		isStillOpen := info.ModTime().Equal(f.o.ModTime)
		same = sameFile(f.o.ETag, info) && (same || isStillOpen)
	} else if f.o.ETag != "" {
		same = etag(info) == f.o.ETag || info.Size() > f.o.Size && sameFile(f.o.ETag, info)
	}
	if !same {
		return fmt.Errorf("%s: %w", f.o.Path, connectors.ErrChanged)
	}
	return nil
}

// policies maps the IDs of erasure coding policies, as name nodes send them, to their names.
var policies = map[uint32]string{1: "RS-6-3-1024k", 2: "RS-3-2-1024k", 3: "RS-LEGACY-6-3-1024k", 4: "XOR-2-1-1024k", 5: "RS-10-4-1024k"}

// readable returns an error for encrypted and erasure-coded files, whose blocks do not hold the file's plain bytes.
func readable(info os.FileInfo, location string) error {
	st, ok := info.Sys().(*hdfs.FileStatus)
	if !ok {
		return nil
	}
	const gateway = "read it through HttpFS or a mount, or copy it"
	if e := st.GetFileEncryptionInfo(); e != nil {
		return diag.Errorf(diag.Unsupported, "%s is in an HDFS encryption zone (key %q), whose files winnow cannot decrypt", location, e.GetKeyName()).
			WithHint("%s to a folder outside of the zone", gateway)
	}
	if p := st.GetEcPolicy(); p != nil && p.GetId() > 0 {
		name := p.GetName()
		if name == "" {
			name = policies[p.GetId()]
		}
		return diag.Errorf(diag.Unsupported, "%s is erasure-coded (%s), which winnow cannot read", location, name).
			WithHint("%s to a folder with replication", gateway)
	}
	return nil
}

// read fills b, stopping at the end of the range. It may return io.EOF together with the last bytes, or on the next call.
func (f *fetch) read(b []byte) (int, error) {
	b = b[:min(int64(len(b)), f.end-f.pos)]
	n, faults := 0, 0
	for n < len(b) {
		if err := f.ctx.Err(); err != nil {
			return n, err
		}
		k, err := f.some(b[n:])
		n += k
		f.pos += int64(k)
		if k > 0 {
			faults = 0
		}
		if err == nil {
			continue
		}
		f.drop()
		// Either a block is gone, or a connection has broken. The name node knows which.
		if changed := f.check(); changed != nil {
			return n, changed
		}
		if faults++; faults > maxIdleFaults {
			return n, f.c.explain(&lost{err: err}, f.o.Path)
		}
	}
	if f.pos == f.end {
		return n, io.EOF
	}
	return n, nil
}

// some reads at least one byte into b, or returns an error.
func (f *fetch) some(b []byte) (int, error) {
	if err := f.s.machine.Fault("hdfs.read"); err != nil {
		return 0, err
	}
	if f.file == nil {
		if err := f.open(); err != nil {
			return 0, err
		}
	}
	n, err := f.file.Read(b)
	meter.Reads(f.ctx).Bytes(int64(n))
	if n == 0 && err == nil || err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	if n > 0 && !f.pinned {
		// The library looks up the blocks by name at the first read. If the version is the same before and after that read, the blocks belong to this
		// version.
		if changed := f.check(); changed != nil {
			return 0, changed
		}
		f.pinned = true
	}
	if n > 0 {
		return n, nil
	}
	return 0, err
}

func (f *fetch) open() error {
	u, err := f.c.acquire()
	if err != nil {
		return err
	}
	meter.Reads(f.ctx).Request()
	file, err := u.client.Open(f.name)
	if err == nil {
		f.file, f.session, f.pinned = file, u, false
		if err = locateBlocks(file); err == nil {
			_, err = file.Seek(f.pos, io.SeekStart)
		}
	} else {
		if !isResponse(err) {
			u.discard()
		}
		u.release()
	}
	return err
}

// drop closes the open file.
func (f *fetch) drop() {
	if f.file != nil {
		f.file.Close()
		f.session.release()
		f.file, f.session = nil, nil
	}
}
