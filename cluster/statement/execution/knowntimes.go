package execution

import (
	"context"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/prune/timerange"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file keeps the times that scans see in files, and gives them to the plans of later statements.

// timeIndex returns the index of t, for reading. It serves even without winnow.cache, because it can only add rows.
func (s *Statement) timeIndex(t *catalog.Table) timeindex.Index {
	return timeindex.Of(s.executor.Cache, t)
}

// Known implements optimize.Files.
func (l lazyFiles) Known(ctx context.Context, scan *logical.Scan, wanted timecolumn.Wanted) ([]timecolumn.File, error) {
	index := l.s.timeIndex(scan.Table)
	isDeclared := property.TimeColumn.Get(scan.Table.Props) != ""
	if isDeclared {
		index.Inherit()
	}
	shared := l.s.indexOf(scan.Table).Open(ctx)
	files, err := index.With(shared).Find(wanted)
	for _, w := range shared.Warnings() { // the scan reads other segments, so it would not notice
		l.s.Warn(w)
	}
	if err != nil || !isDeclared {
		return files, err
	}
	late, err := timeindex.OpenLateFiles(ctx, l.s.Set, l.s.executor.trash.Warehouse, scan.Table).Find(wanted, l.s.Warn)
	return append(files, late...), err
}

// timeWatch is what one run learns about the times in its files.
type timeWatch struct {
	scans     []*logical.Scan
	recorders map[uint32]*timeindex.Recorder // by the IDs of the scans
	advisable map[uint32]timeindex.Index     // of the tables for which the user could declare a time column
	stores    *connectors.Set
	zone      *time.Location
	analyzing bool
	hidden    bool
	once      func(topic string) bool
}

func (s *Statement) watchTimes(p *planner.Planned) *timeWatch {
	w := &timeWatch{
		scans: optimize.Partitions(p.Logical), recorders: map[uint32]*timeindex.Recorder{},
		advisable: map[uint32]timeindex.Index{}, analyzing: s.analysis != nil, hidden: s.hidden, once: s.Once,
		stores: s.stores, zone: s.Session.Zone,
	}
	for _, scan := range w.scans {
		recorder := &timeindex.Recorder{}
		if !w.analyzing {
			recorder.Column = func(files []timecolumn.File) *timecolumn.Column { return expectedTime(scan, files) }
		}
		if property.Cache.Get(scan.Table.Properties()) && !s.defersTimes {
			recorder.Index = timeindex.Of(s.cache(), scan.Table)
		}
		w.recorders[scan.ID] = recorder
		if scan.IfDeclared != nil && s.mayDeclareTime(scan.Table) {
			w.advisable[scan.ID] = s.timeIndex(scan.Table)
		}
	}
	s.watch = w
	return w
}

// expectedTime returns the time column of a scan, or else the one that may later be declared or guessed for its files.
func expectedTime(scan *logical.Scan, files []timecolumn.File) *timecolumn.Column {
	if scan.Pruned != nil && scan.Pruned.Filter.Time != nil {
		return scan.Pruned.Filter.Time
	}
	column, _ := doctor.DeclarationFor(scan.Table, files, nil)
	return column
}

// lateOf returns those records of a scan that a query which prunes by time would need.
func lateOf(scan *logical.Scan, records []timeindex.Record) []timeindex.Record {
	column := expectedTime(scan, timeindex.FilesOf(records))
	return slices.DeleteFunc(slices.Clone(records), func(r timeindex.Record) bool { return column == nil || !r.IsLate(column) })
}

// keepTimes stores what the run has seen, and gives the advice that follows from it. It returns the error of the run.
func (r *runningRows) keepTimes(ctx context.Context, failure error) error {
	q := r.query.Load()
	for _, scan := range r.times.scans {
		recorder := r.times.recorders[scan.ID]
		records := recorder.Records()
		if failure != nil && diag.KindOf(failure) == diag.BadFile {
			// If the other files counted as seen, queries for other times would go on to read the damaged one, and fail.
			for i := range records {
				records[i].Version = 0
			}
		}
		fresh := recorder.Add(records)
		recorder.StoreGaps()
		if failure != nil || r.times.hidden {
			continue
		}
		if !r.times.analyzing { // which gives that advice after its last round
			r.times.adviseSlack(scan, fresh, q.Warn)
		}
		warnOfGaps(scan, recorder.Index, q.Warn)
		if _, ok := r.times.advisable[scan.ID]; ok {
			failure = r.times.adviseColumn(ctx, scan, q)
		}
	}
	return failure
}

// checkZones warns if the finished query q has compared the current time with times that seem to be in another zone.
func (w *timeWatch) checkZones(ctx context.Context, q *dispatch.Query) {
	for _, scan := range w.scans {
		if scan.Divides == nil || w.hidden {
			continue
		}
		if listing := q.Listed()[scan.ID]; listing != nil {
			doctor.CheckZone(ctx, w.stores, scan, listing.Splits, w.zone, q.Warn)
		}
	}
}

func declaredTime(scan *logical.Scan) *timecolumn.Column {
	if scan.Pruned == nil || scan.Pruned.Filter.Time == nil || scan.Pruned.Filter.Time.Guess != nil {
		return nil
	}
	return scan.Pruned.Filter.Time
}

// warnOfGaps tells a query that has skipped files by their paths if the index was made for other time properties.
func warnOfGaps(scan *logical.Scan, index timeindex.Index, warn warning.Func) {
	column, t := declaredTime(scan), scan.Table
	if column != nil && scan.Pruned.Filter.Times != nil && index.HasGaps(column) {
		warn(warning.PrunedByPath.Newf("the time properties of %s have changed since its files were read, so conditions "+
			"on %s may miss late rows: run ANALYZE %s", t.FullName(), column.Name, ast.QuoteTable(t.Database, t.Name)).
			OnTable(t.FullName()).OfColumn(column.Name))
	}
}

// farthestOf returns the record whose rows exceed the slack of column most, and by how much.
func farthestOf(records []timeindex.Record, column *timecolumn.Column) (farthest timeindex.Record, most time.Duration) {
	for _, r := range records {
		excess := column.Excess(r.File)
		if excess > most || (excess == most && r.Path < farthest.Path) {
			farthest, most = r, excess
		}
	}
	return farthest, most
}

// adviseSlack reports a file that contradicts a declared slack, to ANALYZE and to a query that has relied
// on that slack. Other machines and unseen files still depend on it.
func (w *timeWatch) adviseSlack(scan *logical.Scan, records []timeindex.Record, warn warning.Func) {
	column := declaredTime(scan)
	if len(records) == 0 || column == nil {
		return
	}
	if relied := scan.Pruned.Filter.Times != nil; !relied && !w.analyzing {
		return
	}
	record, most := farthestOf(records, column)
	farthest := record.Path
	if t := scan.Table; most > 0 {
		warn(warning.LateRows.Newf("%s has rows beyond the slack, and conditions on %s miss such files until they are read: %s",
			farthest, column.Name, timerange.Mend(ast.QuoteTable(t.Database, t.Name), column.SlackFor(most))).
			OnTable(t.FullName()).InFile(farthest).OfColumn(column.Name))
	}
}
