package coord

import (
	"context"
	"strings"

	"github.com/winnowdb/winnow/cluster/dispatch"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/cluster/skipping"
	"github.com/winnowdb/winnow/cluster/splits"
	"github.com/winnowdb/winnow/cluster/systables"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Read describes the files that a scan of a query would read.
type Read struct {
	Table      string `json:"table"`
	Partitions int    `json:"partitions"`
	Total      int    `json:"total"` // partitions of the table; -1: not known
	Files      int    `json:"files"`
	Bytes      int64  `json:"bytes"`              // as stored
	Requests   int64  `json:"requests,omitempty"` // estimated number of requests that S3 charges; 0 for other stores
	// SkippedFiles and SkippedBytes are what statistics and conditions on files exclude. Files and Bytes do not count it.
	SkippedFiles int   `json:"skippedFiles,omitempty"`
	SkippedBytes int64 `json:"skippedBytes,omitempty"`
}

// Price checks a statement and returns which files it would read. It is called while a user types, so it only lists files and leaves no entry in
// the history. The result is nil for a statement that reads no table or cannot be planned in advance.
func (n *Conn) Price(ctx context.Context, sql string) ([]Read, error) {
	_, st, err := n.parse(sql)
	if err != nil {
		return nil, err
	}
	return n.price(ctx, st, nil, nil)
}

// price is Price of a parsed statement. ifClosed is the error for one that reads a table which the user sees only in part; it may be nil.
func (n *Conn) price(ctx context.Context, parsed ast.Statement, params []expr.Expr, ifClosed error) ([]Read, error) {
	switch st := parsed.(type) {
	case *ast.Query, *ast.Insert:
	case *ast.CreateTable:
		if st.As == nil {
			return nil, nil
		}
	default:
		return nil, nil
	}
	if to := settings.Engine.Get(n.session().Settings); !offload.IsLocal(to) && to != offload.Auto {
		return nil, nil // winnow reads nothing
	}
	s := &statement{c: n.coord, conn: n, session: n.session(), params: params, stats: &winnowpb.Stats{}}
	ctx = settings.NewContext(ctx, s.session.Settings)
	if err := s.allowed(ctx, parsed); err != nil {
		return nil, err
	}
	bound, err := s.explained(ctx, &ast.Explain{Statement: parsed})
	if err == nil && s.closed {
		return nil, ifClosed
	}
	if err != nil || s.foreign != nil {
		return nil, err
	}
	p, err := s.plan(ctx, bound, nil)
	if err != nil {
		return nil, err
	}
	return s.reads(ctx, p)
}

// reads returns what each scan of p would read. It lists files and opens none.
func (s *statement) reads(ctx context.Context, p *planner.Planned) ([]Read, error) {
	var out []Read
	for _, stage := range p.Plan.Stages {
		for _, src := range stage.Scans {
			f := s.found[src.ScanId]
			if f == nil {
				var err error
				if f, err = s.find(ctx, src); err != nil {
					return nil, err
				}
			}
			r := Read{Table: src.Table, Partitions: len(src.Partitions), Total: int(src.PartitionsTotal)}
			r.Files, r.Bytes = stored(f, src)
			skipped, err := s.skipped(ctx, p, stage, src, f)
			if err != nil {
				return nil, err
			}
			r.SkippedFiles, r.SkippedBytes = int(skipped.Files), skipped.Bytes
			r.Files, r.Bytes = r.Files-r.SkippedFiles, r.Bytes-r.SkippedBytes
			if src.PartitionsTotal == 0 && len(src.Partitions) > 0 {
				r.Total = -1
			}
			if len(src.Partitions) > 0 && strings.HasPrefix(src.Partitions[0].Location, "s3") {
				// One request to list each partition, and one for each file, or for each split of a large file.
				r.Requests = int64(r.Partitions) + max(int64(r.Files), r.Bytes/s.cut().TargetBytes)
			}
			out = append(out, r)
		}
	}
	return out, nil
}

// skipped returns what the scan of src would skip of the files in f.
func (s *statement) skipped(ctx context.Context, p *planner.Planned, stage *winnowpb.Stage, src *winnowpb.ScanSource, f *splits.Found) (skipping.Skipped, error) {
	n := dispatch.ScanNode(stage, src)
	scan, err := skipping.New(ctx, skipping.Config{Cache: s.cache(), Session: p.Plan.Session, Hidden: s.closed}, stage, src, n)
	if err != nil || !scan.Decides() {
		return skipping.Skipped{}, err
	}
	cut := s.cut()
	cut.Begun = s.c.cfg.Machine.Now() // nothing is stored, so the time need not precede the listing
	l, err := f.Pack(src, n.GetScan(), cut)
	if err != nil {
		return skipping.Skipped{}, err
	}
	return scan.Estimate(ctx, l.Splits)
}

// SetQuiet hides the statements of the connection from the history and from the list of running statements. Front ends use it for their own
// statements.
func (n *Conn) SetQuiet() { n.quiet = true }

// Underway returns the ID and the progress, as the user may see it, of the connection's running statement; "" if there is none.
func (n *Conn) Underway() (id string, p dispatch.Progress) {
	n.coord.mu.Lock()
	progress := func() dispatch.Progress { return p }
	for _, r := range n.coord.queries {
		if r.conn == n {
			if id = r.ID; !r.closed.Load() {
				progress = r.Progress
			}
		}
	}
	n.coord.mu.Unlock()
	return id, progress()
}

// explainCost runs EXPLAIN (TYPE IO, FORMAT JSON).
func (s *statement) explainCost(ctx context.Context, st *ast.Explain) (*Result, error) {
	reads, err := s.conn.price(ctx, st.Statement, s.params, hidden(st))
	if err != nil {
		return nil, err
	}
	var cost systables.Cost
	for _, r := range reads {
		cost.Add(r.Table, r.Bytes)
	}
	text, err := cost.JSON()
	return s.c.lines(costColumn, []string{text}), err
}

// costColumn is the name of the column of explainCost.
const costColumn = "Query Plan"
