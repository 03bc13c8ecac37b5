package systables

import (
	"maps"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/admission"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
)

// usersTable returns a row for each user who has read something today, has running queries or has a quota of their own: an administrator sees all.
func (r Reader) usersTable(who *privileges.Set) *logical.Values {
	type user struct{ queries, bytes int64 }
	all := map[string]*user{}
	of := func(name string) *user {
		if all[name] == nil {
			all[name] = &user{}
		}
		return all[name]
	}
	for _, s := range r.Tracker.Running() {
		of(s.User).queries++
	}
	for name, n := range r.Tracker.BytesToday() {
		if name != "" {
			of(name).bytes = n
		}
	}
	quota := func(string) admission.Quota { return r.Tracker.DefaultQuota() }
	if who != nil {
		for key := range who.Whole().Quotas {
			if p := catalog.PrincipalOf(key); !p.Role {
				of(p.Name)
			}
		}
		quota = func(name string) admission.Quota {
			return r.Tracker.DefaultQuota().Of(r.Policy().Of(name, who.Whole()))
		}
	}
	t := newTyped("user", "", "queries", int64(0), "max_queries", int64(0), "bytes_today", int64(0), "max_bytes", int64(0))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !r.Tracker.View(who).Sees(name) {
			continue
		}
		q := quota(name)
		t.add(name, all[name].queries, int64(q.Queries), all[name].bytes, q.Bytes)
	}
	return t.rows
}

// quotasTable returns a row for each user and role whose quota a statement has set; NULL is a limit that it has not set.
func (r Reader) quotasTable(who *privileges.Set) *logical.Values {
	t := newTyped("principal_name", "", "principal_type", "", "max_queries", int64(0), "max_bytes", int64(0))
	if who == nil {
		return t.rows
	}
	limit := func(n *int64) any {
		if n == nil {
			return nil
		}
		return *n
	}
	for _, key := range slices.Sorted(maps.Keys(who.Whole().Quotas)) {
		p, q, kind := catalog.PrincipalOf(key), who.Whole().Quotas[key], "USER"
		if p.Role {
			kind = "ROLE"
		}
		if who.Admin() || who.Has(p) {
			t.add(p.Name, kind, limit(q.Queries), limit(q.Bytes))
		}
	}
	return t.rows
}
