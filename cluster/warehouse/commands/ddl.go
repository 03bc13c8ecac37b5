package commands

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// define runs a DDL statement, and moves any files that the change affects.
func (s *Statement) define(ctx context.Context, st ast.Statement) error {
	switch st := st.(type) {
	case *ast.CreateTable:
		return s.createTable(ctx, st)
	case *ast.DropTable:
		return s.dropTable(ctx, st.Name, st.IfExists, st.Implied, false)
	case *ast.DropView:
		return s.dropTable(ctx, st.Name, st.IfExists, st.Implied, true)
	case *ast.UndropTable:
		return s.undrop(ctx, st)
	case *ast.AlterTable:
		return s.alterTable(ctx, st)
	case *ast.DropDatabase:
		return s.dropDatabase(ctx, st)
	}
	change, err := simpleChange(s.env, st)
	if err != nil {
		return err
	}
	if change == nil { // IF NOT EXISTS
		return nil
	}
	return s.Apply(ctx, change)
}

// simpleChange returns the catalog change for a DDL statement that affects no files, or nil if there is nothing to do.
func simpleChange(env *ddl.Env, st ast.Statement) (catalog.Change, error) {
	switch st := st.(type) {
	case *ast.CreateDatabase:
		return env.CreateDatabase(st)
	case *ast.AlterDatabase:
		return env.AlterDatabase(st)
	case *ast.CreateView:
		return env.CreateView(st)
	case *ast.AlterViewAs:
		return env.AlterViewAs(st)
	case *ast.CreateMacro:
		return env.CreateMacro(st)
	case *ast.DropMacro:
		return catalog.DropMacro{Database: strings.ToLower(env.Bind.Session.Database), Name: st.Name.Name, IfExists: st.IfExists}, nil
	case *ast.CreateFunction:
		return env.CreateFunction(st)
	case *ast.DropFunction:
		database := env.Bind.Session.Database
		if len(st.Name.Parts) > 1 {
			database = st.Name.Parts[0].Name
		}
		return catalog.DropMacro{Database: strings.ToLower(database), Name: st.Name.Name(), IfExists: st.IfExists}, nil
	}
	return nil, diag.At(st.Span(), diag.Unsupported, "this statement is not supported for text tables")
}

func (s *Statement) createTable(ctx context.Context, st *ast.CreateTable) error {
	if st.As != nil {
		return s.createAs(ctx, st)
	}
	t, err := s.env.CreateTable(st, nil)
	if err != nil {
		return err
	}
	if err := s.checkDeclared(ctx, st, t); err != nil {
		return err
	}
	t.LikeFile = s.inferred && t.Temporary
	if s.enriched != nil {
		if t.Enriched, err = s.env.CreateTable(s.enriched, nil); err != nil {
			return err
		}
	}
	if old := s.env.Bind.Snapshot.Table(t.Database, t.Name); old != nil && st.IfNotExists && !sameColumns(old, t) {
		s.Warn(warning.NoEffect.Newf("%s already exists with different columns, and was left unchanged", t.FullName()))
	}
	if err := s.checkProjection(ctx, nil, t); err != nil {
		return err
	}
	if err := s.checkTimeColumn(ctx, nil, t, nil); err != nil {
		return err
	}
	return s.create(ctx, st, t, func(*transaction) error { return nil })
}

func sameColumns(a, b *catalog.Table) bool {
	x, y := a.AllColumns(), b.AllColumns()
	for i := range x {
		if len(x) != len(y) || x[i].Name != y[i].Name {
			return false
		}
	}
	return len(x) == len(y)
}

// dropTable removes a table or view from the catalog. The files of a managed table go to the trash.
func (s *Statement) dropTable(ctx context.Context, name ast.QName, ifExists, implied, view bool) error {
	t, err := s.env.Table(name)
	if err != nil && t == nil { // a table with an error in its definition can still be dropped
		if ifExists && diag.KindOf(err) == diag.Unknown {
			return nil
		}
		return err
	}
	if damagedView := t.Kind == catalog.View && t.Damaged != nil; (t.Kind == catalog.View) != view && !damagedView {
		if ifExists && !implied {
			return nil
		}
		hint, what := "use DROP VIEW", "a view"
		if view {
			hint, what = "use DROP TABLE", "a table"
		}
		return diag.At(name.Span(), diag.Type, "cannot drop %s with this statement: it is %s", t.FullName(), what).WithHint("%s", hint)
	}
	s.warnReader(ctx, t, "")
	s.warnKeptFolder(ctx, t)
	if err := s.drop(ctx, catalog.DropTable{At: s.Session.Now, Database: t.Database, Name: t.Name}, "", t); err != nil {
		return err
	}
	return s.Trash.RemoveTemporary(ctx, t)
}

func (s *Statement) dropDatabase(ctx context.Context, st *ast.DropDatabase) error {
	tables, err := s.env.Bind.Snapshot.Tables(func(db *catalog.Database) bool {
		return st.Cascade && strings.EqualFold(db.Name, st.Name.Name)
	})
	if err != nil {
		return err
	}
	for _, t := range tables {
		s.warnReader(ctx, t, t.Database)
		s.warnKeptFolder(ctx, t)
	}
	change := catalog.DropDatabase{At: s.Session.Now, Name: st.Name.Name, IfExists: st.IfExists, Cascade: st.Cascade}
	return s.drop(ctx, change, strings.ToLower(st.Name.Name), tables...)
}

