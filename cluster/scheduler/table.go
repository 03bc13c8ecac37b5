package scheduler

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/rivo/uniseg"
)

// Table is the rows of a notice, as text.
type Table struct {
	Columns []string
	Numbers []bool // which columns are numbers: they stand to the right
	Rows    [][]string
	More    int64 // rows that are not shown
	File    *File // of all rows, if somebody wants it
}

// maxShown is how many rows a notice shows.
const maxShown = 50

// Text draws the table for a plain mail.
func (t *Table) Text() string {
	width := make([]int, len(t.Columns))
	for _, row := range append([][]string{t.Columns}, t.Rows...) {
		for i, v := range row {
			width[i] = max(width[i], uniseg.StringWidth(oneLine(v)))
		}
	}
	var b strings.Builder
	line := func(row []string) {
		for i, v := range row {
			v = oneLine(v)
			pad := strings.Repeat(" ", width[i]-uniseg.StringWidth(v))
			if i > 0 {
				b.WriteString("  ")
			}
			switch {
			case t.Numbers[i]:
				b.WriteString(pad + v)
			case i == len(row)-1:
				b.WriteString(v)
			default:
				b.WriteString(v + pad)
			}
		}
		b.WriteByte('\n')
	}
	line(t.Columns)
	for i, w := range width {
		if i > 0 {
			b.WriteString("  ")
		}
		b.WriteString(strings.Repeat("-", w))
	}
	b.WriteByte('\n')
	for _, row := range t.Rows {
		line(row)
	}
	if t.More > 0 {
		fmt.Fprintf(&b, "and %d more rows\n", t.More)
	}
	return b.String()
}

func oneLine(v string) string { return strings.Join(strings.FieldsFunc(v, isBreak), " ") }

func isBreak(c rune) bool { return c == '\n' || c == '\r' || c == '\t' }

// page is the notice as HTML; template.HTML escapes all values.
var page = template.Must(template.New("notice").Parse(`<!DOCTYPE html>
<html><body style="font-family:sans-serif;font-size:14px;color:#1a1a1a">
<p>{{.Summary}}</p>
{{if .Reason}}<p style="white-space:pre-wrap">{{.Reason}}</p>{{end}}
{{if .Picture}}<p><img src="cid:{{.Picture}}" alt="chart of the rows" style="max-width:100%"></p>{{end}}
{{with .Table}}{{$t := .}}<table style="border-collapse:collapse">
<tr>{{range $i, $c := .Columns}}<th style="border-bottom:2px solid #888;padding:4px 10px;text-align:{{if index $t.Numbers $i}}right{{else}}left{{end}}">{{$c}}</th>{{end}}</tr>
{{range .Rows}}<tr>{{range $i, $v := .}}<td style="border-bottom:1px solid #ddd;padding:4px 10px;text-align:{{if index $t.Numbers $i}}right{{else}}left{{end}}">{{$v}}</td>{{end}}</tr>
{{end}}</table>
{{if .More}}<p>and {{.More}} more rows</p>{{end}}{{end}}
</body></html>
`))
