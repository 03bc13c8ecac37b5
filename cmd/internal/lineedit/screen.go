package lineedit

import (
	"fmt"
	"io"
	"strings"

	"github.com/rivo/uniseg"
)

// tabWidth is the width of a tab in cells.
const tabWidth = 4

// screen is text wrapped into the rows of a terminal.
type screen struct {
	columns int
	rows    []string
	line    strings.Builder
	col     int
	sgr     string // the current colour, which each row sets again
	row, at int    // where the cursor is
}

func (s *screen) newRow() {
	if s.sgr != "" {
		s.line.WriteString("\x1b[0m")
	}
	s.rows = append(s.rows, s.line.String())
	s.line.Reset()
	s.line.WriteString(s.sgr)
	s.col = 0
}

// add appends a character of the given display width to the current row, or to a new row if it does not fit. A row that becomes full is ended
// immediately, because terminals differ in where they put the cursor after a full row.
func (s *screen) add(char string, cells int) {
	if s.col+cells > s.columns && s.col > 0 {
		s.newRow()
	}
	s.line.WriteString(char)
	if s.col += cells; s.col >= s.columns {
		s.newRow()
	}
}

// write appends text to the screen. Colour escape codes in text take up no space. cursor is the cursor's offset in text, not counting those codes, or -1
// if the cursor is elsewhere. more is the prompt for continuation lines.
func (s *screen) write(text, more string, cursor int) {
	plain := 0
	state := -1
	for text != "" {
		if strings.HasPrefix(text, "\x1b[") {
			if end := strings.IndexByte(text, 'm'); end > 0 {
				if s.sgr = text[:end+1]; s.sgr == "\x1b[0m" {
					s.sgr = ""
				}
				s.line.WriteString(text[:end+1])
				text, state = text[end+1:], -1
				continue
			}
		}
		if plain == cursor {
			s.row, s.at = len(s.rows), s.col
		}
		char, rest, cells, next := uniseg.FirstGraphemeClusterInString(text, state)
		plain += len(char)
		text, state = rest, next
		switch char {
		case "\n":
			s.newRow()
			sgr := s.sgr
			s.write(more, "", -1)
			s.sgr = sgr
		case "\t":
			s.add(strings.Repeat(" ", tabWidth), tabWidth)
		default:
			s.add(char, cells)
		}
	}
	if plain == cursor {
		s.row, s.at = len(s.rows), s.col
	}
}

// draw redraws the prompt, the text and the completion menu. If last is set, this is the final redraw, which shows the whole text however long it is.
func (e *Editor) draw(last bool) {
	columns, height := e.Size()
	s := &screen{columns: columns}
	s.write(e.prompt, "", -1)
	text := e.text
	if e.Highlight != nil {
		text = e.Highlight(text)
	}
	s.write(text, e.More, e.at)
	s.newRow()
	rows, row := s.rows, s.row
	menu := e.menu.rows(columns, max(3, height/2))
	if e.hint != "" {
		menu = append(menu, "\x1b[2m"+trim(e.hint, columns-1)+"\x1b[0m")
	}
	if room := max(1, height-len(menu)); len(rows) > room && !last {
		first := max(0, min(row-room/2, len(rows)-room))
		rows, row = rows[first:first+room], row-first
	}
	rows = append(rows[:len(rows):len(rows)], menu...)
	var b strings.Builder
	b.WriteString("\x1b[?25l")
	if e.row > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", e.row)
	}
	for i, r := range rows {
		if i < len(rows)-1 {
			b.WriteString("\r\x1b[K" + r + "\r\n")
		} else {
			b.WriteString("\r\x1b[J" + r)
		}
	}
	if up := len(rows) - 1 - row; up > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", up)
	}
	b.WriteByte('\r')
	if s.at > 0 {
		fmt.Fprintf(&b, "\x1b[%dC", s.at)
	}
	b.WriteString("\x1b[?25h")
	e.row = row
	io.WriteString(e.Out, b.String()) // a closed terminal is detected by the next read
}
