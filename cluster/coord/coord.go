// Package coord runs statements. It parses a statement, changes the catalog or plans a query, runs the plan on the workers and returns the rows. It
// also lists the running statements. Front ends call it and only encode the rows.
//
// Read Coordinator first, then Conn and Result.
package coord

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/admission"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/member"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/cluster/resultcache"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/cluster/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// Config has the parts and limits of a coordinator.
type Config struct {
	Set             *connectors.Set
	Source          catalog.Warehouse // without discovery; New adds it
	Catalog         string            // name of the catalog that Source has besides winnow's own, as in hive.db.table; "": none
	Schedules       Schedules         // store of scheduled queries; nil: there are none
	Warehouse       string            // folder of managed tables, or a URL
	Machine         *sys.Machine
	Members         member.Members
	Runner          dispatch.Runner
	ExchangeAddress string     // where other workers fetch the outputs of stages; "" if all workers are in this process
	MemoryBytes     int64      // of one query in one process; 0: no limit
	Memory          *op.Budget // of all queries in this process; nil: no limit
	AllowTransform  bool       // whether TRANSFORM may be planned; workers hold the list of commands
	NoWorkers       time.Duration
	Splits          splits.Config
	BroadcastBytes  int64
	Version         string
	Zone            *time.Location           // of new connections; nil: UTC
	Dialect         string                   // of new connections; "" is hive
	Engine          string                   // where queries of new connections run; "" is local
	Engines         *offload.Engines         // other engines for queries; nil: none. Set has them as a handler too
	BatchRows       int64                    // 0: default
	Running         int                      // the most statements that read or write rows at the same time; 0: 64
	Queued          int                      // the most statements that wait for a slot; 0: 1000
	AnswerBytes     int64                    // size of the result cache; 0: 64 MiB, negative: nothing is cached
	Cache           *diskcache.Cache         // for statistics of files and outputs of tasks; nil: none, and workers do not use theirs
	History         *history.Log             // of statements; nil: it is kept in memory only
	Ended           func(*history.Statement) // called soon after each statement has ended; may be nil
	// Rights returns the rights of all users. It is called for each statement. nil: nobody logs in, and everybody may do everything.
	Rights func() *privileges.Policy
	Quota  Quota // of each user who has logged in, unless a statement has set another
	// Paths are the folders and URLs below which statements may name paths; nil: any. See places.go.
	Paths []string
	Audit Audit // nil: nobody writes down who asks what
	// CheckReceiver returns an error if messages about a scheduled query cannot be sent to a receiver; nil: all receivers are accepted.
	CheckReceiver func(to string) error
}

// Coordinator runs statements. Its methods may be called at once from several goroutines.
type Coordinator struct {
	cfg       Config
	source    catalog.Warehouse
	ids       atomic.Uint64
	tag       string // last part of the IDs of its statements, which are in names of files: no other process has the same
	start     time.Time
	admission *admission.Queue
	kept      *resultcache.Cache
	trash     *trash.Trash
	usage     usage
	estimates estimates

	mu      sync.Mutex
	queries map[string]*Running
	open    map[*Conn]bool
}

// Running is a statement that has not ended.
type Running struct {
	ID       string
	sql      string // as it came: only SQL may be shown
	User     string
	Client   string // name that the client program gives itself
	Started  time.Time
	Progress func() dispatch.Progress
	cancel   context.CancelCauseFunc
	query    *dispatch.Query
	planned  *planner.Planned     // what query runs
	asked    *offload.RemoteQuery // whose rows query reads; nil: none
	plans    int                  // number of plans that were started for it
	admitted bool                 // it has a slot
	quota    Quota                // of its user
	counted  bool                 // it is one of those that the quota allows at once
	waits    bool                 // it waits for a slot
	rows     atomic.Int64         // number of rows returned so far
	trace    string               // the client's trace; see history.Statement
	release  func()               // allows the files of its snapshot to be removed; nil: it holds none
	conn     *Conn
	quiet    bool        // see Conn.SetQuiet
	closed   atomic.Bool // its user may not see its figures; see closed.go
}

// broadcastPart: a table is broadcast if its estimated size is at most 1/broadcastPart of a query's memory.
const broadcastPart = 8

