package optimize

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/colbuf"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// pruneFields records in each scan which fields of structs, entries of maps and members of JSON strings are used, so
// that file formats that support it can skip the rest. The type of a column does not change: unused fields are NULL.
func pruneFields(_ context.Context, _ *Env, n logical.Node) (logical.Node, error) {
	u := usesOf(n)
	return rewrite(n, func(n logical.Node) (logical.Node, error) {
		scan, ok := n.(*logical.Scan)
		if !ok {
			return u.narrowParses(n), nil
		}
		c := *u.narrowParses(scan).(*logical.Scan)
		c.Columns = slices.Clone(scan.Columns)
		skipsMembers := serde.SkipsMembers(scan.Table.Format.Reader())
		skipsInEntries := skipsMembers && property.Exact.Get(scan.Table.Properties())
		for i := range c.Columns {
			col := &c.Columns[i]
			if col.Source != logical.Data {
				continue
			}
			switch col.Field.T.(type) {
			case *arrow.StructType, *arrow.ListType:
				col.Path = withEntries(u.fields(col.Field.ID), skipsInEntries)
			case *arrow.StringType:
				if paths := u.fields(col.Field.ID); paths != nil && skipsMembers {
					col.Path = paths
				}
			case *arrow.MapType:
				col.Path = withEntries(slices.Sorted(maps.Keys(u[col.Field.ID])), skipsInEntries)
			}
		}
		return &c, nil
	})
}

// uses records the parts of a column that are used: paths of field names joined by dots, or keys of a map. The path "" is the whole column.
type uses map[uint32]map[string]bool

// usesOf returns which parts of each column are used by n and the nodes below it. The output columns of n count as used in full.
func usesOf(n logical.Node) uses {
	u := uses{}
	for _, f := range n.Fields() {
		u.whole(f.ID)
	}
	logical.Walk(n, func(n logical.Node) bool {
		u.node(n)
		return true
	})
	return u
}

func (u uses) add(id uint32, path string) {
	if u[id] == nil {
		u[id] = map[string]bool{}
	}
	u[id][path] = true
}

func (u uses) whole(id uint32) { u.add(id, "") }

// fields returns the struct field paths of column id that are used, omitting paths that are nested in another used path. It returns nil if the whole
// column is used.
func (u uses) fields(id uint32) []string {
	var out []string
	for path := range u[id] {
		if path == "" {
			return nil
		}
		within := false
		for i := range len(path) {
			within = within || path[i] == '.' && u[id][path[:i]]
		}
		if !within {
			out = append(out, path)
		}
	}
	slices.Sort(out)
	return out
}

// keys returns the keys with which a map is read, or nil if the map is also used in another way.
func (u uses) keys(id uint32) []string {
	return withEntries(slices.Sorted(maps.Keys(u[id])), false)
}

