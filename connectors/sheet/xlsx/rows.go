package xlsx

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors/sheet"
)

// rowWriter writes rows as worksheet XML. When a worksheet is full, it continues in the next one.
type rowWriter struct {
	out      *bufio.Writer
	bytes    int64
	book     *book
	target   *target
	limit    int // rows of a worksheet
	sections []*section
	*section // the last of them
	buf      []byte
	text     bytes.Buffer
}

// begin switches the writer to section p, and writes the header if p needs one.
func (w *rowWriter) begin(p *section) error {
	w.closeBelow()
	p.from, p.to = w.bytes, w.bytes
	w.sections, w.section = append(w.sections, p), p
	if !p.fresh && !p.open {
		var err error
		if p.below, err = w.book.openBelow(p); err != nil {
			return err
		}
	}
	if p.header == nil {
		return nil
	}
	titles := make([]sheet.Cell, len(p.header))
	for i, h := range p.header {
		titles[i] = sheet.Cell{Kind: sheet.Text, Text: sheet.Clean(h, maxCell)}
	}
	above := p.above
	p.above = make([]aboveCell, len(titles))
	for i := range p.above {
		p.above[i].style = w.book.styles.with(likeStyle{bold: true, right: w.target.formats[i].Right, indent: w.target.formats[i].Indent})
	}
	err := w.write(titles)
	p.above, p.headRow = above, p.row
	return err
}

func (w *rowWriter) closeBelow() {
	if w.section != nil && w.below != nil {
		w.below.part.Close()
		w.below = nil
	}
}

// writeAll writes all rows and returns their number.
func (w *rowWriter) writeAll(ctx context.Context, rows array.RecordReader) (int64, error) {
	columns, n := w.target.columns, int64(0)
	cells := make([]sheet.Cell, w.width)
	for rows.Next() {
		record := rows.Record()
		encoders := make([]func(int) sheet.Cell, len(columns))
		for i := range columns {
			var err error
			if encoders[i], err = sheet.Encoder(record.Column(i), maxCell); err != nil {
				return 0, err
			}
		}
		for i := range int(record.NumRows()) {
			if i%1024 == 0 && ctx.Err() != nil {
				return 0, ctx.Err()
			}
			if w.row >= w.limit {
				if err := w.keepBelow(); err != nil {
					return 0, err
				}
				next, err := w.book.addSheet(w.target, nextName(w.ref.name))
				if err != nil {
					return 0, err
				}
				if err := w.begin(next); err != nil {
					return 0, err
				}
				cells = make([]sheet.Cell, w.width)
			}
			clear(cells)
			for c, enc := range encoders {
				cells[w.positions[c]] = enc(i)
			}
			if err := w.write(cells); err != nil {
				return 0, err
			}
			w.recent.addNew(cells, w.positions)
			n++
		}
	}
	if err := rows.Err(); err != nil {
		return 0, err
	}
	if err := w.keepBelow(); err != nil {
		return 0, err
	}
	return n, w.out.Flush()
}

