package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// settle chooses and prepares the folder of the table that st creates.
func (t *transaction) settle(ctx context.Context, table *catalog.Table, st *ast.CreateTable) (err error) {
	s, filled := t.s, st.As != nil
	switch {
	case table.Temporary && st.Location == "": // it has a folder of its own
	case table.Handler != "" && (st.Location != "" || table.Kind == catalog.Managed || !s.limited()): // the handler decides what its location means
	case !s.limited() && table.Kind == catalog.Managed && templateInFolder(table): // in a folder with a number it would not find its files
		err = t.useFolder(ctx, table, filled)
	case st.Location == "", s.namesDefaultFolder(table):
		named := table.Location
		if err = t.chooseFolder(ctx, table, filled); st.Location != "" && table.Location != named {
			s.Warn(warning.SharedFolder.New(named + " is already in use, so " + table.FullName() + " starts empty in " +
				table.Location + ": an external table can read the existing files"))
		} else if table.Location != named && managed(table) && connectors.Scheme(catalog.Canonical(named)) != "" {
			s.Warn(warning.OldFiles.Newf("%s is stored in %s: programs that read %s still find the files that were there",
				table.FullName(), table.Location, named).InFile(named))
		}
	default:
		err = t.useFolder(ctx, table, filled)
	}
	if err != nil || table.Kind != catalog.Managed || table.Handler != "" {
		return err
	}
	store, err := s.Set.Store(table.Location)
	if err != nil {
		return err
	}
	if err := t.open(ctx); err != nil {
		return err
	}
	m, ok := store.(connectors.DirMaker)
	if !ok {
		return nil
	}
	folder := strings.TrimSuffix(table.Location, "/")
	if err := t.enter(folder); err != nil {
		return err
	}
	t.made = append(t.made, folder)
	return m.MakeDir(ctx, table.Location)
}

func templateInFolder(t *catalog.Table) bool {
	return connectors.Below(catalog.Canonical(t.Properties()[property.Template.Key]), catalog.Canonical(t.Location))
}

// limited reports whether the user is authenticated and is not an administrator.
func (s *Statement) limited() bool { return s.env.Bind.Rights != nil && !s.env.Bind.Rights.Admin() }

// namesDefaultFolder reports whether t is a managed table whose location is its default folder. The output of SHOW CREATE TABLE specifies such a
// location explicitly.
func (s *Statement) namesDefaultFolder(t *catalog.Table) bool {
	return t.Kind == catalog.Managed && t.Location == catalog.NamedFolder(s.env.Bind.Snapshot.Database(t.Database).Location, t.Name)
}

// chooseFolder assigns a table its default folder. If that folder contains files or belongs to another table, it adds a numeric suffix. filled is true
// if the table is created from a query and must therefore contain no other rows.
func (t *transaction) chooseFolder(ctx context.Context, table *catalog.Table, filled bool) error {
	s, named := t.s, table.Location
	n := s.env.Bind.Snapshot.Version
	if s.limited() && table.Kind == catalog.External {
		// The default folder may be that of a table which had this name, or will have it.
		table.Location = catalog.Numbered(named, n)
		n++
	} else if table.Kind == catalog.External && !filled { // it is meant to read the existing files, unless a managed table owns them
		owners, err := s.Source.Owners(ctx, catalog.At(named))
		if err != nil {
			return err
		}
		if _, taken := managedAt(owners, named); !taken {
			return t.useFolder(ctx, table, false)
		}
	}
	for ; ; n++ {
		free, err := t.free(ctx, table)
		if err != nil {
			return err
		}
		if free {
			break
		}
		table.Location = catalog.Numbered(named, n)
	}
	folder := new(catalog.Resolver).Folder(table.Location)
	return t.require(ctx, table, []string{table.Location}, func(owners []catalog.Owner) error {
		if catalog.Vacant(owners, folder) {
			return nil
		}
		return takenMeanwhile(table)
	})
}

func takenMeanwhile(table *catalog.Table) error {
	return diag.Errorf(diag.Conflict, "another table has started using %s since the statement began", table.Location).WithHint("run the statement again")
}

// managedAt returns the managed table among owners that is stored at location.
func managedAt(owners []catalog.Owner, location string) (catalog.Owner, bool) {
	folder := new(catalog.Resolver).Folder(location)
	for _, o := range owners {
		if o.Live() && o.Folder == folder && owns(o.Table, o.Location) {
			return o, true
		}
	}
	return catalog.Owner{}, false
}

// free reports whether the location of a new table is unused: it contains no files, and no table, partition or database is stored there.
func (t *transaction) free(ctx context.Context, table *catalog.Table) (bool, error) {
	s, location := t.s, table.Location
	owners, err := s.Source.Owners(ctx, catalog.At(location))
	if err != nil || !catalog.Vacant(owners, new(catalog.Resolver).Folder(location)) {
		return false, err
	}
	if table.Catalog != "" {
		return t.takeFolder(ctx, table)
	}
	store, err := s.Set.Store(location)
	if err != nil {
		return false, err
	}
	for _, err := range store.List(ctx, location+"/") {
		return false, err
	}
	return true, nil
}

