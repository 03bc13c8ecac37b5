package execution

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/files/follow"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Tail holds the parameters of a TAIL statement.
type Tail struct {
	Rows   int64 // of each table, before the new ones; negative: all
	Follow bool
	// Bind binds the query on the newest snapshot. Each round calls it, so new partitions are seen and privileges stay in force.
	Bind func(context.Context) (logical.Node, error)
	// Draining reports whether the server is about to stop, which would otherwise wait for the statement.
	Draining func() bool
}

// tail is a running TAIL statement. Apart from its metrics, the tail and its Statement are used only by the goroutine that produces the rows.
type tail struct {
	*runningRows
	Tail
	planned *planner.Planned
	scans   []*tailScan // of planned
	tables  map[string]*tailScan
	metrics tailMetrics
	hidden  bool // its statistics were hidden from the user at the start
}

// tailScan pairs the ID of a scan in the plan with the follow.Table that tracks the scan's files.
type tailScan struct {
	*follow.Table
	id   uint32
	plan *logical.Scan
	spec *winnowpb.Scan
	// horizon is the time up to which the files of a large archive are no longer listed. It is zero for other tables.
	horizon     time.Time
	zoneChecked bool
}

// Tail starts a TAIL statement. Before it returns, it records the current end of each file, so data written afterwards counts as new.
func (s *Statement) Tail(ctx context.Context, spec Tail) (*Output, error) {
	_ = s.Guesses.SettleOpened() // nothing is bound yet, so no restart is needed
	n, err := spec.Bind(ctx)
	if err != nil {
		return nil, err
	}
	if s.Guesses.Any() {
		return nil, diag.Errorf(diag.Unsupported, "TAIL reads tables, not paths").WithHint("run CREATE TEMPORARY TABLE t LIKE FILE '…' first, or use winnow tail")
	}
	if err := checkTail(n); err != nil {
		return nil, err
	}
	r := &runningRows{s: s, schema: Schema(n), rows: make(chan batch, buffered), ended: make(chan error, 1)}
	t := &tail{runningRows: r, Tail: spec, tables: map[string]*tailScan{}}
	if err := t.findArchives(ctx, n); err != nil {
		return nil, err
	}
	if t.planned, err = s.PlanAndAdmit(ctx, n); err == nil {
		err = t.begin(ctx)
	}
	if err == nil && !s.Tracked.Pause() {
		err = diag.Errorf(diag.Limit, "too many statements of this user are following files or waiting for their clients").WithHint("stop one of them: SHOW QUERIES, KILL QUERY 'ID'")
	}
	if err != nil {
		t.close()
		return nil, err
	}
	for _, w := range s.Warnings {
		t.metrics.warn(w)
	}
	s.delivered = true // it deals with changed files itself
	t.hidden = s.hidden
	t.publish(dispatch.New(t.planned.Plan, s.queryConfig(t.planned, s.Set, nil)))
	ctx, r.cancel = context.WithCancelCause(ctx)
	out := &Output{Rows: t, Schema: r.schema, Running: true, Plan: t.planned} // before a round plans again
	go func() {
		err := t.run(ctx)
		t.close()
		s.Tracked.ReleaseSlot()
		if outcome(err) != nil && s.Tracked.Expired() {
			s.Tracked.End(err)
		}
		close(r.rows)
		r.ended <- err
	}()
	return out, nil
}

// checkTail returns an error if TAIL cannot run the query. The query must read files and process each row independently of the others.
func checkTail(n logical.Node) error {
	switch n := n.(type) {
	case *logical.Scan:
		if n.Table.Handler != "" {
			return diag.Errorf(diag.Unsupported, "%s has no files to follow", n.Table.FullName())
		}
		if v := n.Table.Version; v != nil {
			return diag.Errorf(diag.Unsupported, "TAIL cannot follow the %s table %s", v.Format(), n.Table.FullName()).
				WithHint("select its newest rows with ORDER BY and LIMIT")
		}
	case *logical.Filter, *logical.Project, *logical.Union, *logical.Generate:
	default:
		return diag.Errorf(diag.Unsupported, "TAIL supports only queries that read files and process each row independently").
			WithHint("remove joins, subqueries, GROUP BY, DISTINCT, window functions, ORDER BY and LIMIT, including those in views")
	}
	for _, in := range n.Inputs() {
		if err := checkTail(in); err != nil {
			return err
		}
	}
	return nil
}

// begin lists the files and records the position in each file from which data counts as new.
func (t *tail) begin(ctx context.Context) (err error) {
	for range 20 {
		err = t.list(ctx)
		for _, scan := range t.scans {
			if err == nil && t.Follow && t.Rows >= 0 {
				err = scan.Skip(ctx)
			}
		}
		if !errors.Is(err, connectors.ErrChanged) {
			break
		}
		t.close()
	}
	return err
}

// list lists the files of each scan of the plan, which starts a new polling round.
func (t *tail) list(ctx context.Context) error {
	t.s.view = nil // it follows files as they come, and cannot restart
	t.scans = nil
	plans := optimize.Partitions(t.planned.Logical)
	nodes, nth := wire.ScanNodes(t.planned.Plan.Stages...), map[string]int{}
	for _, stage := range t.planned.Plan.Stages {
		for _, src := range stage.Scans {
			nth[src.Table]++
			key := fmt.Sprint(nth[src.Table], " ", src.Table)
			if t.tables[key] == nil {
				t.tables[key] = &tailScan{Table: follow.New(t.s.Set, t.s.executor.Machine.Now, t.metrics.warn)}
			}
			scan := t.tables[key]
			scan.id, scan.spec = src.ScanId, nodes[src.ScanId]
			scan.plan = plans[slices.IndexFunc(plans, func(s *logical.Scan) bool { return s.ID == scan.id })]
			if err := t.listScan(ctx, scan, src); err != nil {
				return err
			}
			t.scans = append(t.scans, scan)
		}
	}
	return nil
}

