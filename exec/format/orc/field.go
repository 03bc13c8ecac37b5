package orc

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/values/vec"
)

// field reads a node of the schema as a type of the table.
type field struct {
	r      *reader
	node   *node
	typ    arrow.DataType       // that values produces
	change *columnar.Conversion // from typ to the table's type, or nil
	told   bool                 // of the value that change has lost
	kids   []*field             // of a struct: by the fields of typ, and nil for those that are not read

	// State of the current stripe.
	present *bits // nil if no value is NULL
	values  decoder
	cursors []cursor // in the order of their positions in the index
	index   message  // nil until it is needed

	places, at []int32 // memory for withoutNulls
}

// decoder reads the values of a field in one stripe. NULLs are not among them.
type decoder interface {
	read(s selection) (arrow.Array, error)
	skip(n int) error
}

// cursor is a stream, or a reader of the runs in one.
type cursor interface {
	// positions returns how many numbers of an index entry seek takes.
	positions() int
	seek(position []int64) error
	close() error
}

// selection tells which of the next values are wanted.
type selection struct {
	count, of int
	at        []int32 // their ascending positions; may be nil if all are wanted
}

func every(n int) selection            { return selection{count: n, of: n} }
func some(at []int32, n int) selection { return selection{len(at), n, at} }
func (s selection) all() bool          { return s.count == s.of }

func (f *field) layout() *layout { return &f.r.layouts[f.node.id] }

// open prepares to read from the start of the stripe.
func (f *field) open() (err error) {
	if f.layout().streams[presentStream].size() > 0 {
		f.present = f.bits(presentStream)
	}
	if f.layout().coded && f.node.typ.ID() != arrow.STRING && f.node.typ.ID() != arrow.BINARY {
		return damage("it has a dictionary but no strings")
	}
	switch f.node.kind {
	case booleanKind:
		f.values = &booleans{f, f.bits(dataStream)}
	case byteKind, shortKind, intKind, longKind, dateKind:
		f.values = &wholeNumbers{f, f.integers(dataStream, signed)}
	case floatKind, doubleKind:
		f.values = &floats{f, f.stream(dataStream), bytesOf(f.node.typ)}
	case decimalKind, oldDecimalKind:
		f.values = &decimals{f, f.stream(dataStream), f.integers(secondaryStream, signed)}
	case timestampKind, instantKind:
		f.values, err = newTimes(f)
	case listKind, mapKind:
		f.values = &lists{f: f, lengths: f.integers(lengthStream, unsigned)}
	case structKind:
		f.values = &structs{f}
	default:
		f.values, err = newTexts(f)
	}
	return err
}

func (f *field) stream(kind int) *stream {
	s := new(stream)
	f.attach(s, s, kind)
	return s
}

func (f *field) integers(kind int, s sign) *integers {
	d := &integers{runs: runs{encoding: f.layout().runs, sign: s}}
	if f.node.kind == byteKind {
		d.encoding = byteRuns
	}
	f.attach(d, &d.src, kind)
	return d
}

func (f *field) bits(kind int) *bits {
	d := new(bits)
	f.attach(d, &d.src.src, kind)
	return d
}

func (f *field) attach(c cursor, s *stream, kind int) {
	s.open(f.r.input, f.layout().streams[kind])
	f.cursors = append(f.cursors, c)
}

func (f *field) close() (err error) {
	for _, c := range f.cursors {
		err = errors.Join(err, c.close())
	}
	if d, ok := f.values.(*codedTexts); ok {
		d.release()
	}
	free(f.r.input, &f.index)
	f.present, f.values, f.cursors = nil, nil, nil
	return err
}

func (f *field) skip(n int) (err error) {
	if f.present != nil {
		if n, err = f.present.count(n); err != nil {
			return err
		}
	}
	return f.values.skip(n)
}

func (f *field) read(s selection) (arrow.Array, error) {
	stored, places, err := f.withoutNulls(s)
	if err != nil {
		return nil, err
	}
	a, err := f.convert(f.values.read(stored))
	if err != nil || stored.count == s.count {
		return a, err
	}
	defer a.Release()
	return vec.Take(f.r.opts.Mem, a, places), nil
}

// convert turns the result of a decoder into the table's type.
func (f *field) convert(a arrow.Array, err error) (arrow.Array, error) {
	if err != nil || f.change == nil {
		return a, err
	}
	defer a.Release()
	return f.change.Apply(f.r.opts.Mem, a, f.r.opts.Cast)
}

// withoutNulls translates s to a selection of stored values. If it has fewer, places has for each value of s its index
// among them, or -1.
func (f *field) withoutNulls(s selection) (stored selection, places []int32, err error) {
	if f.present == nil {
		return s, nil, nil
	}
	flags, there, err := f.present.next(s.of)
	if err != nil || there == s.of {
		return s, nil, err
	}
	f.places = vec.Sized(f.places, s.of)
	places, n := f.places, int32(0)
	for i, flag := range flags {
		places[i] = n | (int32(flag) - 1)
		n += int32(flag)
	}
	if s.all() {
		return every(there), places, nil
	}
	f.at, n = vec.Sized(f.at, s.count), 0
	for k, i := range s.at {
		f.at[n] = places[i]
		places[k] = n | (int32(flags[i]) - 1)
		n += int32(flags[i])
	}
	return some(f.at[:n], there), places[:s.count], nil
}

// position returns entry i of the index, or nil if there is none that fits the streams.
func (f *field) position(i int) (position []int64, err error) {
	// Arrow can write values for the fields of a NULL struct. Its index counts them, but no reader expects them.
	if f.node.kind == structKind && f.present != nil && f.r.file.writer == cppWriter {
		return nil, nil
	}
	n := 0
	for _, c := range f.cursors {
		n += c.positions()
	}
	if n == 0 {
		return []int64{}, nil
	}
	if f.index == nil {
		if f.index, err = f.r.message(f.layout().streams[indexStream]); err != nil {
			return nil, err
		}
	}
	if position = f.index.nth(elements, i).bytes.lengths(elements, n+1); len(position) != n {
		return nil, nil
	}
	return position, nil
}

func (f *field) seek(position []int64) error {
	for _, c := range f.cursors {
		if err := c.seek(position[:c.positions()]); err != nil {
			return err
		}
		position = position[c.positions():]
	}
	return nil
}

func bytesOf(t arrow.DataType) int { return t.(arrow.FixedWidthDataType).Bytes() }

// buffer returns memory for an array. It is not zeroed.
func (f *field) buffer(size int) *memory.Buffer {
	b := memory.NewResizableBuffer(f.r.opts.Mem)
	b.Resize(size)
	return b
}

// array returns n values without NULLs. It takes ownership of the buffers.
func (f *field) array(n int, kids []arrow.ArrayData, buffers ...*memory.Buffer) arrow.Array {
	d := array.NewData(f.typ, n, append([]*memory.Buffer{nil}, buffers...), kids, 0, 0)
	defer d.Release()
	for _, b := range buffers {
		b.Release()
	}
	return array.MakeFromData(d)
}

// fixed returns the n values of a fixed width that fill writes. fill reports whether they all fit the type.
func (f *field) fixed(n int, fill func(out []byte) bool) (arrow.Array, error) {
	b := f.buffer(n * bytesOf(f.typ))
	if !fill(b.Bytes()) {
		b.Release()
		return nil, errRange
	}
	return f.array(n, nil, b), nil
}

const errRange = damage("a value is out of the range of its type")
