// Package privileges makes all authorization decisions. The binder uses it to find which part of a table a query may see, and the coordinator to
// check statements. Both use the filtered catalog that it makes for each user.
//
// A privilege comes from the rules file if one of its rules matches. Otherwise it comes from GRANT, from owning the table, or from being an
// administrator. Restrictions (row filters, masks and hidden columns) come only from the rules and apply to everybody.
//
// Read Policy and Set first.
package privileges

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
)

// Privilege is something that a user may do with a table, a view or all tables of a database.
type Privilege string

// The privileges.
const (
	Select Privilege = "SELECT"
	Insert Privilege = "INSERT"
	Delete Privilege = "DELETE"
	Create Privilege = "CREATE" // tables and views in a database
)

// All lists the privileges in the order in which they are shown.
var All = []Privilege{Select, Insert, Delete, Create}

// Roles that exist without CREATE ROLE.
const (
	Public = "public" // everybody
	Admin  = "admin"  // the administrators
)

// Dialect is the dialect of expressions in rules.
var Dialect = dialect.Athena

// Policy holds the data that privileges depend on besides the catalog.
type Policy struct {
	Rules  *Rules   // nil: none
	Admins []string // users who are administrators whatever the catalog says
	// Replaced lists the users who were removed and added again, with the time of the removal. They inherit nothing from the earlier user of that name.
	Replaced map[string]time.Time
}

// Set is the set of privileges of one user in one snapshot of the catalog.
type Set struct {
	policy *Policy
	user   string
	admin  bool
	roles  map[string]bool
	whole  *catalog.Snapshot
	// through are the users who read through views that r owns, beginning with the one who runs the statement.
	through []*Set
}

// Of returns the privileges of a user in s. s may be a snapshot that is already filtered for another user.
func (p *Policy) Of(user string, s *catalog.Snapshot) *Set {
	if s.Whole != nil {
		s = s.Whole
	}
	user = strings.ToLower(user)
	r := &Set{policy: p, user: user, whole: s, roles: map[string]bool{Public: true}}
	if slices.Contains(p.Admins, user) {
		r.roles[Admin] = true
	}
	if groups := s.Groups[user]; groups != nil {
		for _, group := range groups.Names {
			if group != Admin { // an external group cannot make its members administrators
				r.roles[group] = true
			}
		}
	}
	for more := true; more; {
		more = false
		for name, role := range s.Roles {
			if !r.roles[name] && slices.ContainsFunc(role.Members, r.is) {
				r.roles[name], more = true, true
			}
		}
	}
	r.admin = r.roles[Admin]
	return r
}

// is reports whether a grant to p applies to r.
func (r *Set) is(p catalog.Principal) bool {
	if p.Role {
		return r.roles[p.Name]
	}
	return p.Name == r.user
}

// User returns the user's name.
func (r *Set) User() string { return r.user }

// Admin reports whether the user is an administrator.
func (r *Set) Admin() bool { return r.admin }

// Roles returns the names of the user's roles, sorted.
func (r *Set) Roles() []string { return slices.Sorted(maps.Keys(r.roles)) }

// Quota returns the user's quota. Each limit comes from the first of these sources that sets it: the user's own quota, the largest limit among the
// user's roles, and the quota of the role named public. A limit is nil if none of them sets it.
func (r *Set) Quota() catalog.Quota {
	var roles catalog.Quota
	for name := range r.roles {
		if q := r.whole.Quotas[catalog.Principal{Role: true, Name: name}.Key()]; q != nil && name != Public {
			roles.Queries, roles.Bytes = larger(roles.Queries, q.Queries), larger(roles.Bytes, q.Bytes)
			roles.RunTime = larger(roles.RunTime, q.RunTime)
		}
	}
	out := catalog.Quota{}
	for _, q := range []*catalog.Quota{r.whole.Quotas[catalog.Principal{Name: r.user}.Key()], &roles, r.whole.Quotas[catalog.Principal{Role: true, Name: Public}.Key()]} {
		if q != nil {
			out.Queries, out.Bytes = cmp.Or(out.Queries, q.Queries), cmp.Or(out.Bytes, q.Bytes)
			out.RunTime = cmp.Or(out.RunTime, q.RunTime)
		}
	}
	return out
}

