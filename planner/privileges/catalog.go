package privileges

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// Catalog returns a snapshot of the catalog that contains only the databases, tables and columns on which the user has a privilege. Objects that are
// absent from it need no further privilege check.
func (r *Set) Catalog() *catalog.Snapshot {
	out := *r.whole
	out.Whole = r.whole // without the temporary tables that a connection adds
	if r.admin && r.free() {
		return &out
	}
	out.Databases = map[string]*catalog.Database{}
	for name, db := range r.whole.Databases {
		if db.Catalog != "" && !r.admin && r.whole.Only == "" { // attached catalogs store no grants; users read them through views, or by rules if there can be no views
			continue
		}
		seen := *db
		seen.Tables = catalog.NewTables(&visible{r: r, of: db.Tables})
		if db.Name == catalog.DefaultDatabase || r.ownsDatabase(db) || slices.ContainsFunc(r.live(db.Grants, nil), func(g catalog.Grant) bool { return r.is(g.To) }) || r.seesTableIn(db) {
			out.Databases[name] = &seen
		}
	}
	return &out
}

// visible is a view of a database's tables that includes only the tables on which the user has some privilege.
type visible struct {
	r  *Set
	of *catalog.Tables
}

// Table implements catalog.Stored.
func (v *visible) Table(name string) *catalog.Table {
	t := v.of.Table(name)
	if t == nil {
		return nil
	}
	return v.r.Shown(t)
}

// List implements catalog.Stored.
func (v *visible) List() error { return v.of.List() }

// Names implements catalog.Stored.
func (v *visible) Names() []string {
	return slices.DeleteFunc(slices.Clone(v.of.Names()), func(n string) bool { return v.Table(n) == nil })
}

// Candidates implements catalog.Filtered.
func (v *visible) Candidates() []string { return v.of.Candidates() }

// seesTableIn reports whether r may see a table of db, given that it has no privilege on db itself. Every connection
// asks this of every database, so it avoids calls to an attached catalog.
func (r *Set) seesTableIn(db *catalog.Database) bool {
	rule := r.firstRuleIn(db)
	if db.Catalog == "" {
		shows := func(t *catalog.Table) bool { return t != nil && r.to(t).shows() }
		if rule == nil && !r.admin {
			return slices.ContainsFunc(db.Tables.ByRights(), shows)
		}
		return slices.ContainsFunc(db.Tables.Names(), func(name string) bool { return shows(db.Tables.Table(name)) })
	}
	sees := func(name string) bool { // its tables have neither grants nor owners
		return r.to(&catalog.Table{Catalog: db.Catalog, Database: db.Name, Name: name}).shows()
	}
	if rule == nil || rule.table == nil { // all names are alike
		return sees("")
	}
	if db.UnlessThrottled(db.Tables.List) != nil { // those whom the rules admit to it get the reason
		return sees("") || (rule.schema != nil && rule.access().shows())
	}
	if names := db.Tables.Names(); len(names) > 0 {
		return slices.ContainsFunc(names, sees)
	}
	return sees("")
}

// firstRuleIn returns the first rule that can apply to a table of db, or nil.
func (r *Set) firstRuleIn(db *catalog.Database) *tableRule {
	if r.policy.Rules == nil {
		return nil
	}
	for _, rule := range r.policy.Rules.tables {
		anyTable := rule.match
		anyTable.table = nil
		if anyTable.fits(r, db.Catalog, db.Name, "") {
			return rule
		}
	}
	return nil
}

func (a access) writes() bool { return a.owner || a.has[Insert].any() || a.has[Delete].any() }
func (a access) shows() bool  { return a.writes() || a.has[Select].any() }

// Shown returns the part of t's definition that r may see, or nil if r has no privilege on t.
func (r *Set) Shown(t *catalog.Table) *catalog.Table {
	a := r.to(t)
	writes := a.writes()
	if !a.shows() {
		return nil
	}
	if a.owner && !a.rule.limits() || t.Damaged != nil {
		return t
	}
	out, rule := t.Clone(), a.rule.on(t)
	hidden := func(c catalog.Column) bool {
		return !writes && !a.has[Select].has(c.Name) || rule != nil && rule.closes(c.Name)
	}
	out.Columns, out.Partition = slices.DeleteFunc(out.Columns, hidden), slices.DeleteFunc(out.Partition, hidden)
	if !a.owner {
		out.View = catalog.ViewDef{} // only the owner may see its text
		out.Grants = nil
	}
	if !writes && !r.SeesAll(t) {
		out.Props = maps.Clone(out.Props)
		for k := range out.Props {
			if k != "comment" && plainProps.Find(k) == nil {
				delete(out.Props, k)
			}
		}
		out.Location, out.Format.Props = "", nil
	}
	return out
}

// plainProps are the properties that planning needs and that reveal nothing about the data or its location.
var plainProps = settings.ListOf(property.Recursive, property.Strict, property.Partitions)