// useFolder prepares the folder of a table whose location is fixed.
func (t *transaction) useFolder(ctx context.Context, table *catalog.Table, filled bool) error {
	s := t.s
	owners, err := s.Source.Owners(ctx, catalog.At(table.Location))
	if err != nil {
		return err
	}
	inherited, err := t.inherit(ctx, table, owners)
	if err != nil || !filled {
		return err
	}
	if o, taken := managedAt(owners, table.Location); taken {
		return diag.Errorf(diag.Exists, "cannot create the table: %s is the folder of %s", table.Location, s.ownerName(o)).WithHint("choose another location, or omit LOCATION")
	}
	if err := t.requireEmpty(ctx, table, inherited); err != nil {
		return err
	}
	if err := t.move(ctx, table, table.Location); err != nil { // it must still be empty at the commit
		return err
	}
	folder := new(catalog.Resolver).Folder(table.Location)
	return t.require(ctx, table, []string{table.Location}, func(now []catalog.Owner) error {
		for _, o := range now {
			if o.Table != nil && connectors.Below(o.Folder, folder) && !slices.ContainsFunc(owners, func(before catalog.Owner) bool { return before.Is(o.Table) }) {
				return takenMeanwhile(table)
			}
		}
		return nil
	})
}

// requireEmpty returns an error if a table that is created from a query would have other rows too. inherited are the
// names of files that the transaction removes anyway.
func (t *transaction) requireEmpty(ctx context.Context, table *catalog.Table, inherited map[string]bool) error {
	s, folder := t.s, tableFolder(table)
	deep := table.IsPartitioned() || bind.Recursive(s.env.Bind, table)
	c, err := s.contentsOf(ctx, outputOf(table), folder, true)
	if err != nil {
		return err
	}
	c.visible = slices.DeleteFunc(c.visible, func(f connectors.Object) bool {
		name := strings.TrimPrefix(f.Path, folder+"/")
		unread := !deep && strings.Contains(name, "/")
		return inherited[name] || unread && (table.Catalog == "" || !c.of.has(name))
	})
	if len(c.visible) > 0 {
		if earlier, err := s.isEarlierOutput(table, c); err != nil {
			return err
		} else if !earlier {
			return diag.Errorf(diag.Exists, "%s already contains files, whose rows would appear in the new table beside those of the query", table.Location).
				WithHint("choose an empty location, or create the table without a query and use INSERT INTO or INSERT OVERWRITE")
		}
	}
	return t.startAfresh(ctx, table, c)
}

// inherit handles a new table whose location is in the folder of a dropped table. It prevents that folder from being moved to the trash.
//
// A new managed table must not contain the rows of a dropped table at the same location. This holds even if restoring a backup had relocated the dropped
// table. inherit therefore schedules the files with those rows for removal and returns their names. It keeps files written by other programs, and keeps
// all files if another managed table reads them. External tables over the same folder see the removal as an overwrite.
func (t *transaction) inherit(ctx context.Context, table *catalog.Table, owners []catalog.Owner) (map[string]bool, error) {
	if table.Temporary {
		return nil, nil
	}
	s, folder := t.s, new(catalog.Resolver).Folder(table.Location)
	above := slices.DeleteFunc(slices.Clone(owners), func(o catalog.Owner) bool { return o.Kind != catalog.OfDropped || !connectors.Below(folder, o.Folder) })
	for _, dropped := range above { // a catalog that misses the new table would delete its files
		if t.s.Trash.Outside(dropped.Table) {
			t.root(dropped.Location).defined = true
		}
	}
	if len(above) > 0 {
		if err := s.Source.Claim(ctx, table.Location); err != nil {
			return nil, err
		}
	}
	if table.Kind != catalog.Managed {
		if !catalog.Vacant(above, folder) {
			s.Warn(warning.SharedFolder.New(table.Location + " is the folder of a dropped table: " + table.FullName() +
				" now contains its rows, and UNDROP can no longer restore the dropped table"))
		}
		return nil, nil
	}
	original, err := s.madeAgain(ctx, table, folder)
	if err != nil {
		return nil, err
	}
	if !original && catalog.Vacant(above, folder) {
		return nil, nil
	}
	old := catalog.Folder{Path: strings.TrimSuffix(table.Location, "/")}
	files, err := s.filesIn(ctx, nil, old.Path, true)
	if err != nil {
		return nil, err
	}
	if original { // it may have written more since
		old.Files = slices.DeleteFunc(files, func(f catalog.File) bool { return catalog.WriteOf(f.Name) == "" })
	} else if old.Files, err = s.ownFiles(old.Path, files); err != nil {
		return nil, err
	}
	readers, err := s.readers(ctx, catalog.Question{Depth: catalog.Linked}, old)
	if err != nil || slices.ContainsFunc(readers(old), func(o catalog.Owner) bool { return o.Table.Kind == catalog.Managed }) {
		return nil, err
	}
	t.overwritten[old.Path] = true
	names := map[string]bool{}
	for _, f := range old.Files {
		names[f.Name] = true
	}
	return names, t.replace(ctx, table, old)
}

// madeAgain reports whether t recreates a dropped table of the same name in the folder from which a restore has
// relocated it, as a job does that drops and creates its table. folder is the resolved folder of t.
func (s *Statement) madeAgain(ctx context.Context, t *catalog.Table, folder string) (bool, error) {
	me, err := s.Source.Identity(ctx)
	if err != nil || !slices.Contains(slices.Concat(me.Inherited, me.Vacated), folder) {
		return false, err
	}
	discarded, err := s.Source.Discarded(ctx)
	return slices.ContainsFunc(discarded, func(d *catalog.Discarded) bool { return d.Table != nil && d.Name == t.FullName() }), err
}
