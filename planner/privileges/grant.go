package privileges

import (
	"slices"

	"github.com/winnowdb/winnow/catalog"
)

// Has reports whether the user is p, or has the role p.
func (r *Set) Has(p catalog.Principal) bool { return r.is(p) }

// Grants returns the grants on t that are still in effect.
func (r *Set) Grants(t *catalog.Table) []catalog.Grant {
	t = r.Original(t)
	return r.live(t.Grants, r.whole.Database(t.Database))
}

// DatabaseGrants is like Grants, but for a database.
func (r *Set) DatabaseGrants(db *catalog.Database) []catalog.Grant { return r.live(db.Grants, nil) }

// Decided reports whether the privileges of p on t are determined by a rule in the rules file, so that grants to p have no effect. It is always false if
// p is a role.
func (r *Set) Decided(p catalog.Principal, t *catalog.Table) bool {
	if p.Role {
		return false
	}
	rule := r.policy.Of(p.Name, r.whole).table(t)
	return rule != nil && rule.decides
}

// Sweep returns a catalog change that removes the grants that are no longer in effect. A grant is removed if it was made to a role that no longer
// exists, or with a grant option that has since been revoked. Otherwise, creating a role with the same name or granting the option again would revive
// it.
func (r *Set) Sweep() catalog.Change {
	return catalog.KeepGrants{Keep: func(s *catalog.Snapshot, db *catalog.Database, grants []catalog.Grant) []catalog.Grant {
		return r.policy.Of(r.user, s).live(slices.DeleteFunc(slices.Clone(grants), func(g catalog.Grant) bool {
			return g.To.Role && g.To.Name != Public && g.To.Name != Admin && s.Roles[g.To.Name] == nil
		}), db)
	}}
}

// Give adds the grants in list to the existing grants in old and returns the result. A grant that already exists is replaced, but keeps its grant
// option.
func Give(old, list []catalog.Grant) []catalog.Grant {
	out := slices.Clone(old)
	for _, g := range list {
		same := func(o catalog.Grant) bool { return samePrivilege(o, g) && o.By == g.By }
		g.Option = g.Option || slices.ContainsFunc(out, func(o catalog.Grant) bool { return same(o) && o.Option })
		out = append(slices.DeleteFunc(out, same), g)
	}
	return out
}

func samePrivilege(a, b catalog.Grant) bool {
	return a.To == b.To && a.Right == b.Right && slices.Equal(a.Columns, b.Columns)
}

// Revoke returns the grants in old without those in list. If option is set, it removes only their grant options. If own is set, it revokes only the
// grants that the revoking user has made; holding a grant option does not allow revoking any others. Grants that depend on a revoked grant are revoked
// too.
func Revoke(old, list []catalog.Grant, option, own bool) []catalog.Grant {
	var out []catalog.Grant
	for _, o := range old {
		for _, g := range list {
			if o.To != g.To || o.Right != g.Right || own && o.By != g.By {
				continue
			}
			switch {
			case option:
				o.Option = false
			case g.Columns == nil:
				o.Right = ""
			case o.Columns != nil:
				o.Columns = slices.DeleteFunc(slices.Clone(o.Columns), func(c string) bool { return slices.Contains(g.Columns, c) })
				if len(o.Columns) == 0 {
					o.Right = ""
				}
			}
		}
		if o.Right != "" {
			out = append(out, o)
		}
	}
	for _, g := range list {
		gone := !slices.ContainsFunc(out, func(o catalog.Grant) bool { return o.To == g.To && o.Right == g.Right && o.Option })
		if !gone || g.To.Role {
			continue
		}
		var passed []catalog.Grant
		for _, o := range out {
			if o.Passed && o.By == g.To.Name && o.Right == g.Right {
				passed = append(passed, catalog.Grant{To: o.To, Right: o.Right, Columns: o.Columns, By: o.By})
			}
		}
		if len(passed) > 0 {
			out = Revoke(out, passed, false, true)
		}
	}
	return out
}

// SeesGrant reports whether the user may see g. owner says whether the user owns the object of the grant.
func (r *Set) SeesGrant(g catalog.Grant, owner bool) bool {
	return owner || r.Has(g.To) || g.By == r.User()
}
