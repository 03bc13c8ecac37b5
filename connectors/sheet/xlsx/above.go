package xlsx

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/numformat"
)

// aboveCell holds the properties that the cells of new rows copy from the cell above.
type aboveCell struct {
	style   int    // -1: none
	formula string // as in row section.aboveRow; "" if there is none
}

// sharedFormula is a formula that several cells share, as it is written in one of those cells.
type sharedFormula struct {
	text        string
	row, column int
}

// takeFormat makes the last row of a table the template for new rows. New rows copy its cell formats. They also copy a formula if the second-to-last row
// has the same formula. The argument before is that second-to-last row.
func (p *section) takeFormat(last, before line, rows int, h *head, shared map[string]sharedFormula) {
	p.aboveRow = last.row
	for _, a := range last.attrs {
		switch a.Name.Local {
		case "s", "customFormat", "ht", "customHeight":
			p.rowFormat += fmt.Sprintf(` %s="%s"`, a.Name.Local, escapeXML(a.Value))
		}
	}
	text := func(l line, column int) string {
		for _, c := range l.cells {
			if c.column != column || !c.computed {
				continue
			}
			if m, ok := shared[c.formula.shared]; ok && c.formula.kind == "shared" {
				return shiftFormula(m.text, l.row-m.row, column-m.column)
			}
			if c.formula.kind == "" || c.formula.kind == "normal" {
				return c.formula.text
			}
		}
		return ""
	}
	for _, c := range last.cells {
		for len(p.above) <= c.column {
			p.above = append(p.above, aboveCell{style: -1})
		}
		if n, err := strconv.Atoi(c.style); err == nil {
			p.above[c.column].style = n
		}
		f := text(last, c.column)
		// A formula in a single row, such as a total beside the data, does not belong to the column.
		headed := c.column < len(h.Texts) && h.Texts[c.column] != ""
		if f != "" && (rows == 1 && headed || rows > 1 && f == shiftFormula(text(before, c.column), last.row-before.row, 0)) {
			p.above[c.column].formula = f
		}
	}
}

// firstFormats returns the cell formats for the first data row below the header, where there is no earlier row to copy them from.
func (b *book) firstFormats(t *target, p *section) []aboveCell {
	above := make([]aboveCell, p.width)
	for i := range above {
		above[i].style = -1
	}
	for i, f := range t.formats {
		if f.Code != "" || f.Indent && p.header != nil {
			above[p.positions[i]].style = b.styles.with(likeStyle{code: f.Code, indent: f.Indent})
		}
	}
	return above
}

// applyNamedFormats gives new cells the formats that the table property specifies, unless a person has formatted the cells above them.
func (b *book) applyNamedFormats(t *target, p *section) {
	for i, f := range t.formats {
		if !f.Named {
			continue
		}
		for len(p.above) <= p.positions[i] {
			p.above = append(p.above, aboveCell{style: -1})
		}
		cell := &p.above[p.positions[i]]
		if code, known := b.styles.codeOf(cell.style); known && numformat.Replaceable(code) {
			cell.style = b.styles.with(likeStyle{base: cell.style, code: f.Code})
		}
	}
}

// styleFor returns the index of a cell style that is like the style base but suits a value of the given kind. Dates need a date format, and numbers need
// a format that is not a date format. It returns base if no change is needed, and -1 if a change is needed but the workbook has no styles.
func (s *styles) styleFor(base int, kind sheet.Kind) int {
	shown := sheet.Number
	if base >= 0 && base < len(s.kinds) {
		shown = s.kinds[base]
	}
	switch {
	case kind == sheet.Date && shown == sheet.Number:
		return s.with(likeStyle{base: base, code: sheet.DateCode})
	case kind == sheet.DateTime && shown == sheet.Number:
		return s.with(likeStyle{base: base, code: sheet.DateTimeCode})
	case kind == sheet.Number && shown != sheet.Number:
		return s.with(likeStyle{base: base, code: "General"})
	}
	return base
}

// references matches the operands of a formula: strings, quoted sheet names, structured references, names, and cell references. The capture groups 1 to
// 4 are set only for cell references.
var references = lazyregexp.New(`"[^"]*"|'[^']*'!?|\[[^\]]*\]|(\$?)([A-Za-z]{1,3})(\$?)([0-9]{1,7})\b|[\pL_\\][\pL\pN_.\\]*[(!]?|[0-9.]+(?:[Ee][+-]?[0-9]+)?`)

// shiftFormula returns formula with its relative references adjusted, as if it were copied down by the given number of rows and to the right by the
// given number of columns.
func shiftFormula(formula string, rows, columns int) string {
	if rows == 0 && columns == 0 {
		return formula
	}
	var out strings.Builder
	last := 0
	for _, m := range references().FindAllStringSubmatchIndex(formula, -1) {
		if m[4] < 0 || m[1] < len(formula) && strings.ContainsRune("(!._", rune(formula[m[1]])) {
			continue // LOG10( is a function, Q1! a sheet
		}
		column, ok := columnOf(formula[m[4]:m[5]])
		row, err := strconv.Atoi(formula[m[8]:m[9]])
		if !ok || err != nil || row == 0 {
			continue
		}
		if m[2] == m[3] {
			column += columns
		}
		if m[6] == m[7] {
			row += rows
		}
		if column < 0 || column >= maxColumns || row < 1 || row > maxRows {
			continue
		}
		out.WriteString(formula[last:m[2]])
		fmt.Fprintf(&out, "%s%s%s%d", formula[m[2]:m[3]], appendColumn(nil, column), formula[m[6]:m[7]], row)
		last = m[1]
	}
	return out.String() + formula[last:]
}
