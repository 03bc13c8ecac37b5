package infer

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/text/textvalue"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file hands the numbers and times that a worksheet stores as text to the inference of delimited files.

const decimalMarks = ".,"

// sheetTexts holds the cells of a column that this inference needs.
type sheetTexts struct {
	written []cell // all text cells that may be numbers or times, and the first words
	words   int
	plain   []cell // some of the other cells, of every kind
	parser  textvalue.Parser
}

func mayBeValue(text string) bool {
	return len(text) <= longestTime && strings.ContainsAny(text, "0123456789")
}

func (t *sheetTexts) keep(v cell, isWritten, isNewKind bool) {
	if !isWritten {
		if len(t.plain) < notedValues || isNewKind {
			t.plain = append(t.plain, v)
		}
		return
	}
	if !mayBeValue(v.text) {
		if t.words++; t.words > notedValues {
			return
		}
	}
	t.written = append(t.written, v)
}

// number returns the value of text, or 0 if it is not a number.
func (t *sheetTexts) number(text string, point byte) float64 {
	plain := t.parser.PlainNumber([]byte(text), point)
	if _, ok := textvalue.ScanNumber(plain); !ok {
		return 0
	}
	v, _ := strconv.ParseFloat(string(plain), 64) // it has been scanned
	return v
}

// cells returns the cells as a CSV file with the given decimal mark would have them.
func (t *sheetTexts) cells(point byte) []cell {
	all := slices.Concat(t.plain, t.written)
	for i, v := range t.plain {
		if kind, _ := kindOfCell(v.text); kind == realCells && point == ',' {
			all[i].text = strings.Replace(v.text, ".", ",", 1)
		}
	}
	slices.SortFunc(all, func(a, b cell) int { return a.line - b.line })
	return all
}

// decimalMark returns the decimal mark of the text cells as csvform.DecimalMark does, and notes in g if it is in doubt.
func (s *Sheet) decimalMark(g *Guess, o Options) byte {
	if o.Point != 0 {
		return o.Point
	}
	var rows []csvform.Row
	for i, c := range s.columns {
		for k, v := range c.written[:min(len(c.written), notedValues)] {
			if k == len(rows) {
				rows = append(rows, csvform.Row{Fields: make([]string, len(s.columns))})
			}
			rows[k].Fields[i] = v.text
		}
	}
	var form csvform.Form
	form.Sep = ','
	form.Point = csvform.DecimalMark(rows, form.Sep)
	if note := markNote(form.Doubtful(rows), form.Point); note != "" {
		g.Notes = append(g.Notes, warning.Unsure.New(strings.Replace(note, "read_csv", "read_xlsx", 1)))
	}
	return form.Point
}

// column returns a column whose type holds all the values.
func (c *sheetColumn) column(name string, point byte) Column {
	stored := c.storedColumn(name)
	needsParsing := c.texts > 0 || point == ',' && len(c.written) > 0
	if !needsParsing || 2*c.words > c.values {
		return stored
	}
	parsed := typedParts(name, []part{{cells: c.cells(point), point: point}})
	parsed.Point = cmp.Or(point, '.')
	switch {
	case parsed.Type != "string":
	case stored.Type != "string":
		return stored
	case stored.Mostly != nil, stored.Tell && parsed.Mostly == nil: // it has counted all cells, and names the row
		parsed.Mostly, parsed.Note, parsed.Tell = stored.Mostly, stored.Note, true
	}
	return parsed
}

// sheetProps is columnProps for a workbook.
func (g *Guess) sheetProps() (props []Prop) {
	if g.Handler == "" {
		return nil
	}
	var stated []string
	for _, c := range g.Columns {
		if notation := c.cellNotation(); notation != "" {
			props = append(props, Prop{property.Notation.For(c.Name).Key, notation})
			if c.Stated {
				stated = append(stated, property.StatedName(c.Name))
			}
		}
		if c.Currency != "" && !c.Stated {
			props = append(props, Prop{property.Currency.For(c.Name).Key, c.Currency})
		}
		if c.Header != "" {
			props = append(props, Prop{property.Mapping.For(c.Name).Key, c.Header})
		}
	}
	if stated != nil {
		props = append(props, Prop{property.Stated.Key, strings.Join(stated, ",")})
	}
	return props
}

// cellNotation returns the value of property.Notation for a column of a workbook, or "" if it needs none.
func (c Column) cellNotation() string {
	if c.mostly != nil && c.Type == "string" && !c.Stated {
		c.Type, c.Formats = c.mostly.Type, c.mostly.Formats
	}
	switch {
	case isTime(c.Type) && len(c.Formats) > 0:
		return strings.Join(c.Formats, ",")
	case c.Point == 0, c.Type == "string", c.Type == "boolean", strings.Contains(c.Type, "char"):
		return ""
	case isTime(c.Type) && c.Stated: // a number is then a serial date
		return ""
	case isTime(c.Type):
		return "yyyy-MM-dd" // the other forms of ISO 8601 need no pattern
	}
	return string(rune(c.Point))
}
