package prefetch

import (
	"context"
	"io"

	"github.com/winnowdb/winnow/connectors"
)

// partsAhead is how many parts of a long range are requested concurrently.
const partsAhead = 4

// reader reads a byte range of an object as a sequence of parts, each fetched by its own request. It stores the context because Read has no parameter
// for it.
type reader struct {
	q      *Queue
	ctx    context.Context
	cancel context.CancelFunc
	o      connectors.Object
	of     *readPlan

	pos, end int64 // pos is the offset of the next part to request
	left     int64 // bytes still to return
	parts    []*part
	used     int           // consumed bytes of the first part
	direct   io.ReadCloser // of the first part, if that has no buffer
}

// Open returns a reader for n bytes of o, starting at offset off. It returns false and opens nothing if the range is
// short, was not announced with Expect, and is not for a Kept.
func (q *Queue) Open(ctx context.Context, limit *Limit, o connectors.Object, off, n int64) (io.ReadCloser, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := q.find(o, off, n)
	if i < 0 && n <= 2*PartSize && keptFor(ctx, o.Path) == nil {
		return nil, false
	}
	r := &reader{q: q, o: o, pos: off, end: off + n, left: n}
	r.ctx, r.cancel = context.WithCancel(ctx)
	if i < 0 {
		r.of = &readPlan{limit: limit}
	} else {
		p := q.known[o.Path][i]
		q.forget(p)
		q.opened(p)
		r.of, r.parts = p.of, append(r.parts, p)
		r.used, r.pos = int(off-p.off), p.off+p.n
	}
	r.request()
	q.pump()
	return r, true
}

// opened records that a reader has reached part p. This means that the task that announced p is running and no longer needs the parts before p.
func (q *Queue) opened(p *part) {
	s := p.of
	if !s.opened {
		s.opened = true
		q.active = append(q.active, s)
	}
	p.opened = true
	if p.index > s.reached {
		q.drop(s.parts[s.reached:p.index])
		s.reached = p.index
	}
	if !p.begun && q.admit(p, true) {
		q.begin(p)
	}
}

// request starts requests for the next parts of the range. It always requests one part if the reader has none, and requests more while the memory budget
// allows. The caller must hold r.q.mu.
func (r *reader) request() {
	ahead := partsAhead
	if r.of.maxUnread > 0 {
		ahead = min(ahead, r.of.maxUnread-1)
	}
	for r.pos < r.end && len(r.parts) < ahead {
		n := min(PartSize, r.end-r.pos)
		must := len(r.parts) == 0
		if !must && r.q.held+n > memory {
			return
		}
		p := newPart(r.ctx, r.of, r.o, r.pos, n)
		if r.q.admit(p, must) {
			r.q.begin(p)
		} else if !must {
			p.cancel()
			return
		}
		r.parts = append(r.parts, p)
		r.pos += n
	}
}

// Read copies bytes from the current part into b. It blocks until some have arrived.
func (r *reader) Read(b []byte) (int, error) {
	if err := r.ctx.Err(); err != nil {
		return 0, err
	}
	if r.left == 0 {
		return 0, io.EOF
	}
	if len(b) == 0 {
		return 0, nil
	}
	p := r.parts[0]
	if p.buf == nil {
		return r.readDirect(p, b)
	}
	ready, err := p.await(r.ctx, r.used)
	if err != nil {
		return 0, err
	}
	n := copy(b, ready)
	r.consume(n)
	return n, nil
}

// await is like ready, but waits until there are such bytes.
func (p *part) await(ctx context.Context, used int) ([]byte, error) {
	ready, err := p.ready(used)
	if len(ready) == 0 && err == nil {
		p.of.limit.Want(1)
		defer p.of.limit.Want(-1)
	}
	for len(ready) == 0 {
		if err != nil {
			return nil, err
		}
		select {
		case <-p.more:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		ready, err = p.ready(used)
	}
	return ready, nil
}

// readDirect is Read for a part without a buffer. It requests the whole part, because the disk cache knows it by that.
func (r *reader) readDirect(p *part, b []byte) (int, error) {
	if r.direct == nil {
		src, err := r.q.open(r.ctx, p.object, p.off, p.n)
		if err != nil {
			return 0, err
		}
		if _, err := io.CopyN(io.Discard, src, int64(r.used)); err != nil {
			src.Close()
			return 0, unexpected(err)
		}
		r.direct = src
	}
	n, err := io.ReadAtLeast(r.direct, b, 1)
	r.consume(n)
	return n, unexpected(err)
}

func unexpected(err error) error {
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}

func (r *reader) closeDirect() {
	if r.direct != nil {
		r.direct.Close() // nothing was written
		r.direct = nil
	}
}

// consume moves on by n bytes of the first part.
func (r *reader) consume(n int) {
	r.used += n
	r.left -= int64(n)
	if r.used == int(r.parts[0].n) {
		r.closeDirect()
		r.next()
	}
}

// ready returns the bytes of p that have arrived but have not been consumed. The parameter used is the number of bytes already consumed. If no more
// bytes will arrive, the error gives the reason.
func (p *part) ready(used int) ([]byte, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.buf[min(used, p.filled):p.filled], p.err
}

// next drops the first part, which has been consumed.
func (r *reader) next() {
	r.q.mu.Lock()
	defer r.q.mu.Unlock()
	r.q.release(r.parts[0])
	r.parts, r.used = r.parts[1:], 0
	r.request()
	r.q.pump()
}

// Close drops the parts that were not read.
func (r *reader) Close() error {
	r.cancel()
	r.closeDirect()
	r.q.mu.Lock()
	defer r.q.mu.Unlock()
	for _, p := range r.parts {
		r.q.release(p)
	}
	r.parts, r.left = nil, 0
	r.q.pump()
	return nil
}
