package privileges

import (
	"cmp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// OwnerOf returns the privileges of the user who owns t, or nil if t belongs to an administrator.
func (r *Set) OwnerOf(t *catalog.Table) *Set {
	if !t.Claimed {
		return nil
	}
	if owner := r.policy.Of(t.Owner, r.whole); !owner.admin {
		return owner
	}
	return nil
}

// PlacedByAdmin reports whether an administrator has chosen the location of t, and the user cannot change it.
func (r *Set) PlacedByAdmin(t *catalog.Table) bool {
	if t.ByPath || t.Location == "" || r.Owns(t) {
		return false
	}
	beforeAuthentication := t.Catalog == "" && !t.Claimed
	return beforeAuthentication || r.policy.Of(t.Owner, r.whole).admin
}

// MayShare reports whether an operation on t must be checked against the other tables that share its files; see CheckShared. removes is set if the
// operation deletes files.
func (r *Set) MayShare(t *catalog.Table, removes bool) bool {
	t = r.Original(t)
	placedByUser := r.OwnerOf(t) != nil || len(t.AddedBy) > 0
	return t.Kind != catalog.View && !r.admin && (removes || placedByUser)
}

// CheckShared returns an error if t shares files with a table on which neither the user nor the owner of t has the needed privileges. owners are the
// tables that use the locations of t, and warehouse is the resolved folder of the warehouse.
//
// Only tables that take precedence count, so that a user cannot lock others out by creating a table over their files. An administrator's table takes
// precedence over a user's. Otherwise the table that had the location first does. A partition that a user has added
// counts as a table of that user.
func (r *Set) CheckShared(t *catalog.Table, owners []catalog.Owner, warehouse string, removes bool) error {
	t = r.Original(t)
	owner := r.OwnerOf(t)
	var own, closed []catalog.Owner
	open := map[*catalog.Table]bool{}
	for _, o := range owners {
		switch {
		case !o.Live():
		case o.Is(t) && owner != nil && strings.HasPrefix(o.Folder, warehouse+"/"): // no user can name such a folder: winnow has made it for t
		case o.Is(t):
			own = append(own, o)
		default:
			if _, known := open[o.Table]; !known {
				open[o.Table] = r.mayUseAs(r, o.Table, removes) || r.mayUseAs(owner, o.Table, removes)
			}
			if !open[o.Table] {
				closed = append(closed, o)
			}
		}
	}
	for _, other := range closed {
		byUser := r.OwnerOf(other.Table) != nil
		for _, o := range own {
			older := cmp.Or(cmp.Compare(other.Since, o.Since), cmp.Compare(other.Table.ID, t.ID)) < 0
			precedes := older && byUser == (owner != nil) || !byUser && owner != nil
			if user := t.AddedBy[catalog.Canonical(o.Location)]; user != "" && !precedes {
				precedes = (older || !byUser) && !r.mayUseAs(r.policy.Of(user, r.whole), other.Table, removes)
			}
			if precedes && catalog.Overlaps(o.Folder, other.Folder) {
				return errShared(t, removes)
			}
		}
	}
	return nil
}

// mayUseAs reports whether the privileges of user, which may be nil, let r use the files of t. As with a view, it takes
// the grant option to show them to somebody who may not read t.
func (r *Set) mayUseAs(user *Set, t *catalog.Table, removes bool) bool {
	if user == nil || !user.MayUseFiles(t) {
		return false
	}
	if removes && !user.May(Delete, t) {
		return false
	}
	allMayRead := r.SeesAll(t) && !slices.ContainsFunc(r.through, func(reader *Set) bool { return !reader.SeesAll(t) })
	return allMayRead || user.MayPass(Select, nil, t)
}

func errShared(t *catalog.Table, removes bool) error {
	needed := "SELECT and INSERT"
	if removes {
		needed = "SELECT, INSERT and DELETE"
	}
	return diag.Errorf(diag.Denied, "cannot use %s: it shares its files with another table, for which you lack privileges", t.FullName()).
		WithHint("ask for %s on all of that table, or give %s another location", needed, t.Name)
}
