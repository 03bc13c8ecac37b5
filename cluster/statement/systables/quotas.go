package systables

import (
	"maps"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/statement/admission"
	"github.com/winnowdb/winnow/planner/privileges"
)

// quotaTables returns the tables of Sys about users and their quotas.
func quotaTables() []definition {
	return []definition{
		{"users", `user queries:bigint max_queries:bigint bytes_today:bigint max_bytes:bigint max_run_seconds:double`,
			small((*scan).addUsers)},
		{"quotas", "principal_name principal_type max_queries:bigint max_bytes:bigint", small((*scan).addQuotas)},
		{"time_quotas", "principal_name principal_type max_run_seconds:double", small((*scan).addTimeQuotas)},
	}
}

// addUsers adds a row for each user who has read data today, has running queries or has an individual quota. Only an administrator sees all users.
func (s *scan) addUsers(out *batcher) {
	type user struct{ queries, bytes int64 }
	all := map[string]*user{}
	of := func(name string) *user {
		if all[name] == nil {
			all[name] = &user{}
		}
		return all[name]
	}
	for _, q := range s.Tracker.Running() {
		of(q.User).queries++
	}
	for name, n := range s.Tracker.BytesToday() {
		if name != "" {
			of(name).bytes = n
		}
	}
	quota := func(string) admission.Quota { return s.Tracker.DefaultQuota() }
	if s.who != nil {
		for key := range s.who.Whole().Quotas {
			if p := catalog.PrincipalOf(key); !p.Role {
				of(p.Name)
			}
		}
		quota = func(name string) admission.Quota {
			return s.Tracker.DefaultQuota().Of(s.Policy().Of(name, s.who.Whole()))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if !s.Tracker.View(s.who).Sees(name) {
			continue
		}
		q := quota(name)
		out.addOptional(name, all[name].queries, int64(q.Queries), all[name].bytes, q.Bytes, q.RunTime.Seconds())
	}
}

// addQuotas adds a row for each user and role whose quota of queries or bytes has been set with an SQL statement. A limit that has not been set is
// NULL.
func (s *scan) addQuotas(out *batcher) {
	limit := func(n *int64) any {
		if n == nil {
			return nil
		}
		return *n
	}
	eachQuota(s.who, func(name, kind string, q *catalog.Quota) {
		if q.Queries != nil || q.Bytes != nil {
			out.addOptional(name, kind, limit(q.Queries), limit(q.Bytes))
		}
	})
}

// addTimeQuotas adds a row for each user and role whose run time quota has been set with an SQL statement. It is a separate table so that the
// columns of sys.quotas stay the same for scripts that select all of them.
func (s *scan) addTimeQuotas(out *batcher) {
	eachQuota(s.who, func(name, kind string, q *catalog.Quota) {
		if q.RunTime != nil {
			out.addOptional(name, kind, time.Duration(*q.RunTime).Seconds())
		}
	})
}

// eachQuota calls f with the quotas that a user may see: their own and those of their roles, or all for an administrator.
func eachQuota(who *privileges.Set, f func(name, kind string, q *catalog.Quota)) {
	if who == nil {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(who.Whole().Quotas)) {
		p, kind := catalog.PrincipalOf(key), "USER"
		if p.Role {
			kind = "ROLE"
		}
		if who.Admin() || who.Has(p) {
			f(p.Name, kind, who.Whole().Quotas[key])
		}
	}
}
