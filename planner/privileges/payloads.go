package privileges

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// coverPayloads keeps the text of a masked or hidden column out of the columns that are parsed from it.
//
// Where a column can also have a value of the record itself, it is best not to parse the text at all. That is
// impossible if a rule needs the fields, because a filter must not see other values than an administrator does.
func (g *Reading) coverPayloads() {
	t := g.Table
	hides := func(rule *tableRule) bool { return len(rule.columns) > 0 }
	if !t.InFiles() || !slices.ContainsFunc(g.masks, hides) {
		return
	}
	spec := serde.Spec{Props: t.Properties()}
	for _, c := range t.Columns {
		spec.Columns = append(spec.Columns, serde.Column{Name: c.Name, Type: c.Type})
	}
	p := serde.PayloadsOf(t.Format.Reader(), spec)
	hidesDetected := func(rule *tableRule) bool { return slices.ContainsFunc(p.Detected, rule.hides) }
	needsFields := func(rule *tableRule) bool { return rule.needsFields(t, p) }
	if slices.ContainsFunc(g.masks, hidesDetected) && !slices.ContainsFunc(g.masks, needsFields) {
		g.Table = t.Clone()
		g.Table.Format.Props = map[string]string{}
		maps.Copy(g.Table.Format.Props, t.Format.Props)
		g.Table.Format.Props[property.PayloadFields.Key] = "false"
		if p.Shared {
			return
		}
	}
	for i, rule := range g.masks {
		if slices.ContainsFunc(p.Texts, rule.hides) {
			g.masks[i] = rule.withNull(p.Fields)
		}
	}
}

// needsFields reports whether the rule computes with a column that may come from a payload, or allows one by name.
func (rule *tableRule) needsFields(t *catalog.Table, p serde.Payloads) bool {
	return slices.ContainsFunc(t.Columns, func(c catalog.Column) bool {
		masksOwnText := slices.Contains(p.Detected, c.Name) && rule.hides(c.Name) && rule.filter == ""
		computes := slices.Contains(rule.reads, c.Name) && !masksOwnText
		allows := slices.Contains(p.Fields, c.Name) && rule.lists(c.Name) && !rule.hides(c.Name)
		return computes || allows
	})
}

func (rule *tableRule) lists(column string) bool {
	return slices.ContainsFunc(rule.columns, func(c columnRule) bool { return c.name == column })
}

// withNull returns the rule with the mask NULL for those of the columns about which it says nothing.
func (rule *tableRule) withNull(columns []string) *tableRule {
	out := *rule
	out.columns = slices.Clone(rule.columns)
	for _, name := range columns {
		if !rule.lists(name) {
			out.columns = append(out.columns, columnRule{name: name, mask: "null"})
		}
	}
	return &out
}
