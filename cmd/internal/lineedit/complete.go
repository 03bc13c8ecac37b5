package lineedit

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rivo/uniseg"
)

// Completion is a list of strings that can replace the text from Start to the cursor, the most likely first.
type Completion struct {
	Start int
	Items []string
	After string // what follows an item if it is the only one
}

// menu is the list of completions below the text.
type menu struct {
	Completion
	chosen int // -1: none
}

// complete extends the word at the cursor to the longest common prefix of its completions, and lists the completions if there are several.
func (e *Editor) complete() {
	if strings.Trim(e.text[e.lineStart():e.at], " \t") == "" && e.text != "" || e.Complete == nil {
		e.insert("\t") // an indent
		return
	}
	c := e.Complete(e.text, e.at)
	switch len(c.Items) {
	case 0:
	case 1:
		e.replace(c.Start, e.at, c.Items[0]+c.After)
	default:
		if same := common(c.Items); len(same) > e.at-c.Start {
			e.replace(c.Start, e.at, same)
		}
		e.menu = menu{Completion: c, chosen: -1}
	}
}

// common returns the common prefix of items, ignoring case.
func common(items []string) string {
	same := items[0]
	for _, item := range items[1:] {
		for !strings.HasPrefix(strings.ToLower(item), strings.ToLower(same)) {
			_, n := utf8.DecodeLastRuneInString(same)
			same = same[:len(same)-n]
		}
	}
	return same
}

// trim truncates text to a display width of at most the given number of terminal cells.
func trim(text string, cells int) string {
	for uniseg.StringWidth(text) > cells {
		_, n := utf8.DecodeLastRuneInString(text)
		text = text[:len(text)-n]
	}
	return text
}

// press handles the key k while the menu is shown. Tab and Shift-Tab move the selection, and any other key closes the menu. It returns true if k needs
// no further handling.
func (m *menu) press(e *Editor, k string) bool {
	if len(m.Items) == 0 {
		return false
	}
	switch k {
	case "\t":
		m.chosen = (m.chosen + 1) % len(m.Items)
	case "\x1b[Z":
		m.chosen = (max(0, m.chosen) + len(m.Items) - 1) % len(m.Items)
	default:
		chosen := m.chosen >= 0
		*m = menu{}
		return chosen && (k == "\r" || k == "\n")
	}
	e.replace(m.Start, e.at, m.Items[m.chosen])
	return true
}

// rows renders the menu as lines of text, for a terminal with the given number of columns. It returns at most limit lines.
func (m *menu) rows(columns, limit int) []string {
	if len(m.Items) == 0 {
		return nil
	}
	widest := 0
	for _, item := range m.Items {
		widest = max(widest, uniseg.StringWidth(item))
	}
	widest = min(widest, columns-3)
	perRow := max(1, (columns-1)/(widest+2))
	shown := min(len(m.Items), perRow*(limit-1))
	first := 0
	if m.chosen >= shown {
		first = (m.chosen - shown + perRow) / perRow * perRow
	}
	last := min(len(m.Items), first+shown)
	var rows []string
	var line strings.Builder
	for i := first; i < last; i++ {
		item := trim(m.Items[i], widest)
		pad := strings.Repeat(" ", widest-uniseg.StringWidth(item))
		if i == m.chosen {
			item = "\x1b[7m" + item + "\x1b[0m"
		}
		line.WriteString(item + pad + "  ")
		if (i-first+1)%perRow == 0 || i == last-1 {
			rows = append(rows, line.String())
			line.Reset()
		}
	}
	if more := len(m.Items) - shown; more > 0 {
		rows = append(rows, fmt.Sprintf("… %d more", more))
	}
	return rows
}
