package execution

import (
	"context"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/catalog/schedule"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file finds the inputs of a report: the period that it asks of each table. They are measured after the query,
// which leaves its metrics and fills the cache.

// InputCount is the amount of data in one period of a table.
type InputCount = schedule.Input

// Counting is called around the work of counting, and gives it a context.
type Counting func(ctx context.Context, count func(context.Context))

// lookupBytes is the size up to which a table is an input although the report asks it for no period. A count may also
// read this much more of local files than the query has.
const lookupBytes = 16 << 20

func (s *Statement) measuresInputs() bool { return s.Report != nil && s.Counting != nil && !s.isPart }

// withInputs makes out add the periods of n to s.Counted at its end, if s is asked to. n is the bound form of the
// latest plan, whose listings the counts share. A failure is only a warning.
func (s *Statement) withInputs(ctx context.Context, n logical.Node, out *Output) *Output {
	if !s.measuresInputs() {
		return out
	}
	rows, readsToEnd := out.Rows, countsAllRecords(out.Plan.Plan)
	measure := func() {
		s.Counting(ctx, func(ctx context.Context) {
			read := rows.Progress().Stats
			s.Tracked.Deadlines.Aside(ctx, func(ctx context.Context) { s.measurePeriods(ctx, n, read, readsToEnd) })
		})
	}
	if running, ok := rows.(interface{ afterLastRow(func()) }); ok {
		running.afterLastRow(measure)
	} else { // they come from the result cache
		measure()
	}
	return out
}

// countsAllRecords reports whether the metrics of p have all records of the files that it reads. A LIMIT can end a
// scan within a file, and scans of columnar files leave out row groups.
func countsAllRecords(p *winnowpb.Plan) bool {
	for _, n := range wire.ScanNodes(p.Stages...) {
		if n.Limit > 0 || !readsText(n) {
			return false
		}
	}
	return !slices.ContainsFunc(p.Stages, (*winnowpb.Stage).GetLimited)
}

// measurePeriods fills s.Counted. read has the metrics of the query n, for whose plan countsAllRecords gave readsToEnd.
func (s *Statement) measurePeriods(ctx context.Context, n logical.Node, read *winnowpb.Stats, readsToEnd bool) {
	periods, err := planner.Periods(ctx, n, s.Session, periodFiles{s}, *s.Report)
	if err != nil {
		s.warnUncounted(err)
	}
	for _, p := range periods {
		key := keyOfPeriod(p)
		isPrecounted := slices.ContainsFunc(s.Precounted, func(c InputCount) bool { return c.Key == key })
		if isPrecounted || slices.Contains(s.countedKeys, key) || !s.isInput(ctx, p) {
			continue
		}
		s.countedKeys = append(s.countedKeys, key)
		input := InputCount{
			Table: s.nameForReaders(p.Scan.Table), Uncounted: true, Days: p.Days,
			AnyHour: p.IsPastDays || p.IsTimeless, Open: p.IsOpen, Endless: p.IsEndless, Hidden: s.hidden, Key: key,
		}
		m := periodMeter{Period: p, read: read, trustsRead: readsToEnd && len(optimize.Partitions(n)) == 1}
		if err := m.measure(ctx, s, &input); err != nil {
			s.warnUncounted(err)
		}
		s.Counted = append(s.Counted, input)
	}
}

// keyOfPeriod is the same for scans that ask for the same records.
func keyOfPeriod(p optimize.Period) string {
	key := p.Scan.Table.FullName() + "\x00" + p.Scan.Table.Location
	for _, cond := range p.Scan.Filters {
		key += "\x00" + expr.Print(cond)
	}
	return key
}

func (s *Statement) isInput(ctx context.Context, p optimize.Period) bool {
	t := p.Scan.Table
	if !p.IsTimeless {
		return true
	}
	if t.IsPartitioned() || t.Version != nil {
		return false
	}
	size, known := s.files.Size(ctx, p.Scan)
	return known && size <= lookupBytes
}

func (s *Statement) warnUncounted(err error) {
	text := "cannot count the input of the run"
	if !s.hidden {
		text = fmt.Sprintf("%s: %v", text, err)
	}
	s.Warn(warning.Schedule.New(text))
}
