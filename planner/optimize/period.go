package optimize

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// This file separates the conditions that choose the period of a report from those that search within it.
//
// The metrics of a query often do not tell how many records its period has: caches and statistics spare it files, and
// rotated files hold other days too. So each period gets a query of its own, whose answer no cache can change.

// Period is the part of a table that a scan asks for, whatever it then looks for in the rows.
type Period struct {
	Scan  *logical.Scan // has the conditions that choose the period, and those on partitions and paths
	Count logical.Node  // returns the number of records of Scan
	// IsWholeFiles is set if the period consists of all rows of the files that Count lists.
	IsWholeFiles bool
	// Has reports whether one of those files is known to have mostly rows of the period.
	Has func(context.Context, timecolumn.File) (bool, error)
	// IsTimeless is set if neither a condition nor the path names a time, as for a lookup table.
	IsTimeless bool
	// Days is the length of the period. It is 0 if that is not known, and 0 or 1 for a few hours.
	Days int
	// IsPastDays is set if the period is known to consist of days before that of the run.
	IsPastDays bool
	// IsOpen is set if the period may go on after the time of the run.
	IsOpen bool
	// IsEndless is set if it is known to go on for days after the run, as with "day >= yesterday".
	IsEndless bool
}

// Periods returns the period of each scan of files in n, which is a bound plan as for Gaps.
func Periods(ctx context.Context, env *Env, n logical.Node, archive Archive, run Interval) ([]Period, error) {
	allowed := rowFilters(n)
	n, scans, err := inputScans(ctx, env, n)
	if err != nil {
		return nil, err
	}
	g, outer := &gapSearch{env: env, archive: archive, run: run}, outerConditions(n)
	periods := make([]Period, len(scans))
	for i, s := range scans {
		if periods[i], err = g.periodOf(ctx, s, expr.Conjuncts(slices.Concat(s.Filters, outer[s.ID])...)); err != nil {
			return nil, err
		}
		// Rows that the user may not see are no input, and their number is a secret.
		periods[i].Scan.Filters = append(periods[i].Scan.Filters, allowed[s.ID]...)
		if len(allowed[s.ID]) > 0 {
			periods[i].IsWholeFiles, periods[i].Has = false, hasAll(false)
		}
	}
	return periods, nil
}

// rowFilters returns the conditions that privileges put on each scan of a bound plan, unless they have a subquery.
func rowFilters(n logical.Node) map[uint32][]expr.Expr {
	byScan := map[uint32][]expr.Expr{}
	var collect func(n logical.Node, conds []expr.Expr)
	collect = func(n logical.Node, conds []expr.Expr) {
		switch n := n.(type) {
		case *logical.Filter:
			collect(n.Input, slices.Concat(conds, n.Conds))
		case *logical.Scan:
			byScan[n.ID] = conds
		}
	}
	logical.Walk(n, func(n logical.Node) bool {
		if p, ok := n.(*logical.Project); ok && p.Barrier {
			collect(p.Input, nil)
		}
		return true
	})
	return byScan
}

// severityKeys are the partition columns that divide a log by what has happened, and not by its source. A quiet day
// for errors is no lack of input, whereas a quiet day for one host is.
var severityKeys = []string{"level", "log_level", "loglevel", "severity", "status"}

// periodOf returns the period of s, whose rows must meet conds.
func (g *gapSearch) periodOf(ctx context.Context, s *logical.Scan, conds []expr.Expr) (Period, error) {
	scan := *s
	scan.Filters, scan.Stated, scan.Sample, scan.Strict = conds, nil, nil, false
	k := &keyFilter{env: g.env, scan: &scan}
	if err := k.keepTimeKeys(ctx); err != nil {
		return Period{}, err
	}
	times := eventColumns(&scan)
	if !k.choosesPeriod(conds, times) {
		times = g.columnsComparedWithTimes(&scan)
	}
	var kept []expr.Expr
	for _, cond := range conds {
		if part, ok := k.withoutSearch(cond, times); ok {
			kept = append(kept, part)
		}
	}
	scan.Filters = kept
	count := logical.AggCall{Name: "count", Out: logical.Field{ID: g.env.NewID(), Name: "records", T: datatype.BigInt}}
	p := Period{Scan: &scan, Count: &logical.Aggregate{Input: &scan, Calls: []logical.AggCall{count}}}
	p.IsWholeFiles = allOf(kept, func(cond expr.Expr) bool { return choosesSource(&scan, cond) })
	p.Has = hasAll(p.IsWholeFiles)
	if !p.IsWholeFiles {
		if err := g.placeFiles(ctx, &p, times); err != nil {
			return p, err
		}
	}

	if k.choosesPeriod(kept, times) {
		err := g.measure(ctx, &p, k, times)
		return p, err
	}
	days := g.daysInPath(&scan)
	g.setDays(&p, days)
	p.IsTimeless = days == nil
	p.IsOpen = !p.IsTimeless && !p.IsPastDays
	return p, nil
}