// withEntries returns the sorted paths with the entries of maps into which they lead, or nil for the whole column.
// A path into an entry is dropped if the whole entry is used too, or unless keepsParts is set.
func withEntries(paths []string, keepsParts bool) (out []string) {
	for _, path := range paths {
		entry, _, _ := strings.Cut(path, serde.IntoEntry)
		if entry == "" {
			return nil
		}
		out = append(out, entry)
		if _, isWhole := slices.BinarySearch(paths, entry); keepsParts && !isWhole {
			out = append(out, path)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

func leadsIntoEntry(path string) bool { return strings.Contains(path, serde.IntoEntry) }

// node records which parts of columns are used by n. Columns that a node uses by position count as used in full.
func (u uses) node(n logical.Node) {
	//exhaustive:logical.Node
	switch n := n.(type) {
	case *logical.Scan:
		u.exprs(n.Filters...)
		u.sample(n.Sample)
	case *logical.Filter:
		u.exprs(n.Conds...)
	case *logical.Project:
		for i, e := range n.Exprs {
			u.parts(e, u.below(n.Out[i]))
		}
	case *logical.Aggregate:
		u.exprs(n.Keys...)
		for _, c := range n.Calls {
			u.exprs(append(slices.Clone(c.Args), c.Filter)...)
		}
	case *logical.Join:
		u.exprs(n.On...)
	case *logical.Sort:
		u.exprs(keyExprs(n.Keys)...)
	case *logical.Window:
		u.exprs(append(keyExprs(n.OrderBy), n.PartitionBy...)...)
		u.exprs(n.Pattern.Exprs()...)
		for _, c := range n.Calls {
			u.exprs(c.Exprs()...)
		}
	case *logical.Generate:
		u.generate(n)
	case *logical.Limit, *logical.EnforceSingleRow:
	case *logical.Values, *logical.GroupingSets, *logical.Union, *logical.SetOp, *logical.Transform, *logical.SampleRows, *logical.Shared, *logical.Write:
		for _, in := range n.Inputs() {
			for _, f := range in.Fields() {
				u.whole(f.ID)
			}
		}
	}
}

func (u uses) sample(s *logical.Sample) {
	if s != nil {
		u.exprs(s.On...)
	}
}

func (u uses) exprs(es ...expr.Expr) {
	for _, e := range es {
		if e != nil {
			u.parts(e, nil)
		}
	}
}

// below returns the used paths of a computed column, or nil for all of it.
func (u uses) below(f logical.Field) []string {
	if f.T.ID() == arrow.MAP {
		return nil
	}
	return u.fields(f.ID)
}

// generate records the uses of the arguments of g. Of an exploded array, the parts are used that are used of its items.
func (u uses) generate(g *logical.Generate) {
	if len(g.Args) != 1 || g.Args[0].Type().ID() != arrow.LIST {
		u.exprs(g.Args...)
		return
	}
	var paths []string
	switch item, _ := g.Args[0].Type().(*arrow.ListType).Elem().(*arrow.StructType); {
	case g.Function == "explode" || g.Function == "posexplode":
		paths = u.below(g.Out[len(g.Out)-1])
	case g.Function == "inline" && item != nil && !slices.ContainsFunc(item.Fields(), hasNoPath):
		for i, f := range g.Out {
			if u[f.ID] != nil {
				paths = append(paths, under(item.Field(i).Name, u.below(f))...)
			}
		}
	}
	u.parts(g.Args[0], paths)
}

func hasNoPath(f arrow.Field) bool { return f.Name == "" || strings.Contains(f.Name, ".") }

// under returns the paths of a struct that lead to the given paths of one of its fields.
func under(field string, paths []string) []string {
	return extended(strings.ToLower(field), ".", paths)
}

// extended returns each of paths after start and a separator, or start alone if paths is nil.
func extended(start, separator string, paths []string) (longer []string) {
	if paths == nil {
		return []string{start}
	}
	for _, path := range paths {
		longer = append(longer, start+separator+path)
	}
	return longer
}

// inEntry returns the paths of a map that lead to the given paths of value, which it has under key.
func inEntry(key string, value expr.Expr, paths []string) []string {
	if value.Type().ID() != arrow.STRING {
		return []string{key}
	}
	return extended(key, serde.IntoEntry, paths)
}

// parts records that the given paths of the value of e are used, or all of it if paths is nil.
func (u uses) parts(e expr.Expr, paths []string) {
	if col, key, ok := entry(e); ok {
		for _, path := range inEntry(key, e, paths) {
			u.add(col.ID, path)
		}
		return
	}
	switch e := e.(type) {
	case *expr.Column:
		if paths == nil || e.T.ID() == arrow.MAP { // readEntries can replace a map only where entry finds it
			paths = []string{""}
		}
		for _, path := range paths {
			u.add(e.ID, path)
		}
	case *expr.Call:
		if len(e.Args) > 0 {
			u.parts(e.Args[0], pathsOfArgument(e, paths))
			u.exprs(e.Args[1:]...)
		}
	default:
		u.exprs(expr.Children(e)...)
	}
}

// pathsOfArgument returns the paths of the first argument of call on which the given paths of its result depend.
func pathsOfArgument(call *expr.Call, paths []string) []string {
	name, isNamed := constantName(call)
	t := call.Args[0].Type()
	switch {
	case call.Name == "getfield" && isNamed && !hasNoPath(arrow.Field{Name: name}):
		return under(name, paths)
	case isLookup(call) && t.ID() == arrow.LIST:
		return paths
	case isLookup(call) && t.ID() == arrow.MAP && isNamed && name != "":
		return inEntry(colbuf.StepOfKey(name), call, paths)
	case call.Name == funcs.JSONAs && datatype.IsNested(call.T),
		call.Name == funcs.JSONDeclared && call.T.ID() == arrow.MAP: // a struct warns of its unknown keys
		return pathsInText(call.T, paths)
	case datatype.Equal(t, datatype.String), datatype.Equal(t, datatype.JSON):
		return pathsInDocument(call, paths)
	}
	return nil
}

// isLookup reports whether call returns an item of an array or a value of a map.
func isLookup(call *expr.Call) bool {
	name := strings.TrimPrefix(call.Name, dialect.Athena.Functions)
	return name == "index" || name == "element_at"
}

// entry returns the column and the constant key of m['k'] or element_at(m, 'k').
func entry(e expr.Expr) (col *expr.Column, key string, ok bool) {
	call, ok := e.(*expr.Call)
	if !ok || !isLookup(call) {
		return nil, "", false
	}
	col, isColumn := call.Args[0].(*expr.Column)
	key, isNamed := constantName(call)
	return col, key, isColumn && isNamed && col.T.ID() == arrow.MAP
}

// fieldName returns the name of the struct field that call reads. It returns false if call is no such access.
func fieldName(call *expr.Call) (string, bool) {
	name, isNamed := constantName(call)
	isField := isNamed && call.Name == "getfield" && call.Args[0].Type().ID() == arrow.STRUCT
	return strings.ToLower(name), isField && !strings.Contains(name, ".")
}

// constantName returns the second of the two arguments of call, if that is a constant string.
func constantName(call *expr.Call) (string, bool) {
	if len(call.Args) != 2 {
		return "", false
	}
	literal, ok := call.Args[1].(*expr.Literal)
	if !ok {
		return "", false
	}
	text, ok := literal.Value.(*array.String)
	if !ok || text.IsNull(0) {
		return "", false
	}
	return text.Value(0), true
}
