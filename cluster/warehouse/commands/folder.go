package commands

import (
	"context"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// settle chooses and prepares the folder of the table that st creates.
func (t *transaction) settle(ctx context.Context, table *catalog.Table, st *ast.CreateTable) (err error) {
	switch s := t.s; {
	case table.Temporary && st.Location == "": // it has a folder of its own
	case table.Handler != "" && (st.Location != "" || table.Kind == catalog.Managed || !s.limited()): // the handler decides what its location means
	case !s.limited() && table.Kind == catalog.Managed && templateInFolder(table): // in a folder with a number it would not find its files
		err = t.useFolder(ctx, table, st)
	case st.Location == "", s.namesDefaultFolder(table):
		err = t.useDefaultFolder(ctx, table, st)
	default:
		err = t.useFolder(ctx, table, st)
	}
	if err != nil || table.Kind != catalog.Managed || table.Handler != "" {
		return err
	}
	return t.makeFolder(ctx, table)
}

func (t *transaction) makeFolder(ctx context.Context, table *catalog.Table) error {
	store, err := t.s.Set.Store(table.Location)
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
	folder := tableFolder(table)
	if err := t.enter(folder); err != nil {
		return err
	}
	t.made = append(t.made, folder)
	return m.MakeDir(ctx, table.Location)
}

// useDefaultFolder is useFolder for a table that can also take another folder.
func (t *transaction) useDefaultFolder(ctx context.Context, table *catalog.Table, st *ast.CreateTable) error {
	s, named := t.s, table.Location
	rebuilds, err := s.rebuilds(ctx, table, st)
	if err != nil {
		return err
	}
	continues := st.IfNotExists && st.As == nil
	switch keeps, err := s.keepsFolder(ctx, table, rebuilds || continues || s.notedAbsent(table)); {
	case err != nil:
		return err
	case keeps:
		if err := t.reserve(ctx, table); err != nil {
			return err
		}
		return t.useFolder(ctx, table, st)
	}
	err = t.chooseFolder(ctx, table, st.As != nil)
	if st.Location != "" && table.Location != named {
		s.Warn(warning.SharedFolder.New(named + " is already in use, so " + table.FullName() + " starts empty in " +
			table.Location + ": an external table can read the existing files"))
	} else {
		s.warnNumbered(table, named)
	}
	return err
}

// warnNumbered warns if t did not get the folder named, where other programs expect it.
func (s *Statement) warnNumbered(t *catalog.Table, named string) {
	if t.Location != named && s.managedOutside(t) {
		s.Warn(warning.OldFiles.Newf("%s is stored in %s: programs that read %s still find the files that were there",
			t.FullName(), t.Location, named).InFile(named))
	}
}

func templateInFolder(t *catalog.Table) bool {
	return connectors.Below(catalog.Canonical(t.Properties()[property.Template.Key]), catalog.Canonical(t.Location))
}

// limited reports whether the user is authenticated and is not an administrator.
func (s *Statement) limited() bool { return s.env.Bind.Rights != nil && !s.env.Bind.Rights.Admin() }

// namesDefaultFolder reports whether t is a managed table whose location is its default folder. The output of SHOW CREATE TABLE specifies such a
// location explicitly.
func (s *Statement) namesDefaultFolder(t *catalog.Table) bool {
	return t.Kind == catalog.Managed && t.Location == s.defaultFolder(t)
}

func (s *Statement) defaultFolder(t *catalog.Table) string {
	return catalog.NamedFolder(s.env.Bind.Snapshot.Database(t.Database).Location, t.Name)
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
			return t.useFolder(ctx, table, &ast.CreateTable{})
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
	for o, err := range store.List(ctx, location+"/") {
		if marker := strings.HasPrefix(o.Path, location+"/"+connectors.WritingFolder+"/"); !marker {
			return false, err
		}
	}
	label, err := s.matchLabel(ctx, table) // another warehouse may have renamed an empty table
	return label != ownership.OtherName, err
}

// useFolder prepares the folder of a table whose location is fixed.
func (t *transaction) useFolder(ctx context.Context, table *catalog.Table, st *ast.CreateTable) error {
	s := t.s
	owners, err := s.Source.Owners(ctx, catalog.At(table.Location))
	if err != nil {
		return err
	}
	filled := st.As != nil
	o, taken := managedAt(owners, table.Location)
	if taken && filled {
		return diag.Errorf(diag.Exists, "cannot create the table: %s is the folder of %s", table.Location, s.ownerName(o)).
			WithHint("choose another location, or omit LOCATION")
	}
	if err := t.holdDropped(ctx, table, owners); err != nil {
		return err
	}
	if filled && s.managedOutside(table) { // first, because this can wait for another run to commit
		if _, err := t.seize(ctx, table); err != nil {
			return err
		}
	}
	rebuilds, err := s.rebuilds(ctx, table, st)
	if err != nil {
		return err
	}
	if err := t.clearEarlier(ctx, table, owners, rebuilds, filled); err != nil {
		return err
	}
	if taken && table.OwnsFolder() {
		t.adopts = true
		s.Warn(warning.SharedFolder.Newf("%s is also the folder of %s: each table gets the rows of the other",
			table.Location, s.ownerName(o)).InFile(tableFolder(table)))
		return nil
	}
	if !filled {
		return t.checkNewTable(ctx, table, st.IfNotExists)
	}
	if err := t.requireEmpty(ctx, table, st.IfNotExists); err != nil {
		return err
	}
	return t.reserve(ctx, table)
}

// reserve makes the commit fail if another table starts to use the folder of the table meanwhile.
func (t *transaction) reserve(ctx context.Context, table *catalog.Table) error {
	owners, err := t.s.Source.Owners(ctx, catalog.At(table.Location))
	if err != nil {
		return err
	}
	folder := new(catalog.Resolver).Folder(table.Location)
	return t.require(ctx, table, []string{table.Location}, func(now []catalog.Owner) error {
		for _, o := range now {
			known := slices.ContainsFunc(owners, func(before catalog.Owner) bool { return before.Is(o.Table) })
			if o.Table != nil && connectors.Below(o.Folder, folder) && !known {
				return takenMeanwhile(table)
			}
		}
		return nil
	})
}

// requireEmpty returns an error if a table that is created from a query would have other rows too.
func (t *transaction) requireEmpty(ctx context.Context, table *catalog.Table, ifNotExists bool) error {
	s, folder := t.s, tableFolder(table)
	deep := table.IsPartitioned() || bind.Recursive(s.env.Bind, table)
	replaced := t.replacedPaths()
	c, err := t.seize(ctx, table)
	if err != nil {
		return err
	}
	c.visible = slices.DeleteFunc(c.visible, func(f connectors.Object) bool {
		name := strings.TrimPrefix(f.Path, folder+"/")
		unread := !deep && strings.Contains(name, "/")
		return replaced[f.Path] || unread && (table.Catalog == "" || !c.of.has(name))
	})
	if len(c.visible) > 0 {
		if earlier, err := s.isEarlierOutput(table, c); err != nil {
			return err
		} else if !earlier {
			return diag.Errorf(diag.Exists, "%s already contains files, whose rows would appear in the new table beside those of the query", table.Location).
				WithHint("choose an empty location, or create the table without a query and use INSERT INTO or INSERT OVERWRITE")
		}
		if ifNotExists && table.Catalog == "" && !s.notedAbsent(table) {
			s.warnReplacedRuns(table, "the statement has IF NOT EXISTS")
		}
	}
	return t.startAfresh(ctx, table, c)
}