func hasAll(has bool) func(context.Context, timecolumn.File) (bool, error) {
	return func(context.Context, timecolumn.File) (bool, error) { return has, nil }
}

// placeFiles sets p.Has, if the paths of files tell the times of their rows. A file belongs to the period if the first
// or the second half of its time does. So a day in another zone has one daily file, but an hour has none.
func (g *gapSearch) placeFiles(ctx context.Context, p *Period, times []*timecolumn.Column) error {
	k := &keyFilter{env: g.env, scan: p.Scan}
	if err := k.keepTimeKeys(ctx); err != nil {
		return err
	}
	if _, err := g.useExactTime(ctx, k); err != nil {
		return err
	}
	dates := k.fileDates()
	if k.time == nil {
		k.useValuesOf(times)
	}
	if dates == nil || k.timed == nil {
		return nil
	}
	minute := func(from time.Time) timecolumn.Range {
		return k.time.RowsIn(layout.Period{From: from, To: from.Add(time.Minute)})
	}
	p.Has = func(ctx context.Context, f timecolumn.File) (bool, error) {
		r := dates.RowsAt(f.Values, f.Path, len(f.Path))
		if !r.Known() {
			return false, nil
		}
		first, middle, last := minute(r.From), minute(r.From.Add(r.To.Sub(r.From)/2)), minute(r.To.Add(-time.Minute))
		meets, err := k.meetConditions(ctx, []timecolumn.Range{first, middle, last})
		if err != nil {
			return false, err
		}
		return meets[1] && (meets[0] || meets[2]), nil
	}
	return nil
}

// useValuesOf lets k test ranges of times against its conditions on the given columns.
func (k *keyFilter) useValuesOf(times []*timecolumn.Column) {
	for _, standIn := range times {
		if column := timecolumn.OfValues(k.scan.Table, standIn.Name); column != nil {
			column.Slack = noSlack
			k.useTime(column)
		}
	}
}

func (g *gapSearch) setDays(p *Period, days []day) {
	p.Days = len(days)
	p.IsPastDays = len(days) > 0 && days[len(days)-1] < arrow.Date32FromTime(g.run.To)
}

// withoutSearch returns the part of cond that chooses times or sources, if there is one.
func (k *keyFilter) withoutSearch(cond expr.Expr, times []*timecolumn.Column) (expr.Expr, bool) {
	ofBranch := func(e expr.Expr) (expr.Expr, bool) { return k.withoutSearch(e, times) }
	if weaker := weakenOr(cond, ofBranch); weaker != nil {
		return weaker, true
	}
	return cond, k.choosesTimes(cond, times) || choosesSource(k.scan, cond)
}

// choosesPeriod reports whether the partitions of k, or one of conds, select times.
func (k *keyFilter) choosesPeriod(conds []expr.Expr, times []*timecolumn.Column) bool {
	return len(k.conds) > 0 || slices.ContainsFunc(conds, func(e expr.Expr) bool { return k.choosesTimes(e, times) })
}

// choosesTimes reports whether cond restricts one of the time columns, or reads nothing else.
func (k *keyFilter) choosesTimes(cond expr.Expr, times []*timecolumn.Column) bool {
	if call, ok := cond.(*expr.Call); ok && (call.Name == "isnull" || call.Name == "isnotnull") {
		return false
	}
	return slices.ContainsFunc(times, func(column *timecolumn.Column) bool {
		r := &rowFilter{keys: k, time: column}
		restricts := r.add(cond)
		return r.timeID != 0 && (restricts || allOf(r.conds, func(e expr.Expr) bool {
			return slices.Equal(expr.Columns(e), []uint32{r.timeID})
		}))
	})
}

// columnsComparedWithTimes is like eventColumns, for a scan whose period is in other columns than the event time.
func (g *gapSearch) columnsComparedWithTimes(s *logical.Scan) (times []*timecolumn.Column) {
	for _, c := range s.Columns {
		comparesWithTime := func(cond expr.Expr) bool {
			readsOnlyThis := slices.Equal(expr.Columns(cond), []uint32{c.Field.ID})
			return readsOnlyThis && (namesDate(cond) || g.namesRecentUnixTime(cond))
		}
		if c.Source == logical.Data && slices.ContainsFunc(s.Filters, comparesWithTime) {
			times = append(times, &timecolumn.Column{Name: s.Table.Columns[c.Index].Name, Index: c.Index})
		}
	}
	return times
}

