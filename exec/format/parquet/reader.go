package parquet

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/proto/warning"
)

// Reader implements columnar.Reader. It does not decompress pages that contain no requested row.
type Reader struct {
	file       *File
	src        columnar.Source
	opts       columnar.Options
	want       []columnar.Column
	cols       []*column // nil for those that the file lacks
	decoded    int64     // bytes of the pages that have been decompressed
	wholePages bool      // no page is read through a window
	decompressor
	scratch

	group     int
	groupRows int64
	batch     int   // rows per batch
	from, to  int64 // the rows of the batch in the group
	room      int   // bytes that its strings and nested values may still take

	held                  int64 // bytes that are charged
	heldPacked, heldBatch int64 // those of them that belong to no leaf
}

// column holds the reading state of one requested column.
type column struct {
	bound  *bound
	leaves []*leaf
	open   bool  // the leaves have begun to read the row group
	row    int64 // the next row that they would read

	dictionary arrow.Array // of the row group, as Selected returns it; nil: it has not been made

	// State of the current batch.
	read   bool
	coded  bool        // codes has the rows that have been read
	codes  []uint32    // by position in the batch
	nulls  bool        // some of codes may be NULL
	values arrow.Array // the values of rows; nil: none have been made
	rows   []int32
}

// NewReader implements columnar.File.
func (f *File) NewReader(src columnar.Source, want []columnar.Column, opts columnar.Options) (columnar.Reader, error) {
	if opts.Mem == nil {
		opts.Mem = vec.UninitializedAllocator{}
	}
	opts.Bytes = min(cmp.Or(opts.Bytes, mostBatch), mostBatch)
	r := &Reader{file: f, src: src, opts: opts, want: want, cols: make([]*column, len(want))}
	r.scratch.mem = opts.Mem
	r.wholePages = opts.Planned // a window may have to read a page again, which would be another request
	for i, c := range want {
		var err error
		if r.cols[i], err = f.bind(c); err != nil {
			return nil, err
		}
	}
	cal := f.calendar()
	for _, l := range r.leaves {
		if err := cal.checkZone(l.node.col); err != nil {
			return nil, err
		}
		l.pages.of, l.pages.in.of = r, r
		l.values.use(opts.Mem, &l.pages)
	}
	return r, nil
}

// leaves yields the leaves of all columns, each with its column.
func (r *Reader) leaves(yield func(*column, *leaf) bool) {
	for _, c := range r.cols {
		if c == nil {
			continue
		}
		for _, l := range c.leaves {
			if !yield(c, l) {
				return
			}
		}
	}
}

// BytesDecoded implements columnar.Reader.
func (r *Reader) BytesDecoded() int64 { return r.decoded }

// find returns the column called name; nil if the file has none.
func (f *File) find(name string) *node {
	for _, n := range f.fields {
		if n.name == name {
			return n
		}
	}
	return nil
}

// bind returns the reading state for the file's column that matches c. It returns nil if the file has no such column, or if the column is untyped and
// contains only NULL.
func (f *File) bind(c columnar.Column) (*column, error) {
	n := f.find(c.Name)
	if n == nil || n.isVoid() {
		return nil, nil
	}
	out := &column{}
	out.bound = f.bindNode(n, c.Type, c.Fields, &out.leaves)
	if out.bound == nil {
		return nil, f.binding(c, n).Mismatch()
	}
	out.leaves[0].flat = n.kind == leafNode
	return out, nil
}

func (f *File) binding(c columnar.Column, n *node) columnar.Binding {
	return columnar.Binding{Column: c, Path: f.path, Stored: n.typeName()}
}

// CheckTexts implements columnar.Reader.
func (r *Reader) CheckTexts() error {
	for c, l := range r.leaves {
		if k := l.change; k != nil && datatype.IsText(k.From) {
			return r.file.binding(r.want[slices.Index(r.cols, c)], c.bound.node).Mismatch()
		}
	}
	return nil
}

// mostBatch limits the size of a batch in bytes. It applies if the file's metadata allows the size of a row to be estimated.
const mostBatch = 32 << 20

// A column of a batch should stay in the processor's cache, unless the batch would become very short.
const cachedBytes, leastRows = 512 << 10, 2048

// Begin implements columnar.Reader.
func (r *Reader) Begin(g int) error {
	r.group, r.groupRows, r.from, r.to = g, r.file.GroupRows(g), 0, 0
	for _, l := range r.leaves {
		l.pages.chunk = r.file.chunkMeta(g, l.node.leaf)
	}
	size := r.rowBytes()
	if r.batch = max(1, r.opts.Rows); size > 1 {
		r.batch = max(1, min(r.batch, int(float64(r.opts.Bytes)/size)))
	}
	for i := range r.cols {
		r.batch = min(r.batch, max(leastRows, int(cachedBytes/max(1, r.Width(i)))))
	}
	return r.rewind()
}

// Width implements columnar.Reader.
func (r *Reader) Width(i int) float64 {
	if r.cols[i] == nil {
		return 0
	}
	size := 0.0
	for _, l := range r.cols[i].leaves {
		size += float64(l.pages.chunk.size)
	}
	return size / float64(max(1, r.groupRows))
}

// rewind closes the pending range requests of all columns. The next read of a column starts again at the beginning of the row group.
func (r *Reader) rewind() (err error) {
	for c, l := range r.leaves {
		c.forget()
		c.dropDictionary()
		c.open, c.row, l.left, l.known = false, 0, 0, 0
		l.values.reset()
		err = errors.Join(err, l.pages.in.src.Close())
	}
	return err
}

// forget discards the data of c that has been read for the current batch.
func (c *column) forget() {
	if c.values != nil {
		c.values.Release()
	}
	c.read, c.coded, c.nulls, c.values = false, false, false, nil
}

