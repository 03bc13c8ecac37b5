package export

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
)

// privileges adds roles, quotas, owners and grants. Only an administrator on a server with authentication can run these statements.
func (d *dump) privileges(databases []*catalog.Database, tables []*catalog.Table) {
	snap := d.Snapshot
	for _, name := range sortedKeys(snap.Roles) {
		if name != privileges.Admin {
			d.add("CREATE ROLE %s", ast.HiveName(name))
		}
	}
	for _, name := range sortedKeys(snap.Roles) {
		for _, member := range snap.Roles[name].Members {
			if d.exists(member) {
				d.add("GRANT ROLE %s TO %s", ast.HiveName(name), principal(member))
			}
		}
	}
	for _, key := range sortedKeys(snap.Quotas) {
		var limits []string
		if most := snap.Quotas[key].Queries; most != nil {
			limits = append(limits, fmt.Sprint("max_queries = ", *most))
		}
		if most := snap.Quotas[key].Bytes; most != nil {
			limits = append(limits, fmt.Sprint("max_bytes = ", *most))
		}
		if most := snap.Quotas[key].RunTime; most != nil {
			limits = append(limits, fmt.Sprintf("max_run_time = '%s'", time.Duration(*most)))
		}
		d.add("ALTER %s SET %s", principal(catalog.PrincipalOf(key)), strings.Join(limits, ", "))
	}
	valid := (&privileges.Policy{}).Of("", snap) // a grant that was passed on must not outlive its grantor's option
	for _, db := range databases {
		if db.Owner != "" {
			d.add("ALTER DATABASE %s SET OWNER USER %s", ast.HiveName(db.Name), ast.HiveName(db.Owner))
		}
		d.grants("DATABASE "+ast.HiveName(db.Name), valid.DatabaseGrants(db))
	}
	for _, t := range tables {
		name := "TABLE " + qualified(t.Database, t.Name)
		if t.Claimed {
			d.add("ALTER %s SET OWNER USER %s", name, ast.HiveName(t.Owner))
		}
		d.grants(name, valid.Grants(t))
	}
}

// grants adds the GRANT statements for an object. A privilege that several users have granted to the same grantee is written only once.
func (d *dump) grants(object string, grants []catalog.Grant) {
	options := map[string]bool{}
	for _, g := range grants {
		if !d.exists(g.To) {
			continue
		}
		right := g.Right
		if len(g.Columns) > 0 {
			columns := make([]string, len(g.Columns))
			for i, c := range g.Columns {
				columns[i] = ast.HiveName(c)
			}
			right += " (" + strings.Join(columns, ", ") + ")"
		}
		statement := "GRANT " + right + " ON " + object + " TO " + principal(g.To)
		options[statement] = options[statement] || g.Option
	}
	for _, statement := range sortedKeys(options) {
		if options[statement] {
			statement += " WITH GRANT OPTION"
		}
		d.add("%s", statement)
	}
}

// exists reports whether p is a user, or a role that has not been dropped.
func (d *dump) exists(p catalog.Principal) bool {
	return !p.Role || p.Name == privileges.Public || p.Name == privileges.Admin || d.Snapshot.Roles[p.Name] != nil
}

func principal(p catalog.Principal) string {
	if p.Role {
		return "ROLE " + ast.HiveName(p.Name)
	}
	return "USER " + ast.HiveName(p.Name)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