// unixTime matches a number of seconds since 1970, which it captures, or of milli-, micro- or nanoseconds.
var unixTime = lazyregexp.New(`\b(\d{10})(?:\d{3}){0,3}(?:\D|$)`)

// namesRecentUnixTime reports whether cond has a number that is a time shortly before the run. Other large numbers may
// be sizes or IDs.
func (g *gapSearch) namesRecentUnixTime(cond expr.Expr) bool {
	from, to := g.run.From.AddDate(0, 0, -7).Unix(), g.run.To.AddDate(0, 0, 1).Unix()
	return slices.ContainsFunc(unixTime().FindAllStringSubmatch(expr.Print(cond), -1), func(match []string) bool {
		seconds, err := strconv.ParseInt(match[1], 10, 64)
		return err == nil && from <= seconds && seconds <= to
	})
}

// choosesSource reports whether cond selects whole files of s by their partition, path or time of modification.
func choosesSource(s *logical.Scan, cond expr.Expr) bool {
	readsContent := func(c logical.ScanColumn) bool {
		isSource := c.Source == logical.PartitionKey && !slices.Contains(severityKeys, c.Field.Name)
		ofFile := c.Source == logical.FileName || c.Source == logical.FileModified
		return !isSource && !ofFile && slices.Contains(expr.Columns(cond), c.Field.ID)
	}
	return !slices.ContainsFunc(s.Columns, readsContent) && !expr.IsVolatile(cond)
}

// measure describes in p the times that the conditions of k select, by partitions and by the given time columns.
func (g *gapSearch) measure(ctx context.Context, p *Period, k *keyFilter, times []*timecolumn.Column) error {
	var example []catalog.Value // of a selected partition, which shows how the others are written
	if len(k.conds) > 0 {
		isNeeded := func(p *catalog.PartitionSpec) bool { example = p.Values; return true }
		stop := func(*catalog.PartitionSpec, []catalog.Object) (bool, error) { return true, nil }
		if err := g.archive.List(ctx, k.unlisted(), isNeeded, stop); err != nil || example == nil {
			return err
		}
	}
	k.useValuesOf(times)
	days, err := k.askedDays(ctx, arrow.Date32FromTime(g.run.To)+1, example)
	if err != nil {
		return err
	}
	if conditionsTell := len(days) < searchedDays; conditionsTell {
		g.setDays(p, days)
	}
	if p.IsOpen, err = k.mayAskFrom(ctx, g.run.To.Add(time.Hour), example); err != nil || !p.IsOpen || p.Days == 0 {
		return err
	}
	afterTomorrow := arrow.Date32FromTime(g.run.To) + 2
	days, err = k.askedDays(ctx, afterTomorrow+1, example)
	p.IsEndless = slices.Contains(days, afterTomorrow)
	return err
}

// mayAskFrom reports whether k may select times from start on. like is as for askedDays.
func (k *keyFilter) mayAskFrom(ctx context.Context, start time.Time, like []catalog.Value) (bool, error) {
	if dates := k.folderDates(); len(k.conds) > 0 && dates != nil {
		kept, err := k.keepsFolders(ctx, arrow.Date32FromTime(start), dates.At(start, like))
		if err != nil || !slices.Contains(kept, true) {
			return false, err
		}
	}
	kept, err := k.meetConditions(ctx, []timecolumn.Range{{From: start, To: start.AddDate(0, 0, searchedDays)}})
	return slices.Contains(kept, true), err
}

// pathDate matches a year and a month, and perhaps a day, as in app-20250301.log and year=2025/month=03.
var pathDate = lazyregexp.New(`\D(20\d\d)\D{0,7}(0[1-9]|1[0-2])(?:\D{0,5}([0-3]\d))?`)

// daysInPath returns the day, or the days of the month up to the run, that the path of s or a condition on it names.
func (g *gapSearch) daysInPath(s *logical.Scan) (days []day) {
	text := ""
	if s.Table.ByPath {
		text = s.Table.Location
	}
	for _, cond := range s.Filters {
		text += " " + expr.Print(cond)
	}
	dates := pathDate().FindAllStringSubmatch(text, -1)
	if dates == nil {
		return nil
	}
	date := dates[len(dates)-1]
	number := func(digits string) int { n, _ := strconv.Atoi(digits); return n } // 0 for a missing day
	first := time.Date(number(date[1]), time.Month(number(date[2])), max(1, number(date[3])), 0, 0, 0, 0, time.UTC)
	days = append(days, arrow.Date32FromTime(first))
	if namesDay := date[3] != ""; namesDay {
		return days
	}
	for t := first.AddDate(0, 0, 1); t.Month() == first.Month() && !t.After(g.run.To); t = t.AddDate(0, 0, 1) {
		days = append(days, arrow.Date32FromTime(t))
	}
	return days
}
