package infer

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/exec/format/logfields"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// w3cHeader matches the start of a W3C log. Its directives are no events, even if none names the fields.
var w3cHeader = lazyregexp.New(`^#(?:Software|Version): `)

// directives infers a table for logs that name their columns in directive lines such as "#Fields: date time c-ip", as the W3C extended format and Zeek
// do. The table has a column for every field that any of these lines names.
func directives(s Sample) *Guess {
	if !bytes.HasPrefix(s.Text, []byte("#")) && !bytes.Contains(s.Text, []byte("\n#")) {
		return nil
	}
	var names, fields []string
	var places []int // of the fields that the last directive names
	var values [][]cell
	isBool := map[int]bool{} // by column, as Zeek declares
	g, sep := &Guess{What: "a log that names its fields", Family: "log of directives"}, " "
	lines := linesOf(s.Text)
	for _, l := range lines {
		if l.text[0] == '#' {
			if named := logfields.Directive(l.text); named != nil {
				if names == nil && strings.Contains(l.text, ",") {
					sep = ","
				}
				places, names = logfields.Places(names, named)
				values = append(values, make([][]cell, len(names)-len(values))...)
			}
			if types := strings.Fields(l.text); types[0] == "#types" && len(types) == len(places)+1 {
				for i, column := range places {
					isBool[column] = types[i+1] == "bool"
				}
			}
			continue
		}
		if names == nil {
			continue
		}
		if g.Records++; g.Records == 1 && strings.Contains(l.text, "\t") {
			sep = "\t"
		}
		fields = slices.AppendSeq(fields[:0], strings.SplitSeq(l.text, sep))
		if len(fields) != len(places) && len(g.misfits) < maxMisfits {
			g.misfits = append(g.misfits, Misfit{l.no, fmt.Sprintf("%d fields, not %d", len(fields), len(places))})
		}
		for i, f := range fields[:min(len(fields), len(places))] {
			if !isPlaceholder(f) {
				values[places[i]] = withCell(values[places[i]], cell{f, l.no}, len(lines))
			}
		}
	}
	if g.Records == 0 {
		return nil
	}
	columns := csvform.Names(names)
	switch {
	case sep == "\t" && slices.Contains(columns, "x_edge_location"):
		g.Log, g.What = "cloudfront", "CloudFront's access log"
	case sep == " " && slices.Contains(columns, "cs_method"):
		g.Log, g.What = "iis", "the web server's log in W3C's format"
	default:
		g.set(property.FieldDelimiter.Key, sep)
		g.set(property.NullFormat.Key, "-")
		g.setTable(property.CommentPrefix.Key, "#")
	}
	g.set(property.LogFields.Key, strings.Join(names, " "))
	g.skipBlankLines(s.Text)
	g.typeColumns(columns, values)
	for i, c := range g.Columns {
		if isBool[i] && c.Type == "string" {
			g.setTable(property.Notation.For(c.Name).Key, property.BoolNotation)
			g.Columns[i].Note, g.Columns[i].Tell = "", false // it can be used as a boolean
		}
	}
	return g
}

// AsSample converts records that a scan of g's table has read into text that can be added to a Sample. If the scan has reordered the fields to match the
// columns, AsSample prepends a #Fields directive that states this order.
func (g *Guess) AsSample(records []byte) []byte {
	i := slices.IndexFunc(g.Props, func(p Prop) bool { return p.Key == property.LogFields.Key })
	if i < 0 {
		return records
	}
	return append([]byte("#Fields: "+g.Props[i].Value+"\n"), records...)
}
