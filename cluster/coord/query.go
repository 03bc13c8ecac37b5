package coord

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/inspect"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/cluster/systables"
	"github.com/winnowdb/winnow/cluster/visibility"
	"github.com/winnowdb/winnow/cluster/worker"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// statement is one running statement. The runners for the kinds of statements embed it.
type statement struct {
	c       *Coordinator
	conn    *Conn
	run     *Running
	session *funcs.Session
	params  []expr.Expr
	warned  []string            // warnings for the user
	snap    *catalog.Snapshot   // the catalog as the statement sees it; nil before the first use
	writes  *commands.Statement // nil until it is needed
	stats   *winnowpb.Stats     // counts of the plans that an INSERT has run
	// stores remembers the listings made for the last plan.
	stores *connectors.Set
	// pinned is where plans find partitions, if the statement has several plans.
	pinned catalog.Warehouse
	// scheduled is set if the statement is a run of a scheduled query.
	scheduled *Scheduled
	// found has the files that were listed to make the last plan, by the ID of the scan.
	found map[uint32]*splits.Found
	// own has what only winnow has of what the statement reads: files, and tables such as sys.queries.
	own string
	// foreign says why only another engine can read a table of the statement; nil: winnow reads all.
	foreign error
	// asked is the question to another engine whose rows the plan reads, or nil.
	asked *offload.RemoteQuery
	// closed: the plan is closed; see closed.go. planned: the names are bound.
	closed, planned bool
	// more: the statement continues after its plan has run.
	more bool
	// analyzing: the plan runs only to build statistics.
	analyzing bool
	// guesses has the tables that were inferred for its paths.
	guesses sample.Guesses
	// part: this is a copy of the statement that runs a part of its plan first, with the same listings.
	part bool
}

// bindEnv returns the environment in which names of the statement are resolved.
func (s *statement) bindEnv(ctx context.Context) (*bind.Env, error) {
	snap, err := s.snapshot(ctx)
	if err != nil {
		return nil, err
	}
	r, err := s.rights(ctx)
	if err != nil {
		return nil, err
	}
	var foreign func(error)
	if !offload.IsLocal(settings.Engine.Get(s.session.Settings)) {
		foreign = func(refused error) { s.foreign = refused }
	}
	return &bind.Env{
		Snapshot: snap, Session: s.session, Params: s.params, Parse: s.parse, Rights: r, Closed: s.close, Foreign: foreign,
		Virtual: func(db, table string) (*logical.Values, error) {
			rows, err := s.virtual(ctx, snap, r, db, table)
			if rows != nil {
				s.own = db + "." + table
			}
			return rows, err
		},
		Rows: func(n logical.Node) (*expr.Literal, error) { return s.rowsFirst(ctx, n) },
		File: func(t *ast.Table) (*catalog.Table, *logical.Values, error) {
			if err := s.checkPlace(ctx, r, t.Path); err != nil {
				return nil, nil, err
			}
			s.own = "the file " + ast.Quote(t.Path)
			return s.file(ctx, t)
		},
		Place:        func(r *privileges.Set, path string) error { return s.checkPlace(ctx, r, path) },
		Files:        func(r *privileges.Set, t *catalog.Table) error { return s.checkShared(ctx, r, t, false) },
		Warn:         func(text string) { s.warned = append(s.warned, text) },
		Incomparable: s.guesses.Compared, Expanded: s.guesses.Starred, Outer: s.guesses.Passed,
	}, nil
}

// virtual returns the rows of a table that winnow makes itself; nil if there is no such table.
func (s *statement) virtual(ctx context.Context, snap *catalog.Snapshot, r *privileges.Set, db, table string) (*logical.Values, error) {
	v := virtualTables{s}
	if err := virtualDenied(r, snap, db, table); err != nil {
		return nil, err
	}
	if name, _, ok := strings.Cut(table, "$"); ok && snap.Table(db, name) != nil {
		if err := s.checkShared(ctx, r, snap.Table(db, name), false); err != nil {
			return nil, err
		}
	}
	if name, ok := strings.CutSuffix(table, "$partitions"); ok && snap.Table(db, name) != nil {
		return v.partitionsTable(ctx, snap.Table(db, name))
	}
	if name, ok := strings.CutSuffix(table, "$files"); ok && snap.Table(db, name) != nil {
		return v.filesTable(ctx, snap.Table(db, name))
	}
	if name, ok := strings.CutSuffix(table, "$errors"); ok && snap.Table(db, name) != nil {
		return v.errorsTable(ctx, snap.Table(db, name))
	}
	if db == systables.Sys {
		if rows, err := v.virtualRuns(ctx, r, table); rows != nil || err != nil {
			return rows, err
		}
	}
	if db == systables.InformationSchema && table == "table_privileges" {
		return systables.TablePrivileges(snap, r)
	}
	if db == trinoRuntime {
		return v.virtualRuntime(r, table)
	}
	if db == systables.InformationSchema && s.c.cfg.Schedules != nil {
		scheduled := systables.Schedules{Read: s.c.cfg.Schedules.Schedules, Now: s.session.Now}
		if rows, err := scheduled.Rows(ctx, table); rows != nil || err != nil {
			return rows, err
		}
	}
	return systables.Rows(snap, db, table, dialect.Of(s.session.Settings).Literals, func(t *catalog.Table) bool { return r == nil || r.SeesAll(t) })
}

