package infer

import (
	"fmt"
	"strings"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// ddlLayout is the layout of the generated CREATE TABLE statement. Its columns are written one by one, because each can have a note.
var ddlLayout = ast.Layout{Open: "(", Separator: ", ", Close: ")", Equals: " = "}

// DDL returns the CREATE TABLE statement for g. If notes is set, SQL comments in it say how certain the type of each column is, and which sampled lines
// do not fit.
func (g *Guess) DDL(name, location string, notes bool) string {
	var b strings.Builder
	if notes {
		fmt.Fprintf(&b, "-- %s: %d records sampled\n", g.What, g.Records)
		for _, n := range g.Notes {
			b.WriteString("-- " + oneLine(n.Text) + "\n")
		}
		for _, m := range g.misfits {
			fmt.Fprintf(&b, "-- line %d does not match: %s\n", m.Line, oneLine(m.Text))
		}
	}
	b.WriteString("create external table " + name + " (\n")
	g.columns(&b, g.Columns, notes)
	b.WriteString(")\n")
	if len(g.Partition) > 0 {
		b.WriteString("partitioned by (\n")
		g.columns(&b, g.Partition, notes)
		b.WriteString(")\n")
	}
	b.WriteString(storageClauses(g.storage()))
	b.WriteString("location " + ast.Quote(location))
	if props := g.tableProps(); len(props) > 0 {
		b.WriteString("\ntblproperties " + propList(props))
	}
	b.WriteString(";\n")
	return b.String()
}

func (g *Guess) columns(b *strings.Builder, columns []Column, notes bool) {
	width := 0
	lines := make([]string, len(columns))
	for i, c := range columns {
		lines[i] = "  " + ddlLayout.Column(c.Name, c.Type, "")
		if i < len(columns)-1 {
			lines[i] += ","
		}
		width = max(width, min(len(lines[i]), 50))
	}
	for i, c := range columns {
		b.WriteString(lines[i])
		if notes {
			fmt.Fprintf(b, "%*s -- %s", width-min(width, len(lines[i])), "", c.remark())
		}
		b.WriteByte('\n')
	}
}

// remark returns a comment on how certain the column's type is.
func (c Column) remark() string {
	parts := []string{fmt.Sprintf("%d%% of the values", c.Sure)}
	if c.Sure == 100 && c.Note == "" {
		parts[0] = "sure"
	}
	if c.Note != "" {
		parts = append(parts, oneLine(ast.HiveName(c.Name))+" "+oneLine(c.Note))
	}
	for _, m := range c.Misfits {
		parts = append(parts, fmt.Sprintf("line %d has %s", m.Line, ast.Quote(shorten(m.Text))))
	}
	return strings.Join(parts, "; ")
}

// oneLine returns s in a form that can stand in an SQL comment.
func oneLine(s string) string {
	s = strings.ToValidUTF8(strings.ReplaceAll(s, "\x00", " "), "\ufffd")
	return strings.Join(strings.Fields(s), " ")
}

// columnProps returns the properties that apply to individual columns.
func (g *Guess) columnProps() (props []Prop) {
	var stated []string
	for _, c := range g.Columns {
		if c.mostly != nil && !c.Stated {
			c.Formats, c.Currency = c.mostly.Formats, c.mostly.Currency
		}
		if len(c.Formats) > 0 {
			props = append(props, Prop{property.ColumnFormats.For(c.Name).Key, strings.Join(c.Formats, ",")})
		}
		if c.Currency != "" {
			props = append(props, Prop{property.Currency.For(c.Name).Key, c.Currency})
		}
		if c.Header != "" {
			props = append(props, Prop{property.Mapping.For(c.Name).Key, c.Header})
		}
		if c.Stated || c.damaged {
			stated = append(stated, property.StatedName(c.Name))
		}
	}
	if len(stated) > 0 {
		props = append(props, Prop{property.Stated.Key, strings.Join(stated, ",")})
	}
	return props
}

// storageClauses returns the lines for the results of Guess.storage.
func storageClauses(format *ast.RowFormat, stored *ast.Stored) string {
	props := ""
	if format != nil && len(format.Props) > 0 {
		props = "with serdeproperties " + propList(format.Props) + "\n"
	}
	as := "stored as " + stored.As + "\n"
	switch {
	case stored.Log != "":
		return "stored as log " + ast.Quote(stored.Log) + "\n" + props
	case stored.By != "":
		return "stored by " + ast.Quote(stored.By) + "\n"
	case format == nil:
		return as
	case format.SerDe != "":
		return "row format serde " + ast.Quote(format.SerDe) + "\n" + props + as
	}
	s := "row format delimited\n"
	if format.Fields != nil {
		s += "fields terminated by " + ast.Quote(*format.Fields) + "\n"
	}
	if format.Null != nil {
		s += "null defined as " + ast.Quote(*format.Null) + "\n"
	}
	return s + as + props
}

func propList(props []ast.Property) string {
	parts := make([]string, len(props))
	for i, p := range props {
		parts[i] = ddlLayout.Property(p.Key, p.Value)
	}
	return ddlLayout.List(parts)
}
