package commands

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
)

// load runs LOAD DATA by copying the files. Hive moves the files unless LOCAL is specified, but winnow always copies them, because it does not own them.
func (s *Statement) load(ctx context.Context, st *ast.Load) error {
	t, err := s.env.DataTable(st.Table)
	if err != nil {
		return err
	}
	s.sharesFiles = !st.Local
	if slices.ContainsFunc(t.Partition, func(c catalog.Column) bool { return !hasValue(st.Partition, c.Name) }) {
		return s.loadRows(ctx, t, st)
	}
	if t.Handler != "" {
		return diag.At(st.Table.Span(), diag.Unsupported, "LOAD DATA is not supported for %s, which is stored by the handler %s", t.FullName(), t.Handler).
			WithHint("use INSERT … SELECT * FROM 'path' to add the rows of a file")
	}
	if err := writable(t); err != nil && !t.Format.Links() { // lists of files can be loaded
		return err
	}
	var values []catalog.Value
	if st.Partition != nil {
		if values, err = s.env.Values(t, st.Partition); err != nil {
			return err
		}
	}
	to, err := s.staticDestination(ctx, t, values)
	if err != nil {
		return err
	}
	files, err := s.loadable(ctx, st)
	if err != nil {
		return err
	}
	locations := []string{t.Location, to.Location}
	for _, f := range files {
		locations = append(locations, f.Path)
	}
	if err := s.WillRead(ctx, locations...); err != nil {
		return err
	}
	text, err := s.textFor(ctx, t, files)
	if err != nil {
		return err
	}
	if keepsFormat := to.Own != "" && !st.Overwrite; text != nil && !keepsFormat {
		location, where, err := selection(files, st.Pos)
		if err != nil {
			return err
		}
		return s.insertFiles(ctx, text, st, files, location, where)
	}
	tx := s.begin()
	defer tx.end()
	tx.sources = originOf(files)
	tx.appends = !s.overwrites(st.Overwrite)
	if err := (target{seen: t, overwrite: st.Overwrite}).takeFormat(ctx, tx, &to); err != nil {
		return err
	}
	if err := s.checkLoad(ctx, t, to.PartitionSpec, files); err != nil {
		return err
	}
	if err := s.fill(ctx, tx, t, st.Overwrite, to); err != nil {
		return err
	}
	copies, err := tx.copyIn(ctx, t, files, folderOf(to.PartitionSpec), false, "")
	if err != nil {
		return err
	}
	defined, err := to.Defined(t)
	if err != nil {
		return err
	}
	if err := s.checkWrittenTimes(ctx, target{table: defined, seen: t, static: to.Values}, copies); err != nil {
		return err
	}
	tx.warnLoadedAgain(ctx, t, st, files)
	s.onlyRows = s.Scheduled != nil && !s.mayHaveRows(ctx, defined, files)
	return tx.commit(ctx)
}

// mayHaveRows reports whether one of files has a row for t. A file that t cannot read is not known to be empty.
func (s *Statement) mayHaveRows(ctx context.Context, t *catalog.Table, files []connectors.Object) bool {
	return slices.ContainsFunc(files, func(o connectors.Object) bool {
		has, err := doctor.Table{Table: t, Set: s.Set}.HasRows(ctx, o)
		return has || err != nil
	})
}

// loadable returns the files that the INPATH clause selects. The path may be a file, a folder or a glob pattern.
func (s *Statement) loadable(ctx context.Context, st *ast.Load) ([]connectors.Object, error) {
	dir := strings.TrimPrefix(st.Path, "file://")
	store, err := s.Set.Store(dir)
	if err != nil {
		return nil, err
	}
	dir, matches, err := connectors.HadoopGlob(dir)
	if err != nil {
		return nil, diag.At(st.Span(), diag.Syntax, "pattern %q: %w", st.Path, err)
	}
	counts, err := s.counting(ctx, dir)
	if err != nil {
		return nil, err
	}
	s.read = append(s.read, dir)
	folder, err := connectors.Absolute(dir)
	if err != nil {
		return nil, err
	}
	s.warnDisplaced(folder)
	namesHidden := connectors.Hidden(path.Base(st.Path))
	var files, below []connectors.Object // below: files in folders that match
	watch := s.watch(dir, (*tableformat.Found).Unread)
	for o, err := range watch.Listing(ctx, dir, visibility.Guarded(ctx, s.Set, nil, store.List(ctx, dir))) {
		if err != nil {
			return nil, err
		}
		rest := strings.TrimPrefix(strings.TrimPrefix(o.Path, dir), "/")
		switch {
		case connectors.Hidden(path.Base(o.Path)) && rest != "":
		case !counts[o.Path] && !visibility.Hidden(rest): // a pattern may name a hidden folder
		case matches == nil && !strings.Contains(rest, "/"), matches != nil && matches(o.Path):
			files = append(files, o)
		case matches != nil && matches(connectors.Parent(o.Path)):
			inHiddenFolder := connectors.Hidden(path.Base(connectors.Parent(o.Path)))
			if !inHiddenFolder || namesHidden {
				below = append(below, o)
			}
		}
	}
	if len(files) == 0 {
		files = below
	}
	if len(files) == 0 && matches == nil {
		if files, err = s.loadedAs(ctx, dir); err != nil {
			return nil, err
		}
	}
	if len(files) == 0 {
		return nil, s.nothingToLoad(st)
	}
	return files, watch.Check(ctx, files)
}