// parse parses the text of a view or macro, written in dialect d.
func (s *statement) parse(d dialect.Dialect, sql string) (ast.Statement, error) {
	d.Catalog, d.Database = s.c.cfg.Catalog, cmp.Or(d.Database, s.session.Database)
	return parseOne(d, sql)
}

func parseOne(d dialect.Dialect, sql string) (ast.Statement, error) {
	list, err := parse.Parse(d, sql)
	if err != nil {
		return nil, err
	}
	if len(list) != 1 {
		return nil, diag.Errorf(diag.Syntax, "want one statement, not %d", len(list))
	}
	return list[0], nil
}

// query runs a SELECT.
func (s *statement) query(ctx context.Context, q *ast.Query) (*Result, error) {
	env, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	env.Shown = s.scheduled == nil
	n, err := bind.Query(env, q)
	if err != nil {
		return nil, err
	}
	n, p, err := s.handOver(ctx, n)
	if err != nil {
		return nil, err
	}
	if s.scheduled != nil && s.scheduled.Keep {
		p = nil
		if n, err = s.commands().SaveRows(ctx, n, answerTable(n)); err != nil {
			return nil, err
		}
	}
	if p == nil || slices.ContainsFunc(p.Scans(), func(scan *logical.Scan) bool { return scan.Narrowed }) {
		p, err = s.admitted(ctx, n)
	} else {
		err = s.admit(ctx, p)
	}
	if err != nil {
		return nil, err
	}
	res, err := s.answer(ctx, p)
	if err != nil || !s.guesses.Any() {
		return res, err
	}
	if err := res.holdBack(ctx); err != nil {
		return nil, err
	}
	return res, nil
}

// handOver asks another engine if the settings want that, and returns a plan of its rows. Else it returns n, and n's plan if the decision took one.
func (s *statement) handOver(ctx context.Context, n logical.Node) (logical.Node, *planner.Planned, error) {
	r, p, err := s.route(ctx, n)
	if err != nil || r.Engine == nil {
		return n, p, err
	}
	s.asked, n = s.c.cfg.Engines.Prepare(ctx, r, n)
	return n, nil, nil
}

// route decides which engine runs n, a query as bound. It returns n's own plan too if the decision took one.
func (s *statement) route(ctx context.Context, n logical.Node) (r *offload.Route, p *planner.Planned, err error) {
	r, err = s.c.cfg.Engines.Route(ctx, settings.Engine.Get(s.session.Settings), &offload.Query{
		Plan: n, Session: s.session, Source: s.conn.source, Replaced: s.replaced(ctx), Own: s.own, Foreign: s.foreign,
		MaxLocalBytes: settings.AutoBytes.Get(s.session.Settings), Billed: settings.AutoBilled.Get(s.session.Settings),
		Sample: func(t *catalog.Table, folders []string) (inspect.Unportable, error) {
			return s.inspected(t).Unportable(ctx, folders)
		},
		Bytes: func() (sum int64, err error) {
			if p, err = s.plan(ctx, n, nil); err != nil {
				return 0, err
			}
			reads, err := s.reads(ctx, p)
			for _, r := range reads {
				sum += r.Bytes
			}
			return sum, err
		},
	})
	return r, p, err
}

// plan optimizes n and cuts it into stages, and reads no data for that. each is called after every rule; it may be nil.
func (s *statement) plan(ctx context.Context, n logical.Node, each func(optimize.Step)) (*planner.Planned, error) {
	return s.planWith(ctx, n, each, nil)
}

