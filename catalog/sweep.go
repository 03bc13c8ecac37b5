package catalog

import (
	"maps"
	"slices"
	"time"
)

// Sweep is a change that revokes privileges everywhere: on databases, on tables and on the dropped tables in the trash.
type Sweep interface {
	Change
	// Table returns t without the revoked privileges, or nil if it has none of them.
	Table(s *Snapshot, t *Table) *Table
	database(s *Snapshot, db *Database) *Database
}

// KeepGrants is a Sweep that filters every list of grants through the function Keep.
type KeepGrants struct {
	// Keep receives the grants on a table of db, or on a database if db is nil. It must not modify the list.
	Keep func(s *Snapshot, db *Database, grants []Grant) []Grant
}

// ReplaceUser removes the grants, roles, groups and quota of a removed user whose name has been reused. Objects that the user owned pass to the
// administrators.
type ReplaceUser struct {
	Name    string
	Removed time.Time
}

func (KeepGrants) sealed()  {}
func (ReplaceUser) sealed() {}

// Table implements Sweep.
func (c KeepGrants) Table(s *Snapshot, t *Table) *Table {
	if len(t.Grants) == 0 {
		return nil
	}
	out := *t
	if out.Grants = c.Keep(s, s.Database(t.Database), t.Grants); len(out.Grants) == len(t.Grants) {
		return nil
	}
	return &out
}

func (c KeepGrants) database(s *Snapshot, db *Database) *Database {
	out := *db
	if out.Grants = c.Keep(s, nil, db.Grants); len(out.Grants) == len(db.Grants) {
		return nil
	}
	return &out
}

// Applied reports whether c has already been applied to s.
func (c ReplaceUser) Applied(s *Snapshot) bool {
	last := s.Replaced[c.Name]
	return last != nil && !last.Removed.Before(c.Removed)
}

// keep returns a copy of grants without the grants that the removed user received or gave to others through a grant option.
func (c ReplaceUser) keep(grants []Grant) []Grant {
	return slices.DeleteFunc(slices.Clone(grants), func(g Grant) bool {
		return (g.To == Principal{Name: c.Name} || g.Passed && g.By == c.Name) && !g.At.After(c.Removed)
	})
}

// Table implements Sweep.
func (c ReplaceUser) Table(s *Snapshot, t *Table) *Table {
	out := *t
	out.Grants, out.Claimed = c.keep(t.Grants), t.Claimed && t.Owner != c.Name
	if c.Applied(s) || len(out.Grants) == len(t.Grants) && out.Claimed == t.Claimed {
		return nil
	}
	return &out
}

func (c ReplaceUser) database(_ *Snapshot, db *Database) *Database {
	out := *db
	if out.Grants = c.keep(db.Grants); db.Owner == c.Name {
		out.Owner = ""
	}
	if len(out.Grants) == len(db.Grants) && out.Owner == db.Owner {
		return nil
	}
	return &out
}

func (s *Snapshot) sweep(c Sweep) *Snapshot {
	out := s
	for name, db := range s.Databases {
		if next := c.database(s, db); next != nil {
			out = out.withDatabase(next)
		}
		for t := range db.Tables.All() {
			if next := c.Table(s, t); next != nil {
				out = out.withTable(name, t.Name, next)
			}
		}
	}
	return out
}

func (s *Snapshot) replaceUser(c ReplaceUser) *Snapshot {
	if c.Applied(s) { // by another process
		return s
	}
	user := Principal{Name: c.Name}
	out := s.sweep(c).changeQuota(ChangeQuota{user, func(Quota) Quota { return Quota{} }})
	out.Roles, out.Groups = withoutMember(s.Roles, user), maps.Clone(s.Groups)
	if groups := s.Groups[c.Name]; groups != nil && !groups.At.After(c.Removed) {
		delete(out.Groups, c.Name)
	}
	out.Replaced = map[string]*ReplaceUser{}
	maps.Copy(out.Replaced, s.Replaced)
	out.Replaced[c.Name] = &c
	return out
}

// withoutMember returns roles with p removed from their members.
func withoutMember(roles map[string]*Role, p Principal) map[string]*Role {
	out := maps.Clone(roles)
	for name, role := range roles {
		if i := slices.Index(role.Members, p); i >= 0 {
			out[name] = &Role{Name: role.Name, Members: slices.Delete(slices.Clone(role.Members), i, i+1)}
		}
	}
	return out
}
