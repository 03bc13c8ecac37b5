package scheduler

import (
	"fmt"
	"strings"
)

// htmlEscaper escapes the characters that html/template escapes between tags. That package is not used, because it would make the linker keep all
// unused methods in the binary (see docs/architecture.md).
var htmlEscaper = strings.NewReplacer("\x00", "\uFFFD", `"`, "&#34;", "&", "&amp;", "'", "&#39;", "+", "&#43;", "<", "&lt;", ">", "&gt;")

// chartFile is the name and the content ID of the chart in a mail.
const chartFile = "chart.png"

// html returns the HTML part of the mail. Values appear only between tags, never in attributes, and are escaped.
func (n *Notice) html(withChart bool) string {
	var b strings.Builder
	b.WriteString("<!DOCTYPE html>\n" + `<html><body style="font-family:sans-serif;font-size:14px;color:#1a1a1a">` + "\n")
	fmt.Fprintf(&b, "<p>%s</p>\n", htmlEscaper.Replace(n.summary()))
	if n.Reason != "" {
		fmt.Fprintf(&b, `<p style="white-space:pre-wrap">%s</p>`+"\n", htmlEscaper.Replace(n.Reason))
	}
	if withChart {
		b.WriteString(`<p><img src="cid:` + chartFile + `" alt="chart of the rows" style="max-width:100%"></p>` + "\n")
	}
	if n.Table != nil {
		n.Table.writeHTML(&b)
	}
	b.WriteString("</body></html>\n")
	return b.String()
}

func (t *Table) writeHTML(b *strings.Builder) {
	writeRow := func(tag, border string, row []string) {
		b.WriteString("<tr>")
		for i, v := range row {
			align := "left"
			if t.Numbers[i] {
				align = "right"
			}
			fmt.Fprintf(b, `<%s style="border-bottom:%s;padding:4px 10px;text-align:%s">%s</%s>`, tag, border, align, htmlEscaper.Replace(v), tag)
		}
		b.WriteString("</tr>\n")
	}
	b.WriteString(`<table style="border-collapse:collapse">` + "\n")
	writeRow("th", "2px solid #888", t.Columns)
	for _, row := range t.Rows {
		writeRow("td", "1px solid #ddd", row)
	}
	b.WriteString("</table>\n")
	if t.More > 0 {
		fmt.Fprintf(b, "<p>and %d more rows</p>\n", t.More)
	}
}
