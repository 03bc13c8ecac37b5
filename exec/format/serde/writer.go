package serde

import (
	"bytes"
	"cmp"
	"io"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/text/encoding"
	"golang.org/x/text/transform"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Output creates the Writers of a table, and holds what they share. Different Writers can be used at the same time.
type Output struct {
	table *Table
	codec *textfile.Packing
	slot  *slots.Slot
	texts sync.Pool // of *bytes.Buffer

	mu   sync.Mutex // also guards what the table computes on first use
	idle []*readBack
}

// NewOutput returns an Output that encodes and compresses on the cores of slot. It takes over the table.
func (t *Table) NewOutput(compression string, slot *slots.Slot) (*Output, error) {
	codec, err := textfile.NewPacking(compression, slot)
	o := &Output{table: t, codec: codec, slot: slot}
	o.texts.New = func() any { return new(bytes.Buffer) }
	return o, err
}

// take returns an encoder that no other goroutine is using.
func (o *Output) take() (*readBack, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.idle) == 0 {
		return newReadBack(o.table)
	}
	r := o.idle[len(o.idle)-1]
	o.idle = o.idle[:len(o.idle)-1]
	return r, nil
}

func (o *Output) giveBack(r *readBack) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.idle = append(o.idle, r)
}

// Writer writes the rows of one file.
type Writer struct {
	output  *Output
	w       io.Writer
	packed  *textfile.Packer
	closers []io.Closer // in the order in which Close closes them
	lost    losses
	text    int64 // bytes of all rows
}

// NewWriter returns a Writer for one file of the table. The caller must close w after closing the Writer.
//
// If the table skips header lines, the file begins with lines of column names. If it skips footer lines, the file ends with filler lines. Hive writes
// neither, and therefore skips some of its own rows when it reads them back.
func (o *Output) NewWriter(w io.Writer) (*Writer, error) {
	r, err := o.take() // fails for a read-only table
	if err != nil {
		return nil, err
	}
	defer o.giveBack(r)
	t := o.table
	out := &Writer{output: o, packed: o.codec.NewPacker(w), lost: r.noLosses()}
	out.push(out.packed)
	charset := t.files.Charset
	if !charset.IsUTF16() {
		out.push(textfile.MarkAsText(out.w))
	}
	if e := charset.Encoding(); e != nil {
		out.push(transform.NewWriter(out.w, encoding.ReplaceUnsupported(e.NewEncoder())))
	}
	if charset.IsUTF16() { // readers look for the mark after they have converted such a file
		out.push(textfile.MarkAsText(out.w))
	}
	if t.Header == 0 {
		if t.detector != nil && t.detector.Header {
			out.push(&textfile.Prefacer{W: out.w, Needs: csvform.HeadSize, Preface: o.headerIfMistaken})
		}
		return out, nil
	}
	header, err := t.header()
	if err == nil {
		_, err = out.w.Write(bytes.Repeat(header, t.Header))
	}
	return out, err
}

// headerIfMistaken is the preface of a file of a table that detects headers but declares none. It is a real header if
// readers would mistake the first rows for a title or a header. Other files get none, so that their fields keep being
// matched to the columns by position.
func (o *Output) headerIfMistaken(head []byte, whole bool) ([]byte, error) {
	o.mu.Lock()
	form := o.table.detector.Form("", head, whole)
	o.mu.Unlock()
	if form.Skip() == 0 {
		return nil, nil
	}
	return o.table.header()
}

// push adds next to the front of the chain of writers. next must already write to the previous front of the chain.
func (w *Writer) push(next io.WriteCloser) {
	w.w, w.closers = next, append([]io.Closer{next}, w.closers...)
}

// header returns a header record with the column names. It returns a filler record instead if readers would not parse the names as exactly one record.
func (t *Table) header() ([]byte, error) {
	columns, names := make([]Column, len(t.Types)), make([]arrow.Array, len(t.Types))
	for i, c := range t.spec.Columns {
		columns[i] = Column{c.Name, datatype.String}
		b := array.NewStringBuilder(memory.DefaultAllocator)
		name, mapped := property.Mapping.For(c.Name).Text(t.spec.props)
		if !mapped {
			name = c.Name
		}
		b.Append(name)
		names[i] = b.NewArray()
	}
	defer vec.ReleaseAll(names)
	text, err := t.encodeRow(columns, names, 0)
	if t.ignored().Count(t.Framing, text) != 1 {
		return t.filler(), err
	}
	return text, err
}

// filler returns a record without data that readers count as a header or footer line. It is not blank, so that it still counts when the table is later
// configured to skip blank lines.
func (t *Table) filler() []byte {
	text := ""
	for _, text = range []string{"end", "-"} {
		if !t.ignored().Has([]byte(text)) {
			break
		}
	}
	return append([]byte(text), recordEnd(t.spec.props)...)
}

// encodeRow returns row r of values as a record of a table that has the format of t and the given columns.
func (t *Table) encodeRow(columns []Column, values []arrow.Array, r int) ([]byte, error) {
	s := &spec{Spec: Spec{Columns: columns}, props: t.spec.props}
	fields := make([]arrow.Field, len(columns))
	for i, c := range columns {
		s.types = append(s.types, c.Type)
		fields[i] = arrow.Field{Name: c.Name, Type: values[i].DataType()}
	}
	enc, err := t.Format.encoder(s)
	if err != nil {
		return nil, err
	}
	all := array.NewRecord(arrow.NewSchema(fields, nil), values, -1)
	defer all.Release()
	row := all.NewSlice(int64(r), int64(r+1))
	defer row.Release()
	var text bytes.Buffer
	err = enc.Encode(&text, row)
	return text.Bytes(), err
}

// Write writes the rows of recs, which are encoded in parallel. It returns an error for a row that the table would not
// read as one row.
func (w *Writer) Write(recs ...arrow.Record) error {
	o := w.output
	texts, lost := make([]*bytes.Buffer, len(recs)), make([]losses, len(recs))
	err := o.slot.Spread(len(recs), func(i int) error {
		r, err := o.take()
		if err != nil {
			return err
		}
		defer o.giveBack(r)
		texts[i], lost[i] = o.texts.Get().(*bytes.Buffer), r.noLosses()
		return r.write(texts[i], recs[i], &lost[i])
	})
	if err != nil {
		return err
	}
	for i, text := range texts {
		w.lost.add(lost[i])
		w.text += int64(text.Len())
		if _, err := text.WriteTo(w.w); err != nil {
			return err
		}
		o.texts.Put(text)
	}
	return w.packed.WriteBlocks()
}

// Size returns the approximate size of the file so far. The first text is held back, so its size is a guess.
func (w *Writer) Size() int64 {
	const usualRatio = 4
	return cmp.Or(w.packed.Size(), (w.text+usualRatio-1)/usualRatio)
}

// Held returns the bytes of memory that hold text which is not yet written.
func (w *Writer) Held() int64 { return w.packed.Held() }

// Flush frees that memory.
func (w *Writer) Flush() error { return w.packed.Flush() }

// Close writes the end of the file. It does not close the underlying writer.
func (w *Writer) Close() error {
	t := w.output.table
	_, err := w.w.Write(bytes.Repeat(t.filler(), t.Footer))
	for _, c := range w.closers {
		if cerr := c.Close(); err == nil {
			err = cerr
		}
	}
	return err
}

// Warnings returns messages about the rows that are not read back as they were written.
func (w *Writer) Warnings() warning.List { return w.lost.warnings(w.output.table) }
