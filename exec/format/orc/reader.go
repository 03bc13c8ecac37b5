package orc

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	mostBatch  = 32 << 20
	valueBytes = 12 // about the memory of a value in a batch, without the bytes of a string
)

// reader implements columnar.Reader.
type reader struct {
	*input
	columns []*column
	fields  []*field // of all columns
	wanted  []bool   // by node

	stripe   stripe
	layouts  []layout // by node
	zoneName string
	zone     *time.Location // the last one that was loaded

	batch    int   // rows per batch
	from, to int64 // the rows of the batch in the stripe
	spent    int   // bytes of its strings and lists

	starts, indexes []int32 // temporary memory
}

func (f *file) NewReader(src columnar.Source, want []columnar.Column, opts columnar.Options) (_ columnar.Reader, err error) {
	opts.Bytes = min(cmp.Or(opts.Bytes, mostBatch), mostBatch)
	r := &reader{input: newInput(f, src, opts), wanted: make([]bool, f.nodes)}
	for _, w := range want {
		c := &column{Binding: columnar.Binding{Column: w, Path: f.path}}
		if n := find(f.columns, w.Name); n != nil {
			c.Stored = datatype.Name(n.typ)
			if c.root, err = c.bind(r, n, w.Type, w.Fields); err != nil {
				return nil, err
			}
		}
		r.columns = append(r.columns, c)
		r.fields = append(r.fields, c.fields...)
	}
	return r, nil
}

func (r *reader) BytesDecoded() int64 { return r.decoded }
func (r *reader) Left() int64         { return r.stripe.rows - r.to }

func (r *reader) Begin(g int) error {
	if err := r.rewind(); err != nil {
		return err
	}
	r.stripe, r.from, r.to = r.file.stripes[g], 0, 0
	if len(r.fields) > 0 {
		err := r.readLayouts()
		if err == nil {
			err = r.checkRows()
		}
		if err != nil {
			return r.file.explain(fmt.Sprint("stripe ", g+1), err)
		}
	}
	r.batch = max(1, r.opts.Rows)
	if size := r.measure(); size > 0 {
		r.batch = max(1, min(r.batch, int(float64(r.opts.Bytes)/size)))
	}
	return nil
}

// checkRows refuses a stripe in which whole rows are NULL. The format allows that, but no table has them.
func (r *reader) checkRows() error {
	root := &field{r: r, node: &node{}}
	if l := root.layout(); l.streams[presentStream].size() == 0 || l.statistics.length(statsValues) == r.stripe.rows {
		return nil
	}
	there, err := root.bits(presentStream).count(int(r.stripe.rows))
	if err == nil && int64(there) < r.stripe.rows {
		err = columnar.Unsupported(r.file.path, "whole rows of the ORC file are NULL, which is not supported")
	}
	return cmp.Or(err, root.close())
}

// measure sets the widths of the columns in the current stripe, and returns about the memory of a row.
func (r *reader) measure() (size float64) {
	rows := float64(max(1, r.stripe.rows))
	for _, c := range r.columns {
		c.width = 0
		values := 0.0
		for _, f := range c.fields {
			l := f.layout()
			c.width += l.encodedBytes() / rows
			values += float64(l.statistics.length(statsValues)) / rows
			size += l.textBytes() / rows
		}
		size += max(valueBytes*values, float64(fixedBytes(c.Type)))
	}
	return size
}

func (r *reader) Width(i int) float64 { return r.columns[i].width }

// rewind closes all streams. The next read of a column begins at the start of the stripe.
func (r *reader) rewind() (err error) {
	for _, c := range r.columns {
		c.forget()
		c.row = 0
		free(r.input, &c.codes)
	}
	for _, f := range r.fields {
		err = errors.Join(err, f.close())
	}
	return err
}

func (r *reader) Next() int {
	for _, c := range r.columns {
		c.forget()
	}
	r.from, r.spent = r.to, 0
	r.to += min(r.Left(), int64(r.batch))
	return int(r.to - r.from)
}

func (r *reader) Values(i int, rows []int32) (arrow.Array, error) {
	c := r.columns[i]
	if c.root == nil {
		return datatype.Nulls(memory.DefaultAllocator, c.Type, len(rows)), nil
	}
	err := r.readBatch(c, rows)
	if err == nil {
		err = c.restrict(rows)
	}
	if err := r.finish(c, err); err != nil {
		return nil, err
	}
	c.values.Retain()
	return c.values, nil
}

// readBatch reads the codes or else the values of c, unless that has been done in this batch.
func (r *reader) readBatch(c *column, rows []int32) (err error) {
	if c.rows != nil {
		return nil
	}
	if err := c.advance(r.from); err != nil {
		return err
	}
	n := int(r.to - r.from)
	c.rows, c.row = rows, r.to
	if c.coded() != nil {
		return c.readCodes(n)
	}
	c.values, err = c.root.read(some(rows, n))
	return err
}

// fits reports whether the batch may take n more bytes. A single row may take any number.
func (r *reader) fits(n int) bool { return r.spent+n <= 2*r.opts.Bytes || r.to-r.from == 1 }

// spend takes n bytes for the batch, before they are allocated.
func (r *reader) spend(n int) error {
	if !r.fits(n) {
		return columnar.ErrTooLong
	}
	r.spent += n
	if n > math.MaxInt32 {
		return columnar.Unsupported(r.file.path, "a value takes more than 2 GB")
	}
	return r.opts.Memory.Need("batch", 2*int64(r.spent)) // values are copied to insert NULLs
}

func (r *reader) scratch(n int) []int32 {
	r.indexes = vec.Sized(r.indexes, n)
	return r.indexes
}

// finish acts on the outcome of reading c, and returns the error for the caller.
func (r *reader) finish(c *column, err error) error {
	switch {
	case errors.Is(err, columnar.ErrTooLong):
		r.batch = max(1, int(r.to-r.from)/4)
		r.to = r.from
		return cmp.Or(r.rewind(), err)
	case errors.Is(err, errNullKey):
		return columnar.Unsupported(c.Path, "column %s has a map with a NULL key, which is not supported", c.Name).
			WithHint("select the other columns")
	case errors.Is(err, errUnfitKey):
		return c.NullKey()
	case err != nil:
		return r.file.explain("column "+c.Name, err)
	}
	for _, f := range c.fields {
		if lost := f.change != nil && f.change.Lost != ""; !lost || f.told || r.opts.Unfit == nil {
			continue
		}
		f.told = true
		if err := r.opts.Unfit(c.Lost(f.change)); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) CheckTexts() error {
	for _, c := range r.columns {
		for _, f := range c.fields {
			parsed := f.change != nil && datatype.IsText(f.change.From) && !datatype.IsText(f.change.To)
			if parsed && f.node.kind != oldDecimalKind {
				return c.Mismatch()
			}
		}
	}
	return nil
}

func (r *reader) IsLossless() bool {
	return !slices.ContainsFunc(r.fields, func(f *field) bool { return f.change != nil })
}

func (r *reader) Changed() (all warning.List) {
	for _, c := range r.columns {
		for _, f := range c.fields {
			if f.change != nil && f.change.Changed {
				all.AddNew(c.Changed(f.change))
			}
		}
	}
	return all
}

func (r *reader) Close() error {
	err := r.rewind()
	r.dropExtents()
	free(r.input, &r.packed)
	free(r.input, &r.unpacked)
	free(r.input, &r.starts)
	return err
}
