package slots

import "io"

// Open is meant for file stores, which may be slow or hang and should not tie up a slot. It calls the given function inside Without, and returns a
// reader whose methods also run inside Without.
func (s *Slot) Open(open func() (io.ReadCloser, error)) (r io.ReadCloser, err error) {
	if s.Without(func() { r, err = open() }); err != nil || s == nil {
		return r, err
	}
	return reader{r, s}, nil
}

type reader struct {
	src  io.ReadCloser
	slot *Slot
}

// Read implements io.Reader.
func (r reader) Read(p []byte) (n int, err error) {
	r.slot.Without(func() { n, err = r.src.Read(p) })
	return n, err
}

// Close implements io.Closer.
func (r reader) Close() (err error) {
	r.slot.Without(func() { err = r.src.Close() })
	return err
}
