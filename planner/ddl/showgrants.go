package ddl

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// grantColumns are Hive's names for the columns of SHOW GRANT.
var grantColumns = []string{"database", "table", "partition", "column", "principal_name", "principal_type", "privilege", "grant_option", "grant_time", "grantor"}

// ShowRights runs SHOW GRANT and similar statements. Users who do not own an object see only their own privileges on it.
func (e *Env) ShowRights(st *ast.ShowRights) (*Rows, error) {
	r := e.Bind.Rights
	if r == nil {
		return nil, noUsers(st)
	}
	switch st.Kind {
	case ast.ShowCurrentRoles:
		return e.named("role", r.Roles(), nil)
	case ast.ShowRoles:
		if !r.Admin() {
			return e.named("role", r.Roles(), nil)
		}
		names := []string{privileges.Public, privileges.Admin}
		for name := range e.snapshot().Roles {
			if name != privileges.Admin {
				names = append(names, name)
			}
		}
		return e.named("role", names, nil)
	case ast.ShowPrincipals:
		return e.showPrincipals(st)
	case ast.ShowRoleGrants:
		return e.showRoleGrants(st)
	}
	out := &Rows{Columns: grantColumns}
	add := func(database, table string, grants []catalog.Grant, owner bool) {
		for _, g := range grants {
			if st.Of != nil && g.To != principal(*st.Of) || !r.SeesGrant(g, owner) {
				continue
			}
			kind := "USER"
			if g.To.Role {
				kind = "ROLE"
			}
			columns := g.Columns
			if len(columns) == 0 {
				columns = []string{""}
			}
			for _, c := range columns {
				out.add(database, table, "", c, g.To.Name, kind, g.Right, fmt.Sprint(g.Option), g.At.UTC().Format("2006-01-02 15:04:05"), g.By)
			}
		}
	}
	if st.Table != nil {
		t, err := e.Table(*st.Table)
		if err != nil {
			return nil, err
		}
		add(t.Database, t.Name, r.Grants(t), r.Owns(t))
		return out, nil
	}
	for _, db := range e.snapshot().Databases {
		if st.Database.Given() && db.Name != st.Database.Name {
			continue
		}
		add(db.Name, "", db.Grants, r.OwnsDatabase(db))
		if st.Database.Given() {
			return out, nil
		}
		tables, lacks, err := catalog.Select(e.Bind.Context, []catalog.Selection{{Database: db}})
		if err != nil {
			return nil, err
		}
		for _, w := range lacks {
			e.Bind.Warn(w)
		}
		for _, t := range tables {
			add(t.Database, t.Name, r.Grants(t), r.Owns(t))
		}
	}
	if st.Database.Given() {
		return nil, e.snapshot().NoDatabase(st.Database.Name)
	}
	slices.SortFunc(out.Cells, func(a, b []*string) int {
		for i := range a {
			if d := cmp.Compare(*a[i], *b[i]); d != 0 {
				return d
			}
		}
		return 0
	})
	return out, nil
}

func (e *Env) showPrincipals(st *ast.ShowRights) (*Rows, error) {
	if !e.Bind.Rights.Admin() {
		return nil, diag.At(st.Span(), diag.Denied, "only administrators can list the members of a role").WithHint("SHOW CURRENT ROLES lists your own")
	}
	if !e.isRole(st.Role.Name) {
		err := e.snapshot().NoRole(st.Role.Name)
		err.Span = st.Role.Span()
		return nil, err
	}
	out := &Rows{Columns: []string{"principal_name", "principal_type"}}
	if role := e.snapshot().Roles[st.Role.Name]; role != nil {
		for _, m := range role.Members {
			kind := "USER"
			if m.Role {
				kind = "ROLE"
			}
			out.add(m.Name, kind)
		}
	}
	return out, nil
}

func (e *Env) showRoleGrants(st *ast.ShowRights) (*Rows, error) {
	r, of := e.Bind.Rights, principal(*st.Of)
	if !r.Admin() && (of.Role || of.Name != r.User()) {
		return nil, diag.At(st.Of.Span(), diag.Denied, "only administrators can list the roles of other users")
	}
	out := &Rows{Columns: []string{"role"}}
	if !of.Role {
		out.add(privileges.Public)
		if groups := e.snapshot().Groups[of.Name]; groups != nil {
			for _, name := range groups.Names {
				out.add(name)
			}
		}
	}
	for name, role := range e.snapshot().Roles {
		if slices.Contains(role.Members, of) {
			out.add(name)
		}
	}
	slices.SortFunc(out.Cells, func(a, b []*string) int { return cmp.Compare(*a[0], *b[0]) })
	out.Cells = slices.CompactFunc(out.Cells, func(a, b []*string) bool { return *a[0] == *b[0] })
	return out, nil
}
