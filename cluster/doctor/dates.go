package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// This file infers how the dates in the paths of a table relate to the times of its events.
//
// Names alone prove nothing: digits may be an ID, the day of an export, or a clock in another zone. So the times in a
// few files are compared with their names. A constant difference is a zone, and the rest is the lag of the delivery,
// for which the slack allows twice over. A sample cannot rule out later rows elsewhere, so it serves only for
// exploring, and a result that relies on it says so.

const (
	// mostLag covers any zone, and files that are named on the day after their rows. More is a contradiction.
	mostLag = 26 * time.Hour
	// Below these sizes, sampling a table costs about as much as reading it.
	leastFiles, leastBytes = 24, 256 << 20
)

// Dates holds what the paths of a table say about times.
type Dates struct {
	Complete bool // all files were listed
	Undated  int  // listed files without a date

	t      *catalog.Table
	layout *layout.Layout
	files  []datedFile // by period, then by modification time
}

type datedFile struct {
	connectors.Object
	rest       string // the path below the folder of the table
	period     layout.Period
	consistent bool // its name does not contradict its folder
}

// SurveyDates lists a part of the files of t, and returns nil if their paths have no dates. It opens no files.
func SurveyDates(ctx context.Context, set *connectors.Set, t *catalog.Table, recursive bool) (*Dates, error) {
	if t.Handler != "" || t.Format.Links() {
		return nil, nil
	}
	files, complete, err := filesource.Survey(ctx, set, filesource.SelectionOf(t))
	if err != nil {
		return nil, err
	}
	return datesOf(t, files, complete, recursive)
}

func datesOf(t *catalog.Table, files []connectors.Object, complete, recursive bool) (_ *Dates, err error) {
	selector := discover.Selector(t)
	descends := recursive || selector.HasPattern() || t.IsPartitioned() || property.Layout.Get(t.Props) != ""
	d := &Dates{Complete: complete, t: t}
	var paths []string
	for _, o := range files {
		if rest, ok := strings.CutPrefix(o.Path, selector.Folder+"/"); ok && (descends || !strings.Contains(rest, "/")) {
			paths, d.files = append(paths, rest), append(d.files, datedFile{Object: o, rest: rest})
		}
	}
	if d.layout, err = layout.Of(t); d.layout == nil && err == nil {
		d.layout = layout.Infer(selector.Folder, paths, nil)
	}
	if d.layout.Depth() == 0 {
		return nil, err
	}
	for i, f := range d.files {
		d.files[i].period, d.files[i].consistent = d.layout.Period(f.rest, len(f.rest))
	}
	d.files = slices.DeleteFunc(d.files, func(f datedFile) bool { return !f.period.Known() })
	d.Undated = len(paths) - len(d.files)
	slices.SortStableFunc(d.files, func(a, b datedFile) int {
		return cmp.Or(a.period.From.Compare(b.period.From), a.ModTime.Compare(b.ModTime))
	})
	if len(d.files) == 0 {
		return nil, nil
	}
	return d, nil
}

// Order returns a time column that is good for sorting the files by their names, and for nothing else.
func (d *Dates) Order() *timecolumn.Column {
	order := timecolumn.ByNames(d.t, d.layout)
	// The newest files of a writer in another zone lie behind the others. The slack counts on both sides.
	var behind time.Duration
	for _, f := range d.newestOfWriters() {
		if gap := d.files[len(d.files)-1].period.From.Sub(f.period.To); gap < mostLag {
			behind = max(behind, gap)
		}
	}
	order.Slack += behind / 2
	return order
}

// worthwhile reports whether skipping files can save more than Check costs.
func (d *Dates) worthwhile() bool {
	var bytes int64
	for _, f := range d.files {
		bytes += f.Size
	}
	several := d.files[0].period != d.files[len(d.files)-1].period
	return several && (!d.Complete || len(d.files) >= leastFiles || bytes >= leastBytes)
}

// Contradiction is the error that says why the dates in the paths of a table must not prune.
type Contradiction string

// Error implements error.
func (c Contradiction) Error() string { return string(c) }

