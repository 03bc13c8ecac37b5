package execution

import (
	"cmp"
	"context"
	"errors"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// firstParts runs subqueries during planning, when the optimiser needs their values.
type firstParts struct {
	s      *Statement
	plans  []logical.Node  // of the parts whose values are in the plan
	read   *winnowpb.Stats // what they have counted
	failed error           // of the first part that has failed
}

// rows implements optimize.Env.Rows. If the subquery is not replaced by its value, it runs again as part of the main plan, so the metrics and warnings of
// this run are dropped.
func (f *firstParts) rows(
	ctx context.Context, n logical.Node, most optimize.Allowance,
) (rows [][]expr.Expr, ok bool, err error) {
	if err := f.s.narrowUnpruned(ctx); err != nil {
		return nil, false, err
	}
	part := *f.s
	part.isPart, part.continues, part.Warnings, part.Stats = true, true, nil, &winnowpb.Stats{}
	defer f.s.Tracked.Rows.Store(f.s.Tracked.Rows.Load()) // the client does not get these rows
	scanned := f.s.Tracked.Meter.Usage()[meter.Scan]
	defer func() {
		if !ok {
			f.s.Tracked.Meter.Abandon(scanned)
		}
	}()
	var r *Output
	p, err := part.PlanAndAdmit(ctx, n)
	if err == nil {
		r, err = part.runCached(ctx, p)
	}
	if err == nil {
		rows, ok, err = part.literals(ctx, r, most)
	}
	if err != nil {
		if kind := diag.KindOf(err); ctx.Err() != nil || errors.Is(err, catalog.ErrStale) || isMisfit(err) ||
			kind == diag.Cancelled || kind == diag.Timeout || kind == diag.Limit || kind == diag.Denied {
			return nil, false, err
		}
		f.failed = cmp.Or(f.failed, err)
		return nil, false, nil
	}
	if ok {
		stats := part.AddStats(r.Progress().Stats)
		stats.Nodes, stats.RowsOut, stats.BadTexts = nil, 0, nil // the last are among the warnings
		op.MergeStats(f.read, stats)
		f.plans = append(append(f.plans, p.Before...), p.Logical)
	}
	return rows, ok, nil
}

var errTooManyRows = errors.New("too many rows")

// literals reads and closes r, and returns its rows. ok is false if there are too many; the rest is then not computed.
func (s *Statement) literals(
	ctx context.Context, r *Output, most optimize.Allowance,
) (rows [][]expr.Expr, ok bool, err error) {
	defer r.Close()
	err = s.drain(ctx, r, func(rec arrow.Record) error {
		if len(rows)+int(rec.NumRows()) > most.Rows {
			return errTooManyRows
		}
		for i := range int(rec.NumRows()) {
			if most.Bytes -= vec.RowSize(rec, int32(i)); most.Bytes < 0 && most.Rows > 1 {
				return errTooManyRows
			}
			row := make([]expr.Expr, rec.NumCols())
			for k, column := range rec.Columns() {
				row[k] = optimize.LiteralAt(column, i)
			}
			rows = append(rows, row)
		}
		return nil
	})
	if errors.Is(err, errTooManyRows) {
		return nil, false, nil
	}
	return rows, err == nil, err
}

// withParts returns progress plus the metrics of what ran before p: subqueries, or earlier rounds of ANALYZE.
func withParts(p *planner.Planned, progress dispatch.Progress) dispatch.Progress {
	if p.Read != nil {
		op.MergeStats(progress.Stats, p.Read)
	}
	return progress
}
