package infer

import (
	"fmt"
	"slices"
	"strings"
)

// directives reads logs that name their columns in lines such as #Fields: date time c-ip, as W3C's extended format and Zeek's do.
func directives(s Sample) *Guess {
	var names []string
	var data []line
	sep, null := " ", "-"
	for _, l := range linesOf(s.Text) {
		if l.text[0] != '#' {
			data = append(data, l)
			continue
		}
		key, rest, ok := strings.Cut(strings.TrimPrefix(l.text, "#"), ":")
		if !ok || strings.ContainsAny(key, " \t") {
			key, rest, _ = strings.Cut(strings.TrimPrefix(l.text, "#"), "\t")
		}
		if strings.EqualFold(key, "fields") && names == nil {
			names = strings.FieldsFunc(rest, func(r rune) bool { return r == ' ' || r == '\t' || r == ',' })
			if strings.Contains(strings.TrimSpace(rest), ",") {
				sep = ","
			}
		}
	}
	if names == nil || len(data) == 0 {
		return nil
	}
	if strings.Contains(data[0].text, "\t") {
		sep = "\t"
	}
	g := &Guess{What: "a log that names its fields", Records: len(data)}
	values := make([][]cell, len(names))
	for _, l := range data {
		fields := strings.Split(l.text, sep)
		if len(fields) != len(names) && len(g.misfits) < maxMisfits {
			g.misfits = append(g.misfits, Misfit{l.no, fmt.Sprintf("%d fields, not %d", len(fields), len(names))})
		}
		for i := range min(len(fields), len(names)) {
			values[i] = append(values[i], cell{fields[i], l.no})
		}
	}
	columns := columnNames(names)
	switch {
	case slices.Contains(columns, "x_edge_location"):
		g.Log, g.What = "cloudfront", "CloudFront's access log"
	case sep == " " && slices.Contains(columns, "cs_method"):
		g.Log, g.What = "iis", "the web server's log in W3C's format"
	default:
		g.set("field.delim", sep)
		g.set("serialization.null.format", null)
		g.setTable("comment.prefix", "#")
	}
	g.typeColumns(columns, values)
	return g
}
