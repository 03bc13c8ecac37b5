package privileges

import (
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// coverPayloads keeps the text of a masked or hidden column out of the columns that are parsed from it, and
// masked or hidden fields out of that text.
//
// A column can also have values of the record itself, which a mask would hide too. So the scan is told not to fill it
// from the text, unless a rule computes with it: a filter must not see other values than an administrator does.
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
	skipped := property.PayloadSkip.Get(spec.Props)
	for _, c := range t.Columns {
		if !g.skips(c.Name, p.Detected) {
			continue
		}
		skipped = append(skipped, property.StatedName(c.Name))
		if p.Shared {
			p.Fields = slices.DeleteFunc(p.Fields, func(name string) bool { return name == c.Name })
		}
	}
	origins := map[string][]string{}
	maps.Copy(origins, p.Origins)
	for _, text := range p.Holders { // other formats can parse these too, such as the extension of CEF
		if slices.Contains(p.Texts, text) || slices.Contains(p.Detected, text) || text == property.JSONRest.Get(spec.Props) {
			continue
		}
		for _, column := range slices.Sorted(maps.Keys(p.Keys)) {
			if g.skips(column, []string{text}) {
				skipped = append(skipped, serde.SkipFrom(text, column))
			} else {
				origins[column] = append(slices.Clip(origins[column]), text)
			}
		}
	}
	if len(skipped) > 0 {
		g.Table = t.Clone()
		g.Table.Format.Props = map[string]string{}
		maps.Copy(g.Table.Format.Props, t.Format.Props)
		g.Table.Format.Props[property.PayloadSkip.Key] = strings.Join(skipped, ",")
	}
	for i, rule := range g.masks {
		if slices.ContainsFunc(p.Texts, rule.hides) {
			g.masks[i] = rule.withMask("null", p.Fields...)
		}
		for _, c := range t.Columns {
			if slices.ContainsFunc(origins[c.Name], rule.hides) {
				g.masks[i] = g.masks[i].withMask("null", c.Name)
			}
		}
		g.masks[i] = g.masks[i].coverFields(t, p)
	}
}

// skips reports whether the scan must not fill a column from any of the texts.
func (g *Reading) skips(column string, texts []string) bool {
	covers := func(rule *tableRule) bool { return slices.ContainsFunc(texts, rule.hides) && !rule.lists(column) }
	computes := func(rule *tableRule) bool { return slices.Contains(rule.reads, column) }
	return slices.ContainsFunc(g.masks, covers) && !slices.ContainsFunc(g.masks, computes)
}

func (rule *tableRule) lists(column string) bool {
	return slices.ContainsFunc(rule.columns, func(c columnRule) bool { return c.name == column })
}

// withMask returns the rule with a mask for those of the columns about which it says nothing.
func (rule *tableRule) withMask(mask string, columns ...string) *tableRule {
	out := *rule
	out.columns = slices.Clone(rule.columns)
	for _, name := range columns {
		if !out.lists(name) {
			out.columns = append(out.columns, columnRule{name: name, mask: mask})
		}
	}
	return &out
}
