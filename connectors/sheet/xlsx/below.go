package xlsx

import (
	"bufio"
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
)

// below reads the rows of a worksheet below the last one with data. They hold formats and formulas that people have prefilled.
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

// openBelow returns the rows after p.cut, or nil if there are none.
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
	r.tape = &tape{r: bufio.NewReaderSize(part, 1<<16)}
	r.scan = &scanner{dec: xml.NewDecoder(r.tape), started: true, formulas: true, row: p.row}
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

// takeBelow reads the row with this number into r.scan, and reports whether it exists. It is called with ascending numbers. If the row exists, the new
// row replaces it.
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

// attrs returns the attributes of the row that takeBelow read, without its number and extent.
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

// replace records that cell c of the row that takeBelow read is overwritten. If c defines a shared formula, that formula becomes an orphan.
func (r *below) replace(c *cell) {
	if c.formula.kind == "shared" && c.formula.text != "" {
		r.orphans[c.formula.shared] = sharedFormula{c.formula.text, r.scan.row, c.column}
	}
}

// text returns the XML of a part of the current row. Cells that use an orphaned shared formula get their own copy of the formula.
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

// keepBelow also rewrites the rows below the new ones, if some of their shared formulas may have lost their defining cell.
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

// appendRaw appends a cell unchanged. It adds the cell's reference if the cell had none.
func (r *below) appendRaw(b []byte, c *cell, row int) []byte {
	text := r.text(c.at, *c)
	if c.placed {
		return append(b, text...)
	}
	end := bytes.IndexAny(text, " />")
	b = append(append(b, text[:end]...), ` r="`...)
	return append(fmt.Appendf(appendColumn(b, c.column), `%d"`, row), text[end:]...)
}

// tape is a reader that stores the text it has read.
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

// forget drops the text before the offset.
func (t *tape) forget(before int64) {
	n := copy(t.buf, t.buf[before-t.at:])
	t.buf, t.at = t.buf[:n], before
}
