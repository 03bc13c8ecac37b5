package catalog

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

const (
	// maxLookups is the number of names up to which fetching each table costs less than listing its database.
	maxLookups = 8
	// listers is the number of databases that are read at a time, so that the waits for throttled ones overlap.
	listers = 8
	// throttleCheck is how often a listing that waits asks whether it is throttled.
	throttleCheck = 250 * time.Millisecond
)

// Selection names the tables that a listing wants of a database.
type Selection struct {
	Database *Database
	// Names, if not nil, has the name of every wanted table.
	Names []string
	// Filter returns those of some sorted names that are wanted, without changing its argument. It also gets the names
	// of tables that are hidden from the user. Its calls do not overlap. nil wants all.
	Filter func(names []string) []string
}

// Everything selects all tables of s.
func (s *Snapshot) Everything() (all []Selection) {
	for _, name := range slices.Sorted(maps.Keys(s.Databases)) {
		all = append(all, Selection{Database: s.Databases[name]})
	}
	return all
}

// Unlisted returns a warning for each attached catalog whose databases s lacks. If databases is not nil, only the
// catalogs of those count.
func (s *Snapshot) Unlisted(databases []string) (lacks warning.List) {
	for name, why := range s.Away {
		isWithin := func(database string) bool { return s.catalogOf(database) == name }
		if databases == nil || slices.ContainsFunc(databases, isWithin) {
			lacks.AddNew(warning.NotListed.Newf("the databases of %s are not listed: %v", name, why))
		}
	}
	return lacks
}

// Select returns the selected tables, sorted by name within each database. It reads no other definitions. What an
// attached catalog denies or throttles is left out, with a warning.
func Select(ctx context.Context, wanted []Selection) (tables []*Table, lacks warning.List, err error) {
	readers := make([]selectionReader, len(wanted))
	for i, w := range wanted {
		readers[i].Selection = w
	}
	inParallel(readers, func(r *selectionReader) { r.findNames(ctx) })
	for i := range readers {
		if r := &readers[i]; r.Filter != nil && len(r.names) > 0 {
			r.names = r.Filter(r.names)
		}
	}
	inParallel(readers, func(r *selectionReader) { r.readTables(ctx) })
	for _, r := range readers {
		kind := diag.KindOf(r.err)
		isRefused := r.Database.Catalog != "" && (kind == diag.Denied || kind == diag.Throttled)
		switch {
		case isRefused:
			lacks.AddNew(warning.NotListed.Newf("tables of %s are not listed: %v", r.Database.Name, r.err))
		case r.err != nil:
			return nil, nil, r.err
		}
		tables = append(tables, r.tables...)
	}
	return tables, lacks, nil
}

// UnlistedColumns returns a warning for each of tables whose columns are unknown.
func UnlistedColumns(tables []*Table) (lacks warning.List) {
	for _, t := range tables {
		const text = "columns of %s are not listed: %v"
		switch name := t.FullName(); {
		case t.Damaged != nil && len(t.Columns) == 0:
			lacks.Add(warning.NotListed.Newf(text, name, t.Damaged).OnTable(name))
		case t.LacksColumns:
			lacks.Add(warning.NotListed.Newf(text, name, "only the table's own metadata has them").OnTable(name))
		}
	}
	return lacks
}

// selectionReader reads the tables of one Selection.
type selectionReader struct {
	Selection
	names  []string
	tables []*Table
	err    error
}

func inParallel(readers []selectionReader, step func(*selectionReader)) {
	var remote errgroup.Group
	remote.SetLimit(listers)
	for i := range readers {
		r := &readers[i]
		if r.Database.Catalog == "" || len(readers) == 1 { // a single database delays no others
			step(r)
			continue
		}
		remote.Go(func() error {
			next := *r // an abandoned step still changes it
			if err := r.Database.UnlessThrottled(func() error { step(&next); return nil }); err != nil {
				r.err = err
			} else {
				*r = next
			}
			return nil
		})
	}
	remote.Wait() // each reader has its own error
}

// UnlessThrottled returns the result of read, or the error of db.Throttled if that comes first. read then goes on in
// the background, and fills the cache if a retry succeeds.
func (db *Database) UnlessThrottled(read func() error) error {
	if db.Throttled == nil {
		return read()
	}
	done := make(chan error, 1)
	go func() { done <- read() }()
	for {
		select {
		case err := <-done:
			return err
		case <-time.After(throttleCheck):
			if err := db.Throttled(); err != nil {
				return err
			}
		}
	}
}

func (r *selectionReader) findNames(ctx context.Context) {
	r.err = context.Cause(ctx)
	if r.err != nil || r.lookUp() {
		return
	}
	r.err = r.Database.Tables.List()
	if r.err == nil {
		r.names = r.Database.Tables.Candidates()
	}
}

// lookUp finds the names without a listing, and reports whether that has settled them.
func (r *selectionReader) lookUp() bool {
	if r.Names == nil || len(r.Names) > maxLookups {
		return false
	}
	var found []string
	for _, name := range r.Names {
		switch t := r.Database.Tables.Table(name); {
		case t == nil:
		case isUnanswered(t):
			r.err = t.Damaged
			return true
		case t.Damaged != nil: // a catalog also refuses names that are invalid or do not exist
			return false
		default:
			found = append(found, strings.ToLower(name))
		}
	}
	slices.Sort(found)
	r.names = slices.Compact(found)
	return true
}

func (r *selectionReader) readTables(ctx context.Context) {
	for _, name := range r.names {
		switch t := r.Database.Tables.Table(name); {
		case ctx.Err() != nil:
			r.err = context.Cause(ctx)
			return
		case t == nil:
		case isUnanswered(t): // each further table would take as long
			r.err = t.Damaged
			return
		default:
			r.tables = append(r.tables, t)
		}
	}
}

func isUnanswered(t *Table) bool {
	kind := diag.KindOf(t.Damaged)
	return kind == diag.Unavailable || kind == diag.Throttled
}
