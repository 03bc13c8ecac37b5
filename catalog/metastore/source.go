// Package metastore attaches the databases of a Hive metastore, or of a similar Service, to a warehouse, either as hive.db.table or in place of the
// warehouse's own databases. It caches the service's responses in memory, and plans from the cache while the service is slow or down.
//
// Read Source first, then kept, which determines how long a response is cached.
package metastore

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/hmspb"
)

// Catalog is the name under which the metastore is attached. Table t in the metastore's database d is called hive.d.t.
const Catalog = "hive"

// viewTime is how long a snapshot is reused by later statements.
const viewTime = 2 * time.Second

// Config configures a Source.
type Config struct {
	Service Service
	Machine *sys.Machine
	// Only makes the metastore's databases the only ones, with unprefixed names. The warehouse must have no tables.
	Only bool
	// Glue is the Table.Glue of all its tables.
	Glue string
	// Check is called for each file-based definition in the metastore. It returns an error if the files cannot be read, and sets the actual column
	// types.
	Check func(*catalog.Table) error
	// ViewType parses the type of a column in a view of Presto, Trino or Athena. Only such views need it.
	ViewType func(string) (arrow.DataType, error)
}

// Source combines a warehouse with the databases of a metastore. Each change goes to whichever of the two contains its database.
type Source struct {
	catalog.Warehouse
	cfg     Config
	service Service

	databases   kept[map[string]*catalog.Database] // by full name, without tables
	definitions atomic.Uint64                      // the last Table.Changed
	filling     sync.Mutex                         // held by the one table whose partitions are read in the background
	altering    sync.Mutex                         // held from reading a definition to writing it back, as not every service has versions

	mu     sync.Mutex
	tables map[string]*table // by full name
	names  map[string]*kept[[]string]
	view   view
	recent view // for statements with a horizon, whose calls to the metastore the others need not wait for
}

// view caches the snapshot that Source returned most recently.
type view struct {
	own   *catalog.Snapshot // the warehouse's part
	whole *catalog.Snapshot
	made  time.Time

	horizon time.Time // its tables were read after this time
}

// New returns a Source for a warehouse. It does not call the metastore yet.
func New(w catalog.Warehouse, cfg Config) *Source {
	return &Source{Warehouse: w, cfg: cfg, service: cfg.Service, tables: map[string]*table{}, names: map[string]*kept[[]string]{}}
}

// Load implements catalog.Source.
func (s *Source) Load(ctx context.Context) (*catalog.Snapshot, error) {
	own, err := s.Warehouse.Load(ctx)
	if err != nil {
		return nil, err
	}
	return s.with(ctx, own)
}

// Hold implements catalog.Warehouse.
func (s *Source) Hold(ctx context.Context) (*catalog.Snapshot, func(), error) {
	own, release, err := s.Warehouse.Hold(ctx)
	if err != nil {
		return nil, nil, err
	}
	whole, err := s.with(ctx, own)
	if err != nil {
		release()
		return nil, nil, err
	}
	return whole, release, nil
}

// with returns the given warehouse snapshot extended with the databases of the metastore. If they cannot be fetched, the result records the reason.
func (s *Source) with(ctx context.Context, own *catalog.Snapshot) (*catalog.Snapshot, error) {
	now, horizon, cached := s.cfg.Machine.Now(), catalog.Horizon(ctx), &s.view
	if !horizon.IsZero() {
		cached = &s.recent
	}
	s.mu.Lock()
	if v := *cached; v.own == own && !v.horizon.Before(horizon) {
		age := viewTime
		if v.whole.Away != nil { // statements that do not need the metastore need not wait for it each time
			age = retryTime
			if s.databases.ready(ctx, s.cfg.Machine.Now) { // it has responded in the background
				age = 0
			}
		}
		if now.Sub(v.made) < age {
			defer s.mu.Unlock()
			return v.whole, nil
		}
	}
	s.mu.Unlock()
	whole := *own
	whole.Databases = maps.Clone(own.Databases)
	if s.cfg.Only {
		if err := empty(own); err != nil {
			return nil, err
		}
		whole.Only = Catalog
		clear(whole.Databases)
	}
	dbs, err := s.databases.getUnlessHung(ctx, s.cfg.Machine.Now, s.readDatabases)
	if err != nil {
		whole.Away = map[string]error{Catalog: err}
	} else if s.cfg.Only { // sessions begin in it and have their temporary tables there, and Glue need not have one
		whole.Databases[catalog.DefaultDatabase] = &catalog.Database{Name: catalog.DefaultDatabase, Catalog: Catalog, Tables: catalog.NewTables(nil)}
	}
	later := catalog.WithHorizon(context.Background(), horizon)
	for name, db := range dbs {
		seen := *db
		seen.Tables = catalog.NewTables(&tables{ctx: later, s: s, db: name, seen: map[string]*catalog.Table{}})
		whole.Databases[name] = &seen
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	*cached = view{own, &whole, now, horizon}
	return &whole, nil
}

// empty returns an error if the given warehouse snapshot contains a table. Making the metastore the only catalog would hide such a table, and nothing
// would then prevent other users from reading or deleting its files.
func empty(own *catalog.Snapshot) error {
	if err := own.List(); err != nil {
		return err
	}
	for _, db := range own.Databases {
		if names := db.Tables.Names(); len(names) > 0 {
			return diag.Errorf(diag.Config, "the metastore cannot be the only catalog: the warehouse contains tables, such as %s.%s", db.Name, names[0]).
				WithHint("pass an empty folder to --warehouse, or omit --metastore-only")
		}
	}
	return nil
}

// forgetView discards the cached snapshot, so that the next statement sees the latest changes.
func (s *Source) forgetView() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.view, s.recent = view{}, view{}
}

