package coord

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Quota bounds what a user may ask for. 0 is no bound. Administrators, scheduled queries and the page's own questions are free.
type Quota struct {
	Queries int   // that run or wait at once
	Bytes   int64 // that queries read in a day of UTC, as they are stored
}

// of returns the quota of a user: what ALTER USER and ALTER ROLE have set, else q.
func (q Quota) of(r *privileges.Set) Quota {
	if r == nil || r.Admin() {
		return Quota{}
	}
	own := r.Quota()
	if own.Queries != nil {
		q.Queries = int(*own.Queries)
	}
	if own.Bytes != nil {
		q.Bytes = *own.Bytes
	}
	return q
}

// usage is how many bytes users have read on a day.
type usage struct {
	past  sync.Once // adds what the history knows
	mu    sync.Mutex
	day   string
	bytes map[string]int64
}

const dayForm = "2006-01-02"

// add counts n bytes for a user and returns the user's total for the current day.
func (u *usage) add(now time.Time, user string, n int64) int64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	if day := now.UTC().Format(dayForm); u.day != day {
		u.day, u.bytes = day, map[string]int64{}
	}
	u.bytes[user] += n
	return u.bytes[user]
}

// countPast adds what the history knows of today, so that a new start gives nobody a new quota. Only the first quota of bytes needs it.
func (c *Coordinator) countPast() {
	c.usage.past.Do(func() {
		past, err := c.cfg.History.All()
		if err != nil {
			return // it is told of by who asks for it
		}
		now := c.cfg.Machine.Now()
		for _, s := range past {
			if s.Started.Before(c.start) && s.Started.UTC().Format(dayForm) == now.UTC().Format(dayForm) {
				c.usage.add(now, s.User, s.Bytes)
			}
		}
	})
}

// withinQuota refuses a plan whose user has enough statements already, or has read enough. One that reads no files can still tell how much that was.
func (s *statement) withinQuota(ctx context.Context, p *winnowpb.Plan) error {
	if s.scheduled != nil || s.run.quiet {
		return nil
	}
	r, err := s.rights(ctx)
	if err != nil {
		return err
	}
	s.run.quota = s.c.cfg.Quota.of(r)
	if s.run.quota.Bytes > 0 {
		s.c.countPast()
	}
	if slices.ContainsFunc(p.Stages, func(st *winnowpb.Stage) bool { return len(st.Scans) > 0 }) {
		if err := s.c.read(s.run, 0); err != nil {
			return err
		}
	}
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if most := s.run.quota.Queries; most > 0 && s.c.underway(s.run.User) >= most {
		return diag.Errorf(diag.Limit, "%s has reached the quota of running queries: %d", s.run.User, most).
			WithHint("wait until one has ended, or end one: SHOW QUERIES, KILL QUERY 'ID'")
	}
	s.run.counted = true
	return nil
}

// underway returns how many queries of a user count. It holds c.mu.
func (c *Coordinator) underway(user string) (n int) {
	for _, r := range c.queries {
		if r.counted && r.User == user {
			n++
		}
	}
	return n
}

// read counts n bytes that r has read, and refuses more than the quota of its user.
func (c *Coordinator) read(r *Running, n int64) error {
	sum, most := c.usage.add(c.cfg.Machine.Now(), r.User, n), r.quota.Bytes
	if most == 0 || sum < most || n > 0 && sum == most {
		return nil
	}
	return diag.Errorf(diag.Limit, "%s has reached the quota of bytes read in a day: %d", r.User, most).
		WithHint("the next day begins at 00:00 UTC; conditions on partitions save bytes")
}

// usersTable returns a row for each user who has read something today, has queries under way or has a quota of their own: an administrator sees all.
func (v virtualTables) usersTable(who *privileges.Set) *logical.Values {
	c := v.c
	now := c.cfg.Machine.Now()
	c.countPast()
	type user struct{ queries, bytes int64 }
	all := map[string]*user{}
	of := func(name string) *user {
		if all[name] == nil {
			all[name] = &user{}
		}
		return all[name]
	}
	for _, r := range c.Queries() {
		of(r.User).queries++
	}
	c.usage.add(now, "", 0) // begins the day
	c.usage.mu.Lock()
	for name, n := range c.usage.bytes {
		if name != "" {
			of(name).bytes = n
		}
	}
	c.usage.mu.Unlock()
	quota := func(string) Quota { return c.cfg.Quota }
	if who != nil {
		for key := range who.Whole().Quotas {
			if p := catalog.PrincipalOf(key); !p.Role {
				of(p.Name)
			}
		}
		quota = func(name string) Quota { return c.cfg.Quota.of(c.cfg.Rights().Of(name, who.Whole())) }
	}
	t := newTyped("user", "", "queries", int64(0), "max_queries", int64(0), "bytes_today", int64(0), "max_bytes", int64(0))
	for _, name := range own(who, slices.Sorted(maps.Keys(all)), func(name string) string { return name }) {
		q := quota(name)
		t.add(name, all[name].queries, int64(q.Queries), all[name].bytes, q.Bytes)
	}
	return t.rows
}

// quotasTable returns a row for each user and role whose quota a statement has set; NULL is a limit that it has not set.
func (v virtualTables) quotasTable(who *privileges.Set) *logical.Values {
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
