package bind

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/habit"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/meaning"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// table binds a name in FROM: a CTE, a virtual table, a view or a table.
func (b *binder) table(t *ast.Table, c fromCtx) (relation, error) {
	if err := b.count(t.Span()); err != nil {
		return relation{}, err
	}
	rel, isScan, err := b.named(t, c)
	if err != nil {
		return relation{}, err
	}
	if err := b.rename(rel.cols, t.Columns, t.Span()); err != nil {
		return relation{}, err
	}
	scan, isLeaf := rel.node.(*logical.Scan)
	if isScan && isLeaf {
		if rel, err = b.withPathKeys(rel, scan); err != nil {
			return relation{}, err
		}
	}
	if !isScan || t.Sample != nil && t.Sample.Kind == ast.SampleEach {
		return b.sampled(rel, t.Sample)
	}
	if t.Sample != nil {
		if scan.Sample, err = b.sample(t.Sample, rel); err != nil {
			return relation{}, err
		}
		if s := scan.Sample; s.Buckets > 0 && len(t.Sample.On) == 0 {
			s.On = bucketColumns(scan.Table, rel.cols)
		}
	}
	return rel, nil
}

// named binds the table, view or CTE that t refers to. isScan reports whether the resulting node is a Scan.
func (b *binder) named(t *ast.Table, c fromCtx) (rel relation, isScan bool, err error) {
	alias := t.Alias.Name
	if t.Path != "" {
		return b.file(t, alias)
	}
	if alias == "" {
		alias = t.Name.Name()
	}
	if len(t.Name.Parts) == 1 {
		if w := c.with.find(t.Name.Name()); w != nil {
			rel, err = b.readCTE(w, alias)
			return rel, false, err
		}
	}
	db := b.databaseOf(t.Name)
	if b.env.Virtual != nil {
		v, err := b.env.Virtual(db, t.Name.Name())
		if err != nil {
			return relation{}, false, diag.Place(err, t.Name.Span())
		}
		if v != nil {
			b.noteRead(t.Name, nil)
			if scan, ok := v.(*logical.Scan); ok {
				scan.At = t.Name.Span()
			}
			schema := db[strings.IndexByte(db, '.')+1:] // without its catalog
			return b.virtual(v, alias).inDatabase(t, schema), false, nil
		}
	}
	tab, err := b.lookup(t.Name)
	if err != nil {
		if w := c.with.later(t.Name.Name()); w != nil && len(t.Name.Parts) == 1 {
			rel, err = b.readCTE(w, alias)
			return rel, false, err
		}
		if stdin := ast.StdinAt(t.Name); stdin != nil && tab == nil && b.env.File != nil {
			return b.file(stdin, alias)
		}
		return relation{}, false, err
	}
	b.warnShadowed(tab)
	b.noteRead(t.Name, tab)
	if offloads := tab.Foreign && b.env.Foreign != nil; tab.Refused != nil && !offloads {
		return relation{}, false, diag.Place(tab.Refused, t.Name.Span())
	}
	if b.env.Rights != nil && b.env.Files != nil {
		if err := b.env.Files(b.env.Rights, tab); err != nil {
			return relation{}, false, diag.Place(err, t.Name.Span())
		}
	}
	if tab.LakeFormation {
		b.warn(warning.LakeFormation.Newf("%s is registered with Lake Formation, whose row and column filters do not apply "+
			"when winnow reads the files", tab.FullName()).OnTable(tab.FullName()))
	}
	if b.env.Form != nil {
		if tab, err = b.env.Form(tab); err != nil {
			return relation{}, false, diag.Place(err, t.Name.Span())
		}
	}
	if tab.Opened != nil {
		b.paths++
	}
	if b.env.Rights != nil && !tab.Temporary {
		rel, isScan, err = b.readable(tab, alias, t.Span())
	} else if tab.Kind == catalog.View {
		rel, err = b.view(tab, alias, t.Span())
	} else if tab, err = b.pin(tab, t.Span()); err == nil {
		rel, isScan = b.scan(tab, alias, t.Span()), true
	}
	if err != nil {
		return relation{}, false, err
	}
	return rel.inDatabase(t, tab.DatabaseThere()), isScan, nil
}

