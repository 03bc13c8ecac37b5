package scan

import (
	"io"

	"github.com/winnowdb/winnow/exec/slots"
)

// The number and size of the buffers of a readAhead.
const (
	aheadBuffers = 4
	aheadSize    = 256 << 10
)

// readAhead reads from a source in a background goroutine, a few buffers ahead of Read, as long as a CPU core is idle. This lets a file be decompressed
// while its earlier text is being parsed. When no core is idle, Read reads from the source directly. The close method stops the goroutine.
type readAhead struct {
	src  io.Reader
	raw  *rangeReader // below src
	pool *slots.Pool
	slot *slots.Slot

	full chan aheadBuffer // closed when the goroutine ends; nil: there is none
	free chan []byte
	quit chan struct{}
	cur  aheadBuffer
	rest []byte // the unread part of cur
}

// aheadBuffer is a buffer filled by a readAhead, together with the error or panic that stopped the filling early, if any.
type aheadBuffer struct {
	data   []byte
	err    error
	caught any // the panic of the source
}

func newReadAhead(src io.Reader, raw *rangeReader) *readAhead {
	r := &readAhead{src: src, raw: raw, pool: raw.env.Slots, slot: raw.slot, free: make(chan []byte, aheadBuffers), quit: make(chan struct{})}
	for range aheadBuffers {
		r.free <- nil
	}
	return r
}

// run fills buffers until the source ends, close is called, or a task needs the CPU core. The caller must have borrowed a core from the pool; run
// returns it when it ends.
func (r *readAhead) run(full chan<- aheadBuffer) {
	defer close(full)
	defer r.pool.Return()
	for !r.pool.Crowded() {
		select {
		case <-r.quit:
			return
		case b := <-r.free:
			if b == nil {
				b = make([]byte, aheadSize)
			}
			filled := fillBuffer(r.src, b)
			full <- filled // never blocks: there is room for all buffers
			if filled.err != nil || filled.caught != nil {
				return
			}
		}
	}
}

// fillBuffer reads until b is full or src ends.
func fillBuffer(src io.Reader, b []byte) (out aheadBuffer) {
	n := 0
	defer func() {
		out.data = b[:n]
		out.caught = recover() // Read panics with it in the goroutine of the task
	}()
	for n < len(b) && out.err == nil {
		var m int
		m, out.err = src.Read(b[n:])
		n += m
	}
	return out
}

// Read implements io.Reader.
func (r *readAhead) Read(p []byte) (int, error) {
	for len(r.rest) == 0 {
		if r.cur.caught != nil {
			panic(r.cur.caught)
		}
		if r.cur.err != nil {
			return 0, r.cur.err
		}
		if r.cur.data != nil {
			r.free <- r.cur.data[:aheadSize]
			r.cur.data = nil
		}
		if r.full == nil {
			if !r.pool.Borrow() {
				return r.src.Read(p)
			}
			r.full, r.raw.slot = make(chan aheadBuffer, aheadBuffers), nil // the task waits here, not in raw
			go r.run(r.full)
		}
		var running bool
		if r.slot.Without(func() { r.cur, running = <-r.full }); !running {
			r.full, r.raw.slot = nil, r.slot
		}
		r.rest = r.cur.data
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// close stops the read-ahead and waits until the source is no longer being read.
func (r *readAhead) close() {
	if close(r.quit); r.full == nil {
		return
	}
	r.slot.Without(func() {
		for range r.full {
		}
	})
	r.raw.slot = r.slot
}