// larger returns the limit that allows more. nil means that no limit is set, and 0 means unlimited.
func larger(a, b *int64) *int64 {
	if a == nil || b != nil && *a != 0 && (*b == 0 || *b > *a) {
		return b
	}
	return a
}

// Whole returns the unfiltered catalog snapshot, including the tables that the user cannot see.
func (r *Set) Whole() *catalog.Snapshot { return r.whole }

// held describes the columns on which a user holds a particular privilege.
type held struct {
	all     bool            // on all columns
	columns map[string]bool // otherwise, on these
}

func (h held) any() bool { return h.all || len(h.columns) > 0 }

func (h held) has(column string) bool { return h.all || h.columns[column] }

func (h held) with(columns []string) held {
	if h.all || columns == nil {
		return held{all: true}
	}
	out := held{columns: maps.Clone(h.columns)}
	if out.columns == nil {
		out.columns = map[string]bool{}
	}
	for _, c := range columns {
		out.columns[c] = true
	}
	return out
}

// access holds the privileges on one table.
type access struct {
	has, passes map[Privilege]held // passes holds the privileges with grant option
	owner       bool
	rule        *tableRule // the rule whose restrictions apply; nil if none matches
}

// everything returns an access value with all privileges and their grant options, as an owner has them. The argument says whether the user also counts
// as the owner.
func everything(owner bool) access {
	a := access{has: map[Privilege]held{}, passes: map[Privilege]held{}, owner: owner}
	for _, privilege := range All {
		a.has[privilege], a.passes[privilege] = held{all: true}, held{all: true}
	}
	return a
}

// to returns the privileges of r on t.
func (r *Set) to(t *catalog.Table) access {
	if t.Temporary {
		return everything(true)
	}
	rule := r.table(t)
	if rule != nil && rule.decides {
		return rule.access()
	}
	db := r.whole.Database(t.Database)
	var a access
	switch {
	case r.admin, t.Claimed && t.Owner == r.user:
		a = everything(true)
	case db != nil && r.ownsDatabase(db):
		a = everything(false)
	default:
		a = access{has: map[Privilege]held{}, passes: map[Privilege]held{}}
		if db != nil {
			a.add(r, r.live(db.Grants, nil))
		}
		a.add(r, r.live(t.Grants, db))
	}
	a.rule = rule
	return a
}

func (a *access) add(r *Set, grants []catalog.Grant) {
	for _, g := range grants {
		if !r.is(g.To) {
			continue
		}
		privilege := Privilege(g.Right)
		a.has[privilege] = a.has[privilege].with(g.Columns)
		if g.Option {
			a.passes[privilege] = a.passes[privilege].with(g.Columns)
		}
	}
}

func (rule *tableRule) access() access {
	if slices.Contains(rule.privileges, "OWNERSHIP") {
		a := everything(true)
		a.rule = rule
		return a
	}
	a := access{has: map[Privilege]held{}, passes: map[Privilege]held{}, rule: rule}
	for _, p := range rule.privileges {
		switch p {
		case "GRANT_SELECT":
			a.has[Select], a.passes[Select] = held{all: true}, held{all: true}
		case "SELECT", "INSERT", "DELETE":
			a.has[Privilege(p)] = held{all: true}
		}
	}
	return a
}

// live returns the grants that are still in effect. A grant is in effect as long as its grantor is still allowed to grant it. For grants on a table, db
// is the table's database; for grants on a database, it is nil.
func (r *Set) live(grants []catalog.Grant, db *catalog.Database) []catalog.Grant {
	if !slices.ContainsFunc(grants, func(g catalog.Grant) bool { return g.Passed }) {
		return grants
	}
	var out, open []catalog.Grant
	for _, g := range grants {
		if g.Passed {
			open = append(open, g)
		} else {
			out = append(out, g)
		}
	}
	for more := true; more; {
		more = false
		for i, g := range open {
			if g.By == "" {
				continue
			}
			by := r.policy.Of(g.By, r.whole)
			a := access{has: map[Privilege]held{}, passes: map[Privilege]held{}}
			if db != nil {
				a.add(by, r.live(db.Grants, nil))
			}
			a.add(by, out)
			if by.admin || covers(a.passes[Privilege(g.Right)], g.Columns) {
				out, more = append(out, g), true
				open[i].By = "" // done
			}
		}
	}
	return out
}

