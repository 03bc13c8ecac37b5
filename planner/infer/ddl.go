package infer

import (
	"fmt"
	"slices"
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
	b.WriteString(g.format(slices.Concat(g.Props, g.columnProps())))
	b.WriteString("location " + ast.Quote(location))
	if props := slices.Concat(g.Table, g.mostlyProps()); len(props) > 0 {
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
		parts = append(parts, ast.HiveName(c.Name)+" "+oneLine(c.Note))
	}
	for _, m := range c.Misfits {
		parts = append(parts, fmt.Sprintf("line %d has %s", m.Line, ast.Quote(shorten(m.Text))))
	}
	return strings.Join(parts, "; ")
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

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

func (g *Guess) format(props []Prop) string {
	switch {
	case g.Log != "":
		s := "stored as log " + ast.Quote(g.Log) + "\n"
		if len(props) > 0 {
			s += "with serdeproperties " + propList(props) + "\n"
		}
		return s
	case g.Handler != "":
		return "stored by " + ast.Quote(g.Handler) + "\n"
	case g.isColumnar():
		return "stored as " + g.Format() + "\n"
	case g.SerDe != "":
		s := "row format serde " + ast.Quote(g.SerDe) + "\n"
		if len(props) > 0 {
			s += "with serdeproperties " + propList(props) + "\n"
		}
		return s + "stored as textfile\n"
	}
	s := "row format delimited\n"
	var more []Prop
	null := ""
	for _, p := range props {
		switch p.Key {
		case "field.delim":
			s += "fields terminated by " + ast.Quote(p.Value) + "\n"
		case "serialization.null.format":
			null = "null defined as " + ast.Quote(p.Value) + "\n"
		default:
			more = append(more, p)
		}
	}
	s += null + "stored as textfile\n"
	if len(more) > 0 {
		s += "with serdeproperties " + propList(more) + "\n"
	}
	return s
}

func propList(props []Prop) string {
	parts := make([]string, len(props))
	for i, p := range props {
		parts[i] = ddlLayout.Property(p.Key, p.Value)
	}
	return ddlLayout.List(parts)
}