// inDatabase lets the name of a database qualify the columns of t, unless t has an alias.
func (r relation) inDatabase(t *ast.Table, database string) relation {
	if t.Alias.Name == "" {
		for i := range r.cols {
			r.cols[i].db = database
		}
	}
	return r
}

func (b *binder) noteRead(name ast.QName, t *catalog.Table) {
	if b.env.Reads != nil && len(b.views) == 0 {
		b.env.Reads(name, t)
	}
}

// file binds a path in FROM.
func (b *binder) file(t *ast.Table, alias string) (rel relation, isScan bool, err error) {
	if b.env.File == nil {
		return relation{}, false, diag.At(t.Name.Span(), diag.Unsupported, "files cannot be read by their path here")
	}
	tab, rows, err := b.fileAtLevel(t)
	if err != nil {
		return relation{}, false, diag.Place(err, t.Name.Span())
	}
	if rows != nil {
		return b.virtual(rows, cmp.Or(alias, t.Name.Name())), false, nil
	}
	if tab, err = b.pin(tab, t.Name.Span()); err != nil {
		return relation{}, false, err
	}
	b.paths++
	return b.scan(tab, cmp.Or(alias, tab.Name), t.Span()), true, nil
}

func (b *binder) databaseOf(name ast.QName) string {
	if db := name.Database(); db != "" {
		return db
	}
	return b.db
}

// lookup returns the table or view called name.
func (b *binder) lookup(name ast.QName) (*catalog.Table, error) {
	if len(name.Parts) > 2 {
		return nil, diag.At(name.Span(), diag.Unknown, "the name %q has too many parts: write table or database.table", name).
			WithReason(diag.NoCatalog)
	}
	db := b.databaseOf(name)
	snap := b.env.Snapshot
	if t := snap.Table(db, name.Name()); t != nil {
		return t, t.Damaged
	}
	err := snap.NoTable(db, name.Name())
	err.Span = name.Span()
	if mayBePath := snap.Database(db) == nil; mayBePath {
		err.Hint = cmp.Or(err.Hint, habit.PathHint(name.Name()))
	}
	return nil, err
}

// keys returns the keys of m, sorted.
func keys[V any](m map[string]V) []string {
	out := make([]string, 0, len(m))
	for k := range m {
		out = append(out, k)
	}
	slices.Sort(out)
	return out
}

// hiddenColumns are the virtual columns of all file-based tables.
var hiddenColumns = [...]struct {
	name   string
	source logical.ColumnSource
	t      arrow.DataType
}{
	{"input__file__name", logical.FileName, datatype.String},
	{"block__offset__inside__file", logical.BlockOffset, datatype.BigInt},
	{"$path", logical.FileName, datatype.String},
	{"$file_size", logical.FileSize, datatype.BigInt},
	{"$file_modified_time", logical.FileModified, datatype.Timestamp},
	{"$partition", logical.PartitionName, datatype.String},
	{"$offset", logical.BlockOffset, datatype.BigInt},
	{"$line", logical.Line, datatype.String},
	{"$raw", logical.Line, datatype.String},
}

// scanAsDeclared returns the rows of table t: its data columns, its partition columns and the hidden virtual columns.
func (b *binder) scanAsDeclared(t *catalog.Table, alias string, at diag.Span) relation {
	t = TableAtLevel(b.asSet(t), b.assumedLevel())
	n := &logical.Scan{Table: t, Alias: alias, ID: b.id(), At: at, Recursive: b.recursive(t), Strict: b.strict(t)}
	n.InView, n.Exact = len(b.views) > 0, b.exact
	b.digits = max(b.digits, ShownDigits(t, b.session.Settings))
	add := func(name string, typ arrow.DataType, source logical.ColumnSource, index int) {
		f := b.field(alias, name, typ)
		f.Hidden, f.PartitionKey = source > logical.PartitionKey, source == logical.PartitionKey
		b.meanings = b.meanings || datatype.HasMeaning(typ)
		n.Columns = append(n.Columns, logical.ScanColumn{Field: f, Source: source, Index: index})
	}
	own, typeOf := map[string]bool{}, meaning.ColumnTypes(t)
	for i, c := range t.Columns {
		own[c.Name] = true
		add(c.Name, typeOf(c), logical.Data, i)
		n.Columns[i].Field.Hidden = slices.Contains(t.Unlisted, c.Name)
	}
	for i, c := range t.Partition {
		own[c.Name] = true
		add(c.Name, typeOf(c), logical.PartitionKey, i)
		// A level of unknown meaning must not change what * means for a path, as in SELECT DISTINCT * over replicas.
		unnamed := strings.HasPrefix(c.Name, layout.Unnamed) && property.Layout.Get(t.Props) != ""
		n.Columns[len(n.Columns)-1].Field.Hidden = t.ByPath && unnamed
	}
	if t.Handler == "" {
		for _, h := range hiddenColumns {
			if !own[h.name] && hasHidden(t, h.source) {
				add(h.name, h.t, h.source, 0)
			}
		}
	}
	b.noteSources(n)
	b.addTime(n)
	return relation{node: n, cols: columnsOf(n, alias)}
}

