package commands

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
)

// A statement that reads the files which it replaces lists them once; see package pinned. This file finds the changes
// by other programs that would still lose or double rows. The statement then starts again.

// mayRewrite reports whether st can replace files with the result of a query, or remove them because of one.
func (s *Statement) mayRewrite(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Insert:
		return s.overwrites(st.Target.Overwrite)
	case *ast.CreateTable:
		return st.OrReplace && st.As != nil
	case *ast.MultiInsert, *ast.Unload:
		return true
	case *ast.Delete:
		return hasQuery(st)
	}
	return false
}

func hasQuery(st ast.Statement) (found bool) {
	ast.Walk(st, func(n ast.Node) bool {
		_, isQuery := n.(*ast.Query)
		found = found || isQuery
		return !found
	})
	return found
}

// overwrites reports whether an INSERT replaces rows. keyword says whether it has OVERWRITE.
func (s *Statement) overwrites(keyword bool) bool {
	return keyword || existingOf(s.Session) == overwriteExisting
}

// toReplace returns the records of the visible files of c, and notes them for checkRewritten.
func (t *transaction) toReplace(ctx context.Context, c contents) ([]catalog.File, error) {
	t.rewritten = append(t.rewritten, c)
	return t.s.records(ctx, c.folder, c.visible)
}

// spareNew keeps the files of the dynamic partitions that were registered after the query had read their table.
func (s *Statement) spareNew(ctx context.Context, t target, destinations []ddl.Destination) error {
	if !t.overwrite || s.pins == nil {
		return nil
	}
	for _, to := range destinations {
		for _, p := range to.Existing {
			if err := s.pins.SpareIfNew(ctx, t.seen, p); err != nil {
				return err
			}
		}
	}
	return nil
}

// offload is Host.Offload for a query that may read the files which it replaces. Another engine makes its own listing,
// which is known to equal that of the statement only if the files are the same before and after.
func (t *transaction) offload(ctx context.Context, query logical.Node, to target) (logical.Node, error) {
	plan, err := t.s.Offload(ctx, query)
	if err != nil || plan == query {
		return plan, err
	}
	var r catalog.Resolver
	readsTarget := func(scan *logical.Scan) bool {
		return scan.Table.InFiles() && catalog.Overlaps(r.Folder(scan.Table.Location), r.Folder(to.table.Location))
	}
	replacesFiles := to.overwrite && to.table.InFiles()
	if replacesFiles && slices.ContainsFunc(optimize.Partitions(query), readsTarget) {
		t.readRemotely = true
		_, err = t.s.pinnedContents(ctx, outputOf(to.table), to.location, true)
	}
	return plan, err
}

// checkRewritten fails if the commit could lose or double rows of other programs.
func (t *transaction) checkRewritten(ctx context.Context) error {
	s := t.s
	if copiesNoRows := t.undoable != nil; s.pins == nil || copiesNoRows {
		return nil
	}
	var read []connectors.Object
	for _, c := range t.rewritten {
		for _, o := range c.visible {
			if t.readRemotely || s.wasRead(o) {
				read = append(read, o)
			}
		}
	}
	if err := s.checkFinished(ctx, read); err != nil {
		return err
	}
	check := s.checkInPlace
	if t.readRemotely {
		check = s.checkUnchanged
	}
	for _, c := range t.rewritten {
		if err := check(ctx, c); err != nil {
			return err
		}
	}
	return s.pins.Missed()
}

func (s *Statement) wasRead(o connectors.Object) bool {
	return s.pins.WasRead(connectors.Parent(o.Path))
}

func changedError(path string) error { return fmt.Errorf("%s: %w", path, connectors.ErrChanged) }

func sameVersion(a, b connectors.Object) bool {
	return a.Path == b.Path && a.Size == b.Size && a.ETag == b.ETag && a.ModTime.Equal(b.ModTime)
}

// checkInPlace fails if a file that was read has been renamed or written to.
func (s *Statement) checkInPlace(ctx context.Context, c contents) error {
	if !slices.ContainsFunc(c.visible, s.wasRead) {
		return nil
	}
	now, err := s.Trash.FilesBelow(ctx, c.folder)
	if err != nil {
		return err
	}
	for _, was := range c.visible {
		is := now[strings.TrimPrefix(was.Path, c.folder+"/")]
		if !sameVersion(was, is) && s.wasRead(was) {
			return unfinishedError(was.Path, "has changed since it was listed")
		}
	}
	return nil
}

// checkUnchanged fails unless a folder still has exactly the files of c.
func (s *Statement) checkUnchanged(ctx context.Context, c contents) error {
	now, err := s.contentsOf(ctx, c.of, c.folder, c.deep)
	slices.SortFunc(now.visible, func(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) })
	if err != nil || slices.EqualFunc(c.visible, now.visible, sameVersion) {
		return err
	}
	if err := s.checkInPlace(ctx, c); err != nil { // it can name the file
		return err
	}
	return changedError(c.folder)
}

// predecessor returns the table whose files CREATE OR REPLACE replaces with those of t, if there is one, and pins them.
func (s *Statement) predecessor(t *catalog.Table) target {
	old := s.env.Bind.Snapshot.Table(t.Database, t.Name)
	replaced := s.pins != nil && old != nil && old.Temporary == t.Temporary
	if !replaced || !old.InFiles() {
		return target{}
	}
	var r catalog.Resolver
	if filesStay := !old.OwnsFolder() && r.Folder(old.Location) != r.Folder(t.Location); filesStay {
		return target{}
	}
	s.pins.Target(old.Location)
	return target{table: old, location: tableFolder(old), overwrite: true}
}

// checkPredecessor fails if files have arrived in a folder that the query has read and that goes to the trash as a whole.
func (t *transaction) checkPredecessor(ctx context.Context, old target) error {
	s := t.s
	leavesWhole := old.overwrite && t.succeeded == nil
	if !leavesWhole {
		return nil
	}
	if read := t.readRemotely || s.pins.WasRead(old.location); !read {
		return nil
	}
	c, err := s.pinnedContents(ctx, outputOf(old.table), old.location, true)
	if err != nil {
		return err
	}
	if err := s.checkFinished(ctx, c.visible); err != nil {
		return err
	}
	return s.checkUnchanged(ctx, c)
}
