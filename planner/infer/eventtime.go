package infer

import (
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/csvform"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Limits on the values of a field by which its use as the event time is judged.
const maxExamples, maxExampleBytes = 24, 1 << 10

// declareEventTime sets the property for the event time if the names and types of the columns do not lead to the
// time that the sampled values show.
func (g *Guess) declareEventTime() {
	if g.isColumnar() || g.Handler != "" {
		return
	}
	if text := g.timeDeclaration(g.asTable()); text != "" {
		g.setTable(property.EventTime.Key, text)
	}
}

// eventTime returns the time that g would have as a table of its own, or nil.
func (g *Guess) eventTime() *eventtime.Time {
	t := g.asTable()
	t.Props[property.Exact.Key] = "true"
	if text := g.timeDeclaration(t); text != "" {
		t.Props[property.EventTime.Key] = text
	}
	return eventtime.Of(t)
}

// asTable returns the columns and the table properties of g.
func (g *Guess) asTable() *catalog.Table {
	t := &catalog.Table{Props: map[string]string{}}
	for _, p := range g.Table {
		t.Props[p.Key] = p.Value
	}
	for _, c := range g.Columns {
		if typ, err := c.dataType(); err == nil { // else CREATE TABLE reports it
			t.Columns = append(t.Columns, catalog.Column{Name: c.Name, Type: typ})
		}
	}
	return t
}

// timeDeclaration returns the value of that property which t, a result of asTable, lacks, or "".
func (g *Guess) timeDeclaration(t *catalog.Table) string {
	if g.Records == 0 || eventtime.Declared(t) {
		return ""
	}
	byName := make(map[string]*Column, len(g.Columns)) // a wrong guess of the delimiter can give a column for each value
	for i := range g.Columns {
		byName[g.Columns[i].Name] = &g.Columns[i]
	}
	values := func(f eventtime.Field) ([]string, int) { return byName[f.Column].examples(f.Path) }
	return eventtime.Sample{Records: g.Records, Values: values}.Declaration(t)
}

// examples returns some sampled values of c or of a field in it, and how many the sample has.
func (c *Column) examples(path []string) (texts []string, count int) {
	p := c.place
	if p == nil {
		n := min(len(c.values), maxExamples)
		for i := range n {
			if text := c.values[i*len(c.values)/n].text; text != "" && text != "-" {
				texts = append(texts, text)
			}
		}
		return texts, len(c.values) * len(texts) / max(n, 1)
	}
	for _, name := range path {
		if f := p.byKey[name]; f != nil && f.name == name {
			p = &f.first.jsonPlace
			continue
		}
		i := slices.IndexFunc(p.fields, func(f *jsonField) bool { return f.name == name })
		if i < 0 { // making names is costly, and this runs for each field
			trimmed := strings.Trim(name, "_")
			i = slices.IndexFunc(p.fields, func(f *jsonField) bool { return csvform.Name(f.name) == trimmed })
		}
		if i < 0 {
			return nil, 0
		}
		p = &p.fields[i].jsonPlace
	}
	return p.examples, p.scalars
}

// note counts a string or a number, and keeps the first few.
func (p *jsonPlace) note(text []byte) {
	if len(text) == 0 {
		return
	}
	p.scalars++
	if len(p.examples) < maxExamples {
		p.examples = append(p.examples, string(text[:min(len(text), maxExampleBytes)]))
	}
}
