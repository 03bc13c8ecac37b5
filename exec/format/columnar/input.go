package columnar

import (
	"context"
	"io"
	"slices"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/slots"
)

// Input is the Source of a scan. It counts the bytes that the store delivers, and gives up the task's slot while it
// waits. From a remote store it can request the tail of the file and Plans before they are read. These only save time:
// bytes that they lack, or for which there was no memory, are read directly.
//
// It is not safe for concurrent use.
type Input struct {
	object
	remote connectors.Expecter // nil for a local store
	slot   *slots.Slot
	stop   context.CancelFunc

	tail            span
	plans           []*Plan
	read, delivered int64
}

// NewInput returns the Input of o. The caller closes it. slot may be nil.
func NewInput(ctx context.Context, store connectors.Store, o connectors.Object, slot *slots.Slot) *Input {
	ctx, stop := context.WithCancel(ctx)
	in := &Input{object: object{ctx, store, o}, slot: slot, stop: stop, tail: span{Section: Section{o.Size, o.Size}}}
	in.remote, _ = store.(connectors.Expecter)
	return in
}

// IsRemote reports whether requests take so long that they should be planned.
func (in *Input) IsRemote() bool { return in.remote != nil }

// NeedsPlans reports whether the file is remote and longer than the requested tail.
func (in *Input) NeedsPlans() bool { return in.IsRemote() && in.tail.From > 0 }

// BytesRead returns the number of bytes that the readers of in have returned.
func (in *Input) BytesRead() int64 { return in.read }

// Delivered returns the number of bytes that came from the store, read or not. It is complete after Close.
func (in *Input) Delivered() int64 { return in.delivered }

// RequestTail requests what is missing of the last n bytes of a remote file. They stay until Close.
func (in *Input) RequestTail(n int64) {
	if from := max(0, in.version.Size-min(n, LargestRequest)); in.IsRemote() && from < in.tail.From {
		in.request(in.extendTail(from))
	}
}

// Adopt makes an earlier request the tail. It must have all bytes that will be read.
func (in *Input) Adopt(whole connectors.Part) {
	p := in.extendTail(0)
	p.part, p.requested = whole, true
}

func (in *Input) extendTail(from int64) *piece {
	p := &piece{Section: Section{from, in.tail.From}}
	in.tail.From, in.tail.pieces = from, slices.Insert(in.tail.pieces, 0, p)
	return p
}

// Close ends all requests.
func (in *Input) Close() {
	for len(in.plans) > 0 {
		in.plans[len(in.plans)-1].Close()
	}
	in.release(in.tail.pieces...)
	in.stop()
}

// piece is the bytes of one request.
type piece struct {
	Section
	requested bool
	part      connectors.Part // nil before the request and after the release
}

func (in *Input) request(p *piece) {
	if !p.requested {
		p.requested = true
		p.part = in.remote.Fetch(in.ctx, connectors.Range{Object: in.version, Off: p.From, Len: p.Size()})
	}
}

// start sends the request for p now, and reports whether it has memory.
func (in *Input) start(p *piece) bool {
	in.request(p)
	return p.part != nil && p.part.Start()
}

func (in *Input) release(pieces ...*piece) {
	for _, p := range slices.Backward(pieces) { // the memory of an earlier one would start a later one
		if p.part != nil {
			in.delivered += p.part.Release()
		}
		p.part, p.requested = nil, true
	}
}

// pieceAt returns the piece with the first bytes of s.
func (in *Input) pieceAt(s Section) *piece {
	if s.From >= in.tail.From {
		return in.tail.pieces[in.tail.index(s.From)]
	}
	s.To = min(s.To, in.tail.From)
	for _, plan := range in.plans {
		if found := plan.find(s); found != nil {
			return plan.reach(found, s.From)
		}
	}
	return &piece{Section: s, requested: true}
}

// OpenRange implements Source.
func (in *Input) OpenRange(off, n int64) (io.ReadCloser, error) {
	if isInside := off >= 0 && n > 0 && off <= in.version.Size-n; !isInside {
		return in.object.OpenRange(off, n)
	}
	return &inputReader{in: in, left: Section{off, off + n}}, nil
}

// inputReader reads a section piece by piece.
type inputReader struct {
	in     *Input
	left   Section
	piece  *piece        // nil between pieces
	direct io.ReadCloser // of the rest of a piece without a part
}

// Read implements io.Reader.
func (r *inputReader) Read(b []byte) (n int, err error) {
	if r.left.Size() == 0 {
		return 0, io.EOF
	}
	if r.piece == nil {
		r.piece = r.in.pieceAt(r.left)
		if !r.in.start(r.piece) {
			r.in.release(r.piece)
		}
	}
	size := min(r.left.To, r.piece.To) - r.left.From
	r.in.slot.Without(func() { n, err = r.readPiece(b[:min(int64(len(b)), size)], size) })
	r.left.From += int64(n)
	r.in.read += int64(n)
	if int64(n) == size && (err == nil || err == io.EOF) {
		err = r.Close()
	}
	return n, err
}

// readPiece reads some of the size bytes that are still wanted of the piece.
func (r *inputReader) readPiece(b []byte, size int64) (int, error) {
	if part := r.piece.part; part != nil {
		arrived, err := part.Bytes(r.in.ctx, r.left.From)
		return copy(b, arrived), err
	}
	if r.direct == nil {
		direct, err := r.in.object.OpenRange(r.left.From, size)
		if err != nil {
			return 0, err
		}
		r.direct = direct
	}
	n, err := r.direct.Read(b)
	r.in.delivered += int64(n)
	return n, err
}

// Close implements io.Closer.
func (r *inputReader) Close() (err error) {
	if r.direct != nil {
		r.in.slot.Without(func() { err = r.direct.Close() })
	}
	r.piece, r.direct = nil, nil
	return err
}
