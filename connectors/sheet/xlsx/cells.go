package xlsx

import (
	"context"
	"fmt"
	"iter"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sheet"
)

// Workbook gives access to the raw cells of an .xlsx file, for inferring a table definition. The values are the same as those that a table with the
// property xlsx.start returns.
type Workbook struct{ book *book }

// Open opens the workbook o. The caller closes it.
func (h *Handler) Open(ctx context.Context, store connectors.Store, o connectors.Object) (*Workbook, error) {
	b, err := h.openBook(ctx, store, o)
	if err != nil {
		return nil, err
	}
	return &Workbook{b}, nil
}

// Close releases the copy of the file.
func (w *Workbook) Close() { w.book.close() }

// Sheets returns the names of the worksheets in workbook order, split into visible and hidden ones.
func (w *Workbook) Sheets() (visible, hidden []string) {
	for _, s := range w.book.sheets {
		if s.hidden {
			hidden = append(hidden, s.name)
		} else {
			visible = append(visible, s.name)
		}
	}
	return visible, hidden
}

// Find returns the name of the worksheet that matches name, ignoring case, or an error that lists the worksheets.
func (w *Workbook) Find(name string) (string, error) {
	if ref := w.book.sheet(name); ref != nil {
		return ref.name, nil
	}
	return "", w.book.noSheet(name)
}

// Row is a row of a worksheet.
type Row struct {
	Number int        // from 1
	Cells  []Cell     // by column, up to the last that the file has
	Role   sheet.Role // only a sheet.DataRow is read; titles and the header count as data
	Totals bool       // the workbook marks it as the totals of a table
}

// Cell is a cell of a Row.
type Cell struct {
	Text     string // of its value; "" if it has none
	Numeric  bool   // the value is a number, and not text
	Error    string // such as #DIV/0!; the cell then has no value
	Computed bool   // by a formula
	Unsaved  bool   // the file does not have the result of the formula
}

// Rows yields the rows of a worksheet, whose name comes from Sheets. The cells of a row are valid until the next row is yielded.
func (w *Workbook) Rows(ctx context.Context, name string) iter.Seq2[Row, error] {
	return func(yield func(Row, error) bool) {
		ref := w.book.sheet(name)
		s, part, err := w.book.openSheet(ref)
		if err != nil {
			yield(Row{}, err)
			return
		}
		defer part.Close()
		region, err := w.book.regionAt(ref, s, sheet.Area{Right: maxColumns - 1})
		if err != nil {
			yield(Row{}, err)
			return
		}
		var cells []Cell
		for ctx.Err() == nil {
			l, more, err := region.next()
			if err != nil {
				yield(Row{}, w.book.damaged(ref.part, err))
			}
			if err != nil || !more {
				return
			}
			cells = cells[:0]
			for _, c := range l.cells {
				for len(cells) <= c.column {
					cells = append(cells, Cell{})
				}
				cells[c.column] = Cell{Text: c.value.String(), Error: c.failure, Computed: c.computed}
				cells[c.column].Numeric = c.value.Kind == sheet.Number
				cells[c.column].Unsaved = c.isUnsaved()
			}
			if !yield(Row{Number: l.row, Cells: cells, Role: l.role, Totals: region.isTableTotal(l.row)}, nil) {
				return
			}
		}
		yield(Row{}, context.Cause(ctx))
	}
}

// display describes how a cell's number format presents a number that is not a date: as a time of day, a duration or a zero-padded code.
type display struct {
	clock  bool // it is a time of day or a duration
	digits int  // it is a code that is padded with zeros to this length
}

// shown returns the display properties of each cell style, indexed by style number. The result is never nil.
func (s *styles) shown() []display {
	all := make([]display, len(s.formats))
	for i, id := range s.formats {
		code, _, _ := strings.Cut(strings.ToLower(s.codes[id]), ";")
		bare := notDigits().ReplaceAllString(code, "")
		switch {
		case s.kinds[i] != sheet.Number:
		case code == "":
			all[i].clock = id >= 18 && id <= 21 || id >= 32 && id <= 33 || id >= 45 && id <= 47
		case len(code) > 1 && strings.Trim(code, "0") == "":
			all[i].digits = len(code)
		case !strings.ContainsAny(bare, "#?") && !strings.Contains(bare, "general"):
			all[i].clock = strings.Contains(bare, "h") || strings.Contains(bare, "mm") || strings.Contains(bare, "ss") ||
				elapsedUnit().MatchString(code)
		}
	}
	return all
}

const (
	millisPerDay = 24 * 60 * 60 * 1000
	maxDays      = 2958466 // the serial day after 9999-12-31
	maxDigits    = 15      // the significant digits of a number in a spreadsheet program
)

// asShown returns the value c as a spreadsheet program displays it. Times and zero-padded codes become strings, and so do numbers that would otherwise
// lose digits. kind, style and v are the type, style and value from the cell's XML element.
func (s *scanner) asShown(c sheet.Cell, kind, style, v string) sheet.Cell {
	text := func(t string) sheet.Cell { return sheet.Cell{Kind: sheet.Text, Text: t} }
	var d display
	if i, err := strconv.Atoi(style); err == nil && i >= 0 && i < len(s.shown) {
		d = s.shown[i]
	}
	switch {
	case kind == "d": // a time in ISO's form
		return text(strings.Replace(strings.TrimSuffix(strings.TrimSpace(v), "Z"), "T", " ", 1))
	case c.Kind == sheet.Date || c.Kind == sheet.DateTime:
		n, _ := strconv.ParseFloat(strings.TrimSpace(v), 64) // it has been parsed before
		if c.Number < 0 || c.Number >= maxDays {             // not a valid date; programs show ###
			return sheet.Cell{Kind: sheet.Number, Number: n}
		}
		// Spreadsheet programs store milliseconds. Further digits are rounding errors.
		millis := int64(math.Round(c.Number * millisPerDay))
		at := time.UnixMilli(time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC).UnixMilli() + millis).UTC()
		if c.Kind == sheet.Date && millis%millisPerDay == 0 {
			return text(at.Format(time.DateOnly))
		}
		return text(at.Format("2006-01-02 15:04:05.999"))
	case c.Kind != sheet.Number:
		return c
	case d.clock && math.Abs(c.Number) < maxDays:
		return text(clockText(c.Number))
	case c.Number != math.Trunc(c.Number):
		return c
	}
	if digits := strings.TrimPrefix(v, "-"); len(digits) > maxDigits && strings.Trim(digits, "0123456789") == "" {
		return text(v)
	}
	if d.digits > 0 && c.Number >= 0 && c.Number < 1e15 {
		return text(fmt.Sprintf("%0*d", d.digits, int64(c.Number)))
	}
	if size := math.Abs(c.Number); size >= 1e15 && size < 1e18 {
		return text(strconv.FormatFloat(c.Number, 'f', -1, 64))
	}
	return c
}

// clockText formats a fractional number of days as hours, minutes and seconds, such as 09:30:00 or 36:00:00.5.
func clockText(days float64) string {
	sign, millis := "", int64(math.Round(math.Abs(days)*millisPerDay))
	if days < 0 {
		sign = "-"
	}
	return fmt.Sprintf("%s%02d:%s", sign, millis/time.Hour.Milliseconds(), time.UnixMilli(millis).UTC().Format("04:05.999"))
}