// write writes one row. If the worksheet already has this row, its formats and formulas stay.
func (w *rowWriter) write(cells []sheet.Cell) error {
	w.row++
	format, old := w.rowFormat, []cell(nil)
	if w.below != nil {
		found, err := w.takeBelow(w.row)
		if err != nil {
			return w.book.damaged(w.ref.part, err)
		}
		if found {
			format, old = w.below.attrs(), w.below.scan.cells
		}
	}
	b := append(w.buf[:0], '<')
	b = append(b, w.prefix...)
	b = append(b, `row r="`...)
	b = strconv.AppendInt(b, int64(w.row), 10)
	b = append(append(append(b, '"'), format...), '>')
	columns := max(len(cells), len(w.above))
	if len(old) > 0 {
		columns = max(columns, old[len(old)-1].column+1)
	}
	for i := range columns {
		for len(old) > 0 && old[0].column < i {
			old = old[1:]
		}
		has := len(old) > 0 && old[0].column == i
		model := aboveCell{style: -1}
		if i < len(w.above) {
			model = w.above[i]
		}
		switch {
		case i < len(cells) && cells[i].Kind != sheet.Empty:
			if has && old[0].style != "" {
				model.style, _ = strconv.Atoi(old[0].style)
			}
			if has {
				w.below.replace(&old[0])
			}
			b = w.appendCell(b, i, cells[i], model.style)
		case has:
			b = w.below.appendRaw(b, &old[0], w.row)
		case model.formula != "":
			b = w.appendOpen(b, i, model.style)
			b = append(append(append(b, "><"...), w.prefix...), "f>"...)
			b = appendText(b, &w.text, shiftFormula(model.formula, w.row-w.aboveRow, 0))
			b = fmt.Appendf(b, "</%sf></%sc>", w.prefix, w.prefix)
		case model.style > 0 && w.header == nil:
			b = append(w.appendOpen(b, i, model.style), "/>"...)
		}
	}
	b = append(b, "</"...)
	b = append(b, w.prefix...)
	b = append(b, "row>"...)
	w.buf = b
	return w.emit(b)
}

// emit adds the XML of a row to the section.
func (w *rowWriter) emit(b []byte) error {
	w.bytes += int64(len(b))
	w.to = w.bytes
	_, err := w.out.Write(b)
	return err
}

// appendOpen appends the start tag of a cell, without the closing bracket.
func (w *rowWriter) appendOpen(b []byte, column, style int) []byte {
	b = append(append(append(b, '<'), w.prefix...), `c r="`...)
	b = appendColumn(b, column)
	b = append(strconv.AppendInt(b, int64(w.row), 10), '"')
	if style > 0 {
		b = append(b, ` s="`...)
		b = append(strconv.AppendInt(b, int64(style), 10), '"')
	}
	return b
}

// appendCell appends the XML of cell c to b. It uses the cell style base, or a variant of it that suits the value. Text is always written as an inline
// string, never as a formula.
func (w *rowWriter) appendCell(b []byte, column int, c sheet.Cell, base int) []byte {
	style := w.book.styles.styleFor(base, c.Kind)
	if c.Kind == sheet.Date || c.Kind == sheet.DateTime {
		shift := 0.0
		if w.book.date1904 {
			shift = days1904
		}
		if style < 0 || c.Number < shift {
			c = sheet.Cell{Kind: sheet.Text, Text: c.String()}
		}
		c.Number -= shift
	}
	if w.widths != nil {
		w.widths[column] = max(w.widths[column], widthOf(c, w.target.formats[column]))
	}
	b = w.appendOpen(b, column, style)
	p := w.prefix
	switch c.Kind {
	case sheet.Text:
		b = fmt.Appendf(b, ` t="inlineStr"><%sis><%st xml:space="preserve">`, p, p)
		b = appendText(b, &w.text, c.Text)
		return fmt.Appendf(b, "</%st></%sis></%sc>", p, p, p)
	case sheet.Bool:
		b = append(b, ` t="b"`...)
	}
	b = append(append(append(b, "><"...), p...), "v>"...)
	if c.Kind == sheet.Number && c.Text != "" {
		b = append(b, c.Text...)
	} else {
		b = appendNumber(b, c.Number)
	}
	return fmt.Appendf(b, "</%sv></%sc>", p, p)
}

func appendNumber(b []byte, v float64) []byte {
	if v == math.Trunc(v) && math.Abs(v) < 1e15 {
		return strconv.AppendInt(b, int64(v), 10)
	}
	return strconv.AppendFloat(b, v, 'g', -1, 64)
}

// widthOf estimates the width in characters of a text or number cell in a column of format f. It returns 0 for other kinds of cells, which always fit
// into the width of f.
func widthOf(c sheet.Cell, f sheet.Format) int {
	switch {
	case c.Kind == sheet.Text:
		line, _, _ := strings.Cut(c.Text, "\n")
		return len([]rune(line[:min(len(line), 4*maxWidth)]))
	case c.Kind == sheet.Number:
		return f.Length(c.Number)
	}
	return 0
}
