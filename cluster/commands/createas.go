package commands

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// createAs runs CREATE TABLE … AS SELECT. The table appears with all its rows, or not at all.
func (s *Statement) createAs(ctx context.Context, st *ast.CreateTable) error {
	n, err := bind.Query(s.env.Bind, st.As)
	if err != nil {
		return err
	}
	t, err := s.env.CreateTable(st, n.Fields())
	if err != nil {
		return err
	}
	create := catalog.CreateTable{Table: t, IfNotExists: st.IfNotExists}
	return s.create(ctx, create, func(tx *transaction) error {
		if n, err = s.HandOver(ctx, n); err != nil {
			return err
		}
		if n, err = inOrder(n, t); err != nil {
			return err
		}
		to := target{table: t, dynamic: len(t.Partition), location: strings.TrimSuffix(t.Location, "/")}
		if t.Handler != "" {
			return s.write(ctx, tx, n, to)
		}
		files, err := s.writeFiles(ctx, tx, n, to)
		if err != nil {
			return err
		}
		tx.add(files)
		var partitions []ddl.Destination
		for _, name := range partitionsOf(files) {
			partitions = append(partitions, ddl.NewDestination(t, catalog.ParsePartitionName(name)))
		}
		tx.register(t, partitions)
		return nil
	})
}

// inOrder returns n with its columns in the order and the types of t: data columns first, then partition columns.
func inOrder(n logical.Node, t *catalog.Table) (logical.Node, error) {
	fields := n.Fields()
	used := make([]bool, len(fields))
	p := &logical.Project{Input: n}
	data := len(t.Columns)
	for i, c := range t.AllColumns() {
		at := -1
		for j, f := range fields {
			if !used[j] && (f.Name == c.Name || i < data && !isKey(t, f.Name)) {
				at = j
				break
			}
		}
		if at < 0 {
			return nil, diag.Errorf(diag.Internal, "no column for %s", c.Name)
		}
		used[at] = true
		f := fields[at]
		e, err := expr.NewCast(f.Column(diag.Span{}), c.Type, diag.Span{})
		if err != nil {
			return nil, err
		}
		p.Exprs = append(p.Exprs, e)
		p.Out = append(p.Out, logical.Field{ID: castIDs + f.ID, Name: c.Name, T: c.Type})
	}
	return p, nil
}

func isKey(t *catalog.Table, name string) bool {
	return slices.ContainsFunc(t.Partition, func(c catalog.Column) bool { return c.Name == name })
}

// create adds a table; write writes its files. With IF NOT EXISTS it does nothing if the table exists.
func (s *Statement) create(ctx context.Context, create catalog.CreateTable, write func(*transaction) error) error {
	old := s.env.Bind.Snapshot.Table(create.Table.Database, create.Table.Name)
	hides := old != nil && create.Table.Temporary && !old.Temporary && !create.IfNotExists
	if !hides {
		next, err := s.env.Bind.Snapshot.Apply(create)
		if err != nil || next == s.env.Bind.Snapshot {
			return err
		}
	}
	var err error
	tx := s.begin()
	defer tx.end()
	if create.Table.Kind == catalog.Managed && create.Table.Handler == "" {
		if create.Fresh, err = tx.makeRoom(ctx, s.env, create.Table); err != nil {
			return err
		}
	}
	if r, t := s.env.Bind.Rights, create.Table; r != nil && !r.Admin() && t.Kind == catalog.External && inDefaultFolder(s.env, t) {
		// The default folder may be that of a table which had this name, or will have it.
		if err := tx.open(ctx); err != nil {
			return err
		}
		t.Location = tx.numbered(t.Location)
	}
	if !create.Fresh && !create.Table.Temporary && create.Table.Handler == "" {
		if err := s.claim(ctx, tx, create.Table); err != nil {
			return err
		}
	}
	tx.change(create)
	err = write(tx)
	if err == nil {
		err = tx.commit(ctx)
	}
	if k := diag.KindOf(err); create.IfNotExists && (k == diag.Conflict || k == diag.Exists) {
		if snap, lerr := s.Source.Load(ctx); lerr == nil && snap.Table(create.Table.Database, create.Table.Name) != nil {
			return nil // another statement has created it in the meantime
		}
	}
	return err
}

// claim prepares the folder of a new table if a dropped table still lies there. A managed table begins without the rows that were inserted into that
// one. Files of other programs stay.
func (s *Statement) claim(ctx context.Context, tx *transaction, t *catalog.Table) error {
	dropped, err := s.Source.Claim(ctx, t.Location)
	if err != nil || !dropped || t.Kind != catalog.Managed {
		return err
	}
	snap, err := s.Snapshot(ctx)
	if err != nil {
		return err
	}
	folder := strings.TrimSuffix(t.Location, "/")
	files, err := s.filesIn(ctx, folder, true)
	files = slices.DeleteFunc(files, func(f catalog.File) bool { return !snap.Files.Wrote(f.Name) })
	tx.change(catalog.Replace{At: s.Session.Now, Table: t.FullName(), Folder: catalog.Folder{Path: folder, Files: files}})
	return err
}

// makeRoom creates the folder of a new managed table. If the table has no LOCATION, and its default folder has files or belongs to another table,
// it gets a folder with a number in its name. fresh: the folder is the default one, so the commit must check that no other table has taken it.
func (t *transaction) makeRoom(ctx context.Context, env *ddl.Env, tab *catalog.Table) (fresh bool, err error) {
	s := t.s
	store, err := s.Set.Store(tab.Location)
	if err != nil {
		return false, err
	}
	if err := t.open(ctx); err != nil {
		return false, err
	}
	if fresh = inDefaultFolder(env, tab); fresh {
		taken, err := s.Source.Taken(ctx, tab.Location)
		if err != nil {
			return false, err
		}
		if !taken {
			for _, err := range store.List(ctx, tab.Location+"/") {
				if err != nil {
					return false, err
				}
				taken = true
				break
			}
		}
		if taken {
			tab.Location = t.numbered(tab.Location)
		}
	}
	m, ok := store.(connectors.DirMaker)
	if !ok {
		return fresh, nil
	}
	if err := t.enter(strings.TrimSuffix(tab.Location, "/")); err != nil {
		return false, err
	}
	t.made = append(t.made, strings.TrimSuffix(tab.Location, "/"))
	return fresh, m.MakeDir(ctx, tab.Location)
}

func inDefaultFolder(env *ddl.Env, t *catalog.Table) bool {
	return t.Location == catalog.NamedFolder(env.Bind.Snapshot.Database(t.Database).Location, t.Name)
}

// numbered returns a folder beside folder that no other transaction chooses. The transaction is open.
func (t *transaction) numbered(folder string) string {
	return folder + "-" + strconv.FormatUint(t.write.Number, 10)
}