// covers reports whether h includes all of columns; nil means every column.
func covers(h held, columns []string) bool {
	if h.all || columns == nil {
		return h.all
	}
	return !slices.ContainsFunc(columns, func(c string) bool { return !h.columns[c] })
}

func (r *Set) ownsDatabase(db *catalog.Database) bool {
	if decides, owner := r.schema(db); decides {
		return owner
	}
	return r.admin || db.Owner != "" && db.Owner == r.user
}

// OwnsDatabase reports whether the user may alter and drop a database and grant privileges on it.
func (r *Set) OwnsDatabase(db *catalog.Database) bool { return r.ownsDatabase(db) }

// MayCreate reports whether the user may create tables and views in a database.
func (r *Set) MayCreate(db *catalog.Database) bool {
	a := r.toDatabase(db)
	return a.has[Create].any()
}

func (r *Set) toDatabase(db *catalog.Database) access {
	if r.ownsDatabase(db) {
		return everything(true)
	}
	a := access{has: map[Privilege]held{}, passes: map[Privilege]held{}}
	a.add(r, r.live(db.Grants, nil))
	return a
}

// May reports whether the user has a privilege on the whole of t.
func (r *Set) May(privilege Privilege, t *catalog.Table) bool {
	return r.to(r.Original(t)).has[privilege].all
}

// Owns reports whether the user may alter and drop t and grant privileges on it.
func (r *Set) Owns(t *catalog.Table) bool { return r.to(r.Original(t)).owner }

// SeesAll reports whether the user may read every row and column of t unchanged.
func (r *Set) SeesAll(t *catalog.Table) bool {
	a := r.to(r.Original(t))
	return a.has[Select].all && !a.rule.limits()
}

// MayUseFiles reports whether the user may read the files of t and add new files directly, without going through the table.
func (r *Set) MayUseFiles(t *catalog.Table) bool { return r.SeesAll(t) && r.May(Insert, t) }

// MayPass reports whether the user may grant others a privilege on t, or on some of its columns.
func (r *Set) MayPass(privilege Privilege, columns []string, t *catalog.Table) bool {
	a := r.to(r.Original(t))
	return a.owner || covers(a.passes[privilege], columns)
}

// MayPassDatabase is like MayPass, but for a privilege on a database.
func (r *Set) MayPassDatabase(privilege Privilege, db *catalog.Database) bool {
	a := r.toDatabase(db)
	return a.owner || a.passes[privilege].all
}

func (rule *tableRule) limits() bool {
	return rule != nil && (rule.filter != "" || len(rule.columns) > 0)
}

// hides reports whether the rule denies or masks a column.
func (rule *tableRule) hides(column string) bool {
	return rule != nil && slices.ContainsFunc(rule.columns, func(c columnRule) bool { return c.name == column && (c.closed || c.mask != "") })
}

// Original returns the complete definition of t. t may be a partial definition from a user's filtered catalog.
func (r *Set) Original(t *catalog.Table) *catalog.Table {
	if t.Temporary {
		return t
	}
	if full := r.whole.Table(t.Database, t.Name); full != nil && full.ID == t.ID {
		return full
	}
	return t
}

// As returns the privileges with which a view's query runs when r reads the view: those of the view's owner. They include only the tables on which the
// owner has the grant option.
func (r *Set) As(owner string) *Set {
	if owner == r.user {
		return r
	}
	out := r.policy.Of(owner, r.whole)
	out.through = append(slices.Clip(r.through), r)
	return out
}
