package ddl

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings"
)

// Show runs the forms of SHOW that are about the catalog.
func (e *Env) Show(ctx context.Context, st *ast.Show) (*Rows, error) {
	switch st.Kind {
	case ast.ShowDatabases:
		return e.named("database_name", slices.Collect(maps.Keys(e.snapshot().Databases)), st.Pattern)
	case ast.ShowTables, ast.ShowViews, ast.ShowTableExtended:
		return e.showTables(st)
	case ast.ShowColumns:
		return e.showColumns(st)
	case ast.ShowFunctions:
		return e.showFunctions(st)
	case ast.ShowProps:
		return e.showProps(st)
	case ast.ShowCreateTable:
		t, err := e.Current(*st.Table)
		if err != nil {
			return nil, err
		}
		r := &Rows{Columns: []string{"createtab_stmt"}}
		for line := range strings.SplitSeq(e.inSessionQuotes(t, CreateStatement(t)), "\n") {
			r.add(line)
		}
		return r, nil
	case ast.ShowCreateDB:
		return e.showCreateDatabase(st)
	case ast.ShowPartitions:
		return e.showPartitions(ctx, st)
	case ast.ShowMacros:
		return e.showMacros(st)
	case ast.ShowLocks, ast.ShowTransactions, ast.ShowCompactions, ast.ShowMaterializedViews:
		return &Rows{Columns: []string{"name"}}, nil
	case ast.ShowConf:
		r := &Rows{Columns: []string{"default", "type", "desc"}}
		kind, doc := "STRING", ""
		if d := settings.Find(st.Key); d != nil {
			kind, doc = strings.ToUpper(strings.Replace(d.Type, "varchar", "string", 1)), d.Doc
		}
		r.add(redact.Setting(st.Key, settings.WithDefaults(e.Bind.Session.Settings)[strings.ToLower(st.Key)]), kind, doc)
		return r, nil
	}
	return nil, diag.At(st.Span(), diag.Unsupported, "SHOW %s is not supported", st.Kind)
}

var (
	aroundBar = lazyregexp.New(`\s*\|\s*`)
	// loneStar matches a * that has nothing to repeat. Such a * matches any string, even in a regular expression.
	loneStar = lazyregexp.New(`(^|[^.\])])\*`)
)

