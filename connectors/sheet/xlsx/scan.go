package xlsx

import (
	"bufio"
	"encoding/xml"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/connectors/sheet"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// scanner reads the XML of a worksheet row by row, and tracks the byte offsets of the elements.
type scanner struct {
	dec      *xml.Decoder
	rows     *sheet.Meter // below dec
	strings  []string     // shared
	dates    []sheet.Kind // by style: Date, DateTime or Number
	date1904 bool         // whether the book counts its days from 1904
	shown    []display    // by style; if it is not nil, values are those of asShown

	shared       map[string]sharedFormula // by their index
	arrays       []sheet.Area             // of the array formulas so far that have several cells
	firstFormula line                     // the first row with a formula, without its cells
	used         sheet.Area               // from A1 to the last row and column with a value or a formula

	row   int // number of the last row
	attrs []xml.Attr
	cells []cell

	// Byte offsets of tags in the XML, each from its first byte to after its last.
	prefix                string // of the names, with its colon
	dimension             [2]int64
	dataOpen, dataClose   [2]int64 // of <sheetData>; equal if it is <sheetData/>
	rowAt                 [2]int64 // the last row, with all its cells
	started, ended, alone bool
}

// cell is a worksheet cell together with its zero-based column index. The cell may be empty.
type cell struct {
	column   int
	value    sheet.Cell
	placed   bool   // its element has a cell reference
	style    string // the number of its cell style; "" is the first
	computed bool   // by a formula
	ours     bool   // its text is spelled as only appendCell spells it, so no other program has saved it
	failure  string // the error that it shows instead of a value
	formula  formula
	at       [2]int64 // of its element in the text
}

// formula is a cell's formula. The text of a shared one is adjusted to the cell.
type formula struct{ text, kind, shared, ref string }

// sharedFormula is a formula that several cells share, as it is written in the first of them.
type sharedFormula struct {
	text        string
	row, column int
}

// line is a row of a worksheet.
type line struct {
	row   int
	at    [2]int64
	attrs []xml.Attr
	cells []cell
	role  sheet.Role
	// needsResults marks a row that would be data if the file had the results of its formulas.
	needsResults bool
}

// cell returns the cell in a column, which is empty if the row has none.
func (l line) cell(column int) cell {
	if column >= 0 && column < len(l.cells) && l.cells[column].column == column {
		return l.cells[column]
	}
	for i := range l.cells {
		if l.cells[i].column == column {
			return l.cells[i]
		}
	}
	return cell{}
}

func (c cell) isFilled() bool { return c.computed || c.hasValue() }

func newScanner(r io.Reader, memory *budget.Buffers) *scanner {
	rows := sheet.NewMeter(&limited{r: r, left: maxPart}, memory)
	return &scanner{rows: rows, dec: xml.NewDecoder(bufio.NewReaderSize(rows, 1<<16))}
}

// line returns the last row. Its cells are valid until the next one is read.
func (s *scanner) line() line { return line{row: s.row, at: s.rowAt, attrs: s.attrs, cells: s.cells} }

// mergedCells reads what follows the last row.
func (s *scanner) mergedCells() (merged []sheet.Area, err error) {
	for {
		s.rows.EndItem()
		tok, err := s.dec.RawToken()
		if err == io.EOF {
			return merged, nil
		}
		if err != nil {
			return nil, err
		}
		if t, ok := tok.(xml.StartElement); ok && t.Name.Local == "mergeCell" {
			if a, ok := sheet.AreaOf(attr(t, "ref")); ok {
				merged = append(merged, a)
			}
		}
	}
}

// next reads the next row into cells, and returns false after the last one. Rows may be empty.
func (s *scanner) next() (bool, error) {
	for !s.ended {
		s.rows.EndItem()
		start := s.dec.InputOffset()
		tok, err := s.dec.RawToken()
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return false, err
		}
		at := [2]int64{start, s.dec.InputOffset()}
		switch t := tok.(type) {
		case xml.StartElement:
			switch t.Name.Local {
			case "dimension":
				s.dimension = at
			case "sheetData":
				s.started, s.dataOpen, s.rowAt = true, at, [2]int64{at[1], at[1]}
				if t.Name.Space != "" {
					s.prefix = t.Name.Space + ":"
				}
			case "row":
				if s.started {
					s.rowAt[0] = start
					return true, s.readRow(t)
				}
			}
		case xml.EndElement:
			if t.Name.Local == "sheetData" {
				s.dataClose, s.ended = at, true
				s.alone = at[0] == at[1] // <sheetData/>
			}
		}
	}
	return false, nil
}

