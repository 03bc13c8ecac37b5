package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// withPathKeys adds a hidden column for each of the PathKeys of a scan's table. It is computed from $path, so that
// conditions on it skip files, and is NULL where a path lacks the key.
func (b *binder) withPathKeys(rel relation, scan *logical.Scan) (relation, error) {
	path := slices.IndexFunc(rel.cols, func(c column) bool { return c.Name == eventtime.Path })
	if len(scan.Table.PathKeys) == 0 || path < 0 {
		return rel, nil
	}
	p := &logical.Project{Input: rel.node, Out: scan.Fields(), Exprs: logical.Columns(scan.Fields())}
	var x expr.Builder
	for _, key := range scan.Table.PathKeys {
		folder := key.Name
		if field := strings.TrimSuffix(key.Name, "_in_path"); scan.Table.Has(field) { // the field has kept the key's name
			folder = field
		}
		pattern := expr.String(`.*/(?i:` + regexp.QuoteMeta(folder) + `)=([^/]*)/`)
		text := x.Call("regexp_extract", rel.cols[path].Column(diag.Span{}), pattern, expr.Int(1))
		text = x.Call("nullif", x.Call("nullif", text, expr.String("")), expr.String(datatype.DefaultPartition))
		decoded := x.Call("url_decode", x.Call("replace", text, expr.String("+"), expr.String("%2B")))
		f := b.field(scan.Alias, key.Name, key.Type)
		f.Hidden = true
		p.Out, p.Exprs = append(p.Out, f), append(p.Exprs, x.Cast(x.Call("coalesce", decoded, text), key.Type))
		rel.cols, b.pathKeys = append(rel.cols, column{Field: f, isPathKey: true}), append(b.pathKeys, f)
	}
	rel.node = p
	return rel, x.Err
}

// notePassedPaths is for a name that has resolved to an enclosing query, although the paths of a subquery may have it.
// A key that only some paths have does not take the name, because statements rely on the outer column.
func (p *exprContext) notePassedPaths(parts []ast.Ident) {
	table, name := parts[:len(parts)-1], parts[len(parts)-1].Name
	if len(table) == 0 {
		p.b.env.Guesses.Unseen(name)
	} else if len(p.scope.visible(table)) == 0 {
		return
	}
	isLeftOut := func(f logical.Field) bool { return f.Name == name && !p.scope.has(f.ID) }
	if p.b.env.Guesses.HasUnusedKey(name) || slices.ContainsFunc(p.b.pathKeys, isLeftOut) {
		p.b.warn(warning.SuspiciousSQL.Newf("%s is the column of the enclosing query, not the key that only some paths "+
			"have: give the tables aliases of their own, and qualify the name", text(parts)))
	}
}
