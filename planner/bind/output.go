package bind

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// project computes the select items, and applies DISTINCT, ORDER BY and LIMIT.
func (s *block) project(order []orderKey) (logical.Node, error) {
	s.noteSelected()
	n := &logical.Project{Input: s.node}
	used := map[uint32]bool{}
	for _, it := range s.items {
		n.Exprs = append(n.Exprs, it.raw)
		f := s.outField(it.raw, it.table, it.name, used)
		f.Title = it.title
		if s.ctx.top && it.namesTable() && s.hiveNames() {
			f.Title = it.table + "." + it.name
		}
		n.Out = append(n.Out, f)
	}
	shown := len(n.Out)
	var out logical.Node = n
	var err error
	if s.sel.Distinct {
		if out, err = s.distinctValues(n); err != nil {
			return nil, err
		}
	}
	for i, f := range out.Fields()[:shown] {
		s.shown[f.ID] = ShownColumn{Type: cmp.Or(s.items[i].shown, f.T), Aliased: s.items[i].alias != ""}
	}
	keys, err := s.sortKeys(order, n, out.Fields(), used)
	if err != nil {
		return nil, err
	}
	if out, err = s.limited(out, keys, s.order); err != nil {
		return nil, err
	}
	if len(n.Out) > shown {
		out = keepFirst(out, shown)
	}
	return out, nil
}

// outField returns the output column for e. A column keeps its ID, unless it occurs twice or belongs to an enclosing query.
func (s *block) outField(e expr.Expr, table, name string, used map[uint32]bool) logical.Field {
	f := logical.Field{Qualifier: table, Name: name, T: e.Type()}
	if c, ok := e.(*expr.Column); ok && !used[c.ID] && !s.ctx.outer.has(c.ID) {
		f.ID, f.Origin = c.ID, c.Origin
	} else {
		f = s.fieldFor(table, name, e)
	}
	used[f.ID] = true
	return f
}

// keepFirst returns a projection of the input node to its first n columns.
func keepFirst(in logical.Node, n int) *logical.Project {
	p := &logical.Project{Input: in, Out: in.Fields()[:n:n]}
	for _, f := range p.Out {
		p.Exprs = append(p.Exprs, f.Column(diag.Span{}))
	}
	return p
}

// distinct returns a node that removes duplicate rows from the input node.
func (b *binder) distinct(in logical.Node) *logical.Aggregate {
	n := &logical.Aggregate{Input: in}
	for _, f := range in.Fields() {
		key := f.Column(diag.Span{})
		f.ID = b.id()
		n.Keys, n.Out = append(n.Keys, key), append(n.Out, f)
	}
	return n
}

// sortKeys returns the ORDER BY keys rewritten to refer to the output columns in out. A key that is not in the output is added to the projection n as an
// extra column.
func (s *block) sortKeys(order []orderKey, n *logical.Project, out []logical.Field, used map[uint32]bool) ([]logical.SortKey, error) {
	shown := len(s.items)
	var keys []logical.SortKey
	var known expr.Set  // n.Exprs[:entered]
	var positions []int // of those in n.Exprs
	entered := 0
	position := func(e expr.Expr) int {
		for ; entered < len(n.Exprs); entered++ {
			if _, isNew := known.Add(n.Exprs[entered]); isNew {
				positions = append(positions, entered)
			}
		}
		if i := known.Index(e); i >= 0 {
			return positions[i]
		}
		return -1
	}
	for _, o := range order {
		k := o.SortKey
		if _, constant := k.Expr.(*expr.Literal); constant {
			continue
		}
		i := position(k.Expr)
		switch {
		case o.item >= 0:
			k.Expr = out[o.item].Column(k.Expr.Span())
		case i >= 0 && i < shown:
			k.Expr = out[i].Column(k.Expr.Span())
		case s.sel.Distinct:
			if x := overOutput(k.Expr, n.Exprs[:shown], out); x != nil {
				k.Expr = x
				break
			}
			return nil, diag.At(k.Expr.Span(), diag.Type, "with SELECT DISTINCT, ORDER BY expressions must appear in the select list, but %s does not", expr.Print(k.Expr))
		case i >= 0:
			k.Expr = n.Out[i].Column(k.Expr.Span())
		default:
			f := s.outField(k.Expr, "", "_order"+strconv.Itoa(len(n.Out)-shown), used)
			if c, ok := k.Expr.(*expr.Column); ok {
				f.Name = c.Name
			}
			n.Exprs, n.Out = append(n.Exprs, k.Expr), append(n.Out, f)
			k.Expr = f.Column(k.Expr.Span())
		}
		keys = append(keys, k)
	}
	return keys, nil
}

// overOutput rewrites e in terms of the output columns, where out[i] holds the value of exprs[i]. It returns nil if e cannot be computed from those
// columns.
func overOutput(e expr.Expr, exprs []expr.Expr, out []logical.Field) expr.Expr {
	var rewrite func(e expr.Expr) (expr.Expr, error)
	rewrite = func(e expr.Expr) (expr.Expr, error) {
		if i := slices.IndexFunc(exprs, func(x expr.Expr) bool { return expr.Equal(x, e) }); i >= 0 {
			return out[i].Column(e.Span()), nil
		}
		if c, ok := e.(*expr.Column); ok {
			return nil, diag.At(c.At, diag.Type, "the column is not in the select list")
		}
		return mapChildren(e, rewrite)
	}
	x, err := rewrite(e)
	if err != nil {
		return nil
	}
	return x
}