// nothingToLoad returns the error for a path without files. A scheduled run is then empty, and may be skipped instead.
func (s *Statement) nothingToLoad(st *ast.Load) error {
	missing := diag.At(st.Span(), diag.NotFound, "no files found at %s", st.Path)
	if s.Scheduled == nil {
		return missing
	}
	s.onlyRows = true
	verdict := s.Scheduled.Check()
	if _, fails := errors.AsType[*diag.Error](verdict); fails || verdict == nil {
		return missing
	}
	return verdict
}

// counting returns the paths of the visible files at or below location, excluding replaced files and files of uncommitted writes.
func (s *Statement) counting(ctx context.Context, location string) (map[string]bool, error) {
	visible := &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
	objects, err := visible.List(ctx, s.Set, nil, location, s.Warn)
	counts := make(map[string]bool, len(objects))
	for _, o := range objects {
		counts[o.Path] = true
	}
	return counts, err
}

// loadedAs finds files in a table's folder by their original name. LOAD and INSERT add a numbered prefix to file names; p is the path without that
// prefix.
func (s *Statement) loadedAs(ctx context.Context, p string) ([]connectors.Object, error) {
	p, err := connectors.Absolute(p)
	if err != nil || connectors.Parent(p) == "" { // no table is stored at the root
		return nil, err
	}
	files, err := s.objectsIn(ctx, nil, connectors.Parent(p), false)
	return slices.DeleteFunc(files, func(o connectors.Object) bool { return sourceName(o.Path) != path.Base(p) }), err
}

// loadRows runs LOAD DATA into a partitioned table when the statement omits the values of some partition columns. As in Hive, the files must contain
// those columns after the data columns, and their rows are inserted instead of the files being copied.
func (s *Statement) loadRows(ctx context.Context, t *catalog.Table, st *ast.Load) error {
	if strings.ContainsAny(st.Path, "*?[") {
		return diag.At(st.Span(), diag.Unsupported, "LOAD DATA without a value for each partition column accepts one file or folder, not the pattern %q", st.Path)
	}
	files, err := s.loadable(ctx, st)
	if err != nil {
		return err
	}
	text, err := s.textFor(ctx, t, files)
	if err != nil {
		return err
	}
	return s.insertFiles(ctx, cmp.Or(text, t), st, files, strings.TrimPrefix(st.Path, "file://"), nil)
}

// insertFiles inserts the rows of files, which have the format of t and are at location. where may be nil.
func (s *Statement) insertFiles(
	ctx context.Context, t *catalog.Table, st *ast.Load, files []connectors.Object, location string, where ast.Expr,
) error {
	ins := &ast.Insert{Target: ast.InsertTarget{Pos: st.Pos, Overwrite: st.Overwrite, Table: &st.Table, Partition: st.Partition}}
	src := t.Clone()
	src.Kind, src.Partition = catalog.External, nil
	src.Location = location
	src.Props = map[string]string{"recursive": "true"} // with the folders below it, as in Hive
	maps.Copy(src.Props, t.Props)
	if where != nil {
		src.Props["recursive"] = "true"
	}
	if ddl.EscapedByDefault(t) || ddl.PlainText(t) { // the files are read as they were written
		escaped, err := InEscapedTable(ctx, s.Source, src.Location)
		if err != nil {
			return err
		}
		if src.Format.Props = nil; escaped {
			src.Format.Props = ddl.DefaultEscapes()
		}
	}
	var items []ast.PartItem
	for _, c := range t.Partition {
		if !hasValue(st.Partition, c.Name) {
			src.Columns = append(src.Columns, c)
			items = append(items, ast.PartItem{Pos: st.Pos, Key: ast.Ident{Pos: st.Pos, Name: c.Name}, Op: ast.OpEq})
		}
	}
	if !serde.HasRecords(t.Format.Reader()) { // the query warns of text that does not fit, but reads a missing column as NULL
		if err := s.checkLoad(ctx, src, catalog.PartitionSpec{}, files); err != nil {
			return err
		}
	}
	src.Name += " files" // no table can have this name
	if st.Partition == nil && items != nil {
		ins.Target.Partition = &ast.PartSpec{Pos: st.Pos, Items: items}
	}
	ins.Query = &ast.Query{Pos: st.Pos, Body: &ast.Select{
		Pos:   st.Pos,
		Items: []ast.SelectItem{{Pos: st.Pos, Expr: &ast.Star{Pos: st.Pos}}},
		Where: where,
		From:  &ast.Table{Pos: st.Pos, Name: ast.QName{Pos: st.Pos, Parts: []ast.Ident{{Name: src.Database}, {Name: src.Name}}}},
	}}
	b := *s.env.Bind
	next, err := b.Snapshot.Apply(catalog.CreateTable{Table: src})
	if err != nil {
		return err
	}
	b.Snapshot = next
	target, err := bind.Insert(&b, ins)
	if err != nil {
		return err
	}
	tx := s.begin()
	defer tx.end()
	tx.sources = originOf(files) + s.fingerprints(ctx, files)
	tx.appends = !s.overwrites(st.Overwrite)
	if err := s.insert(ctx, tx, target, appendToExisting); err != nil {
		return err
	}
	tx.warnLoadedAgain(ctx, target.Table, st, files)
	s.onlyRows = true
	return tx.commit(ctx)
}

// hasValue reports whether spec has a value for the partition column called name.
func hasValue(spec *ast.PartSpec, name string) bool {
	return spec != nil && slices.ContainsFunc(spec.Items, func(i ast.PartItem) bool {
		return i.Value != nil && strings.EqualFold(i.Key.Name, name)
	})
}
