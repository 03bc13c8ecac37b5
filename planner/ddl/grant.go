package ddl

import (
	"cmp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// Rights checks GRANT, REVOKE, ALTER USER, and CREATE, ALTER and DROP ROLE, including whether the user is authorized to run them, and returns the
// changes. If authentication is disabled, there are no privileges.
func (e *Env) Rights(st ast.Statement) ([]catalog.Change, error) {
	if e.Bind.Rights == nil {
		return nil, noUsers(st)
	}
	changes, err := e.rights(st)
	if err != nil {
		return nil, err
	}
	sweep := false
	switch st := st.(type) {
	case *ast.CreateRole: // an older catalog can have grants to a dropped role
		return slices.Insert(changes, 0, e.Bind.Rights.Sweep()), nil
	case *ast.DropRole:
		sweep = true
	case *ast.Grant:
		sweep = st.Revoke
	case *ast.GrantRole:
		sweep = st.Revoke
	}
	if sweep {
		changes = append(changes, e.Bind.Rights.Sweep())
	}
	return changes, nil
}

func (e *Env) rights(st ast.Statement) ([]catalog.Change, error) {
	switch st := st.(type) {
	case *ast.Grant:
		return e.grant(st)
	case *ast.GrantRole:
		return e.grantRole(st)
	case *ast.CreateRole:
		return e.changeRole(st.Name, func(old *catalog.Role) (*catalog.Role, error) {
			if old != nil {
				return nil, diag.At(st.Name.Span(), diag.Exists, "role %q already exists", st.Name.Name)
			}
			return &catalog.Role{Name: st.Name.Name}, nil
		})
	case *ast.DropRole:
		snap := e.snapshot()
		return e.changeRole(st.Name, func(old *catalog.Role) (*catalog.Role, error) {
			if old == nil {
				return nil, snap.NoRole(st.Name.Name)
			}
			return nil, nil
		})
	case *ast.AlterQuota:
		return e.alterQuota(st)
	}
	return nil, diag.At(st.Span(), diag.Internal, "unexpected statement %T", st)
}

// alterQuota returns the catalog change that updates the quota of a user or role.
func (e *Env) alterQuota(st *ast.AlterQuota) ([]catalog.Change, error) {
	if !e.Bind.Rights.Admin() {
		return nil, diag.At(st.Span(), diag.Denied, "only administrators can set quotas")
	}
	if err := e.knownRoles([]ast.Principal{st.Of}); err != nil {
		return nil, err
	}
	var set []func(*catalog.Quota)
	for _, l := range st.Limits {
		most, err := quotaValue(l)
		if err != nil {
			return nil, err
		}
		switch l.Name.Name {
		case "max_queries":
			set = append(set, func(q *catalog.Quota) { q.Queries = most })
		case "max_bytes":
			set = append(set, func(q *catalog.Quota) { q.Bytes = most })
		case "max_run_time":
			set = append(set, func(q *catalog.Quota) { q.RunTime = most })
		default:
			err := diag.At(l.Name.Span(), diag.Unknown, "there is no quota %s", l.Name.Name)
			err.Hint = cmp.Or(diag.DidYouMean(l.Name.Name, []string{"max_queries", "max_bytes", "max_run_time"}), "the quotas are max_queries, max_bytes and max_run_time")
			return nil, err
		}
	}
	return []catalog.Change{catalog.ChangeQuota{Of: principal(st.Of), Do: func(q catalog.Quota) catalog.Quota {
		for _, f := range set {
			f(&q)
		}
		return q
	}}}, nil
}

// quotaValue returns the value of a limit as catalog.Quota stores it, or nil for DEFAULT.
func quotaValue(l ast.QuotaLimit) (*int64, error) {
	if l.Value == "" {
		return nil, nil
	}
	if l.Name.Name == "max_run_time" {
		d, ok := settings.ParseDuration(l.Value)
		if !ok {
			return nil, diag.At(l.Span(), diag.Type, "%q is not a valid duration", l.Value).WithHint("write a duration such as '90s' or '2h', or DEFAULT; 0 means no limit")
		}
		return new(int64(d)), nil
	}
	n, ok := funcs.ParseBytes([]byte(l.Value))
	if !ok {
		return nil, diag.At(l.Span(), diag.Type, "%q is not a valid limit", l.Value).WithHint("write a number, a size such as '1TiB', or DEFAULT; 0 means no limit")
	}
	return &n, nil
}

func noUsers(st ast.Statement) error {
	return diag.At(st.Span(), diag.Unsupported, "privileges cannot be managed without authentication").
		WithHint("start the server with --users-file")
}

// grant returns the catalog change for a GRANT or REVOKE of privileges.
func (e *Env) grant(st *ast.Grant) ([]catalog.Change, error) {
	r := e.Bind.Rights
	change := catalog.ChangeGrants{Database: strings.ToLower(st.Database.Name)}
	var may func(privileges.Privilege, []string) bool
	var owner bool
	if st.Table != nil {
		t, err := e.Table(*st.Table)
		if err != nil {
			return nil, err
		}
		if t.Temporary {
			return nil, diag.At(st.Table.Span(), diag.Unsupported, "privileges do not apply to %s: it is temporary, so no other user can see it", t.FullName())
		}
		change.Database, change.Name = t.Database, t.Name
		may = func(right privileges.Privilege, columns []string) bool { return r.MayPass(right, columns, t) }
		owner = r.Owns(t)
		for _, right := range st.Rights {
			for _, c := range right.Columns {
				if !slices.ContainsFunc(t.AllColumns(), func(have catalog.Column) bool { return have.Name == c.Name }) {
					return nil, noColumn(t, c)
				}
			}
			if right.Name == string(privileges.Create) {
				return nil, diag.At(right.Span(), diag.Type, "the CREATE privilege applies to a database, not to a table").WithHint("grant create on database %s", t.Database)
			}
		}
		for _, to := range st.To {
			if e.Warn != nil && !st.Revoke && r.Decided(principal(to), t) {
				e.Warn(warning.NoEffect.Newf("a rule of the rules file decides what %s may do with %s: "+
					"the grant has no effect", to.Name.Name, t.FullName()))
			}
		}
	} else {
		db := e.snapshot().Database(change.Database)
		if db == nil {
			err := e.snapshot().NoDatabase(change.Database)
			err.Span = st.Database.Span()
			return nil, err
		}
		may = func(right privileges.Privilege, _ []string) bool { return r.MayPassDatabase(right, db) }
		owner = r.OwnsDatabase(db)
		for _, right := range st.Rights {
			if len(right.Columns) > 0 {
				return nil, diag.At(right.Span(), diag.Type, "a column list is not allowed in a privilege on a database")
			}
		}
	}
	var list []catalog.Grant
	for _, right := range st.Rights {
		names := []privileges.Privilege{privileges.Privilege(right.Name)}
		if right.Name == "ALL" {
			names = privileges.All
			if st.Table != nil {
				names = slices.DeleteFunc(slices.Clone(names), func(n privileges.Privilege) bool { return n == privileges.Create })
			}
		}
		var columns []string
		for _, c := range right.Columns {
			columns = append(columns, c.Name)
		}
		for _, name := range names {
			if !may(name, columns) {
				return nil, diag.At(right.Span(), diag.Denied, "%s has no privilege to grant %s here", r.User(), name).
					WithHint("only the owner, an administrator, or a user who holds the privilege WITH GRANT OPTION can grant it")
			}
			for _, to := range st.To {
				list = append(list, catalog.Grant{
					To: principal(to), Right: string(name), Columns: columns, Option: st.Option, By: r.User(), Passed: !owner && !r.Admin(), At: e.Now,
				})
			}
		}
	}
	if err := e.knownRoles(st.To); err != nil {
		return nil, err
	}
	change.Do = func(old []catalog.Grant) ([]catalog.Grant, error) {
		if st.Revoke {
			return privileges.Revoke(old, list, st.Option, !owner && !r.Admin()), nil
		}
		return privileges.Give(old, list), nil
	}
	return []catalog.Change{change}, nil
}

func principal(p ast.Principal) catalog.Principal {
	return catalog.Principal{Role: p.Role, Name: p.Name.Name}
}

// knownRoles returns an error if list names a role that does not exist. Users are not checked, because they can be named before they first authenticate.
func (e *Env) knownRoles(list []ast.Principal) error {
	for _, to := range list {
		if to.Role && !e.isRole(to.Name.Name) {
			err := e.snapshot().NoRole(to.Name.Name)
			err.Span = to.Name.Span()
			return err
		}
	}
	return nil
}

func (e *Env) isRole(name string) bool {
	return name == privileges.Public || name == privileges.Admin || e.snapshot().Roles[name] != nil
}

// changeRole returns a catalog change that applies the given function to the named role. It returns an error unless the user is an administrator.
func (e *Env) changeRole(name ast.Ident, do func(*catalog.Role) (*catalog.Role, error)) ([]catalog.Change, error) {
	if !e.Bind.Rights.Admin() {
		return nil, diag.At(name.Span(), diag.Denied, "only administrators can create and change roles")
	}
	return []catalog.Change{catalog.ChangeRole{Name: name.Name, Do: func(old *catalog.Role) (*catalog.Role, error) {
		if name.Name == privileges.Public {
			return nil, diag.At(name.Span(), diag.Unsupported, "the role public cannot be changed: every user always has it")
		}
		return do(old)
	}}}, nil
}

// grantRole returns the catalog changes that grant roles to users or other roles, or revoke them.
func (e *Env) grantRole(st *ast.GrantRole) ([]catalog.Change, error) {
	if err := e.knownRoles(st.To); err != nil {
		return nil, err
	}
	var out []catalog.Change
	for _, name := range st.Roles {
		snap := e.snapshot()
		changes, err := e.changeRole(name, func(old *catalog.Role) (*catalog.Role, error) {
			if old == nil && name.Name != privileges.Admin {
				return nil, snap.NoRole(name.Name)
			}
			next := &catalog.Role{Name: name.Name}
			if old != nil {
				next.Members = slices.Clone(old.Members)
			}
			for _, to := range st.To {
				p := principal(to)
				next.Members = slices.DeleteFunc(next.Members, func(m catalog.Principal) bool { return m == p })
				if !st.Revoke {
					next.Members = append(next.Members, p)
				}
			}
			return next, nil
		})
		if err != nil {
			return nil, err
		}
		out = append(out, changes...)
	}
	return out, nil
}
