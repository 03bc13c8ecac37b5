package bind

import (
	"regexp"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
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
	}
	rel.node, rel.cols = p, append(rel.cols, columnsOf(p, scan.Alias)[len(scan.Columns):]...)
	return rel, x.Err
}