// Check compares the event times in some files with their names. It returns the properties with which the table would
// declare what it has found. The cache may be nil.
func (d *Dates) Check(ctx context.Context, set *connectors.Set, cache *ExtentCache) (map[string]string, error) {
	reader, err := newExtentReader(set, d.t, cache)
	if err != nil {
		return nil, err
	}
	readable := d.readable()
	if readable == nil {
		return nil, Contradiction("all files with a date are archived")
	}
	sample := readable.sample()
	extents, failures := make([]extent, len(sample)), make([]error, len(sample))
	var g errgroup.Group
	g.SetLimit(8)
	for i, f := range sample {
		g.Go(func() error {
			extents[i], failures[i] = reader.read(ctx, f.Object)
			return context.Cause(ctx)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	var lags []lag
	for i, f := range sample {
		if failures[i] == nil && extents[i].timed { // any file may be damaged
			lags = append(lags, d.lagOf(f, extents[i]))
		}
	}
	if len(lags) < min(2, len(sample)) {
		return nil, cmp.Or(cmp.Or(failures...), error(Contradiction("the sampled files have no rows with a time")))
	}
	props, err := d.margins(lags)
	if err == nil {
		d.addColumn(props, lags)
		d.dropNeedlessLayout(props)
	}
	return props, err
}

// readable returns d without the archived files, or nil if none remains.
func (d *Dates) readable() *Dates {
	readable := *d
	readable.files = slices.DeleteFunc(slices.Clone(d.files), datedFile.IsArchived)
	if len(readable.files) == 0 {
		return nil
	}
	return &readable
}

// sample chooses the files to read. Their number grows with the table, up to a limit.
func (d *Dates) sample() []datedFile {
	n := 13
	if d.Complete {
		n = min(n, 5+4*(len(d.files)/400))
	}
	byPath := func(a, b datedFile) int { return strings.Compare(a.Path, b.Path) }
	sample := filesource.Spread(slices.SortedFunc(slices.Values(d.files), byPath), n)
	// The first and last file of a day show whether it is a day in another zone.
	middle := d.files[len(d.files)/2].period
	day := slices.DeleteFunc(slices.Clone(d.files), func(f datedFile) bool { return f.period != middle })
	if len(day) > 1 {
		sample = append(sample, day[0], day[len(day)-1])
	}
	sample = slices.Concat(sample, filesource.Spread(d.newestOfWriters(), 2*n))
	if at := slices.IndexFunc(d.files, func(f datedFile) bool { return !f.consistent }); at >= 0 {
		sample = append(sample, d.files[at])
	}
	slices.SortFunc(sample, byPath)
	return slices.CompactFunc(sample, func(a, b datedFile) bool { return a.Path == b.Path })
}

// newestOfWriters returns the newest file of each host, site or service. Each may have a clock of its own.
func (d *Dates) newestOfWriters() (newest []datedFile) {
	beforeDate := func(f datedFile) string {
		before, _, _ := strings.Cut(f.Path, f.period.From.Format("2006"))
		return before
	}
	for _, files := range filesource.ByShape(d.files, beforeDate) {
		newest = append(newest, files[len(files)-1])
	}
	return newest
}

// lag compares the rows of a file with its name.
type lag struct {
	datedFile
	extent
	start, end time.Duration // by which its rows begin and end later than its period; negative: earlier
}

func (d *Dates) lagOf(f datedFile, e extent) lag {
	l := lag{datedFile: f, extent: e, start: e.first.Sub(f.period.From), end: e.last.Sub(f.period.To)}
	if e.whole || !d.Complete {
		return l
	}
	// A file that was not read to its end may go on until the next one begins, as a weekly file does.
	later := func(other datedFile) bool { return other.period.From.After(f.period.From) }
	if at := slices.IndexFunc(d.files, later); at >= 0 {
		l.end = max(l.end, min(d.files[at].period.From.Sub(f.period.To), f.ModTime.Sub(f.period.To)))
	}
	return l
}

// margins returns the properties for the layout, the zone and the slack. Those that the table has take precedence.
func (d *Dates) margins(lags []lag) (map[string]string, error) {
	props := map[string]string{property.Layout.Key: d.layout.String()}
	slack, hasSlack := property.TimeSlack.Lookup(d.t.Props)
	_, hasZone := property.TimeZone.Lookup(d.t.Props)
	hourly := !slices.ContainsFunc(lags, func(l lag) bool { return l.period.To.Sub(l.period.From) > time.Hour })
	start, end := lags[0].start, lags[0].end
	for _, l := range lags {
		if max(-l.start, l.end) > max(mostLag, slack) {
			return nil, Contradiction(fmt.Sprintf("the rows of %s, from %s to about %s, do not agree with the date in its path",
				l.Path, l.first.Format(time.DateTime), l.period.To.Add(l.end).Format(time.DateTime)))
		}
		start, end = min(start, l.start), max(end, l.end)
	}
	if slices.ContainsFunc(lags, func(l lag) bool { return !l.whole }) {
		end = max(end, start) // files that begin late end as late
	}
	if max(-start, end) > time.Hour && !advance(lags) {
		return nil, Contradiction("the times of the sampled rows do not advance with the dates in their paths")
	}
	need := twice(max(-start, end))
	shift := ((start + end) / 2).Round(time.Hour)
	constant := hourly && end-start <= 2*time.Hour && shift.Abs() >= 2*time.Hour && shift.Abs() <= 14*time.Hour
	if constant && !hasZone {
		props[property.TimeZone.Key] = fmt.Sprintf("%+03d:00", int(-shift.Hours()))
		need = twice(max(shift-start, end-shift)) + time.Hour // the clocks may change for the summer
	}
	if hasZone { // the lags are measured from UTC
		props[property.TimeZone.Key] = "UTC"
	}
	if hasSlack {
		need = max(need, slack)
	}
	if hours := (need + time.Hour - 1) / time.Hour; hours > 1 || hasSlack {
		props[property.TimeSlack.Key] = fmt.Sprintf("%dh", hours)
	}
	return props, nil
}

// advance reports whether the rows span at least half as much time as their names. In a young table, any fixed time
// would otherwise pass for a lag.
func advance(lags []lag) bool {
	byName := func(a, b lag) int { return a.period.From.Compare(b.period.From) }
	oldest, newest := slices.MinFunc(lags, byName), slices.MaxFunc(lags, byName)
	return 2*newest.last.Sub(oldest.first) >= newest.period.From.Sub(oldest.period.From)
}

// twice returns the slack for the largest lag of a sample.
func twice(lag time.Duration) time.Duration { return max(time.Hour, lag+min(lag, 6*time.Hour)) }

// addColumn adds the time column to props. That is the field of the event time if conditions on it can prune, since
// those on $time then do too.
func (d *Dates) addColumn(props map[string]string, lags []lag) {
	props[property.TimeColumn.Key] = eventtime.Name
	t, name := withProps(d.t, props), plainField(eventtime.Of(d.t))
	column := timecolumn.Try(t, name, "")
	if column == nil || slices.ContainsFunc(lags, func(l lag) bool { return l.example == "" }) {
		return
	}
	if column.Vague() {
		forms := map[string]bool{}
		for _, l := range lags {
			if column = timecolumn.Try(t, name, l.example); column == nil {
				return
			}
			forms[column.Typical()] = true
		}
		if len(forms) > 1 {
			return
		}
		props[property.TimeExample.Key] = column.Typical()
	}
	props[property.TimeColumn.Key] = name
}

// dropNeedlessLayout removes the layout from props if the values of the partitions say the same.
func (d *Dates) dropNeedlessLayout(props map[string]string) {
	without := withProps(d.t, props)
	delete(without.Props, property.Layout.Key)
	column, err := timecolumn.Of(without)
	if err != nil || !discover.ByFolders(d.t) || d.layout.Columns() != nil || d.Undated > 0 {
		return
	}
	differs := func(f datedFile) bool {
		return column.Rows(catalog.ParsePartitionName(f.rest)) != column.RowsIn(f.period)
	}
	if !slices.ContainsFunc(d.files, differs) {
		delete(props, property.Layout.Key)
	}
}

// withProps returns a copy of t with further properties.
func withProps(t *catalog.Table, props map[string]string) *catalog.Table {
	with := *t
	with.Props = map[string]string{}
	maps.Copy(with.Props, t.Props)
	maps.Copy(with.Props, props)
	return &with
}
