package concat

import (
	"bufio"
	"bytes"
	"io"
	"iter"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// The copy of a text is the stored text without the deleted records and their terminators, compressed anew. The offsets
// of those records are in the text that the table reads. Where that is derived from the stored text, its n-th line
// stands for the n-th stored line, JSON value, or event of a container.

const (
	cutBuffer = 256 << 10
	// packedAtOnce is the text that is collected before it is compressed, so that several cores can share the work.
	packedAtOnce = 8 << 20
)

// cut writes the file o to w without the records at the given offsets.
func (t *texts) cut(
	o connectors.Object, src columnar.Source, offsets iter.Seq[int64], w io.Writer, memory *budget.Buffers,
) error {
	first, err := src.OpenRange(0, o.Size)
	if err != nil {
		return err
	}
	defer first.Close()
	read, err := t.table.OpenInput(o.Path, first, warning.Discard) // the table adapts to the file
	if err != nil {
		return err
	}
	defer read.Close()
	if why := whyNotCut(read); why != "" {
		return refusal(why).WithHint("replace it by a UTF-8 file with one record on each line, or edit it yourself")
	}
	second, err := src.OpenRange(0, o.Size)
	if err != nil {
		return err
	}
	defer second.Close()
	hasRest := false
	stored, err := t.opener.Decompress(o.Path, second, func(w warning.Warning) {
		hasRest = hasRest || w.Code == warning.TrailingBytes
	})
	if err != nil {
		return err
	}
	defer stored.Close()
	packing, err := textfile.NewPacking(read.Compression, t.slot)
	if err != nil {
		return refusal("winnow cannot write " + read.Compression).WithHint("compress it with gzip or zstd first")
	}
	packer := packing.NewPacker(w)
	c := &copier{
		in: bufio.NewReaderSize(stored, cutBuffer), out: bufio.NewWriterSize(blockWriter{packer}, cutBuffer),
		memory: memory, maxRecord: t.table.MaxLine,
	}
	if err := c.copyWithout(offsets, read, t.table); err == io.EOF {
		return t.misread()
	} else if err != nil {
		return err
	}
	if hasRest {
		return refusal("other bytes follow its compressed data")
	}
	return packer.Close()
}

// misread returns the error for a file whose records depend on each other. t is nil for a columnar format.
func (t *texts) misread() error {
	err := refusal("its other records would be read differently in a copy")
	switch {
	case t == nil:
	case t.table.Envelope.HasParts():
		err.Hint = "if the parts of a long line have other lines between them, delete by a table of plain lines over the folder"
	case t.table.Format.JSON:
		err.Hint = "if each record is one line, set the table property '" + property.JSONRecords.Key + "'='lines'"
	default:
		err.Hint = "declare its header and delimiter in the table, so that they are not detected"
	}
	return err
}

func whyNotCut(in *serde.Input) string {
	switch {
	case in.Archive:
		return "it is an archive"
	case in.UTF16:
		return "it is UTF-16"
	case in.Origin == serde.Unwrapped:
		return "its records are in batches"
	case in.Origin == serde.FromValues && bytes.HasPrefix(bytes.TrimSpace(in.Head), []byte("[")):
		return "it is a JSON array"
	}
	return ""
}

// blockWriter compresses the text while it arrives.
type blockWriter struct{ *textfile.Packer }

// Write implements io.Writer.
func (w blockWriter) Write(text []byte) (int, error) {
	n, err := w.Packer.Write(text)
	if err == nil && w.Held() >= packedAtOnce {
		err = w.WriteBlocks()
	}
	return n, err
}

// copier copies a stored text, or passes over its records.
type copier struct {
	in        *bufio.Reader
	out       *bufio.Writer
	memory    *budget.Buffers
	maxRecord int
	// betweenObjects says that a record begins with a brace. The text before that, such as a comment, is always copied.
	betweenObjects bool
}

// nextRecord is textfile.Framing.Next.
type nextRecord = func(b []byte, final bool) (rec []byte, advance int)

// copyWithout copies all but the records at offsets of read, which table has opened last. The error is io.EOF if the
// stored text has too few records.
func (c *copier) copyWithout(offsets iter.Seq[int64], read *serde.Input, table *serde.Table) (err error) {
	switch {
	case read.Origin == serde.AsStored:
		err = c.copyByOffsets(offsets, table.Framing.Next)
	case read.Origin == serde.FromValues:
		c.betweenObjects = true
		err = c.copyByLines(offsets, read, nextObject)
	case table.Envelope.HasParts():
		err = c.copyByLines(offsets, read, table.Envelope.NextEvent)
	default:
		err = c.copyByLines(offsets, read, textfile.Newline{}.Next)
	}
	if err != nil {
		return err
	}
	if _, err := io.Copy(c.out, c.in); err != nil {
		return err
	}
	return c.out.Flush()
}

func (c *copier) copyByOffsets(offsets iter.Seq[int64], next nextRecord) error {
	var at int64
	for offset := range offsets {
		if err := pass(c.in, offset-at, c.out); err != nil {
			return err
		}
		size, err := c.passRecord(next, io.Discard)
		if err != nil {
			return err
		}
		at = offset + size
	}
	return nil
}

func (c *copier) copyByLines(offsets iter.Seq[int64], read io.Reader, next nextRecord) error {
	if start, _ := c.in.Peek(len(byteOrderMark)); string(start) == byteOrderMark { // the next read meets an error again
		if err := pass(c.in, int64(len(start)), c.out); err != nil {
			return err
		}
	}
	derived := bufio.NewReaderSize(read, cutBuffer)
	var lines lineCounter
	var at int64
	for offset := range offsets {
		if err := pass(derived, offset-at, &lines); err != nil {
			return err
		}
		for ; lines > 0; lines-- {
			if _, err := c.passRecord(next, c.out); err != nil {
				return err
			}
		}
		if _, err := c.passRecord(next, io.Discard); err != nil {
			return err
		}
		at, lines = offset, -1 // the end of the deleted line is still to be counted
	}
	return nil
}

// pass moves n bytes from in to w. Unlike io.CopyN, it allocates nothing.
func pass(in *bufio.Reader, n int64, w io.Writer) error {
	for n > 0 {
		b, err := in.Peek(int(min(n, int64(max(1, in.Buffered())))))
		if err != nil {
			return err
		}
		if _, err := w.Write(b); err != nil {
			return err
		}
		in.Discard(len(b)) // it has these bytes
		n -= int64(len(b))
	}
	return nil
}

// passRecord moves the next record with its terminator to w, and returns its size.
func (c *copier) passRecord(next nextRecord, w io.Writer) (int64, error) {
	if c.betweenObjects {
		if err := c.copyUpToBrace(); err != nil {
			return 0, err
		}
	}
	for want := max(1, c.in.Buffered()); ; want = max(2*want, cutBuffer) {
		if want > c.in.Size() {
			if want > 4*max(c.maxRecord, cutBuffer) {
				return 0, refusal("one of its records does not end")
			}
			if err := c.memory.Need("record", 2*int64(want)); err != nil {
				return 0, err
			}
			c.in = bufio.NewReaderSize(c.in, want)
		}
		b, err := c.in.Peek(want)
		if err != nil && (err != io.EOF || len(b) == 0) {
			return 0, err
		}
		if _, size := next(b, err == io.EOF); size > 0 {
			return int64(size), pass(c.in, int64(size), w)
		}
	}
}

func (c *copier) copyUpToBrace() error {
	for {
		b, err := c.in.Peek(max(1, c.in.Buffered()))
		if err != nil {
			return err
		}
		before, _, found := bytes.Cut(b, []byte("{"))
		if err := pass(c.in, int64(len(before)), c.out); err != nil || found {
			return err
		}
	}
}

// lineCounter counts the line ends that are written to it.
type lineCounter int

// Write implements io.Writer.
func (n *lineCounter) Write(b []byte) (int, error) {
	*n += lineCounter(bytes.Count(b, []byte("\n")))
	return len(b), nil
}

// nextObject is a nextRecord for a JSON object, with the rest of its last line up to another object.
func nextObject(b []byte, final bool) (_ []byte, advance int) {
	depth, inString, hasEnded := 0, false, false
	for i := 0; i < len(b); i++ {
		switch c := b[i]; {
		case hasEnded && c == '{':
			return b[:i], i
		case hasEnded && c == '\n':
			return b[:i], i + 1
		case hasEnded:
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{':
			depth++
		case c == '}':
			depth--
			hasEnded = depth == 0
		}
	}
	if final {
		return b, len(b)
	}
	return nil, 0
}