func attr(t xml.StartElement, name string) string {
	for _, a := range t.Attr {
		if a.Name.Local == name && a.Name.Space == "" {
			return a.Value
		}
	}
	return ""
}

// readRow reads to the end of a row whose start tag is t.
func (s *scanner) readRow(t xml.StartElement) error {
	s.cells, s.attrs = s.cells[:0], t.Attr
	s.row++
	if n, err := strconv.Atoi(attr(t, "r")); err == nil && n >= 1 && n <= maxRows {
		s.row = n
	}
	column := -1
	for {
		start := s.dec.InputOffset()
		tok, err := s.dec.RawToken()
		if err != nil {
			return err
		}
		switch t := tok.(type) {
		case xml.StartElement:
			if t.Name.Local != "c" {
				continue
			}
			column++
			at, placed := columnOf(attr(t, "r"))
			if placed {
				column = at
			}
			c := cell{column: column, placed: placed, style: attr(t, "s")}
			if err := s.readCell(t, &c); err != nil {
				return err
			}
			c.at = [2]int64{start, s.dec.InputOffset()}
			if c.computed {
				s.enterFormula(&c)
			}
			if c.isFilled() {
				s.used.Right, s.used.Bottom = max(s.used.Right, column), s.row
			}
			s.cells = append(s.cells, c)
		case xml.EndElement:
			if t.Name.Local == "row" {
				s.rowAt[1] = s.dec.InputOffset()
				return nil
			}
		}
	}
}

// enterFormula remembers what later cells need of the formula of c, and gives c the text of a shared formula.
func (s *scanner) enterFormula(c *cell) {
	if s.shared == nil {
		s.shared, s.firstFormula = map[string]sharedFormula{}, line{row: s.row, at: s.rowAt}
	}
	switch f := &c.formula; {
	case f.kind != "shared":
		if a, ok := sheet.AreaOf(f.ref); ok && (a.Top < a.Bottom || a.Left < a.Right) {
			s.arrays = append(s.arrays, a)
		}
	case f.text != "":
		s.shared[f.shared] = sharedFormula{f.text, s.row, c.column}
	default:
		first := s.shared[f.shared]
		f.text = sheet.Shift(first.text, s.row-first.row, c.column-first.column)
	}
}

// readCell reads to the end of a cell whose start tag is t. Rich text is reduced to plain text; the reading aids (phonetic runs) of Japanese text are
// not part of it.
func (s *scanner) readCell(t xml.StartElement, c *cell) error {
	kind := attr(t, "t")
	var v, inline, f strings.Builder
	var in *strings.Builder
	phonetic, held := 0, false
	for {
		tok, err := s.dec.RawToken()
		if err != nil {
			return err
		}
		switch t := tok.(type) {
		case xml.StartElement:
			switch t.Name.Local {
			case "f":
				in, c.computed = &f, true
				c.formula = formula{kind: attr(t, "t"), shared: attr(t, "si"), ref: attr(t, "ref")}
			case "v":
				in, held = &v, true
			case "t":
				in, c.ours = &inline, len(t.Attr) > 0 // xml:space
			case "is":
				held = true
			case "rPh":
				phonetic++
			}
		case xml.CharData:
			if in != nil && phonetic == 0 {
				in.Write(t)
			}
		case xml.EndElement:
			switch t.Name.Local {
			case "f", "v", "t":
				in = nil
			case "rPh":
				phonetic--
			case "c":
				c.formula.text = f.String()
				c.ours = c.ours && strings.TrimSpace(inline.String()) == inline.String()
				if held {
					c.value = s.value(kind, c.style, v.String(), inline.String())
					if kind == "e" {
						c.failure = v.String()
					} else if s.shown != nil {
						c.value = s.asShown(c.value, kind, c.style, v.String())
					}
				}
				return nil
			}
		}
	}
}