// alterTable runs ALTER TABLE.
func (s *Statement) alterTable(ctx context.Context, st *ast.AlterTable) error {
	change, ok, err := s.env.Alter(st)
	if err != nil {
		return err
	}
	if !ok {
		return s.alterPartitions(ctx, st)
	}
	if change == nil {
		return nil
	}
	replace := change.(catalog.ReplaceTable)
	if old := replace.Old.Location; replace.New.Location != old && replace.Old.FullName() != replace.New.FullName() {
		to := catalog.Canonical(replace.New.Location)
		if !s.warnReader(ctx, replace.Old, "") && connectors.Scheme(old) == "" && connectors.Scheme(to) == "" {
			replace.New.Wanted = to // it is moved when no statement reads it any more
		}
		replace.New.Location = old
	}
	if _, moves := st.Action.(*ast.SetLocation); moves {
		replace.New = s.adoptLocation(ctx, replace.New)
	}
	if err := s.checkProjection(ctx, replace.Old, replace.New); err != nil {
		return err
	}
	if err := s.checkTimeColumn(ctx, replace.Old, replace.New, st.Action); err != nil {
		return err
	}
	table, registers := replace.Old, s.mustRegister(ctx, replace)
	if registers {
		replace.New = registered(replace.New)
	}
	if err := s.checkFormatChange(ctx, replace); err != nil {
		return err
	}
	dependsOnFiles, err := s.fitColumns(ctx, replace, st.Action)
	if err != nil {
		return err
	}
	partitions, err := s.env.Follow(ctx, replace, st.Action)
	if err != nil {
		return err
	}
	if _, keeps := st.Action.(*ast.RenameColumn); !keeps {
		if err := s.warnLostName(ctx, replace, partitions); err != nil {
			return err
		}
	}
	s.warnUnreadable(ctx, replace, partitions)
	var folders []string
	// A partition that is added meanwhile would not keep its format.
	if dependsOnFiles || replace.Old.Format.SerDe != replace.New.Format.SerDe || len(partitions) > 0 {
		folders = append(folders, replace.Old.Location)
	}
	if registers && len(partitions) > 0 { // applyTo registers them first
		replace.Old = registered(table)
	}
	return s.applyTo(ctx, table, folders, append([]catalog.Change{replace}, partitions...)...)
}

// undrop runs UNDROP TABLE, which restores the most recently dropped table with the given name.
func (s *Statement) undrop(ctx context.Context, st *ast.UndropTable) error {
	db := st.Name.Database()
	if db == "" {
		db = s.Session.Database
	}
	full := strings.ToLower(db) + "." + strings.ToLower(st.Name.Name())
	last, err := s.lastDropped(ctx, st, full)
	if err != nil {
		return err
	}
	if s.env.Bind.Snapshot.Table(last.Table.Database, last.Table.Name) != nil {
		return diag.At(st.Name.Span(), diag.Exists, "table %s already exists", full).WithHint("rename it first")
	}
	if r := s.env.Bind.Rights; r != nil && !r.Owns(last.Table) {
		return diag.At(st.Name.Span(), diag.Unknown, "cannot undrop %s: the trash contains no such table", full)
	}
	if last.Dropped != nil {
		return s.undropAttached(ctx, last)
	}
	if len(last.Trash) == 0 && !last.Stays { // a killed process may have moved its folder, and a running one may be about to
		if err := errors.Join(s.Source.Tidy(ctx, s.Trash), s.Source.Claim(ctx, last.Table.Location)); err != nil {
			return err
		}
		return catalog.ErrStale // the record now says where the folder is
	}
	t := last.Table.Clone()
	if len(last.Trash) > 0 { // it is read from the trash until its folder has been moved back
		t.Moved(last.Trash[0], catalog.Canonical(cmp.Or(t.Wanted, t.Location)))
	} else if changed, err := s.changedSince(ctx, last); err != nil {
		return err
	} else if changed {
		s.Warn(warning.SharedFolder.New("files in " + t.Location + " were written or replaced after the DROP: " +
			t.FullName() + " now returns the rows of those files"))
	}
	return s.Apply(ctx, catalog.Undrop{Of: last, Table: t})
}

// changedSince reports whether files were added or replaced in the folder of the dropped table d after it was dropped. It is for a table whose folder
// was not moved to the trash.
func (s *Statement) changedSince(ctx context.Context, d *catalog.Discarded) (bool, error) {
	folder := catalog.Canonical(d.Table.Location)
	all, err := s.Source.Discarded(ctx)
	if err != nil {
		return false, err
	}
	for _, later := range all {
		if later.Number > d.Number && slices.ContainsFunc(later.Folders, func(f catalog.Folder) bool {
			return len(f.Files) > 0 && connectors.Below(catalog.Canonical(f.Path), folder)
		}) {
			return true, nil
		}
	}
	objects, err := s.objectsIn(ctx, nil, folder, true)
	for _, o := range objects {
		if had, err := d.Had(s.env.Bind.Snapshot.Files, o); !had || err != nil {
			return !had, err
		}
	}
	return false, err
}

// lastDropped returns the most recently dropped table with the given db.table name. It skips tables that vacuum has begun to delete.
func (s *Statement) lastDropped(ctx context.Context, st *ast.UndropTable, full string) (*catalog.Discarded, error) {
	all, err := s.Source.Discarded(ctx)
	if err != nil {
		return nil, err
	}
	for _, d := range slices.Backward(all) {
		if d.Dropped != nil && strings.EqualFold(d.Name, full) {
			d.Table, err = catalog.DecodeTable(d.Dropped.Definition)
			return d, err
		}
		if d.Table != nil && !d.Deleting && strings.EqualFold(d.Name, full) {
			return d, nil
		}
	}
	return nil, diag.At(st.Name.Span(), diag.Unknown, "cannot undrop %s: the trash contains no such table", full)
}
