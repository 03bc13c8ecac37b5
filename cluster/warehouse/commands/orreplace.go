package commands

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file implements the parts of CREATE OR REPLACE TABLE that go beyond CREATE TABLE.

// checkSuccessor returns an error if CREATE OR REPLACE cannot replace the table old with the new table t. The replacement must be possible in one
// commit, and the rules that apply to old must also apply to t.
func (s *Statement) checkSuccessor(st *ast.CreateTable, old, t *catalog.Table) error {
	refuse := func(kind diag.Kind, why string) *diag.Error {
		return diag.At(st.Name.Span(), kind, "%s cannot be replaced: %s", old.FullName(), why).WithHint("run DROP TABLE, and then CREATE TABLE")
	}
	switch {
	case old.Kind == catalog.View:
		return refuse(diag.Type, "it is a view").WithHint("run DROP VIEW first")
	case old.Temporary && !t.Temporary:
		return refuse(diag.Type, "it is temporary").WithHint("use CREATE OR REPLACE TEMPORARY TABLE, or drop it first")
	case t.Handler != "" && st.As != nil:
		return refuse(diag.Unsupported, "rows that the handler "+t.Handler+" has written cannot be rolled back").WithHint("use INSERT OVERWRITE")
	}
	var r catalog.Resolver
	sameFiles := st.As == nil && old.Kind == catalog.External && catalog.Overlaps(r.Folder(t.Location), r.Folder(old.Location))
	if err := privileges.Replace(s.env.Bind.Rights, old, t, sameFiles); err != nil {
		return diag.Place(err, st.Name.Span())
	}
	return nil
}

// warnEndedGrants warns if the replaced table old had column-level grants, which the replacement revokes.
func (s *Statement) warnEndedGrants(old *catalog.Table) {
	if slices.ContainsFunc(old.Grants, func(g catalog.Grant) bool { return g.Columns != nil }) {
		s.Warn(warning.Privileges.New("the column-level grants on " + old.FullName() +
			" were revoked, because the new columns may contain different data: grant them again"))
	}
}

// succeed prepares the folder of a new table that replaces the table old in CREATE OR REPLACE. The files of old stay in place until the commit, so the
// query in st can read them.
func (t *transaction) succeed(ctx context.Context, old, table *catalog.Table, st *ast.CreateTable) error {
	s := t.s
	t.change(catalog.Into{Table: old})
	if old.InFiles() && old.Location != "" {
		if err := t.move(ctx, old, old.Location); err != nil { // rows that are written meanwhile would be lost
			return err
		}
	}
	var r catalog.Resolver
	named := table.Location
	same := r.Folder(named) == r.Folder(old.Location)
	if old.Kind == catalog.External && old.Handler == "" && same && st.Location != "" && st.As != nil {
		return t.refill(ctx, old, table)
	}
	empties, err := s.mayEmpty(ctx, old, "")
	if empties {
		bare := s.original(old).Clone()
		bare.Grants = nil                  // REVOKE reaches only its successor, so UNDROP must not bring grants back
		overwrites := same && st.As != nil // a file that stayed would add its rows to those of the query
		err = t.discardFiles(ctx, bare, s.sparesOthers(old) && !overwrites)
	}
	if err != nil {
		return err
	}
	if empties && same && s.managedOutside(table) {
		t.adopts = slices.ContainsFunc(t.replaced(), func(r catalog.Replace) bool { return r.Dropped.SharedFolder })
		return t.makeFolder(ctx, table)
	}
	unplaced := *st
	if s.namesDefaultFolder(table) {
		unplaced.Location = ""
	}
	if old.Kind == catalog.Managed && unplaced.Location != "" && catalog.Overlaps(r.Folder(named), r.Folder(old.Location)) {
		return diag.At(st.Name.Span(), diag.Exists, "cannot use the location %s: it is the folder of the table being replaced, and moves to the trash with it", old.Location).
			WithHint("choose another location or omit LOCATION; INSERT OVERWRITE replaces only the rows")
	}
	stays := s.warnReader(ctx, old, "")
	if err := t.settle(ctx, table, &unplaced); err != nil {
		return err
	}
	if table.Kind == catalog.Managed && table.Location != named && !stays && !empties && connectors.Scheme(named) == "" {
		table.Wanted = catalog.Canonical(named) // it is moved there when the old folder has gone to the trash
	}
	return nil
}

// refill prepares the folder of the external table old to receive the rows of the table that replaces it. All files in the folder are overwritten.
func (t *transaction) refill(ctx context.Context, old, table *catalog.Table) error {
	if err := writable(old); err != nil {
		return err
	}
	whole := old.Clone()
	whole.Props = map[string]string{"recursive": "true"} // with the folders of its partitions
	files, err := t.s.replaceable(ctx, t, whole, folderOf(catalog.PartitionSpec{Location: table.Location}))
	if err != nil {
		return err
	}
	t.overwritten[files.Path], t.succeeded = true, old
	return t.replace(ctx, old, files)
}