// asSet applies the session settings that affect how files are read. It returns t or a modified copy.
func (b *binder) asSet(t *catalog.Table) *catalog.Table {
	how, extended := settings.OnBadFile.Get(b.env.Session.Settings), settings.ExtendedBooleans.Get(b.env.Session.Settings)
	if (how != "" || extended) && t.Handler == "" {
		t = t.Clone()
		if t.Format.Props == nil {
			t.Format.Props = map[string]string{}
		}
		if how != "" {
			t.Format.Props[property.OnBadFile.Key] = how
		}
		if extended {
			t.Format.Props[property.ExtendedBooleans.Key] = "true"
		}
	}
	end := settings.RecordDelimiter.Get(b.env.Session.Settings)
	if end == "" || t.Handler != "" || property.RecordDelimiter.Get(t.Properties()) != "" {
		return t
	}
	t = t.Clone()
	if t.Props == nil {
		t.Props = map[string]string{}
	}
	t.Props[property.RecordDelimiter.Key] = end
	return t
}

// strict reports whether an unparsable value fails the query, according to a table property or a setting.
func (b *binder) strict(t *catalog.Table) bool {
	return property.Strict.Get(t.Properties()) || settings.Strict.Get(b.env.Session.Settings)
}

// recursive reports whether a scan of t reads subfolders. This is determined by a table property, a session setting, or Athena's rules.
func (b *binder) recursive(t *catalog.Table) bool {
	return property.Recursive.Get(t.Props) || b.d.Folders || settings.Recursive.Get(b.env.Session.Settings)
}

// Recursive reports whether the queries of a session read the subfolders of t's folders.
func Recursive(env *Env, t *catalog.Table) bool { return newBinder(env).recursive(t) }

// bucketColumns returns the CLUSTERED BY columns of t, or none if t is not bucketed.
func bucketColumns(t *catalog.Table, cols []column) []expr.Expr {
	var on []expr.Expr
	for _, name := range t.Bucketing.Columns {
		for _, c := range cols {
			if c.Name == strings.ToLower(name) {
				on = append(on, c.Column(diag.Span{}))
			}
		}
	}
	return on
}

// virtual returns a relation with the rows of a virtual table, assigning new column IDs.
func (b *binder) virtual(rows logical.Node, alias string) relation {
	if scan, ok := rows.(*logical.Scan); ok {
		scan.ID, scan.Alias = b.id(), alias
		for i := range scan.Columns {
			scan.Columns[i].Field.ID, scan.Columns[i].Field.Qualifier = b.id(), alias
		}
		return relation{node: scan, cols: columnsOf(scan, alias)}
	}
	v := rows.(*logical.Values)
	n := &logical.Values{Rows: v.Rows, Out: make([]logical.Field, len(v.Out))}
	for i, f := range v.Out {
		f.ID, f.Qualifier = b.id(), alias
		n.Out[i] = f
	}
	return relation{node: n, cols: columnsOf(n, alias)}
}

// maxViews is the maximum nesting depth of views that read views.
const maxViews = 32

