package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"golang.org/x/term"

	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/render"
)

const (
	maxKept     = 10_000 // rows of a result that \chart can draw
	maxBars     = 40     // more rows are a line
	lineHeight  = 12     // rows of the terminal that a line takes
	labelWidth  = 30     // cells
	dotsPerCell = 2      // columns of dots in a character of braille; it has four rows of them
)

// kept has the data of the last result for charts: texts for labels, and numbers to draw.
type kept struct {
	schema *arrow.Schema
	cells  render.Cells
	rows   [][]string
}

func (k *kept) add(rec arrow.Record) {
	if k.schema == nil {
		return
	}
	for i := 0; i < int(rec.NumRows()) && len(k.rows) < maxKept; i++ {
		row := make([]string, rec.NumCols())
		for j, col := range rec.Columns() {
			if !render.IsNull(col, i) {
				row[j] = render.OneLine(k.cells.Text(col, i))
			}
		}
		k.rows = append(k.rows, row)
	}
}

// chart draws a column of the last result over its first one.
func (s *Shell) chart(_ context.Context, arg string) error {
	if s.kept.schema == nil || len(s.kept.rows) == 0 {
		return s.fail(errors.New("there are no rows to draw"))
	}
	words := strings.Fields(arg)
	kind := ""
	if len(words) > 0 && (words[0] == "bar" || words[0] == "line") {
		kind, words = words[0], words[1:]
	}
	column, err := s.kept.column(strings.Join(words, " "))
	if err != nil {
		return s.fail(err)
	}
	labels, values := s.kept.series(column)
	if kind == "" {
		kind = "bar"
		if len(values) > maxBars {
			kind = "line"
		}
	}
	columns := TerminalWidth(s.opts.Out)
	if columns < 40 {
		columns = 80
	}
	text := s.kept.schema.Field(column).Name + "\n"
	if n := len(values); kind == "bar" && s.most > 0 && n > s.most {
		text += bars(labels[:s.most], values[:s.most], columns) + render.TruncationNote(n, s.most)
	} else if kind == "bar" {
		text += bars(labels, values, columns)
	} else {
		text += line(labels, values, columns)
	}
	s.out.WriteString(text)
	return quiet(s.out.Flush())
}

// TerminalWidth returns the width of the terminal w in cells; 0 if w is not a terminal.
func TerminalWidth(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if n, _, err := term.GetSize(int(f.Fd())); err == nil {
			return n
		}
	}
	return 0
}

// column returns the index of the column to draw: the one called name, or the first column with numbers after the column of labels.
func (k *kept) column(name string) (int, error) {
	fields := k.schema.Fields()
	for i, f := range fields {
		if strings.EqualFold(f.Name, name) {
			return i, nil
		}
	}
	if name != "" {
		return 0, fmt.Errorf("no column %q in the last result", name)
	}
	for i, f := range fields {
		if datatype.IsNumeric(f.Type) && (i > 0 || len(fields) == 1) {
			return i, nil
		}
	}
	if datatype.IsNumeric(fields[0].Type) {
		return 0, nil
	}
	return 0, errors.New("the last result has no column of numbers")
}

// series returns the values of a column as numbers, or NaN, and the first other column as labels.
func (k *kept) series(column int) (labels []string, values []float64) {
	by := 0
	if column == 0 {
		by = 1
	}
	for i, row := range k.rows {
		label := strconv.Itoa(i + 1)
		if by < len(row) {
			label = row[by]
		}
		v, err := strconv.ParseFloat(row[column], 64)
		if err != nil || math.IsInf(v, 0) {
			v = math.NaN()
		}
		labels, values = append(labels, label), append(values, v)
	}
	return labels, values
}

// figure formats a value for people: whole numbers have commas.
func figure(v float64) string {
	if v == math.Trunc(v) && math.Abs(v) < 1e15 {
		return render.Thousands(int64(v))
	}
	return strconv.FormatFloat(v, 'g', 6, 64)
}

// bars draws a bar for each value, starting at zero. Bars of negative values are shaded.
func bars(labels []string, values []float64, columns int) string {
	widest, most, figures := 0, 0.0, 0
	for i, v := range values {
		widest = max(widest, min(labelWidth, render.Width(labels[i])))
		if !math.IsNaN(v) {
			most, figures = max(most, math.Abs(v)), max(figures, len(figure(v)))
		}
	}
	room := max(8, columns-widest-figures-4)
	var b strings.Builder
	for i, v := range values {
		label := render.Truncate(labels[i], widest)
		b.WriteString(label + strings.Repeat(" ", widest-render.Width(label)) + " ")
		if math.IsNaN(v) {
			b.WriteString("\n")
			continue
		}
		eighths := 0
		if most > 0 {
			eighths = int(math.Round(math.Abs(v) / most * float64(room*8)))
		}
		if v < 0 {
			b.WriteString(strings.Repeat("░", (eighths+7)/8))
		} else {
			b.WriteString(strings.Repeat("█", eighths/8))
			if part := eighths % 8; part > 0 {
				b.WriteRune('▉' + rune(7-part)) // ▉ is seven eighths, ▏ one
			}
		}
		b.WriteString(" " + figure(v) + "\n")
	}
	return b.String()
}

// line draws values as a line of braille dots, with the least and the greatest at its side.
func line(labels []string, values []float64, columns int) string {
	least, most := math.Inf(1), math.Inf(-1)
	for _, v := range values {
		if !math.IsNaN(v) {
			least, most = min(least, v), max(most, v)
		}
	}
	if least > most {
		return "(no numbers)\n"
	}
	side := max(len(figure(least)), len(figure(most)))
	room := max(10, columns-side-4)
	canvas := make([][]rune, lineHeight)
	for i := range canvas {
		canvas[i] = []rune(strings.Repeat("⠀", room))
	}
	dots, height := room*dotsPerCell, lineHeight*4
	dot := func(x, y int) { // from the lower left
		bit := [4][2]rune{{0x40, 0x80}, {0x04, 0x20}, {0x02, 0x10}, {0x01, 0x08}}[y%4][x%2]
		canvas[lineHeight-1-y/4][x/2] |= bit
	}
	lastX, lastY := -1, 0
	for i, v := range values {
		if math.IsNaN(v) {
			lastX = -1
			continue
		}
		x, y := 0, 0
		if len(values) > 1 {
			x = i * (dots - 1) / (len(values) - 1)
		}
		if most > least {
			y = int((v - least) / (most - least) * float64(height-1))
		}
		dot(x, y)
		for from := lastX + 1; lastX >= 0 && from <= x; from++ { // join it with the one before
			dot(from, lastY+(y-lastY)*(from-lastX)/(x-lastX))
		}
		if lastX >= 0 {
			for at := min(y, lastY); at <= max(y, lastY) && x-lastX <= 1; at++ {
				dot(x, at)
			}
		}
		lastX, lastY = x, y
	}
	var b strings.Builder
	for i, row := range canvas {
		text := ""
		if i == 0 {
			text = figure(most)
		} else if i == lineHeight-1 {
			text = figure(least)
		}
		fmt.Fprintf(&b, "%*s ┤%s\n", side, text, strings.TrimRight(string(row), "⠀"))
	}
	first, last := render.Truncate(labels[0], room/2-1), render.Truncate(labels[len(labels)-1], room/2-1)
	b.WriteString(strings.Repeat(" ", side+2) + first + strings.Repeat(" ", max(1, room-render.Width(first)-render.Width(last))) + last + "\n")
	return b.String()
}
