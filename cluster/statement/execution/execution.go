// Package execution runs a bound query. It decides whether to offload the query to another engine, optimises it, performs the checks that need no
// data, waits for a slot, and then uses the result cache or starts the plan on the workers. It does not parse, authorize or write.
//
// Read Statement first, then Statement.Query and Output.
package execution

import (
	"context"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/tableformat"
	"github.com/winnowdb/winnow/cluster/cache/resultcache"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/pinned"
	"github.com/winnowdb/winnow/cluster/files/rotation"
	"github.com/winnowdb/winnow/cluster/files/sharedindex"
	"github.com/winnowdb/winnow/cluster/files/splits"
	"github.com/winnowdb/winnow/cluster/files/versions"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/node/member"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/cluster/statement/tracker"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/stores/prefetch"
	"github.com/winnowdb/winnow/connectors/stores/sharing"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op/supplied"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/settings"
)

// Cluster holds the machines, stores and limits with which plans run.
type Cluster struct {
	Set              *connectors.Set
	Machine          *sys.Machine
	Members          member.Members
	Runner           dispatch.Runner
	Remote           *dispatch.Remote // reaches the workers in other processes; nil: there are none
	MemoryBytes      int64            // of one query in one process; 0: no limit
	ProcessBytes     int64            // the memory of this process; 0: no limit
	AllowTransform   bool             // whether TRANSFORM may be planned; workers hold the list of commands
	NoWorkers        time.Duration    // how long a query waits for a worker; 0: 10 seconds
	Splits           splits.Config
	BroadcastBytes   int64            // the largest table that a join sends to all workers; 0: by MemoryBytes
	BatchRows        int64            // 0: default
	HeldBytes        int64            // the rows that a query holds back for a restart; 0: heldBytes
	Engines          *offload.Engines // other engines for queries; nil: none. Set has them as a handler too
	ResultCacheBytes int64            // 0: by ProcessBytes, negative: no result is cached
	Cache            *diskcache.Cache // for statistics of files and outputs of tasks; nil: none, and workers do not use theirs
	Index            string           // the folder of the shared index of paths, and of tables that name none; "": none
}

// Executor holds the state that the statements of a coordinator share. Its methods may be called from several goroutines.
type Executor struct {
	Cluster
	Folders *versions.Folders

	results   *resultcache.Cache
	sections  *sharedindex.Cache
	listings  *sharing.Pool
	extents   doctor.ExtentCache
	trash     *trash.Trash
	metastore CachedCatalog // nil: none
}

// CachedCatalog is a catalog that caches the tables of another catalog.
type CachedCatalog interface {
	versions.Catalog
	// Old returns the age of the cached definition of t if it should have been refreshed and the other catalog does not respond; else 0.
	Old(t *catalog.Table) time.Duration
	// Refresh drops t from the cache.
	Refresh(t *catalog.Table)
	// Reload renews the cached definition of a table, or that of the database if name is "".
	Reload(ctx context.Context, database, name string)
}

// broadcastPart is a divisor: a table is broadcast if its estimated size is at most 1/broadcastPart of a query's memory.
const broadcastPart = 8

// resultsPart is the divisor of the process's memory for the result cache, and again for shared listings.
const resultsPart = 16

// The cache of shared indexes takes at most sectionsBytes, and the process's memory divided by sectionsPart.
const sectionsBytes, sectionsPart = 64 << 20, 32

// sharedListingBytes limits the pages of listings that are kept for slower queries. It is enough for about 200.
const sharedListingBytes = 64 << 20

// New returns an Executor for a warehouse, given that warehouse's trash. metastore may be nil.
func New(c Cluster, trash *trash.Trash, metastore CachedCatalog) *Executor {
	if c.Splits.TargetBytes == 0 {
		c.Splits = splits.DefaultConfig
	}
	if c.BroadcastBytes == 0 {
		c.BroadcastBytes = 64 << 20
		if c.MemoryBytes > 0 {
			c.BroadcastBytes = min(c.BroadcastBytes, c.MemoryBytes/broadcastPart)
		}
	}
	if c.NoWorkers == 0 {
		c.NoWorkers = 10 * time.Second
	}
	if c.ResultCacheBytes == 0 {
		c.ResultCacheBytes = budget.Lower(resultcache.DefaultSize, c.ProcessBytes/resultsPart)
	}
	return &Executor{
		Cluster: c, results: resultcache.New(c.ResultCacheBytes), trash: trash, metastore: metastore,
		sections: sharedindex.NewCache(budget.Lower(sectionsBytes, c.ProcessBytes/sectionsPart)),
		listings: sharing.NewPool(budget.Lower(sharedListingBytes, c.ProcessBytes/resultsPart)),
		Folders:  &versions.Folders{Source: trash.Source, Set: c.Set, Now: c.Machine.Now},
	}
}

// Options says what the caller does with the rows of a statement.
type Options struct {
	// Complete makes it an error to skip a file that may not be opened. It is for rows whose reader sees no warning.
	Complete bool
	// Unwatched says that nobody sees a row before the last one. A query by path then holds all rows back if the spill
	// folder has room, so that it can restart at any misfit.
	Unwatched bool
	// Repeatable says that the caller runs the query again after a late misfit. A temporary table then fails as a path
	// does, instead of losing the value with a warning.
	Repeatable bool
	// LookupBytes, unless it is 0, says that the caller expects few files to be read. The query ends with ErrManyFiles
	// before a scan reads more than so many bytes, unless the sizes of files are hidden from the user.
	LookupBytes int64
}

