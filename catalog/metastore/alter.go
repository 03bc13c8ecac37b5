package metastore

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// Reload renews the cached definition of a table, or of a database if name is "". It does nothing for the databases of
// the warehouse.
func (s *Source) Reload(ctx context.Context, db, name string) {
	there, ok := s.within(db)
	if !ok {
		return
	}
	defer s.forgetView()
	db, name = strings.ToLower(db), strings.ToLower(name)
	if known, _, ok := s.databases.last(s.cfg.Machine.Now); ok && (name == "" || known[db] == nil) {
		s.databases.change()
	}
	if name == "" {
		return
	}
	begun := s.cfg.Machine.Now()
	found, err := s.service.Table(ctx, there, name)
	switch { // after a failure, queries still need the cache, and the statement's own calls report the error
	case isNone(err):
		s.changed(db, name)
	case err == nil:
		t := s.table(db, name)
		t.definition.replace(s.define(t, found), begun)
		t.partitions.change()
	}
}

func (s *Source) alterDatabase(ctx context.Context, c catalog.AlterDatabase) error {
	old, next := c.Old, c.Database
	name, _ := s.within(next.Name)
	s.altering.Lock()
	defer s.altering.Unlock()
	err := s.service.AlterDatabase(ctx, name, func(db *hmspb.Database) error {
		db.Parameters = withChanges(db.Parameters, old.Props, next.Props)
		if next.Location != old.Location {
			db.LocationUri = new(toLocation(next.Location))
		}
		if next.Owner != old.Owner {
			db.OwnerName, db.OwnerType = &next.Owner, new(hmspb.PrincipalType_USER)
		}
		return nil
	})
	s.databases.change()
	if isNone(err) {
		return diag.Errorf(diag.Unknown, "no database %q", next.Name).WithReason(diag.NoDatabase)
	}
	return err
}

// alterTable calls Service.AlterTable, and drops t from the cache.
func (s *Source) alterTable(ctx context.Context, t *catalog.Table, edit func(*hmspb.Table) error) error {
	db, _ := s.within(t.Database)
	s.altering.Lock()
	defer s.altering.Unlock()
	err := s.service.AlterTable(ctx, db, t.Name, edit)
	s.Refresh(t)
	if diag.KindOf(err) == diag.Conflict {
		return concurrentChange(t)
	}
	return err
}

func concurrentChange(t *catalog.Table) error {
	return diag.Errorf(diag.Conflict, "%s was changed by someone else while this statement ran", t.FullName()).
		WithHint("that change was kept, and this one was not made: run the statement again")
}

func cannotAlter(t *catalog.Table, why string) *diag.Error {
	return diag.Errorf(diag.Unsupported, "cannot alter %s: %s", t.FullName(), why)
}

// replaceTable applies the differences between c.Old and c.New to the current definition, which must still be c.Old.
func (s *Source) replaceTable(ctx context.Context, c catalog.ReplaceTable) (func(context.Context) error, error) {
	_, fromHere := s.within(c.Old.Database)
	if _, toHere := s.within(c.New.Database); !fromHere || !toHere {
		return nil, cannotAlter(c.Old, "RENAME TO cannot move it to another catalog").
			WithHint("create it there, and drop the old one")
	}
	var written definition
	err := s.alterTable(ctx, c.Old, func(t *hmspb.Table) error {
		if !sameDefinition(s.fromTable(t), c.Old) {
			return concurrentChange(c.Old)
		}
		if err := s.redefine(t, c.Old, c.New); err != nil {
			return err
		}
		written = definition{there: t, Table: s.fromTable(t)}
		if c.Old.Refused == nil && written.Refused != nil {
			return written.Refused
		}
		return written.Damaged
	})
	s.changed(c.New.Database, c.New.Name)
	if isNone(err) {
		return nil, concurrentChange(c.Old)
	}
	if err == nil && c.Cascade && len(written.there.PartitionKeys) > 0 {
		err = s.cascade(ctx, &written, formerNames(c.Old.Columns, c.New.Columns))
	}
	return func(ctx context.Context) error {
		_, err := s.replaceTable(ctx, catalog.ReplaceTable{Old: written.Table, New: c.Old, Cascade: c.Cascade})
		return err
	}, err
}

// sameDefinition reports whether a and b differ at most in their statistics.
func sameDefinition(a, b *catalog.Table) bool {
	essence := func(t *catalog.Table) []any {
		props := map[string]string{}
		maps.Copy(props, t.Props)
		delete(props, ddlTime)
		dropStatistics(props)
		return []any{t.Kind, t.Created.Unix(), t.Location, t.Format, t.View, t.Comment, t.Owner, props}
	}
	return reflect.DeepEqual(essence(a), essence(b)) && sameBuckets(a.Bucketing, b.Bucketing) &&
		identical(a.Columns, b.Columns) && identical(a.Partition, b.Partition)
}

// identical reports whether two lists of columns have the same names, types and comments.
func identical(a, b []catalog.Column) bool {
	return slices.EqualFunc(a, b, func(x, y catalog.Column) bool { return sameColumn(x, y) && x.Comment == y.Comment })
}

func sameBuckets(a, b catalog.Bucketing) bool {
	return a.Buckets == b.Buckets && slices.Equal(a.Columns, b.Columns) && slices.Equal(a.Sorted, b.Sorted)
}
