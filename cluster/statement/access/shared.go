package access

import (
	"context"
	"slices"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// checkTargets calls checkShared for the tables whose files st changes or lists. Tables that a query reads are checked by the binder instead.
func (c *Checker) checkTargets(ctx context.Context, st ast.Statement) error {
	targets := targetsOf(st)
	if len(targets) == 0 || c.Rights == nil {
		return nil
	}
	env, err := c.Host.Env(ctx)
	if err != nil {
		return err
	}
	for _, target := range targets {
		t, _ := env.Table(*target.Table)
		if t == nil { // the statement itself reports why
			continue
		}
		if err := c.checkShared(ctx, env.Bind.Rights, t, target.Overwrite || t.HasKey()); err != nil {
			return diag.Place(err, target.Table.Span())
		}
	}
	return nil
}

// targetsOf returns the tables whose files st changes or lists. Overwrite is set for tables from which st removes files.
func targetsOf(st ast.Statement) (all []ast.InsertTarget) {
	add := func(name *ast.QName, removes bool) {
		if name != nil {
			all = append(all, ast.InsertTarget{Table: name, Overwrite: removes})
		}
	}
	switch st := st.(type) {
	case *ast.Insert:
		add(st.Target.Table, st.Target.Overwrite)
	case *ast.MultiInsert:
		for _, insert := range st.Inserts {
			add(insert.Target.Table, insert.Target.Overwrite)
		}
	case *ast.Load:
		add(&st.Table, st.Overwrite)
	case *ast.Truncate:
		add(&st.Name, true)
	case *ast.Delete:
		add(&st.Table, true)
	case *ast.Undelete:
		add(&st.Table, false)
	case *ast.CreateTable:
		if st.OrReplace && st.As != nil && st.Location != "" {
			add(&st.Name, true)
		}
	case *ast.Msck:
		add(&st.Name, false)
	case *ast.Show:
		if st.Kind == ast.ShowPartitions {
			add(st.Table, false)
		}
	case *ast.AlterTable:
		switch a := st.Action.(type) {
		case *ast.DropPartitions, *ast.RenamePartition, *ast.Compact:
			add(&st.Name, true)
		case *ast.ExchangePartition:
			add(&st.Name, false)
			add(&a.With, true)
		}
	}
	return all
}

// checkShared returns an error if t shares files with another table and using t would bypass the privileges on that table. r holds the user's
// privileges. The check runs at each use of t, since privileges can be revoked and the other table can be created later.
func (c *Checker) checkShared(ctx context.Context, r *privileges.Set, t *catalog.Table, removes bool) error {
	if r == nil || !r.MayShare(t, removes) {
		return nil
	}
	owners, err := c.Source.Owners(ctx, catalog.Question{Of: t})
	if err != nil {
		return err
	}
	warehouse := new(catalog.Resolver).Folder(c.Warehouse)
	outside := func(o catalog.Owner) bool { return o.Is(t) && !connectors.Below(o.Folder, warehouse) }
	if slices.ContainsFunc(owners, outside) {
		precedes := func(other *catalog.Table) bool {
			return r.OwnerOf(other) == nil && !(catalog.Owner{Table: other}).Is(t)
		}
		declared, err := c.Folders.Owners(ctx, catalog.Question{Of: t}.With(owners), precedes)
		if err != nil {
			return err
		}
		owners = append(owners, declared...)
	}
	return r.CheckShared(t, owners, warehouse, removes)
}
