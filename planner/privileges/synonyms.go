package privileges

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/synonym"
)

// on returns the rule with the columns of t for which it has other names. A mask for a value that is computed from
// columns does not fit those, so it closes them.
func (rule *tableRule) on(t *catalog.Table) *tableRule {
	if !rule.limits() {
		return rule
	}
	synonyms, out := synonym.Of(t), *rule
	for _, name := range rule.reads {
		for _, m := range synonyms.Find(name) {
			out.reads = slices.Concat(out.reads, m.Columns)
		}
	}
	for _, c := range rule.columns {
		for _, m := range synonyms.Find(c.name) {
			if m.InRecord { // which no restricted user can read
				continue
			}
			closed := c.closed || c.mask != "" && m.Value != nil
			for _, column := range m.Columns {
				if closed || !out.hides(column) {
					out.columns = append(slices.Clip(out.columns), columnRule{name: column, closed: closed, mask: c.mask})
				}
			}
		}
	}
	return &out
}

func answersTo(t *catalog.Table, name string) bool {
	return t.Has(name) || synonym.Of(t).Find(name) != nil
}
