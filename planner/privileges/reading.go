package privileges

import (
	"cmp"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// Reading describes the part of a table or view that a query may see.
type Reading struct {
	Table   *catalog.Table // its whole definition
	All     bool           // every row and column is visible, including hidden ones, to every user in the chain of views
	Filters []string       // conditions that hold for the rows that are shown, in Dialect
	masks   []*tableRule   // innermost first
	shown   held
}

// Shows reports whether the column is visible.
func (g *Reading) Shows(column string) bool {
	if !g.shown.has(column) {
		return false
	}
	return len(g.masks) == 0 || !g.masks[0].closes(column)
}

// Masks returns the expressions that replace a column, innermost first. They are in Dialect, over the table's columns.
func (g *Reading) Masks(column string) []string {
	var out []string
	for i, rule := range g.masks {
		for _, c := range rule.columns {
			switch {
			case c.name != column:
			case c.closed && i > 0: // denied to a user who reads through a view that shows it
				out = append(out, "null")
			case c.mask != "":
				out = append(out, c.mask)
			}
		}
	}
	return out
}

// UseVersion makes g apply to t, which is its table with a Version. Another engine can rename the columns of such a
// table, and that must not lift a rule.
func (g *Reading) UseVersion(t *catalog.Table) error {
	g.Table = t
	for _, rule := range g.masks {
		for i, c := range t.Columns {
			if !rule.hides(c.Name) && slices.ContainsFunc(t.Version.FormerNames(i), rule.hides) {
				return diag.Errorf(diag.Denied, "a column that the access rules hide or mask has been renamed").
					WithHint("an administrator can give the rule its new name")
			}
		}
	}
	return nil
}

func (rule *tableRule) closes(column string) bool {
	return slices.ContainsFunc(rule.columns, func(c columnRule) bool { return c.closed && c.name == column })
}

// Read returns the rows and columns of t that a query may see. t must come from r.Catalog. Read fails with error DENIED if the query may see nothing of
// t.
func (r *Set) Read(t *catalog.Table) (*Reading, error) {
	t = r.Original(t)
	a := r.to(t)
	g := &Reading{Table: t, shown: a.has[Select], All: a.has[Select].all && !a.rule.limits()}
	// The restrictions of all users in a chain of views apply. A rule that several users share applies once. The rule of r is first.
	seen := []*tableRule{a.rule}
	through := true // every user in the chain may read t directly
	for i := len(r.through) - 1; i >= 0; i-- {
		other := r.through[i].to(t)
		g.All = g.All && other.has[Select].all && !other.rule.limits()
		through = through && other.has[Select].all
		if !slices.Contains(seen, other.rule) {
			seen = append(seen, other.rule)
		}
	}
	if !through && !a.owner {
		g.shown = a.passes[Select]
	}
	if !g.shown.any() {
		return nil, diag.Errorf(diag.Denied, "%s has no privilege to read %s", r.user, t.FullName()).WithHint("its owner or an administrator may GRANT SELECT")
	}
	for i, rule := range seen {
		if rule == nil {
			rule = &tableRule{}
		}
		if rule.filter != "" {
			g.Filters = append(g.Filters, rule.filter)
		}
		if i == 0 || rule.limits() {
			g.masks = append(g.masks, rule.on(t))
		}
	}
	g.coverPayloads()
	return g, nil
}

// In returns the privileges that the user of r, reading through the same views, has under a later policy and catalog.
// It returns r itself if neither has changed.
func (r *Set) In(p *Policy, s *catalog.Snapshot) *Set {
	if p == r.policy && cmp.Or(s.Whole, s) == r.whole {
		return r
	}
	out := p.Of(r.user, s)
	for _, reader := range r.through {
		out.through = append(out.through, p.Of(reader.user, s))
	}
	return out
}

// StillReads reports whether r may see all of t that the earlier privileges before showed.
func (r *Set) StillReads(before *Set, t *catalog.Table) bool {
	old, err := before.Read(t)
	if err != nil || r.whole.Database(t.Database) == nil { // nothing was shown, or there are no grants left to judge by
		return true
	}
	now, err := r.Read(r.despiteRename(old.Table))
	if err != nil {
		return false
	}
	for _, filter := range now.Filters {
		if !slices.Contains(old.Filters, filter) {
			return false
		}
	}
	columns := now.Table.AllColumns()
	for i, c := range old.Table.AllColumns() {
		shown := now.Shows(c.Name)
		if !shown && !slices.ContainsFunc(columns, func(d catalog.Column) bool { return d.Name == c.Name }) {
			shown = i < len(columns) && now.Shows(columns[i].Name) // its grants have followed its new name
		}
		masks := now.Masks(c.Name)
		newMask := len(masks) > 0 && !slices.Equal(masks, old.Masks(c.Name))
		if old.Shows(c.Name) && (newMask || !shown) {
			return false
		}
	}
	return now.All || !old.All
}

// despiteRename returns t with its current owner and grants, even if it has been renamed. It keeps the name by which
// the statement has read it, because rules go by names.
func (r *Set) despiteRename(t *catalog.Table) *catalog.Table {
	same := func(other *catalog.Table) bool { return other != nil && other.ID == t.ID }
	if t.ID == 0 || t.Temporary || same(r.whole.Table(t.Database, t.Name)) {
		return t
	}
	for _, db := range r.whole.Databases {
		if db.Catalog != "" {
			continue
		}
		for other := range db.Tables.All() {
			if same(other) {
				renamed := *other
				renamed.Database, renamed.Name = t.Database, t.Name
				return &renamed
			}
		}
	}
	return t
}