// titled returns n with its columns renamed to the spelling that the user typed, even if that produces duplicate names.
func titled(n logical.Node) logical.Node {
	p := &logical.Project{Input: n, Out: slices.Clone(n.Fields())}
	changed := false
	for i, f := range p.Out {
		p.Exprs = append(p.Exprs, f.Column(diag.Span{}))
		if f.Title != "" {
			p.Out[i].Name, changed = f.Title, true
		}
	}
	if !changed {
		return n
	}
	return p
}

// hiveNames reports whether the columns of the result are named as in Hive; see namesTable.
func (b *binder) hiveNames() bool {
	return b.env.Shown && settings.QualifiedNames.Get(b.env.Session.Settings)
}

// uniqueNames makes the names of result columns unique. A duplicate name gets either its table name as a prefix or a number as a suffix.
func (b *binder) uniqueNames(n logical.Node) logical.Node {
	fields := slices.Clone(n.Fields())
	count := map[string]int{}
	for _, f := range fields {
		count[f.Name]++
	}
	taken, suffix := map[string]bool{}, map[string]int{}
	changed := false
	for i, f := range fields {
		name := f.Name
		if count[name] > 1 && f.Qualifier != "" {
			name = f.Qualifier + "." + name
		}
		base := name
		for taken[name] {
			suffix[base]++
			name = base + "_" + strconv.Itoa(suffix[base])
		}
		taken[name] = true
		if name != f.Name {
			b.warn(warning.RenamedColumn.New("the result has more than one column \"" + f.Name + "\": one is named \"" +
				name + "\""))
			fields[i].Name, fields[i].Title, changed = name, "", true
		}
	}
	if !changed {
		return n
	}
	p := &logical.Project{Input: n, Out: fields}
	for _, f := range n.Fields() {
		p.Exprs = append(p.Exprs, f.Column(diag.Span{}))
	}
	return p
}

// structFields returns the names of the fields of a struct.
func structFields(t arrow.DataType) ([]string, bool) {
	st, ok := t.(*arrow.StructType)
	if !ok {
		return nil, false
	}
	names := make([]string, len(st.Fields()))
	for i, f := range st.Fields() {
		names[i] = strings.ToLower(f.Name)
	}
	return names, true
}

// missingTable returns the error for t.* if there is no table t.
func (s *scope) missingTable(name []ast.Ident) error {
	err := diag.At(spanOf(name), diag.Unknown, "no table or alias %q here", text(name))
	var tables []string
	for _, c := range s.cols {
		tables = append(tables, c.Qualifier)
	}
	return err.WithCandidates(text(name), tables)
}

var broadcastHint = lazyregexp.New(`(?i)(?:mapjoin|broadcast|broadcastjoin)\s*\(([^)]*)\)`)

// broadcastHints returns the aliases in hints such as MAPJOIN(a, b), in lower case.
func broadcastHints(hint string) []string {
	if hint == "" {
		return nil // without compiling the pattern
	}
	var tables []string
	for _, m := range broadcastHint().FindAllStringSubmatch(hint, -1) {
		for _, t := range strings.Split(m[1], ",") {
			tables = append(tables, strings.ToLower(strings.TrimSpace(t)))
		}
	}
	return tables
}

// broadcast marks a join in n as a broadcast join if its right side is one of the named tables.
func broadcast(n logical.Node, tables []string) logical.Node {
	switch n := n.(type) {
	case *logical.Generate:
		return n.With(broadcast(n.Input, tables))
	case *logical.Join:
		j := *n
		j.Left = broadcast(n.Left, tables)
		for _, f := range n.Right.Fields() {
			if slices.Contains(tables, f.Qualifier) && n.Kind != logical.Right && n.Kind != logical.Full {
				j.Broadcast = true
			}
		}
		return &j
	}
	return n
}

// portableType replaces the types that no table, file or client supports: addresses by strings, sketches by binary.
func portableType(t arrow.DataType) arrow.DataType {
	if datatype.Equal(t, datatype.IPAddress) {
		return datatype.String
	}
	return datatype.WithoutSketches(t)
}

// withPortableTypes casts the columns of the input node to their portableType.
func (b *binder) withPortableTypes(in logical.Node) logical.Node {
	fields := in.Fields()
	changes := func(f logical.Field) bool { return !datatype.Equal(f.T, portableType(f.T)) }
	if !slices.ContainsFunc(fields, changes) {
		return in
	}
	p := &logical.Project{Input: in}
	for _, f := range fields {
		var e expr.Expr = f.Column(diag.Span{})
		if changes(f) {
			if cast, err := meaning.NewCast(e, portableType(f.T), diag.Span{}); err == nil {
				e, f.T, f.ID = cast, cast.Type(), b.id()
			}
		}
		p.Exprs, p.Out = append(p.Exprs, e), append(p.Out, f)
	}
	return p
}