// planWith is plan, but lets parts, unless it is nil, run the parts of n whose values decide what is read.
func (s *statement) planWith(ctx context.Context, n logical.Node, each func(optimize.Step), parts *firstParts) (*planner.Planned, error) {
	if s.foreign != nil && s.asked == nil {
		return nil, s.foreign
	}
	if err := s.guesses.Check(ctx, n); err != nil {
		return nil, err
	}
	s.planned = true
	if s.found = map[uint32]*splits.Found{}; !s.part {
		s.stores = listing.Once(ctx, s.c.cfg.Set)
	}
	slots, sizes := s.slots(), s.scanSizes()
	cfg := planner.Config{
		Source: discover.Source{Warehouse: cmp.Or[catalog.Warehouse](s.pinned, s.conn.source), Set: s.stores, Now: s.c.cfg.Machine.Now},
		Size:   sizes.bytes, Sizes: s.sizes, Slots: slots, Partitions: partitions(slots),
		Workers: len(s.c.cfg.Members.Workers()), BroadcastBytes: s.c.cfg.BroadcastBytes, Statistics: sizes.statistics,
		RulesOff: settings.RulesOff.Get(s.session.Settings), EachRule: each,
	}
	if parts != nil {
		cfg.Row = parts.row
	}
	p, err := planner.Plan(ctx, n, s.session, cfg)
	if err != nil && diag.KindOf(err) == diag.BadValue {
		// Pruning tests a condition with a computed bound on all partitions. The join tests it only on the rows that other conditions leave.
		if parts != nil {
			parts.plans, parts.read, parts.failed = nil, &winnowpb.Stats{}, err
		}
		cfg.RulesOff, s.found = append(cfg.RulesOff, "bounds"), map[uint32]*splits.Found{}
		clear(sizes.known)
		p, err = planner.Plan(ctx, n, s.session, cfg)
	}
	if err != nil {
		return nil, err
	}
	p.Plan.Session = worker.SessionProto(s.session)
	return p, nil
}

// leastPartitions is the least number of partitions of a hash exchange. With more partitions a task groups, joins or sorts fewer rows at a time,
// which needs less memory and fits into caches.
const leastPartitions = 8

// partitions returns the number of partitions of a hash exchange.
func partitions(slots int) int { return min(max(slots, leastPartitions), 64) }

// slots returns the number of tasks that can run at the same time.
func (s *statement) slots() (n int) {
	for _, w := range s.c.cfg.Members.Workers() {
		n += w.Slots
	}
	return n
}

// execute plans n and starts it.
func (s *statement) execute(ctx context.Context, n logical.Node) (*Result, error) {
	p, err := s.admitted(ctx, n)
	if err != nil {
		return nil, err
	}
	listed, err := s.packed(p.Plan)
	if err != nil {
		return nil, err
	}
	return s.start(ctx, p, listed), nil
}

// admitted plans n, which can run parts of it, and waits for a slot.
func (s *statement) admitted(ctx context.Context, n logical.Node) (*planner.Planned, error) {
	if s.pinned == nil && scansTwice(n) {
		defer s.pinPartitions()()
	}
	parts := &firstParts{s: s, read: &winnowpb.Stats{}}
	p, err := s.planWith(ctx, n, nil, parts)
	if err == nil {
		p.Before, p.Read = parts.plans, parts.read
		err = s.admit(ctx, p)
	}
	if kind := diag.KindOf(err); err != nil && parts.failed != nil && (kind == diag.Denied || kind == diag.Limit) {
		return nil, parts.failed // it is the reason why too many partitions would be read
	}
	return p, err
}

// admit makes all checks that need no data, and then waits for a slot.
func (s *statement) admit(ctx context.Context, p *planner.Planned) error {
	if !s.c.cfg.AllowTransform && hasTransform(p.Logical) {
		return diag.Errorf(diag.Denied, "TRANSFORM runs commands and is off").WithHint("start winnow with --allow-transform")
	}
	most := settings.MaxPartitions.Get(s.session.Settings)
	for _, scan := range optimize.Partitions(p.Logical) {
		if scan.Pruned != nil && most > 0 && int64(len(scan.Pruned.Partitions)) > most {
			if s.closed { // their number is one of what is hidden
				return diag.Errorf(diag.Limit, "more partitions would be read than %s allows", settings.MaxPartitions.Key)
			}
			return diag.Errorf(diag.Limit, "the query would read %d partitions of %s; the limit is %d", len(scan.Pruned.Partitions), scan.Table.FullName(), most).
				WithHint("write a condition on %s, or raise %s", scan.Table.Partition[0].Name, settings.MaxPartitions.Key)
		}
		s.noteRead(scan)
		s.warnTwice(scan)
		s.warnOld(scan.Table)
		if err := s.warnDisplaced(ctx, scan); err != nil {
			return err
		}
		if scan.Table.Handler != "" || scan.Table.IsPartitioned() {
			continue
		}
		if err := s.checkFolder(ctx, scan.Table); err != nil {
			return err
		}
	}
	if s.run.admitted {
		return nil
	}
	if err := s.withinQuota(ctx, p.Plan); err != nil {
		return err
	}
	if err := s.c.await(ctx, s.run); err != nil {
		return err
	}
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.run.admitted = true
	return nil
}

