package commands

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// delete runs DELETE. Unless that removes single rows (deleterows.go), the files of whole partitions or of the table are
// moved to the trash without being read, so the deleted rows are not counted.
func (s *Statement) delete(ctx context.Context, st *ast.Delete) (Outcome, error) {
	t, err := s.env.DataTable(st.Table)
	if err != nil {
		return Outcome{}, err
	}
	if t.Handler != "" {
		return Outcome{}, diag.At(st.Table.Span(), diag.Unsupported, "DELETE works by removing files, but the rows of %s are stored by the handler %s", t.FullName(), t.Handler).
			WithHint("%s", removalHint(t))
	}
	if bind.DeletesRows(s.env.Bind, st, t) {
		return s.deleteRows(ctx, t, st)
	}
	if why, _, err := readOnly(t); err != nil {
		return Outcome{}, diag.Place(err, st.Table.Span())
	} else if why != "" {
		return Outcome{}, diag.At(st.Table.Span(), diag.Unsupported, "rows cannot be deleted from %s, which is read-only: %s", t.FullName(), why).
			WithHint("remove them with the program that writes its files, or filter them out in a view: CREATE VIEW v AS SELECT * FROM %s WHERE …", t.FullName())
	}
	tx := s.begin()
	defer tx.end()
	if err := tx.join(ctx, t, tableFolder(t)); err != nil {
		return Outcome{}, err
	}
	if s.pins != nil { // a file that arrives after a subquery has checked its folder stays
		s.pins.Target(t.Location)
	}
	env, err := tx.withEarlierPartitions(ctx, t)
	if err != nil {
		return Outcome{}, err
	}
	stores := listing.Once(ctx, s.Set) // it lists many small folders in one request
	if t.PathPartitioned() {
		env = new(*env)
		env.Source = discover.Source{Warehouse: s.Source, Set: stores, Now: func() time.Time { return s.Session.Now }}
	}
	all, parts, plan, err := s.deleted(ctx, env, t, st)
	if err != nil {
		return Outcome{}, err
	}
	if plan != nil {
		if err := env.CheckDeleted(ctx, t, plan, parts); err != nil {
			return Outcome{}, err
		}
	}
	if err := tx.removePartitions(ctx, env, "DELETE", t, parts); err != nil {
		return Outcome{}, err
	}
	s.onlyRows = len(parts) == 0
	s.read = append(s.read, t.Location) // it would also remove a partition that another statement adds meanwhile
	tx.change(catalog.Into{Table: t})
	tx.outdate(t)
	drop := catalog.DropPartitions{Database: t.Database, Name: t.Name}
	for _, p := range parts {
		if err := s.empty(ctx, tx, t, p); err != nil {
			return Outcome{}, err
		}
		drop.Values = append(drop.Values, p.Values)
	}
	if t.IsPartitioned() && !t.PathPartitioned() && len(parts) > 0 {
		tx.change(drop)
	}
	if err := tx.warnUnread(ctx, env, stores, st, t, all, parts); err != nil {
		return Outcome{}, err
	}
	if err := tx.commit(ctx); err != nil || !t.IsPartitioned() {
		return Outcome{}, err
	}
	return Outcome{Text: fmt.Sprintf("partitions deleted: %d", len(parts))}, nil
}

// deleted returns the partitions of t, those for which the condition of st holds, and the plan of that condition or nil.
// A table without partitions is treated as a single partition.
func (s *Statement) deleted(
	ctx context.Context, env *ddl.Env, t *catalog.Table, st *ast.Delete,
) (all, chosen []catalog.PartitionSpec, plan logical.Node, err error) {
	if all, plan, err = env.Deleted(ctx, t, st); err != nil || plan == nil {
		return all, all, nil, err
	}
	err = s.Execute(ctx, plan, func(rec arrow.Record) {
		for _, i := range rec.Column(0).(*array.Int64).Int64Values() {
			chosen = append(chosen, all[i])
		}
	})
	return all, chosen, plan, err
}

// empty schedules the files in p for removal when tx commits. p is either a partition of t or stands for the whole of an unpartitioned table. A
// partition's folder is removed too.
func (s *Statement) empty(ctx context.Context, tx *transaction, t *catalog.Table, p catalog.PartitionSpec) error {
	old, err := s.replaceable(ctx, tx, t, folderOf(p))
	if foreign := new(*diag.Error); errors.As(err, foreign) && (*foreign).Reason == diag.ForeignFiles {
		(*foreign).Hint = "set winnow.force.overwrite=true to move them to the trash"
		if t.IsPartitioned() && !t.PathPartitioned() { // otherwise it would turn discovery off
			(*foreign).Hint += "; ALTER TABLE … DROP PARTITION removes partitions and leaves their files"
		} else {
			(*foreign).Hint += "; a view with a condition hides rows and leaves their files"
		}
	}
	if err != nil {
		return err
	}
	if len(old.Files) == 0 && t.PathPartitioned() { // a projection has many partitions without a folder
		return nil
	}
	if old.Gone = t.IsPartitioned(); old.Gone {
		if !t.PathPartitioned() && !plain(t, p) {
			tx.redefine(t)
		}
		if err := tx.move(ctx, t, old.Path); err != nil {
			return err
		}
	}
	return tx.replace(ctx, t, old)
}