// view binds the text of view t in the view's database, without the CTEs of the current statement. The columns have the names stored in the view's
// definition. They also have the stored types, unless the view reads files by path.
func (b *binder) view(t *catalog.Table, alias string, at diag.Span) (relation, error) {
	name := t.FullName()
	if slices.Contains(b.views, name) {
		return relation{}, viewError(at, diag.Config, "view %s refers to itself: %s", name, strings.Join(append(b.views, name), " > "))
	}
	if len(b.views) == maxViews {
		return relation{}, diag.At(at, diag.Limit, "views are nested more than %d deep: %s", maxViews, strings.Join(b.views, " > "))
	}
	closed, paths := b.closed, b.paths
	n, err := b.viewQuery(t)
	if errors.Is(err, catalog.ErrStale) { // the statement starts again
		return relation{}, catalog.ErrStale
	}
	if err != nil {
		if b.env.Rights != nil && !b.env.Rights.Owns(t) {
			hidden := hiddenView(t, at, err)
			if d := new(*diag.Error); errors.As(err, d) {
				hidden.Missing = (*d).Missing // for the coordinator; users do not see it
			}
			return relation{}, hidden
		}
		return relation{}, invalidView(name, at, err)
	}
	fields := byName(n.Fields(), t.View.Outputs)
	inferred := b.paths > paths // its files can have shown other types and further columns since it was created
	if inferred && len(fields) > len(t.AllColumns()) {
		names := make([]string, len(t.AllColumns()))
		for i, c := range t.AllColumns() {
			names[i] = c.Name
		}
		fields = byName(fields, names)
	}
	if len(fields) != len(t.AllColumns()) {
		return relation{}, viewError(at, diag.Config, "view %s is not valid: it has %d columns, but its query now returns %d", name, len(t.AllColumns()), len(fields)).
			WithHint("alter view %s as …", name)
	}
	p := &logical.Project{Input: n.Node, Barrier: b.closed > closed}
	for i, c := range t.AllColumns() {
		c.Type = funcs.WithRoomFor(c.Type, fields[i].T)
		followsFiles := inferred || (fields[i].Places > 0 && len(b.asText) > 0)
		if followsFiles || n.mended || gainedDigits(t.View.Dialect, c.Type, fields[i].T) || outranksStored(fields[i].T, c.Type) {
			c.Type = fields[i].T
		}
		if becameText := datatype.IsText(fields[i].T) && datatype.IsNumeric(c.Type); becameText {
			b.env.Warn(warning.Definition.Newf("column %s of view %s is %s, but its query now returns text: "+
				"values that are not numbers become NULL; create the view again", c.Name, name, datatype.Name(c.Type)))
		}
		e, err := meaning.Declared(fields[i].Column(diag.Span{}), c.Type, diag.Span{})
		if err != nil {
			return relation{}, invalidView(name, at, err)
		}
		p.Exprs = append(p.Exprs, e)
		p.Out = append(p.Out, b.field(alias, c.Name, e.Type()))
		p.Out[i].Hidden = n.mended && fields[i].Hidden
		p.Out[i].Origin = fields[i].Origin
		if b.env.Rights != nil && !b.env.Rights.Owns(t) { // the text of a struct has keys that the view does not show
			p.Out[i].Places = 0
		}
	}
	cols := slices.DeleteFunc(columnsOf(p, alias), func(c column) bool { return c.Hidden && b.recreates })
	return b.withTime(t, relation{node: p, cols: cols}, alias), nil
}

// outranksStored reports whether a column of a view has the type t of its query instead of the stored one. The catalog
// has binary for a sketch. A view of version 0.1.0 has the excluded fields of a struct. A checksum has the type of
// the level of the view that computes it.
func outranksStored(t, stored arrow.DataType) bool {
	if old, ok := stored.(*arrow.StructType); ok && t.ID() == arrow.STRUCT {
		if t.(*arrow.StructType).NumFields() < old.NumFields() {
			return true
		}
	}
	isSketch := !datatype.Equal(t, stored) && datatype.Equal(datatype.WithoutSketches(t), stored)
	isChecksum := func(a, b arrow.DataType) bool {
		return datatype.Equal(a, datatype.Binary) && datatype.Equal(b, datatype.BigInt)
	}
	return isSketch || isChecksum(t, stored) || isChecksum(stored, t)
}