// warnTwice warns if two partitions of a scan have the same folder.
func (s *statement) warnTwice(scan *logical.Scan) {
	if scan.Pruned == nil {
		return
	}
	root := strings.TrimSuffix(scan.Table.Location, "/") + "/"
	folder := func(p logical.Partition) string { return strings.TrimSuffix(p.Location, "/") }
	if !slices.ContainsFunc(scan.Pruned.Partitions, func(p logical.Partition) bool { return folder(p) != root+p.Name }) {
		return // the common case
	}
	seen := map[string]string{}
	for _, p := range scan.Pruned.Partitions {
		at := folder(p)
		if other, ok := seen[at]; ok {
			s.warned = append(s.warned, fmt.Sprintf("partitions %s and %s of %s have the same folder, so its rows are read twice: %s",
				other, p.Name, scan.Table.FullName(), at))
		}
		seen[at] = p.Name
	}
}

func hasTransform(n logical.Node) bool {
	if _, ok := n.(*logical.Transform); ok {
		return true
	}
	for _, in := range n.Inputs() {
		if hasTransform(in) {
			return true
		}
	}
	return false
}

// count adds the partitions that p reads.
func (s *Summary) count(p *planner.Planned) {
	for _, scan := range p.Scans() {
		s.Scans++
		if scan.Pruned == nil {
			continue
		}
		s.PartitionsKept += len(scan.Pruned.Partitions)
		if scan.Pruned.Total < 0 || s.PartitionsTotal < 0 {
			s.PartitionsTotal = -1
		} else {
			s.PartitionsTotal += scan.Pruned.Total
		}
	}
}

// cut returns how files are cut into splits.
func (s *statement) cut() splits.Config {
	cut := s.c.cfg.Splits
	if bytes, ok := settings.SplitBytes.Lookup(s.session.Settings); ok {
		cut.TargetBytes = bytes
	}
	cut.Visible = &visibility.Filter{Snapshot: s.snap}
	if s.run != nil {
		cut.Begun = s.run.Started
	}
	return cut
}

// newQuery returns a query that runs p. It lists the scans that are not in listed by the stores of set.
func (s *statement) newQuery(p *planner.Planned, set *connectors.Set, listed map[uint32]*splits.Listing) *dispatch.Query {
	q := dispatch.New(p.Plan, dispatch.Config{
		QueryID: s.c.planID(s.run), MemoryBytes: s.c.cfg.MemoryBytes, Memory: s.c.cfg.Memory, AllowTransform: s.c.cfg.AllowTransform,
		ExchangeAddress: s.c.cfg.ExchangeAddress, BatchRows: s.c.cfg.BatchRows, Splits: s.cut(), Listed: listed,
		Set: set, Machine: s.c.cfg.Machine, Members: s.c.cfg.Members, Runner: s.c.cfg.Runner,
		NoWorkers: s.c.cfg.NoWorkers, MaxAttempts: uint32(min(settings.Attempts.Get(s.session.Settings), math.MaxUint32)),
		MaxScanBytes: settings.MaxScanBytes.Get(s.session.Settings), ScannedBefore: p.Read.GetBytesDecoded(),
		Read:  func(n int64) error { return s.c.read(s.run, n) },
		Cache: s.cache(), Fragments: s.cache() != nil && s.reusesResults() && !s.analyzing, Analyze: s.analyzing, Hidden: s.closed,
	})
	s.c.observe(s.run, p, q, s.asked)
	return q
}

// schemaOf returns the schema of n's rows.
func schemaOf(n logical.Node) *arrow.Schema {
	fields := n.Fields()
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		out[i] = arrow.Field{Name: f.Name, Type: f.T, Nullable: true}
	}
	return arrow.NewSchema(out, nil)
}