// value converts the attributes and content of a cell's XML element to a sheet.Cell.
func (s *scanner) value(kind, style, v, inline string) sheet.Cell {
	switch kind {
	case "inlineStr":
		return sheet.Cell{Kind: sheet.Text, Text: unescape(inline)}
	case "s":
		if i, err := strconv.Atoi(strings.TrimSpace(v)); err == nil && i >= 0 && i < len(s.strings) {
			return sheet.Cell{Kind: sheet.Text, Text: s.strings[i]}
		}
		return sheet.Cell{}
	case "str", "d":
		return sheet.Cell{Kind: sheet.Text, Text: unescape(v)}
	case "b":
		if strings.TrimSpace(v) == "1" || v == "true" {
			return sheet.Cell{Kind: sheet.Bool, Number: 1}
		}
		return sheet.Cell{Kind: sheet.Bool}
	case "e": // #N/A and its like
		return sheet.Cell{}
	}
	n, err := strconv.ParseFloat(strings.TrimSpace(v), 64)
	if err != nil {
		return sheet.Cell{}
	}
	c := sheet.Cell{Kind: sheet.Number, Number: n}
	if i, err := strconv.Atoi(style); err == nil && i >= 0 && i < len(s.dates) && s.dates[i] != sheet.Number {
		c.Kind = s.dates[i]
		c.Number = s.day(n)
	}
	return c
}

// columnOf returns the zero-based column index of a cell reference such as "AB12".
func columnOf(ref string) (int, bool) {
	n := 0
	for i := range len(ref) {
		c := ref[i] &^ 0x20
		if c < 'A' || c > 'Z' {
			break
		}
		if n = n*26 + int(c-'A') + 1; n > maxColumns {
			return 0, false
		}
	}
	return n - 1, n > 0
}

// escaped matches the escape sequence that .xlsx files use for a character that XML cannot hold.
var escaped = lazyregexp.New(`_x[0-9A-Fa-f]{4}_`)

func unescape(s string) string {
	if !strings.Contains(s, "_x") {
		return s
	}
	return escaped().ReplaceAllStringFunc(s, func(m string) string {
		n, _ := strconv.ParseUint(m[2:6], 16, 16)
		if !utf8.ValidRune(rune(n)) {
			return m
		}
		return string(rune(n))
	})
}

// readStrings reads the workbook's table of shared strings.
func (b *book) readStrings() ([]string, error) {
	f, err := b.related("/sharedStrings")
	if err != nil || f == nil {
		return nil, err
	}
	if err := b.hold(f, 1); err != nil {
		return nil, err
	}
	r, err := f.Open()
	if err != nil {
		return nil, b.damaged(f.Name, err)
	}
	defer r.Close()
	var all []string
	var text strings.Builder
	in, phonetic := false, 0
	items := sheet.NewMeter(&limited{r: r, left: maxStrings}, b.memory)
	d := xml.NewDecoder(bufio.NewReaderSize(items, 1<<16))
	for {
		tok, err := d.RawToken()
		if err == io.EOF {
			return all, nil
		}
		if err != nil {
			return nil, b.damaged(f.Name, err)
		}
		switch t := tok.(type) {
		case xml.StartElement:
			switch t.Name.Local {
			case "si":
				text.Reset()
				items.EndItem()
			case "t":
				in = true
			case "rPh":
				phonetic++
			}
		case xml.CharData:
			if in && phonetic == 0 {
				text.Write(t)
			}
		case xml.EndElement:
			switch t.Name.Local {
			case "t":
				in = false
			case "rPh":
				phonetic--
			case "si":
				all = append(all, unescape(text.String()))
			}
		}
	}
}
