package doctor

import (
	"context"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// TimeGuesser guesses the time column of a table that declares none.
type TimeGuesser struct {
	Set     *connectors.Set
	Extents *ExtentCache // may be nil
	Index   timeindex.Index
	// UnlessKnown gives up the guess if file statistics have the times of most files. The exact answer is then cheap.
	UnlessKnown bool
}

// Guess returns the time column by which a query may prune t, or nil.
func (g TimeGuesser) Guess(ctx context.Context, t *catalog.Table, recursive bool) (*timecolumn.Column, error) {
	if t.Kind != catalog.External || eventtime.Of(t) == nil { // winnow's own names say only when files were written
		return nil, nil
	}
	d, err := SurveyDates(ctx, g.Set, t, recursive)
	if d != nil && !d.Complete && d.isRotated() { // only all names show where one is missing
		d, err = allDates(ctx, g.Set, t, recursive)
	}
	if d == nil || !d.worthwhile() {
		return nil, err
	}
	sights := g.Index.Sights(d.objects())
	if g.UnlessKnown && d.mostlySummarized(sights) {
		return nil, nil
	}
	props, err := d.Check(ctx, g.Set, g.Extents)
	if err != nil {
		return nil, err
	}
	column, err := timecolumn.Of(withProps(t, props))
	if err != nil {
		return nil, err
	}
	column.Lag = d.usualLag()
	column.Guess = &timecolumn.Guess{Complete: d.Complete, BesideGaps: d.besideGaps(column)}
	for i, f := range d.files {
		list := &column.Guess.Seen
		if sights[i] == timeindex.Unseen {
			list = &column.Guess.Unseen
		}
		*list = append(*list, column.RowsIn(f.period))
	}
	return column, nil
}

func allDates(ctx context.Context, set *connectors.Set, t *catalog.Table, recursive bool) (*Dates, error) {
	var files []connectors.Object
	err := filesource.Each(ctx, set, filesource.SelectionOf(t), func(o connectors.Object) error {
		files = append(files, o)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return datesOf(t, files, true, recursive)
}

func (d *Dates) objects() (files []connectors.Object) {
	for _, f := range d.files {
		files = append(files, f.Object)
	}
	return files
}

// mostlySummarized reports whether at most a quarter of the files lack statistics, and those can all be read.
func (d *Dates) mostlySummarized(sights []timeindex.Sight) bool {
	lacking := 0
	for i, f := range d.files {
		if sights[i] == timeindex.Summarized {
			continue
		}
		if f.isArchived() {
			return false
		}
		lacking++
	}
	return 4*lacking <= len(d.files)
}

// S3 names its access logs after their delivery, and promises most records within a few hours. The other services
// that name objects so, such as CloudTrail, load balancers and Firehose, usually deliver within the least slack.
const accessLogLag = 6 * time.Hour

var accessLogName = lazyregexp.New(`\d{4}(-\d\d){5}-[0-9A-F]{16}(\.gz)?$`)

// usualLag returns by how much rows may precede the names of their files, even if no sample shows it.
func (d *Dates) usualLag() time.Duration {
	isAccessLog := func(f datedFile) bool { return accessLogName().MatchString(path.Base(f.rest)) }
	if slices.ContainsFunc(filesource.Spread(d.files, 16), isAccessLog) {
		return accessLogLag
	}
	return 0
}

// series returns what the rotations of one log have in common, or "" if the name of f does not end in its date. An
// extension may follow that date, and so may numbers, such as minutes or a Unix time.
func (f datedFile) series() string {
	folder, name := path.Split(textfile.UncompressedName(f.rest))
	year := f.period.From.Format("2006")
	at := strings.Index(name, year)
	if at < 0 {
		return ""
	}
	extension := strings.TrimLeft(name[at:], "0123456789-_.:T")
	if strings.ContainsAny(extension, "0123456789") {
		return ""
	}
	folder, _, _ = strings.Cut(folder, year)
	return folder + name[:at] + "*" + extension
}

// isRotated reports whether most files are rotations of logs, in folders without dates.
func (d *Dates) isRotated() bool {
	rotations := 0
	for _, f := range d.files {
		if f.series() == "" {
			continue
		}
		if folder, _ := d.layout.Period(f.rest, strings.LastIndexByte(f.rest, '/')+1); !folder.Known() {
			rotations++
		}
	}
	return 2*rotations > len(d.files)
}

// besideGaps returns the files before and after each missed rotation, with the times that the missing files would
// have had. Which of the two has those rows depends on whether a name is the start or the end of its file.
func (d *Dates) besideGaps(column *timecolumn.Column) (files []timecolumn.File) {
	if !d.Complete {
		return nil
	}
	previous := map[string]datedFile{}
	for _, f := range d.files {
		series := f.series()
		before, ok := previous[series]
		previous[series] = f
		if series == "" || !ok || !before.period.To.Before(f.period.From) {
			continue
		}
		gap := timecolumn.Extent{Rows: column.RowsIn(layout.Period{From: before.period.To, To: f.period.From})}
		for _, beside := range []datedFile{before, f} {
			files = append(files, timecolumn.File{Path: beside.Path, Values: catalog.ParsePartitionName(beside.rest), Extent: gap})
		}
	}
	return files
}
