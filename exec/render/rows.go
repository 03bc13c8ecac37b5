package render

import (
	"bufio"
	"math"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/rowtext"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/exec/vec"
)

// rowWriter writes rows whose text does not depend on other rows. It formats the pieces of a batch on several cores.
type rowWriter struct {
	appendRows func(dst []byte, rec arrow.Record) []byte
	w          *bufio.Writer
	slot       *slots.Slot
	texts      [][]byte // of the pieces that are formatted together
}

func newRowWriter(w *bufio.Writer, f *rowtext.Format, o Options) *rowWriter {
	all := func(dst []byte, rec arrow.Record) []byte { return f.Rows(rec).Append(dst, math.MaxInt) }
	return &rowWriter{appendRows: all, w: w, slot: o.Slot}
}

const (
	// pieceBytes is the size of the values that are worth handing to another core.
	pieceBytes    = 64 << 10
	piecesPerCore = 8
)

func (r *rowWriter) Write(rec arrow.Record) error {
	n := rec.NumRows()
	step := 1 + n*pieceBytes/(1+vec.Size(rec))
	if r.texts == nil {
		r.texts = make([][]byte, piecesPerCore*r.slot.Cores())
	}
	for at := int64(0); at < n; {
		var pieces []arrow.Record
		for ; at < n && len(pieces) < len(r.texts); at += step {
			pieces = append(pieces, rec.NewSlice(at, min(n, at+step)))
		}
		if err := r.writePieces(pieces); err != nil {
			return err
		}
	}
	return nil
}

// writePieces writes and releases pieces.
func (r *rowWriter) writePieces(pieces []arrow.Record) error {
	defer vec.ReleaseRecords(pieces)
	err := r.slot.Spread(len(pieces), func(i int) error {
		r.texts[i] = r.appendRows(r.texts[i][:0], pieces[i])
		return nil
	})
	for i := 0; i < len(pieces) && err == nil; i++ {
		_, err = r.w.Write(r.texts[i])
	}
	return err
}

func (r *rowWriter) Close() error { return nil }

// escaped returns the cells of a, whose texts are appended by escape.
func (c Cells) escaped(a arrow.Array, escape func(dst, text []byte) []byte) rowtext.Cell {
	value := datatype.TextAppender(a, c.Zone)
	var text []byte
	return func(dst []byte, i int) []byte {
		text = value(text[:0], i)
		return escape(dst, text)
	}
}