// Next implements columnar.Reader.
func (r *Reader) Next() int {
	for c := range r.leaves {
		c.forget()
	}
	r.from, r.room = r.to, 2*r.opts.Bytes
	r.to += max(0, min(r.groupRows-r.from, int64(r.batch)))
	return int(r.to - r.from)
}

// Left implements columnar.Reader.
func (r *Reader) Left() int64 { return r.groupRows - r.to }

// Values implements columnar.Reader.
func (r *Reader) Values(i int, rows []int32) (out arrow.Array, err error) {
	c := r.cols[i]
	if c == nil {
		return datatype.Nulls(memory.DefaultAllocator, r.want[i].Type, len(rows)), nil
	}
	err = r.reading(i, func() error {
		if err := r.read(c, rows); err != nil {
			return err
		}
		return r.narrow(c, rows)
	})
	if err != nil {
		return nil, err
	}
	c.values.Retain()
	return c.values, nil
}

// narrow sets c.values to the values of the given rows, which must be among the rows already read.
func (r *Reader) narrow(c *column, rows []int32) (err error) {
	before := c.values
	switch {
	case before != nil && before.Len() == len(rows):
		return nil
	case c.coded:
		c.values, err = r.decode(c, r.codesOf(c, rows), c.nulls)
	case before.Len() == int(r.to-r.from):
		c.values = vec.Take(r.opts.Mem, before, rows)
	default:
		c.values = vec.Take(r.opts.Mem, before, r.among(c.rows, rows))
	}
	if c.rows = rows; before != nil {
		before.Release()
	}
	return err
}

// read reads the given rows of c, unless c has already been read for the current batch.
func (r *Reader) read(c *column, rows []int32) (err error) {
	if c.read {
		return nil
	}
	if !c.open {
		for _, l := range c.leaves {
			if err := l.pages.open(r.group); err != nil {
				return err
			}
		}
	}
	c.open, c.read, c.rows = true, true, rows
	if c.leaves[0].flat {
		return r.readFlat(c, rows)
	}
	for room := r.room; c.row < r.from; r.room = room {
		unwanted, err := c.readNested(int(min(r.from-c.row, int64(r.batch))))
		if err != nil {
			return err
		}
		unwanted.Release()
	}
	c.values, err = c.readNested(int(r.to - r.from))
	return err
}

// reading calls the function do, which reads column i, and adds context to its errors.
func (r *Reader) reading(i int, do func() error) error {
	retry, room := false, &r.room
	if r.batch == 1 {
		room = nil
	}
	err := r.file.guard(func() error {
		for _, l := range r.cols[i].leaves {
			l.values.limit(room)
		}
		err := do()
		if err == nil {
			err = r.hold(&r.heldBatch, int64(2*r.opts.Bytes-r.room))
		}
		if err == nil {
			return r.tellUnfit(i)
		}
		if retry = errors.Is(err, errLong) && r.batch > 1; retry {
			return nil
		}
		if m, ok := errors.AsType[*misfit](err); ok {
			return fmt.Errorf("column %s has the value %s, which is not a valid %s", r.want[i].Name, m.value, r.cols[i].bound.typeName())
		}
		if errors.Is(err, errNullKey) {
			return r.file.binding(r.want[i], r.cols[i].bound.node).NullKey()
		}
		return fmt.Errorf("column %s: %w", r.want[i].Name, err)
	})
	if !retry {
		return err
	}
	r.batch, r.to = max(1, r.batch/4), r.from
	if err := r.rewind(); err != nil {
		return err
	}
	return columnar.ErrTooLong
}

// tellUnfit reports to Options.Unfit the first value that was lost in the conversion of each leaf of column i.
func (r *Reader) tellUnfit(i int) error {
	for _, l := range r.cols[i].leaves {
		if l.change == nil || l.change.Lost == "" || l.told || r.opts.Unfit == nil {
			continue
		}
		l.told = true
		err := r.opts.Unfit(r.file.binding(r.want[i], r.cols[i].bound.node).Lost(l.change))
		if err != nil {
			return err
		}
	}
	return nil
}

// IsLossless implements columnar.Reader.
func (r *Reader) IsLossless() bool {
	for _, l := range r.leaves {
		if text, isText := l.values.(*texts); l.change != nil || isText && text.runes > 0 {
			return false
		}
	}
	return true
}

// Changed implements columnar.Reader.
func (r *Reader) Changed() (all warning.List) {
	for c, l := range r.leaves {
		text, isText := l.values.(*texts)
		cut, converted := isText && text.cut, l.change != nil && l.change.Changed
		if !cut && !converted {
			continue
		}
		all.AddNew(r.file.binding(r.want[slices.Index(r.cols, c)], c.bound.node).Changed(l.change))
	}
	return all
}

// Names implements columnar.File.
func (f *File) Names() (names []string) {
	for _, n := range f.fields {
		names = append(names, n.name)
	}
	return names
}

// Close implements columnar.Reader.
func (r *Reader) Close() error {
	err := r.rewind()
	for c, l := range r.leaves {
		l.values.release()
		free(r.opts.Mem, l.pages.data)
		free(r.opts.Mem, l.pages.in.buffer)
		free(r.opts.Mem, c.codes)
		c.codes = nil
	}
	free(r.opts.Mem, r.packed)
	free(r.opts.Mem, r.picked)
	free(r.opts.Mem, r.positions)
	r.cols, r.packed, r.scratch = nil, nil, scratch{}
	return err
}

// Groups implements columnar.File.
func (f *File) Groups(from, to int64) (out []int) {
	for g := range f.groups {
		if at := min(max(0, f.chunkMeta(g, 0).start()), f.size-1); from <= at && at < to {
			out = append(out, g)
		}
	}
	return out
}