// Request holds the session, catalog, privileges and callbacks with which the plans of a statement run.
type Request struct {
	Options
	Session   *funcs.Session
	Source    catalog.Warehouse  // the catalog of the connection
	Tracked   *tracker.Statement // nil: the statement is only bound or planned
	Scheduled bool               // it is a run of a scheduled query
	// Policy returns the privileges of all users. It is nil if there is no authentication.
	Policy func() *privileges.Policy
	// OnScan is called with each scan of a plan that is about to run.
	OnScan func(*logical.Scan)
	// Once reports whether the session has not yet been advised on a topic, which it then has.
	Once func(topic string) bool
}

// Statement plans and runs the queries of one statement, on one snapshot of the catalog. Its own fields last through
// restarts. All other state belongs to attempt or fileFacts, which restarts replace.
type Statement struct {
	Request
	attempt
	fileFacts
	Set         *connectors.Set    // the stores, with the guard of its user
	ChecksFiles bool               // it looks for damage, so cached copies of metadata do not serve
	Report      *optimize.Interval // if set, its plans fill Gaps
	Counting    Counting           // if set with Report, its plans fill Counted
	Precounted  []InputCount       // by earlier statements of the report; they are left out of Counted

	executor *Executor
	folders  *pinned.Folders    // nil unless it may replace files that it reads; each attempt builds on the last
	archives map[string]archive // the tables of a TAIL, by archiveKey

	// The context of the statement refers to these.
	supplied  *supplied.Tables
	judge     *tableformat.Judge
	logs      *rotation.Scope // nil before KeepLogs, and if it uses that of a search
	downloads *prefetch.Kept  // nil before KeepDownloads
	sharing   *sharing.Query  // nil before ShareListings

	spooled    *budget.Budget // of its spools; nil before the first
	planMemory *budget.Budget // what the last plan itself takes

	view *visibility.View // of the last plan, also in an earlier attempt
	// listed has the listings of the last plan, which go with view. The first plan after a correction takes them over.
	listed keptListings

	aborted       error // see Abort
	restarts      int   // see MayRestart
	delivered     bool  // the client has got a row
	unforeseeable bool  // a wrong forecast has made it start again
	lacksRoom     bool  // the spill folder could not hold all its rows, so it has started again to stream them
	unshared      bool  // the statement has restarted with a scan for each branch of a union; see Correct
	admittedEarly bool  // Arrive has taken the slot, so the quota of bytes is still to be checked
	analyzes      bool  // the statement is an ANALYZE
	defersTimes   bool  // the run is a round of ANALYZE before its last; see analysisRun.late
	looksUp       bool  // the last plan is a lookup that the optimizer has chosen
	checkedSample bool  // ANALYZE has stored the corrections of its path, and started again without them
	hidden        bool  // see HideStatistics
	planned       bool  // planning has begun in some attempt, so errors may reveal data
}

// NewStatement returns a Statement that plans and runs the queries of the request r.
func (e *Executor) NewStatement(r Request) *Statement {
	set := r.guard(e.Set)
	s := &Statement{
		Request: r, Set: set, attempt: newAttempt(nil), fileFacts: e.newFileFacts(set),
		executor: e, supplied: &supplied.Tables{}, judge: &tableformat.Judge{},
	}
	s.Complete = s.Complete || s.strict()
	return s
}

// guard returns a copy of set whose listings refuse backups and omit other users' results, unless the user is an
// administrator or there is no authentication.
func (r Request) guard(set *connectors.Set) *connectors.Set {
	if r.Policy == nil {
		return visibility.Unguarded(set)
	}
	return visibility.Guard(set, func(ctx context.Context) (*privileges.Set, error) {
		snap, err := r.Source.Load(ctx) // listings run in goroutines that must not touch the statement's snapshot
		if err != nil {
			return nil, err
		}
		return r.Policy().Of(r.Session.User, snap), nil
	})
}

// BindEnv returns a binder environment with the snapshot and the privileges of the statement. The binder reports warnings and other findings to s
// through callbacks in the environment.
func (s *Statement) BindEnv(ctx context.Context) (*bind.Env, error) {
	snap, err := s.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	r, err := s.Privileges(ctx)
	if err != nil {
		return nil, err
	}
	env := &bind.Env{
		Context: ctx, Snapshot: snap, Session: s.Session, Rights: r, Closed: s.HideStatistics, Warn: s.Warn,
		Steps:   func(distinct bool) (bind.Steps, error) { return s.newSteps(ctx, distinct) },
		Guesses: &s.Guesses,
	}
	if s.MayOffload() {
		env.Foreign = func(t *catalog.Table) (*catalog.Table, error) {
			s.remoteOnly = t.Refused
			to, billed := settings.Engine.Get(s.Session.Settings), settings.AutoBilled.Get(s.Session.Settings)
			return s.executor.Engines.Described(ctx, to, billed, t)
		}
	}
	return env, nil
}

// Context returns a copy of ctx that carries the statement's settings, for use by stores and storage handlers.
func (s *Statement) Context(ctx context.Context) context.Context {
	ctx = settings.NewContext(ctx, s.Session.Settings)
	ctx = s.supplied.Context(ctx)
	return tableformat.NewContext(ctx, s.judge)
}
