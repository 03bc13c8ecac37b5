package commands

import (
	"context"
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
)

// copyTo runs COPY … TO 'path'. It writes one file, which appears atomically; with PARTITION_BY it fills an empty folder, as UNLOAD does.
func (s *Statement) copyTo(ctx context.Context, st *ast.Unload) error {
	n, _, err := bind.StoredQuery(s.env.Bind, st.Query)
	if err != nil {
		return err
	}
	to, err := s.env.CopyTo(st, n.Fields())
	if err != nil {
		return err
	}
	if n, err = s.inOrder(n, to.Table, nil); err != nil {
		return err
	}
	tx := s.begin()
	defer tx.end()
	s.checkZone(ctx, tx, to.Table, n)
	t := target{table: to.Table, dynamic: len(to.Table.Partition), location: to.Table.Location}
	if t.dynamic > 0 {
		err = s.writeFolder(ctx, tx, n, t)
	} else if t.location, err = s.copyFile(ctx, st.Path, to.Overwrite); err == nil {
		node := s.writeNode(n, t)
		node.File = true
		_, err = s.runWrite(ctx, node)
	}
	if err != nil {
		return err
	}
	return tx.commit(ctx)
}

// copyFile returns the absolute path of the file that COPY writes, or an error if writing it is not allowed. The file is written outside any
// transaction, so no table may read it.
func (s *Statement) copyFile(ctx context.Context, given string, overwrite bool) (string, error) {
	file, err := connectors.Absolute(strings.TrimPrefix(given, "file://"))
	if err != nil {
		return "", err
	}
	if given == "" || strings.HasSuffix(given, "/") || strings.HasPrefix(file, "/dev/") && !strings.HasPrefix(file, "/dev/shm/") {
		return "", diag.Errorf(diag.BadValue, "COPY needs a file name, and %q is not one", given).WithHint("specify a file such as 'out.csv', or use UNLOAD to write a folder")
	}
	var resolver catalog.Resolver
	if s.Trash.InWarehouse(file) || connectors.Below(resolver.Folder(connectors.Parent(file)), resolver.Folder(s.Trash.Warehouse)) {
		return "", diag.Errorf(diag.Denied, "COPY cannot write into the warehouse: %s", file).WithHint("use INSERT, or choose a file elsewhere")
	}
	store, err := s.Set.Store(file)
	if err != nil {
		return "", err
	}
	if err := unchanged(tableformat.FromContext(ctx).Around(ctx, s.Set, connectors.Parent(file))); err != nil {
		return "", err
	}
	old, err := connectors.Find(ctx, store, file)
	if err != nil {
		return "", err
	}
	if old != nil && (!overwrite || s.limited()) {
		hint := "add the option (OVERWRITE) to replace it; the old file is not kept"
		if s.limited() {
			hint = "choose a new file name; only administrators may replace a file"
		}
		return "", diag.Errorf(diag.Exists, "%s already exists", file).WithHint("%s", hint)
	}
	folder := catalog.Folder{Path: connectors.Parent(file), Files: []catalog.File{{Name: path.Base(file)}}}
	q := catalog.Question{Depth: catalog.Exhaustive}
	if old == nil { // no rows can be lost
		q = catalog.Question{Depth: catalog.Nearby, Partial: true}
	}
	readers, err := s.readers(ctx, q, folder)
	if err != nil {
		return "", err
	}
	for _, o := range readers(folder) {
		if o.Table != nil {
			return "", diag.Errorf(diag.Denied, "COPY cannot write %s, because %s reads the files in that folder", file, s.ownerName(o)).
				WithHint("use INSERT, or choose a file elsewhere")
		}
	}
	return file, nil
}
