package commands

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"syscall"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/cluster/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// writeDirectory runs INSERT OVERWRITE DIRECTORY.
func (s *Statement) writeDirectory(ctx context.Context, b *bind.Target) error {
	t, err := s.env.Directory(b.Target.Dir, b.Plan.Fields())
	if err != nil {
		return err
	}
	return s.writeFolder(ctx, b.Plan, target{table: t, location: t.Location})
}

// writeFolder writes the rows of plan to a folder that belongs to no table. The folder must be empty, unless winnow.force.overwrite allows its
// files to be moved to the trash. A new folder appears with all its files at once if the store can move it.
func (s *Statement) writeFolder(ctx context.Context, plan logical.Node, t target) error {
	old, err := s.objectsIn(ctx, t.location, false)
	if err != nil {
		return err
	}
	if len(old) > 0 && !s.force() {
		return diag.Errorf(diag.Denied, "%s has files: external data is never moved or deleted", t.location).
			WithHint("write to an empty place, or set winnow.force.overwrite=true to move the old files to the trash")
	}
	store, err := s.Set.Store(t.location)
	if err != nil {
		return err
	}
	mover, _ := store.(connectors.Mover)
	node := s.writeNode(plan, t)
	fresh, number := false, uint64(0)
	if mover != nil {
		fresh = diag.KindOf(splits.Missing(ctx, s.Set, "", t.location)) == diag.NotFound
		beside := t.location
		if fresh {
			beside = path.Dir(t.location)
		}
		tx := s.begin()
		defer tx.end()
		if node.Staging, err = tx.aside(ctx, beside); err != nil {
			return err
		}
		if tx.write != nil {
			number = tx.write.Number
		}
	}
	files, err := s.runWrite(ctx, node)
	if err != nil {
		return err
	}
	if mover == nil {
		return s.trashReport(ctx, s.Set.MoveByCopy, t.location, number, old)
	}
	if f, ok := store.(connectors.Flusher); ok {
		if err := f.Flush(ctx, node.Staging); err != nil {
			return err
		}
	}
	if fresh && len(files) > 0 {
		if err := mover.Move(ctx, node.Staging, t.location); !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	var in []connectors.Rename
	for _, f := range files {
		in = append(in, connectors.Rename{From: f.path, To: f.final})
	}
	done, err := mover.MoveAll(ctx, in)
	if err == nil {
		err = s.trashReport(ctx, mover.MoveAll, t.location, number, old)
	}
	if err == nil {
		return nil
	}
	for _, f := range in[:done] { // the old files are still there, and are not to have others beside them
		err = errors.Join(err, s.Set.Remove(context.WithoutCancel(ctx), f.To))
	}
	return fmt.Errorf("put files into %s: %w", t.location, err)
}

// trashReport moves the old files of a folder to the trash of the warehouse, or to one in the folder if that is on another disk.
// number is the statement's: another statement can replace files of the same names within the same second. On an error it moves
// all files back.
func (s *Statement) trashReport(ctx context.Context, moveAll func(context.Context, []connectors.Rename) (int, error), folder string, number uint64, old []connectors.Object) error {
	entry := trash.EntryPath(&catalog.Discarded{When: s.Session.Now, Number: number, Name: path.Base(folder)})
	moveTo := func(trash string) error {
		var moves, back []connectors.Rename
		for _, f := range old {
			moves = append(moves, connectors.Rename{From: f.Path, To: trash + entry + "/" + path.Base(f.Path)})
		}
		done, err := moveAll(ctx, moves)
		if err == nil || done == 0 {
			return err
		}
		for _, m := range moves[:done] {
			back = append(back, connectors.Rename{From: m.To, To: m.From})
		}
		_, failed := moveAll(context.WithoutCancel(ctx), back)
		return errors.Join(err, failed)
	}
	if connectors.Scheme(folder) == "" {
		if err := moveTo(strings.TrimSuffix(s.Trash.Warehouse, "/")); !errors.Is(err, syscall.EXDEV) {
			return err
		}
	}
	if len(old) > 0 {
		s.Warn(fmt.Sprintf("the old files are in %s/%s: delete them when you like", folder, trash.Folder))
	}
	return moveTo(folder)
}

// unload runs UNLOAD (query) TO 'path' WITH (…).
func (s *Statement) unload(ctx context.Context, st *ast.Unload) error {
	n, err := bind.Query(s.env.Bind, st.Query)
	if err != nil {
		return err
	}
	t, err := s.env.UnloadTable(st, n.Fields())
	if err != nil {
		return err
	}
	if n, err = inOrder(n, t); err != nil {
		return err
	}
	if len(t.Partition) > 0 {
		if err := s.wantEmpty(ctx, t.Location); err != nil {
			return err
		}
	}
	return s.writeFolder(ctx, n, target{table: t, dynamic: len(t.Partition), location: t.Location})
}

// wantEmpty returns an error if there are files in a folder or below it.
func (s *Statement) wantEmpty(ctx context.Context, folder string) error {
	store, err := s.Set.Store(folder)
	if err != nil {
		return err
	}
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil {
			return err
		}
		if !connectors.Hidden(path.Base(o.Path)) {
			return diag.Errorf(diag.Exists, "%s has files", folder).
				WithHint("unload into an empty folder")
		}
	}
	return nil
}