func (t *tail) listScan(ctx context.Context, scan *tailScan, src *winnowpb.ScanSource) error {
	a := t.s.archives[archiveKey(scan.plan.Table)]
	scan.Order = a.order
	if !a.large {
		return scan.List(ctx, src, scan.spec, t.s.files.Config())
	}
	files, err := t.recentFiles(ctx, scan)
	if err != nil {
		return err
	}
	return t.listFiles(ctx, scan.Table, scan, files)
}

func (t *tail) close() {
	for _, table := range t.tables {
		table.Close()
	}
	clear(t.tables)
}

func (t *tail) run(ctx context.Context) error {
	for _, scan := range t.scans {
		if err := t.last(ctx, scan); err != nil {
			return err
		}
	}
	var pace tailPace
	for t.Follow {
		for _, scan := range t.scans {
			if err := t.poll(ctx, scan); err != nil {
				return err
			}
			pace.follows(scan)
		}
		if err := t.rest(ctx, pace.pause()); err != nil {
			return err
		}
		if err := pace.measure(ctx, t.nextRound); err != nil {
			return err
		}
	}
	return nil
}

// nextRound plans the query again and lists its files for the next polling round. After a transient error, the round reads nothing.
func (t *tail) nextRound(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx) // ends the listings of the planner
	defer cancel()
	ctx, release := forOnePlan(ctx) // the charges of the first round stand for what remains of this one
	defer release()
	t.s.nextAttempt(nil)
	n, err := t.Bind(ctx)
	if d, ok := errors.AsType[*diag.Error](err); ok && !mayPass(err) {
		kind := d.Kind
		if t.s.hidden && kind == diag.Unknown { // a table that the user may not read appears not to exist
			kind = diag.Denied
		}
		return diag.Errorf(kind, "a table or your privileges have changed, so the query cannot be followed any longer: %s", d.Msg)
	}
	if err == nil {
		if !slices.EqualFunc(Schema(n).Fields(), t.schema.Fields(), func(a, b arrow.Field) bool { return datatype.Equal(a.Type, b.Type) }) || t.s.hidden != t.hidden {
			return diag.Errorf(diag.Changed, "the columns of the query, or your privileges for them, have changed").WithHint("run the statement again")
		}
		if err := checkTail(n); err != nil {
			return err
		}
		var p *planner.Planned
		if p, err = t.s.Plan(ctx, n, nil); err == nil {
			t.planned = p
			err = t.list(ctx)
		}
		if err == nil {
			err = t.s.narrow(ctx, p.Logical)
		}
	}
	if err != nil && ctx.Err() == nil && (mayPass(err) || diag.KindOf(err) == diag.Denied) { // a new folder may get its permissions later
		t.scans = nil
		t.metrics.warn(warning.Following.Newf("the files could not be listed; retrying: %v", err))
		return nil
	}
	return err
}

func mayPass(err error) bool {
	return slices.Contains([]diag.Kind{diag.NotFound, diag.Changed, diag.Throttled, diag.Unavailable, diag.Timeout}, diag.KindOf(err))
}

// poll sends the new rows in the files of a scan to the client. Small file ranges are combined into one run of the plan.
func (t *tail) poll(ctx context.Context, scan *tailScan) error {
	const runBytes = 4 << 20
	var ranges []*winnowpb.FileRange
	bytes := 0
	send := func(rec arrow.Record) error { return t.send(ctx, rec) }
	flush := func() error {
		some := ranges
		ranges, bytes = nil, 0
		return t.scan(ctx, scan, some, send)
	}
	err := scan.Poll(ctx, func(r *winnowpb.FileRange) error {
		if r.Excerpt == nil {
			if err := flush(); err != nil {
				return err
			}
			return t.scan(ctx, scan, []*winnowpb.FileRange{r}, send)
		}
		if ranges, bytes = append(ranges, r), bytes+len(r.Excerpt.Start)+len(r.Excerpt.Records); bytes >= runBytes {
			return flush()
		}
		return nil
	})
	if err != nil {
		return err
	}
	return flush()
}

// last sends the last t.Rows rows that already exist in the files of a scan when the TAIL starts.
func (t *tail) last(ctx context.Context, scan *tailScan) error {
	if t.Rows <= 0 {
		return nil
	}
	kept := lastRows{most: t.Rows, parts: t.s.newSpool(t.schema)}
	defer kept.release()
	emit := func(r *winnowpb.FileRange) error { return t.scan(ctx, scan, []*winnowpb.FileRange{r}, kept.add) }
	scan.TasksRead = t.s.HasOtherWorkers()
	done, err := scan.Old(ctx, emit, kept.endPart)
	if !done && err == nil && !scan.horizon.IsZero() {
		err = t.older(ctx, scan, emit, kept.endPart)
	}
	if err = cmp.Or(err, t.s.RefusalWith(t.metrics.copy())); err != nil {
		return err
	}
	return kept.drain(func(rec arrow.Record) error { return t.send(ctx, rec) })
}