func (s *Source) readDatabases(ctx context.Context) (map[string]*catalog.Database, error) {
	found, err := s.service.Databases(ctx)
	if err != nil {
		return nil, err
	}
	out := map[string]*catalog.Database{}
	for _, db := range found {
		if db != nil && db.Name != "" {
			d := fromDatabase(s.prefix(), db)
			if r, ok := s.service.(Retrier); ok {
				d.Throttled = func() error { return r.Throttled(strings.ToLower(db.Name)) }
			}
			out[d.Name] = d
		}
	}
	return out, nil
}

// prefix returns the prefix of the metastore's database names.
func (s *Source) prefix() string {
	if s.cfg.Only {
		return ""
	}
	return Catalog + "."
}

// within returns the name that a database has inside the metastore, without the catalog prefix. ok is false if the database does not belong to the
// metastore.
func (s *Source) within(database string) (name string, ok bool) {
	name, ok = strings.CutPrefix(strings.ToLower(database), s.prefix())
	return name, ok && name != ""
}

// tables holds the tables of one database, as one snapshot sees them. It implements catalog.Stored.
type tables struct {
	ctx context.Context // has the horizon, because the methods of catalog.Stored take no context
	s   *Source
	db  string

	mu   sync.Mutex
	seen map[string]*catalog.Table // nil: there is none
	last int                       // index of the name that was requested last
	run  int                       // how many names up to that were requested in ascending order
}

// List fetches the table names of the database.
func (t *tables) List() error {
	_, err := t.s.tableNames(t.ctx, t.db)
	return err
}

// Names returns the sorted table names, or nil if they cannot be fetched.
func (t *tables) Names() []string {
	names, err := t.s.tableNames(t.ctx, t.db)
	if err != nil {
		return nil
	}
	return names
}