// byName returns the fields that have the given names, in the order of names. A name that matches no field is assumed to be another engine's name for an
// expression, and is matched to the next unnamed field. If there is no such field, or names is empty, fields is returned unchanged.
func byName(fields []logical.Field, names []string) []logical.Field {
	if len(names) == 0 {
		return fields
	}
	left, out := slices.Clone(fields), make([]logical.Field, len(names))
	for i, name := range names {
		at := slices.IndexFunc(left, func(f logical.Field) bool { return f.Name == name })
		if at < 0 {
			at = slices.IndexFunc(left, func(f logical.Field) bool { return strings.HasPrefix(f.Name, "_c") && !slices.Contains(names, f.Name) })
		}
		if at < 0 {
			return fields
		}
		out[i] = left[at]
		left = slices.Delete(left, at, at+1)
	}
	return out
}

// boundView is the plan of the query of a view.
type boundView struct {
	logical.Node
	level  textLevel
	mended bool // see mendedView
}

func (b *binder) viewQuery(t *catalog.Table) (*boundView, error) {
	if err := t.View.Level.Check(); err != nil {
		return nil, err
	}
	written := viewDialect(t)
	read := b.useStored
	if t.View.Verbatim {
		read = b.env.ParseStored
	}
	stmt, err := read(written, t.View.Text)
	if err != nil {
		return nil, err
	}
	q, ok := stmt.(*ast.Query)
	if !ok {
		return nil, diag.Errorf(diag.Config, "its definition is not a query")
	}
	db, views, d, timed := b.db, b.views, b.d, b.timed
	defer func() { b.db, b.views, b.d, b.timed = db, views, d, timed }()
	b.noteTime(q)
	b.d = written
	b.views = append(slices.Clip(views), t.FullName())
	b.db = written.Database
	b.checkOldSyntax(q, t.View.Text)
	b.noteExpanded(t, q)
	if b.env.Rights != nil {
		leave, err := b.asOwner(t)
		if err != nil {
			return nil, err
		}
		defer leave()
	}
	mended, err := b.lostModifiers(t, q)
	if err != nil {
		return nil, err
	}
	level := b.viewLevel(t, q)
	if mended != nil {
		level = cmp.Or(level, compat.V01)
	}
	defer b.atLevel(level, "view "+t.FullName())()
	b.level.fitsEarlier = func() bool {
		count, _ := b.fittingColumns(t, q, compat.V01)
		return count >= 0
	}
	n, err := b.query(q, queryCtx{})
	if err == nil && mended != nil {
		n, err = b.mendedView(n, mended)
	}
	return &boundView{Node: n, level: b.level, mended: mended != nil}, err
}

// viewDialect returns the dialect in which the view t was written.
func viewDialect(t *catalog.Table) dialect.Dialect {
	written, _ := dialect.Named(t.View.Dialect)
	written.Database = cmp.Or(strings.ToLower(t.View.Database), t.Database)
	written.Alias = t.View.Catalog
	written.TrinoForms = written.TrinoForms && t.View.Level.Has(compat.TrinoForms)
	return written
}

// errInView is a cause of every error that names the view in which it lies.
var errInView = errors.New("in a view")

// viewError is like diag.At, for a message that names a view.
func viewError(at diag.Span, kind diag.Kind, format string, args ...any) *diag.Error {
	e := diag.At(at, kind, format, args...)
	e.Err = errors.Join(e.Err, errInView)
	return e
}

// invalidView wraps err as an error about the view called name. The new error points at the view's name in the statement, because the span of err refers
// to the text of the view.
func invalidView(name string, at diag.Span, err error) error {
	var d *diag.Error
	if !errors.As(err, &d) {
		return viewError(at, diag.KindOf(err), "view %s is not valid: %w", name, err)
	}
	if namesView := errors.Is(d, errInView); namesView || d.Kind == diag.Limit {
		c := *d
		c.Span = at
		return &c
	}
	out := viewError(at, d.Kind, "view %s is not valid: %s", name, d.Msg)
	out.Hint, out.Err, out.Missing, out.Reason = d.Hint, errors.Join(d, errInView), d.Missing, d.Reason
	out.Misspelt = d.Misspelt
	return out
}
