package colbuf

import (
	"encoding/binary"
	"slices"
)

// The column cache stores the values of a column in a file as a sequence of pieces:
//
//	blocks        each with the oddities and the values of some rows
//	dictionaries  one for each string field, which serve the blocks since the previous dictionaries
//	…             more blocks and dictionaries
//	directory     two varints for each piece: its rows and flags, which are 0 for dictionaries, and its size; with
//	              hasBounds two more: its least value, and the distance to its largest
//	trailer       the offset of the directory
//
// So a reader can pass over the blocks from which it needs no row.
const (
	hasOddities = 1 << iota
	hasCodes
	hasNulls
	hasBounds
	flagBits     = iota
	trailerBytes = 8
)

// Sink stores the pieces of a column.
type Sink interface {
	Block(piece []byte)
	// Offset returns where the next piece begins. The first begins at 0.
	Offset() int64
}

// Writer serializes the values of one column, file after file. The zero value is ready for Begin.
type Writer struct {
	encoder      *Encoder
	sink         Sink
	dictionaries []dictionaryBuilder // for the string fields, depth first
	directory    []byte
}

// Begin starts a file, and abandons one that has not ended. The writers of a goroutine may share e.
func (w *Writer) Begin(e *Encoder, sink Sink) {
	w.encoder, w.sink, w.directory = e, sink, w.directory[:0]
	for i := range w.dictionaries {
		w.dictionaries[i].reset()
	}
}

// Add writes the values [from, to) of c, which must not be none, as a block.
func (w *Writer) Add(c *Column, from, to int, oddities []Oddity) {
	e, head := w.encoder, uint64(to-from)<<flagBits
	e.dictionaries, e.coded = w.dictionaries[:0], false
	e.piece = appendOddities(e.piece[:0], oddities)
	partStart := len(e.piece)
	e.piece = e.appendPart(e.piece, c, from, to)
	w.dictionaries = e.dictionaries
	if len(oddities) > 0 {
		head |= hasOddities
	}
	if e.coded {
		head |= hasCodes
	}
	flags, values := describePart(e.piece[partStart:], c, to-from)
	w.write(head|flags, e.piece)
	if flags&hasBounds != 0 {
		w.directory = values.appendTo(w.directory)
	}
	if slices.ContainsFunc(w.dictionaries, func(d dictionaryBuilder) bool { return d.closed }) {
		w.writeDictionaries()
	}
}

func (w *Writer) write(head uint64, piece []byte) {
	start := w.sink.Offset()
	w.sink.Block(piece)
	w.directory = binary.AppendUvarint(binary.AppendUvarint(w.directory, head), uint64(w.sink.Offset()-start))
}

func (w *Writer) writeDictionaries() {
	if !slices.ContainsFunc(w.dictionaries, func(d dictionaryBuilder) bool { return d.values > 0 }) {
		return
	}
	e := w.encoder
	e.piece = e.piece[:0]
	for i := range w.dictionaries {
		e.piece = e.appendDictionary(e.piece, &w.dictionaries[i])
	}
	w.write(0, e.piece)
}

// Memory returns the bytes that the dictionaries take.
func (w *Writer) Memory() (n int64) {
	for i := range w.dictionaries {
		n += int64(w.dictionaries[i].memory())
	}
	return n
}

// Shrink ends the dictionaries early, and frees their memory.
func (w *Writer) Shrink() {
	w.writeDictionaries()
	for i, d := range w.dictionaries {
		w.dictionaries[i] = dictionaryBuilder{coding: d.coding, compression: d.compression}
	}
}

// End completes the file.
func (w *Writer) End() {
	w.writeDictionaries()
	start := w.sink.Offset()
	w.sink.Block(w.directory)
	w.sink.Block(binary.LittleEndian.AppendUint64(w.directory[:0], uint64(start)))
}