// Pattern compiles a SHOW pattern: * and % match any string, _ matches one character, | separates alternatives, and a backslash escapes the next
// character. A pattern with characters that cannot occur in a name, such as .*s, is a regular expression, as in Athena and early versions of Hive.
// Matching is case-insensitive. A nil pattern matches everything.
func Pattern(p *string) (func(string) bool, error) {
	if p == nil || *p == "" {
		return func(string) bool { return true }, nil
	}
	text := aroundBar().ReplaceAllString(strings.TrimSpace(*p), "|")
	var b strings.Builder
	if strings.ContainsAny(text, ".?+[(^$") {
		b.WriteString(loneStar().ReplaceAllString(text, "${1}.*"))
		text = ""
	}
	plain := false
	for _, c := range text {
		switch {
		case plain || !strings.ContainsRune(`*%_|\`, c):
			b.WriteString(regexp.QuoteMeta(string(c)))
			plain = false
		case c == '\\':
			plain = true
		case c == '|':
			b.WriteByte('|')
		case c == '_':
			b.WriteByte('.')
		default:
			b.WriteString(".*")
		}
	}
	re, err := regexp.Compile("(?is)^(" + b.String() + ")$")
	if err != nil {
		return nil, diag.Errorf(diag.Syntax, "pattern %q: %w", *p, err)
	}
	return re.MatchString, nil
}

// WithoutEscape returns st with an argument of Pattern in place of LIKE … ESCAPE, in which only % and _ are special.
func WithoutEscape(st *ast.Show) (*ast.Show, error) {
	if st.Escape == nil {
		return st, nil
	}
	pattern, escaped := "^", false
	for _, c := range *st.Pattern {
		switch {
		case !escaped && string(c) == *st.Escape:
			escaped = true
		case !escaped && c == '%':
			pattern += ".*"
		case !escaped && c == '_':
			pattern += "."
		default:
			pattern += fmt.Sprintf(`\x{%x}`, c)
			escaped = false
		}
	}
	if escaped || utf8.RuneCountInString(*st.Escape) != 1 {
		return nil, diag.At(st.Span(), diag.BadValue, "ESCAPE takes one character, with which the pattern must not end")
	}
	plain := *st
	plain.Pattern, plain.Escape = &pattern, nil
	return &plain, nil
}

func (e *Env) named(column string, names []string, pattern *string) (*Rows, error) {
	match, err := Pattern(pattern)
	if err != nil {
		return nil, err
	}
	r := &Rows{Columns: []string{column}}
	slices.Sort(names)
	for _, n := range names {
		if match(n) {
			r.add(n)
		}
	}
	return r, nil
}

func (e *Env) showDatabase(st *ast.Show) (*catalog.Database, error) {
	name := st.Database.Name
	if !st.Database.Given() {
		name = e.Bind.Session.Database
	}
	if db := e.snapshot().Database(name); db != nil {
		return db, nil
	}
	err := e.snapshot().NoDatabase(name)
	err.Span = st.Database.Span()
	return nil, err
}

func (e *Env) showTables(st *ast.Show) (*Rows, error) {
	db, err := e.showDatabase(st)
	if err != nil {
		return nil, err
	}
	if err := db.Tables.List(); err != nil {
		return nil, err
	}
	if st.Kind != ast.ShowViews && st.Where == nil { // no definition is read
		matches, err := Pattern(st.Pattern)
		if err != nil {
			return nil, err
		}
		return e.named("tab_name", db.Tables.Matching(matches), nil)
	}
	var names []string
	for t := range db.Tables.All() {
		if (st.Kind != ast.ShowViews || t.Kind == catalog.View) && whereKind(st.Where, t.Kind) {
			names = append(names, strings.ToLower(t.Name))
		}
	}
	return e.named("tab_name", names, st.Pattern)
}

// whereKind evaluates WHERE table_type = 'X', the only condition that SHOW TABLES accepts.
func whereKind(where ast.Expr, kind catalog.Kind) bool {
	b, ok := where.(*ast.Binary)
	if !ok {
		return true
	}
	lit, ok := b.R.(*ast.Literal)
	return !ok || strings.EqualFold(lit.Text, string(kind))
}

// ShownTable returns the table of SHOW COLUMNS.
func (e *Env) ShownTable(st *ast.Show) (*catalog.Table, error) {
	name := *st.Table
	if st.Database.Given() && name.Database() == "" {
		name.Parts = []ast.Ident{st.Database, name.Parts[0]}
	}
	return e.described(name)
}

func (e *Env) showColumns(st *ast.Show) (*Rows, error) {
	t, err := e.ShownTable(st)
	if err != nil {
		return nil, err
	}
	match, err := Pattern(st.Pattern)
	if err != nil {
		return nil, err
	}
	r := &Rows{Columns: []string{"field"}}
	for _, c := range t.AllColumns() {
		if match(c.Name) {
			r.add(c.Name)
		}
	}
	if st.Sorted {
		slices.SortFunc(r.Cells, func(a, b []*string) int { return strings.Compare(*a[0], *b[0]) })
	}
	return r, nil
}

func (e *Env) showFunctions(st *ast.Show) (*Rows, error) {
	var names []string
	for d := range funcs.Docs() {
		names = append(append(names, d.Name), d.Aliases...)
	}
	for _, db := range e.snapshot().Databases {
		names = slices.AppendSeq(names, maps.Keys(db.Macros))
	}
	slices.Sort(names)
	return e.named("tab_name", slices.Compact(names), st.Pattern)
}

func (e *Env) showMacros(st *ast.Show) (*Rows, error) {
	var names []string
	for _, db := range e.snapshot().Databases {
		names = slices.AppendSeq(names, maps.Keys(db.Macros))
	}
	return e.named("macro", names, st.Pattern)
}

func (e *Env) showProps(st *ast.Show) (*Rows, error) {
	t, err := e.Table(*st.Table)
	if err != nil {
		return nil, err
	}
	r := &Rows{Columns: []string{"prpt_name", "prpt_value"}}
	if st.Key != "" {
		if v, ok := t.Props[st.Key]; ok {
			r.add(st.Key, redact.Property(st.Key, v))
		} else {
			r.add("Table " + t.FullName() + " does not have property: " + st.Key)
		}
		return r, nil
	}
	for _, k := range slices.Sorted(maps.Keys(t.Props)) {
		r.add(k, redact.Property(k, t.Props[k]))
	}
	return r, nil
}

func (e *Env) showPartitions(ctx context.Context, st *ast.Show) (*Rows, error) {
	t, err := e.DataTable(*st.Table)
	if err != nil {
		return nil, err
	}
	if f := tableformat.Of(t); f.Readable() {
		return nil, diag.At(st.Table.Span(), diag.Unsupported, "SHOW PARTITIONS is not supported for %s", f.ATable()).
			WithHint("the table `%s$files` lists its data files", t.Name)
	}
	if !t.IsPartitioned() {
		return nil, diag.At(st.Table.Span(), diag.Type, "table %s is not partitioned", t.FullName())
	}
	var parts []catalog.PartitionSpec
	if parts, err = e.Where(ctx, t.ForNames(), st.Where); err != nil {
		return nil, err
	}
	if st.Partition != nil {
		if parts, err = e.Among(ctx, t, parts, *st.Partition); err != nil {
			return nil, err
		}
	}
	if err := e.orderPartitions(t, parts, st.OrderBy); err != nil {
		return nil, err
	}
	if parts, err = e.cutPartitions(parts, st.Limit); err != nil {
		return nil, err
	}
	r := &Rows{Columns: []string{"partition"}}
	for _, p := range parts {
		values := slices.Clone(p.Values)
		for i, key := range t.Partition {
			if datatype.IsNumeric(key.Type) && !values[i].Null {
				values[i].Text = plainNumber(values[i].Text)
			}
		}
		r.add(t.PartitionName(values))
	}
	return r, nil
}

// plainNumber removes leading zeros from a number, as Hive does in the values of numeric partition columns: hour=06 is shown as hour=6.
// Other text stays as it is.
func plainNumber(text string) string {
	digits, negative := strings.CutPrefix(text, "-")
	whole, fraction, _ := strings.Cut(digits, ".")
	if whole == "" || strings.Trim(whole+fraction, "0123456789") != "" {
		return text
	}
	if whole = strings.TrimLeft(whole, "0"); whole == "" {
		whole = "0"
	}
	if fraction = strings.TrimRight(fraction, "0"); fraction != "" {
		whole += "." + fraction
	}
	if negative && whole != "0" {
		whole = "-" + whole
	}
	return whole
}

func (e *Env) cutPartitions(parts []catalog.PartitionSpec, limit ast.Expr) ([]catalog.PartitionSpec, error) {
	if limit == nil {
		return parts, nil
	}
	x, err := bind.Expr(e.Bind, limit)
	if err != nil {
		return nil, err
	}
	lit, ok := x.(*expr.Literal)
	n := 0
	if ok {
		for _, c := range literalText(lit) {
			if c < '0' || c > '9' || n > 1<<40 {
				ok = false
				break
			}
			n = n*10 + int(c-'0')
		}
	}
	if !ok {
		return nil, diag.At(limit.Span(), diag.Syntax, "limit takes a whole number")
	}
	return parts[:min(n, len(parts))], nil
}

// orderPartitions sorts partitions by their columns: integers as numbers, other types as text, NULL last.
func (e *Env) orderPartitions(t *catalog.Table, parts []catalog.PartitionSpec, by []ast.OrderItem) error {
	type key struct {
		index int
		desc  bool
	}
	var keys []key
	for _, item := range by {
		name, ok := item.Expr.(*ast.Name)
		if !ok {
			return diag.At(item.Span(), diag.Unsupported, "SHOW PARTITIONS can be ordered only by partition columns")
		}
		i, err := keyIndex(t, name.Parts[len(name.Parts)-1])
		if err != nil {
			return err
		}
		keys = append(keys, key{i, item.Desc})
	}
	slices.SortStableFunc(parts, func(a, b catalog.PartitionSpec) int {
		for _, k := range keys {
			c := compareKey(a.Values[k.index], b.Values[k.index], t.Partition[k.index])
			if k.desc {
				c = -c
			}
			if c != 0 {
				return c
			}
		}
		return 0
	})
	return nil
}

func compareKey(a, b catalog.Value, col catalog.Column) int {
	if a.Null || b.Null {
		return cmp.Compare(btoi(a.Null), btoi(b.Null))
	}
	if isInteger(col) && len(a.Text) != len(b.Text) {
		return cmp.Compare(len(a.Text), len(b.Text))
	}
	return strings.Compare(a.Text, b.Text)
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