// New returns a coordinator.
func New(cfg Config) *Coordinator {
	if cfg.Zone == nil {
		cfg.Zone = time.UTC
	}
	if cfg.Splits.TargetBytes == 0 {
		cfg.Splits = splits.DefaultConfig
	}
	if cfg.BroadcastBytes == 0 {
		cfg.BroadcastBytes = 64 << 20
		if cfg.MemoryBytes > 0 {
			cfg.BroadcastBytes = min(cfg.BroadcastBytes, cfg.MemoryBytes/broadcastPart)
		}
	}
	if cfg.NoWorkers == 0 {
		cfg.NoWorkers = 10 * time.Second
	}
	if cfg.Running <= 0 {
		cfg.Running = admission.DefaultRunning
	}
	if cfg.Queued <= 0 {
		cfg.Queued = admission.DefaultQueued
	}
	if cfg.AnswerBytes == 0 {
		cfg.AnswerBytes = resultcache.DefaultSize
	}
	if cfg.History == nil {
		cfg.History = history.New()
	}
	source := discover.Source{Warehouse: cfg.Source, Set: cfg.Set, Now: cfg.Machine.Now}
	return &Coordinator{
		cfg: cfg, kept: resultcache.New(cfg.AnswerBytes), source: source, trash: &trash.Trash{Set: cfg.Set, Warehouse: cfg.Warehouse, Source: source},
		tag:   fmt.Sprintf("%08x", uint32(cfg.Machine.Rand())),
		start: cfg.Machine.Now(), admission: admission.New(cfg.Running, cfg.Queued), queries: map[string]*Running{}, open: map[*Conn]bool{},
	}
}

// Trash returns the trash of the warehouse.
func (c *Coordinator) Trash() *trash.Trash { return c.trash }

// Workers returns the workers that are alive.
func (c *Coordinator) Workers() []member.Worker { return c.cfg.Members.Workers() }

// Nodes returns all nodes that are alive, by name.
func (c *Coordinator) Nodes() []member.Node { return c.cfg.Members.Status() }

// Queries returns the running statements, oldest first, without those of quiet connections.
func (c *Coordinator) Queries() []*Running {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []*Running
	for _, r := range c.queries {
		if !r.quiet {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b *Running) int { return a.Started.Compare(b.Started) })
	return out
}

// Kill cancels the statement with this ID. The error is of kind UNKNOWN if there is none.
func (c *Coordinator) Kill(id string) error { return c.kill(id, "") }

// kill is Kill with a message for the client of the statement, or "".
func (c *Coordinator) kill(id, message string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.queries[id]
	if r == nil {
		return diag.Errorf(diag.Unknown, "no query %q is running", id)
	}
	if message != "" {
		message = ": " + message
	}
	r.cancel(diag.Errorf(diag.Cancelled, "query %s was killed%s", id, message))
	return nil
}

// Running returns the query that runs the plan with this ID, or nil.
func (c *Coordinator) Running(planID string) *dispatch.Query {
	c.mu.Lock()
	defer c.mu.Unlock()
	id, _, _ := strings.Cut(planID, planMark)
	if r := c.queries[id]; r != nil && r.query != nil && r.query.ID() == planID {
		return r.query
	}
	return nil
}

// planMark separates the ID of a statement from the number of its plan.
const planMark = "."

// planID returns an ID for the next plan of r. Workers use it to distinguish the data of different plans.
func (c *Coordinator) planID(r *Running) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	r.plans++
	return fmt.Sprint(r.ID, planMark, r.plans)
}

// NewID returns an ID for a statement; see Conn.SetNextID.
func (c *Coordinator) NewID() string {
	return fmt.Sprintf("%s_%05d_%s", c.cfg.Machine.Now().UTC().Format("20060102_150405"), c.ids.Add(1), c.tag)
}

// enter registers a statement. The context that it returns ends when leave is called or the statement is killed.
func (c *Coordinator) enter(ctx context.Context, conn *Conn, sql string) (context.Context, *Running) {
	ctx, cancel := context.WithCancelCause(ctx)
	now := c.cfg.Machine.Now()
	id := conn.nextID
	if conn.nextID = ""; id == "" {
		id = c.NewID()
	}
	r := &Running{
		ID: id, conn: conn, quiet: conn.quiet,
		sql: sql, User: conn.user, Client: conn.client, Started: now, trace: traceparent(ctx), cancel: cancel,
		Progress: func() dispatch.Progress { return dispatch.Progress{} },
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.queries[r.ID] = r
	return ctx, r
}

// leave ends r. err is the error of the statement, or nil.
func (c *Coordinator) leave(r *Running, err error) {
	c.giveWay(r)
	c.ended(r, err)
	c.record(r, err)
	if c.release(r) {
		// Files that only this statement could still read can be removed. If that fails, the next statement that writes reports it.
		c.source.Tidy(context.Background(), c.trash)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.queries, r.ID)
	r.cancel(nil)
}

// giveWay passes r's slot, if it has one, to the next statement.
func (c *Coordinator) giveWay(r *Running) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r.counted = false
	if r.admitted {
		r.admitted = false
		c.admission.Leave()
	}
}

// observe lets r report the progress of q, which reads the rows of asked if that is not nil.
func (c *Coordinator) observe(r *Running, p *planner.Planned, q *dispatch.Query, asked *offload.RemoteQuery) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r.planned, r.query, r.asked = p, q, asked
	r.Progress = func() dispatch.Progress { return withParts(p, asked.Count(q.Progress())) }
}

// MembersChanged returns a channel that is closed when the list of workers next changes.
func (c *Coordinator) MembersChanged() <-chan struct{} { return c.cfg.Members.Changed() }
