package xlsx

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"fmt"
	"io"

	"github.com/winnowdb/winnow/connectors/sheet"
)

// below reads the worksheet rows that follow the last data row. Such rows hold formats and formulas that people have prefilled.
type below struct {
	part   io.ReadCloser
	tape   *tape
	scan   *scanner
	cut    int64  // where the rows begin in the worksheet's text
	ahead  bool   // scan has a row that was not taken yet
	prefix string // of the names of elements
	// orphans are the shared formulas, by index, whose defining cell has been replaced. Their other cells get formulas of their own.
	orphans map[string]sharedFormula
}

// openBelow returns a reader of the prefilled rows that follow the last data row (at offset p.cut), or nil if there are none.
func (b *book) openBelow(p *section) (*below, error) {
	if p.join <= p.cut {
		return nil, nil
	}
	f := b.part(p.ref.part)
	part, err := f.Open()
	if err != nil {
		return nil, b.damaged(f.Name, err)
	}
	r := &below{part: part, cut: p.cut, prefix: p.prefix, orphans: map[string]sharedFormula{}}
	if _, err := io.CopyN(io.Discard, part, p.cut); err != nil {
		part.Close()
		return nil, b.damaged(f.Name, err)
	}
	rows := sheet.NewMeter(part, b.memory)
	r.tape = &tape{r: bufio.NewReaderSize(rows, 1<<16)}
	r.scan = &scanner{dec: xml.NewDecoder(r.tape), rows: rows, started: true, formulas: true, row: p.row}
	p.join = p.cut // nothing is replaced until it is taken
	if err := r.next(); err != nil {
		part.Close()
		return nil, b.damaged(f.Name, err)
	}
	return r, nil
}

func (r *below) next() (err error) {
	r.tape.forget(r.scan.dec.InputOffset())
	r.ahead, err = r.scan.next()
	return err
}

// takeBelow advances to the prefilled row with the given number, and reports whether the worksheet has such a row. If so, the row is available in
// w.below.scan, and the new row replaces it. Row numbers must be passed in ascending order.
func (w *rowWriter) takeBelow(row int) (bool, error) {
	r := w.below
	if r.scan.row < row && r.ahead {
		if err := r.next(); err != nil {
			return false, err
		}
	}
	if !r.ahead || r.scan.row != row {
		return false, nil
	}
	w.join = r.cut + r.scan.rowAt[1]
	return true, nil
}

// attrs returns the XML attributes of the row that takeBelow read, except for the row number (r) and the column span (spans).
func (r *below) attrs() string {
	var out string
	for _, a := range r.scan.attrs {
		if name := a.Name.Local; name != "r" && name != "spans" {
			if a.Name.Space != "" {
				name = a.Name.Space + ":" + name
			}
			out += fmt.Sprintf(` %s="%s"`, name, escapeXML(a.Value))
		}
	}
	return out
}

// replace records that cell c of the row that takeBelow read is overwritten. If c holds the text of a shared formula, that formula is added to
// r.orphans, because the other cells that use it then need their own copies.
func (r *below) replace(c *cell) {
	if c.formula.kind == "shared" && c.formula.text != "" {
		r.orphans[c.formula.shared] = sharedFormula{c.formula.text, r.scan.row, c.column}
	}
}

// text returns the XML of the current row between the two offsets in at. If one of the given cells uses a shared formula whose defining cell was
// overwritten, it gets its own copy of the formula.
func (r *below) text(at [2]int64, cells ...cell) []byte {
	var edits []edit
	for _, c := range cells {
		if m, ok := r.orphans[c.formula.shared]; ok && c.formula.kind == "shared" && c.formula.text == "" {
			own := escapeXML(shiftFormula(m.text, r.scan.row-m.row, c.column-m.column))
			edits = append(edits, edit{c.formula.at[0] - at[0], c.formula.at[1] - at[0], "<" + r.prefix + "f>" + own + "</" + r.prefix + "f>"})
		}
	}
	if edits == nil {
		return r.tape.text(at)
	}
	return apply(r.tape.text(at), edits)
}

// keepBelow rewrites the prefilled rows that remain below the new rows. It does so only if a new row has overwritten the defining cell of a shared
// formula that those rows may use.
func (w *rowWriter) keepBelow() error {
	r := w.below
	if r == nil || len(r.orphans) == 0 {
		return nil
	}
	for r.ahead {
		if r.scan.row > w.row {
			w.join = r.cut + r.scan.rowAt[1]
			if err := w.emit(r.text(r.scan.rowAt, r.scan.cells...)); err != nil {
				return err
			}
		}
		if err := r.next(); err != nil {
			return w.book.damaged(w.ref.part, err)
		}
	}
	return nil
}

// appendRaw appends the XML of the existing cell c to b, unchanged except that it adds a cell reference (such as B4) if c has none.
func (r *below) appendRaw(b []byte, c *cell, row int) []byte {
	text := r.text(c.at, *c)
	if c.placed {
		return append(b, text...)
	}
	end := bytes.IndexAny(text, " />")
	b = append(append(b, text[:end]...), ` r="`...)
	return append(fmt.Appendf(appendColumn(b, c.column), `%d"`, row), text[end:]...)
}

// tape is a reader that retains the text that has been read through it.
type tape struct {
	r   *bufio.Reader
	at  int64 // the offset of buf
	buf []byte
}

// ReadByte implements io.ByteReader, which keeps an XML decoder from reading ahead.
func (t *tape) ReadByte() (byte, error) {
	c, err := t.r.ReadByte()
	if err == nil {
		t.buf = append(t.buf, c)
	}
	return c, err
}

// Read implements io.Reader.
func (t *tape) Read(p []byte) (int, error) {
	n, err := t.r.Read(p)
	t.buf = append(t.buf, p[:n]...)
	return n, err
}

func (t *tape) text(at [2]int64) []byte { return t.buf[at[0]-t.at : at[1]-t.at] }

// forget discards the retained text up to the given offset.
func (t *tape) forget(before int64) {
	n := copy(t.buf, t.buf[before-t.at:])
	t.buf, t.at = t.buf[:n], before
}