// Table returns a table. If the metastore does not respond, the returned table carries the error.
func (t *tables) Table(name string) *catalog.Table {
	t.mu.Lock()
	if tab, ok := t.seen[name]; ok {
		defer t.mu.Unlock()
		return tab
	}
	next := t.ahead(name)
	t.mu.Unlock() // others need not wait for this table
	if next != nil {
		t.s.readDefinitions(t.ctx, t.db, next)
	}
	tab, err := t.s.definition(t.ctx, t.db, name)
	switch {
	case isNone(err):
		tab = nil
	case err != nil:
		tab = &catalog.Table{Database: t.db, Catalog: Catalog, Name: name, Kind: catalog.External, Damaged: err}
		if diag.KindOf(err) == diag.Unavailable {
			t.s.forgetView() // the next statement asks again
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if first, ok := t.seen[name]; ok { // all statements of a snapshot see the same
		return first
	}
	t.seen[name] = tab
	return tab
}

// tablesPage is how many definitions are fetched in one call.
const tablesPage = 100

// ahead returns the names of the tables whose definitions should be prefetched, starting with the given name. It returns nil unless the caller is
// reading the tables in sequence.
func (t *tables) ahead(name string) []string {
	names, _, ok := t.s.namesOf(t.db).last(t.s.cfg.Machine.Now)
	if !ok {
		return nil
	}
	const longRun = 8 // a listing with a filter skips names
	i, found := slices.BinarySearch(names, name)
	if i <= t.last {
		t.run = 0
	}
	inSequence := (t.run > 0 && i == t.last+1) || t.run >= longRun
	t.last, t.run = i, t.run+1
	if !found || !inSequence {
		return nil
	}
	return names[i:min(i+tablesPage, len(names))]
}

func (s *Source) namesOf(db string) *kept[[]string] {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.names[db] == nil {
		s.names[db] = &kept[[]string]{}
	}
	return s.names[db]
}

// tableNames returns the names of the tables and views in a database, sorted.
func (s *Source) tableNames(ctx context.Context, db string) ([]string, error) {
	cached := s.namesOf(db)
	get := cached.get
	if cached.isThrottled() { // or each listing of all databases would wait through the retries
		get = cached.getUnlessHung
	}
	return get(ctx, s.cfg.Machine.Now, func(ctx context.Context) ([]string, error) {
		name, _ := s.within(db)
		names, err := s.service.TableNames(ctx, name)
		return sortedNames(names), err
	})
}

// table is the cached metadata of one table.
type table struct {
	definition kept[*definition]
	partitions kept[*partitions]
}

// definition holds a table in both the metastore's form and winnow's. Table.Changed is a version number that changes when the table's files must be read
// differently.
type definition struct {
	there *hmspb.Table
	*catalog.Table
}

func (s *Source) table(db, name string) *table {
	s.mu.Lock()
	defer s.mu.Unlock()
	full := db + "." + name
	if s.tables[full] == nil {
		s.tables[full] = &table{}
	}
	return s.tables[full]
}

// definition returns the definition of a table. It returns the same pointer as long as the definition has not changed.
func (s *Source) definition(ctx context.Context, db, name string) (*catalog.Table, error) {
	d, err := s.defined(ctx, db, name)
	if err != nil {
		return nil, err
	}
	return d.Table, nil
}

func (s *Source) defined(ctx context.Context, db, name string) (*definition, error) {
	t := s.table(db, name)
	d, err := t.definition.get(ctx, s.cfg.Machine.Now, func(ctx context.Context) (*definition, error) {
		there, err := s.service.Table(ctx, strings.TrimPrefix(db, s.prefix()), name)
		if err != nil {
			return nil, err
		}
		return s.define(t, there), nil
	})
	if isNone(err) {
		s.mu.Lock()
		delete(s.tables, db+"."+name)
		s.mu.Unlock()
	}
	return d, err
}

// whole is like defined, but returns an error if the definition cannot be parsed. It is for callers that need more than the table's name.
func (s *Source) whole(ctx context.Context, db, name string) (*definition, error) {
	d, err := s.defined(ctx, db, name)
	if err == nil && d.Damaged != nil {
		return nil, d.Damaged
	}
	return d, err
}

// define converts a table fetched from the metastore to a definition. It reuses the definition cached in t if nothing has changed.
func (s *Source) define(t *table, there *hmspb.Table) *definition {
	old, _, ok := t.definition.last(s.cfg.Machine.Now)
	if ok && reflect.DeepEqual(old.there, there) {
		return old
	}
	tab := s.fromTable(there)
	tab.Glue, tab.Changed = s.cfg.Glue, s.definitions.Add(1)
	if ok && old.there.CreateTime == there.CreateTime && reflect.DeepEqual(old.there.Sd, there.Sd) && slices.EqualFunc(old.AllColumns(), tab.AllColumns(), sameColumn) {
		tab.Changed = old.Changed
	}
	return &definition{there, tab}
}

func sameColumn(a, b catalog.Column) bool { return a.Name == b.Name && datatype.Equal(a.Type, b.Type) }

// readDefinitions fetches the definitions of several tables in one call, unless the first table's cached definition is fresh. Tables missing from the
// response are fetched later.
func (s *Source) readDefinitions(ctx context.Context, db string, names []string) {
	var missing []string
	oldest := min(minAge/2, s.cfg.Machine.Now().Sub(catalog.Horizon(ctx)))
	for i, name := range names {
		if _, age, ok := s.table(db, name).definition.last(s.cfg.Machine.Now); !ok || age > oldest {
			missing = append(missing, name)
		} else if i == 0 {
			return
		}
	}
	there, _ := s.within(db)
	begun := s.cfg.Machine.Now()
	found, err := s.service.Tables(ctx, there, missing)
	if err != nil { // a caller that needs one of them fetches it and gets the error
		return
	}
	for _, f := range found {
		if f != nil {
			t := s.table(db, strings.ToLower(f.TableName))
			t.definition.set(s.define(t, f), begun)
		}
	}
}

// Old returns the age of t's cached metadata if it is stale because the metastore does not respond, and 0 otherwise.
func (s *Source) Old(t *catalog.Table) time.Duration {
	kept := s.table(t.Database, t.Name)
	return max(kept.definition.overdue(s.cfg.Machine.Now), kept.partitions.overdue(s.cfg.Machine.Now))
}

// Refresh makes the next statement fetch t and the locations of its partitions from the metastore again.
func (s *Source) Refresh(t *catalog.Table) {
	if p, _, ok := s.table(t.Database, t.Name).partitions.last(s.cfg.Machine.Now); ok {
		p.doubted.Store(true)
	}
	s.changed(t.Database, t.Name)
	s.forgetView()
}
