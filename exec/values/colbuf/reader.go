package colbuf

import (
	"encoding/binary"
	"slices"
)

// Source returns the pieces that a Sink has stored. Each is valid until the next call.
type Source interface {
	// Between returns the piece between two offsets.
	Between(from, to int64) ([]byte, error)
	// ReadInto is Between with the result in buf, which has the length of the range.
	ReadInto(buf []byte, from int64) ([]byte, error)
	// Last returns the last piece, which has n bytes, and its offset.
	Last(n int) ([]byte, int64, error)
}

// Reader moves through the rows that a Writer has written, and reads only the blocks for which Load is called. The
// indexes that its methods take count from the current row, and must be within its block. The zero value is ready for Open.
type Reader struct {
	source       Source
	like         *Column
	pieces       []piece
	rowBytes     float32 // the mean stored size of a value
	current, at  int     // the block and the row in it
	loaded       bool
	dictionaries int // the piece with those that block has
	block        block
	oddities     []Oddity
}

// piece is an entry of the directory.
type piece struct {
	from, to    int64
	rows, flags int
	values      keyRange // valid with hasBounds
}

// Open begins a file with this many rows. The stored column must have had the type and the absent fields of like.
func (r *Reader) Open(source Source, like *Column, rows int64) error {
	r.Close()
	r.source, r.like = source, like
	trailer, end, err := source.Last(trailerBytes)
	if err != nil {
		return err
	}
	directory, err := source.Between(int64(binary.LittleEndian.Uint64(trailer)), end)
	if err != nil {
		return err
	}
	r.rowBytes = float32(end) / float32(max(rows, 1))
	in := input{rest: directory}
	for from := int64(0); len(in.rest) > 0; {
		head, to := in.count(), from+int64(in.uvarint())
		p := piece{from: from, to: to, rows: head >> flagBits, flags: head & (1<<flagBits - 1)}
		if p.flags&hasBounds != 0 {
			p.values = readKeyRange(&in)
		}
		in.check(from < to && to <= end)
		r.pieces = append(r.pieces, p)
		from, rows = to, rows-int64(p.rows)
	}
	if !in.check(rows == 0) {
		return errMalformed
	}
	r.Skip(0)
	return nil
}

// Close releases the dictionaries.
func (r *Reader) Close() {
	r.block.dropDictionaries()
	*r = Reader{pieces: r.pieces[:0], block: r.block, oddities: r.oddities[:0]}
}

// Left returns the number of rows from the current one to the end of its block.
func (r *Reader) Left() int { return r.pieces[r.current].rows - r.at }

// Skip moves on by n rows.
func (r *Reader) Skip(n int) {
	for r.at += n; r.current < len(r.pieces) && r.Left() == 0; r.current++ {
		r.at, r.loaded, r.oddities = 0, false, r.oddities[:0]
	}
}

// HasOddities reports whether the current block has any, even before it is loaded.
func (r *Reader) HasOddities() bool { return r.pieces[r.current].flags&hasOddities != 0 }

// Oddities returns those of the current block if it is loaded, and the number that the current row has in them.
func (r *Reader) Oddities() (oddities []Oddity, at int) { return r.oddities, r.at }

// HasLeftDictionaries reports whether the current block lies beyond the dictionaries that were last loaded.
func (r *Reader) HasLeftDictionaries() bool { return r.dictionaries <= r.current }

// Load reads the current block, unless that has been done.
func (r *Reader) Load() error {
	if r.loaded {
		return nil
	}
	p := r.pieces[r.current]
	if p.flags&hasCodes != 0 && r.HasLeftDictionaries() {
		if err := r.loadDictionaries(); err != nil {
			return err
		}
	}
	data, err := r.source.Between(p.from, p.to)
	if err != nil {
		return err
	}
	if r.oddities, data, err = readOddities(r.oddities[:0], data); err != nil {
		return err
	}
	in := input{rest: data}
	r.block.open(&in, r.like, p.rows)
	err = in.end()
	r.loaded = err == nil
	return err
}

func (r *Reader) loadDictionaries() error {
	ahead := slices.IndexFunc(r.pieces[r.current:], func(p piece) bool { return p.rows == 0 })
	if ahead < 0 {
		return errMalformed
	}
	r.dictionaries = r.current + ahead
	r.block.dropDictionaries()
	p := r.pieces[r.dictionaries]
	size := int(p.to - p.from)
	owner := r.like.buffer(r.like.Mem.Allocate(roomFor(size)))
	defer owner.Release()
	data, err := r.source.ReadInto(owner.Bytes()[:size], p.from)
	if err != nil {
		return err
	}
	in := input{rest: data}
	r.block.openDictionaries(&in, r.like, owner)
	return in.end()
}

// HasNulls reports whether the current block has any, even before it is loaded.
func (r *Reader) HasNulls() bool { return r.pieces[r.current].flags&hasNulls != 0 }

// RowBytes returns the mean stored size of a value of the open file, with its share of the dictionaries.
func (r *Reader) RowBytes() float32 { return r.rowBytes }

// roomFor returns the memory for dictionaries of this size. Large ones get the same amount, so that they can reuse it.
func roomFor(size int) int {
	if size > fullBytes/4 {
		return max(size+textSlack, fullBytes*5/4)
	}
	return size + textSlack
}

// Memory returns about the most bytes that the dictionaries of the open file take at a time.
func (r *Reader) Memory() (n int64) {
	for _, p := range r.pieces {
		if p.rows == 0 {
			n = max(n, int64(roomFor(int(p.to-p.from))))
		}
	}
	return n
}

// Keep is like Condition.Keep for the loaded block. If ok is false, nothing was tested; the caller must then append the
// values to a column and test them there.
// With a path, it tests that field of nested structs, by a condition that NULL does not meet.
func (r *Reader) Keep(cond *Condition, sel []uint32, path ...int) (kept []uint32, ok bool) {
	return r.block.keepField(path, cond, r.at, sel)
}

// AppendValues appends n values of the loaded block to c, which has no codes afterwards.
func (r *Reader) AppendValues(c *Column, n int) { r.block.appendTo(c, selection{from: r.at, n: n}) }

// AppendRows appends some rows of the loaded block to c, as codes where possible. Their indexes must ascend.
func (r *Reader) AppendRows(c *Column, rows []uint32) {
	s := selectRows(r.at, rows)
	s.asCodes = true
	r.block.appendTo(c, s)
}
