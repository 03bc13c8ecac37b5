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

// mayBeOuter reports whether a name may resolve to an enclosing query. It may not until the keys of paths with that name
// have their columns, because these come first. A key that a derived table leaves out gets a warning.
func (p *exprContext) mayBeOuter(parts []ast.Ident) bool {
	table, name := parts[:len(parts)-1], parts[len(parts)-1].Name
	if len(table) > 0 && len(p.scope.visible(table)) == 0 {
		return true
	}
	if slices.ContainsFunc(p.b.pathKeys, func(f logical.Field) bool { return f.Name == name && !p.scope.has(f.ID) }) {
		p.b.warn(warning.SuspiciousSQL.Newf("%s is the column of the enclosing query, not the key that only some paths "+
			"have: select the key by name in the derived table, or qualify the column", text(parts)))
	}
	p.b.env.Guesses.Unseen(name)
	return !p.b.env.Guesses.HasUnusedKey(name)
}
