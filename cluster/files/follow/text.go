package follow

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sort"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/warning"
)

// form describes how records are found in the text of a file.
type form struct {
	cut        serde.Cut
	framing    textfile.Framing
	envelope   *envelope.Format // nil: there is none
	directives bool             // see serde.Table.HasDirectives
	plain      bool             // the text is the bytes of the file from begin on, so it can be read at any offset
	begin      int64            // bytes of NULs before the text, which a writer leaves that does not notice a truncation
}

// text reads the text of one version of a file.
type text struct {
	form
	*file
	ctx    context.Context
	warn   warning.Func
	format *serde.Table    // nil for a columnar format
	held   connectors.Held // nil: the store reads the listed version
	head   []byte          // the first headBytes of the text, once inspect has run
	open   []func()        // close the readers in use
}

// raw returns a reader for up to n undecoded bytes of the file, starting at off. The bytes are read lazily.
func (t *text) raw(off, n int64) (io.Reader, error) {
	if n = min(n, t.Size-off); n <= 0 {
		return bytes.NewReader(nil), nil
	}
	if t.held != nil {
		return io.NewSectionReader(t.held, off, n), nil
	}
	r, err := t.store.OpenRange(meter.For(t.ctx, meter.Scan), t.Object, off, n)
	if err == nil {
		t.open = append(t.open, func() { r.Close() }) // nothing was written
	}
	return r, err
}

// start is like raw for the whole file. It requests more than the likely number of bytes only when they are read.
func (t *text) start(likely int64) (io.Reader, error) {
	first, err := t.raw(t.begin, likely)
	rest := sync.OnceValues(func() (io.Reader, error) { return t.raw(t.begin+likely, t.Size) })
	return io.MultiReader(first, lazyReader(rest)), err
}

type lazyReader func() (io.Reader, error)

func (open lazyReader) Read(p []byte) (int, error) {
	r, err := open()
	if err != nil {
		return 0, err
	}
	return r.Read(p)
}

// close closes the readers that t has returned.
func (t *text) close() {
	for _, f := range t.open {
		f()
	}
	t.open = nil
}

// decoded returns a reader for the decoded text of the file from its start. It also sets t.form. See start for likely.
func (t *text) decoded(likely int64) (io.Reader, error) {
	t.close()
	raw, err := t.start(likely)
	if err != nil {
		return nil, err
	}
	in, cut, err := t.format.OpenText(t.Path, raw, t.warnIfUnread)
	if err != nil {
		return nil, err
	}
	t.open = append(t.open, in.Close)
	t.cut, t.framing, t.directives, t.plain = cut, t.format.Framing, t.format.HasDirectives(), in.Verbatim
	t.envelope = t.format.Envelope
	return in, nil
}

// warnIfUnread passes on the warning of trailing bytes, which the scan of an excerpt cannot give.
func (t *text) warnIfUnread(w warning.Warning) {
	if w.Code == warning.TrailingBytes {
		t.warn(w)
	}
}

// inspect reads the start of the file to set t.form and t.head. A file of batches may have grown since it was listed.
func (t *text) inspect() error {
	if t.format == nil {
		t.cut = serde.Uncut
		return nil
	}
	if !t.format.Envelope.HasBatches() {
		return t.readHead()
	}
	return t.readGrowing(t.readHead)
}

// readGrowing is connectors.ReadGrowing for a function that reads t.file.
func (t *text) readGrowing(read func() error) error {
	listed, f := t.file, *t.file
	defer func() { t.file = listed }()
	return connectors.ReadGrowing(t.ctx, t.store, t.Object, func(version connectors.Object) error {
		f.Object, t.file = version, &f
		return read()
	})
}

func (t *text) readHead() (err error) {
	defer t.close()
	if t.begin, err = t.skipNuls(); err != nil {
		return err
	}
	r, err := t.decoded(4 * headBytes)
	if err == nil {
		t.head, err = readUpTo(r, nil, headBytes)
	}
	if errors.Is(err, io.EOF) || isDamaged(err) && len(t.head) > 0 { // the reader of the records meets the damage again
		return nil
	}
	return err
}

func isDamaged(err error) bool {
	_, ok := errors.AsType[*textfile.DamagedError](err)
	return ok
}

// skipNuls returns the number of NUL bytes at the start of the file. It returns 0 if the file is not held open;
// textfile then skips them by reading them.
func (t *text) skipNuls() (begin int64, err error) {
	var b [len(textfile.HoleStart)]byte
	if t.held == nil {
		return 0, nil
	}
	if n, _ := t.held.ReadAt(b[:], 0); string(b[:n]) != textfile.HoleStart { // the next read meets an error again
		return 0, nil
	}
	return int64(sort.Search(int(t.Size), func(i int) bool {
		if _, failed := t.held.ReadAt(b[:1], int64(i)); failed != nil && !errors.Is(failed, io.EOF) {
			err = failed
		}
		return b[0] != 0
	})), err
}

// from returns a reader for the text starting at off. Unless the file allows random access (t.plain), this requires reading all preceding text.
func (t *text) from(off int64) (io.Reader, error) {
	if t.plain {
		return t.raw(t.begin+off, t.Size)
	}
	r, err := t.decoded(t.Size)
	if err != nil {
		return nil, err
	}
	if _, err = io.CopyN(io.Discard, r, off); err != nil {
		return failing{err}, nil
	}
	return r, nil
}

// failing is a reader that always returns an error.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// at returns n bytes of the text starting at off, or fewer at the end of the file. The file must allow random access (t.plain).
func (t *text) at(off, n int64) ([]byte, error) {
	r, err := t.raw(t.begin+off, n)
	if err != nil {
		return nil, err
	}
	b, err := readUpTo(r, nil, int(n))
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b, err
}

// before returns the last records that precede the offset end. It returns about size bytes, but at least one record.
func (t *text) before(end, size int64) ([]byte, error) {
	defer t.close()
	for ; ; size *= 2 {
		from := max(0, end-size)
		b, err := t.at(from, end-from)
		switch {
		case err != nil:
			return nil, err
		case int64(len(b)) < end-from:
			return nil, connectors.ErrChanged
		case from == 0 || len(b) > t.format.MaxLine:
			return b, nil
		}
		if _, first := t.framing.Next(b, false); first > 0 && first < len(b) {
			return b[first:], nil
		}
	}
}

// directiveBefore returns the last directive (a header line that names the fields) before the given offset, or nil if there is none. It also returns an
// offset at, such that the directive is known to apply to the range [at, end). The file must allow random access (t.plain).
func (t *text) directiveBefore(end int64) (line []byte, at int64, err error) {
	for t.directives && end > 0 {
		records, err := t.before(end, pieceBytes)
		if err != nil {
			return nil, 0, err
		}
		if line := logfields.LastDirective(records); line != nil {
			return bytes.Clone(line), end, nil
		}
		end -= int64(len(records))
	}
	return nil, 0, nil
}

// length returns the length of the text. The file must allow random access (t.plain).
func (t *text) length() int64 { return t.Size - t.begin }

// readUpTo reads up to n bytes from r and appends them to b. If it reads fewer than n bytes, the error says why; it is io.EOF at the end of the input.
func readUpTo(r io.Reader, b []byte, n int) ([]byte, error) {
	buf := bytes.NewBuffer(b)
	_, err := io.CopyN(buf, r, int64(n))
	return buf.Bytes(), err
}
