package columnar

import "io"

// Pieces reads a section of a file with a series of fixed-size range requests, so that no request stays open for long.
type Pieces struct {
	src       Source
	off, left int64
	piece     int64
	cur       io.ReadCloser
	have      int64 // left in cur
	failed    error
}

// NewPieces returns a reader of n bytes from offset off.
func NewPieces(src Source, off, n, piece int64) Pieces {
	const leastPiece = 64 << 10
	return Pieces{src: src, off: off, left: n, piece: max(piece, leastPiece)}
}

// Failed returns the error of the Source, if it had one. Other errors mean that the section is too short.
func (p *Pieces) Failed() error { return p.failed }

func (p *Pieces) fail(err error) error {
	p.failed = err
	return p.failed
}

// Read implements io.Reader.
func (p *Pieces) Read(b []byte) (int, error) {
	if p.cur == nil {
		if p.left == 0 {
			return 0, io.EOF
		}
		p.have = min(p.piece, p.left)
		cur, err := p.src.OpenRange(p.off, p.have)
		if err != nil {
			return 0, p.fail(err)
		}
		p.cur = cur
		p.off += p.have
		p.left -= p.have
	}
	n, err := p.cur.Read(b[:min(int64(len(b)), p.have)])
	p.have -= int64(n)
	switch {
	case err != nil && err != io.EOF:
		return n, p.fail(err)
	case err == io.EOF && p.have > 0:
		return n, p.fail(io.ErrUnexpectedEOF)
	case p.have == 0:
		if err = p.Close(); err != nil {
			return n, p.fail(err)
		}
	}
	return n, nil
}

// Close closes the current range request, if any.
func (p *Pieces) Close() error {
	if p.cur == nil {
		return nil
	}
	err := p.cur.Close()
	p.cur = nil
	return err
}

// Skip skips n bytes. Skipped bytes beyond the current range request are not fetched.
func (p *Pieces) Skip(n int64) error {
	if p.cur != nil && n < p.have {
		_, err := io.CopyN(io.Discard, p, n)
		return err
	}
	if n -= p.have; n > p.left {
		return io.ErrUnexpectedEOF
	}
	p.off, p.left, p.have = p.off+n, p.left-n, 0
	if err := p.Close(); err != nil {
		return p.fail(err)
	}
	return nil
}
