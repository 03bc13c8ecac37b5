package logview

import (
	"context"
	"fmt"
	"time"

	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/exec/output/fieldrank"
	"github.com/winnowdb/winnow/planner/ast"
)

// seriesOf returns the field that Search.Split stands for, or nil.
func (s *source) seriesOf(split string) (*Field, error) {
	if split == "" && s.table == nil {
		split = "source"
	} else if split == "" {
		split = s.withRole(fieldrank.Level, fieldrank.Status)
	}
	if split == "" || split == "-" {
		return nil, nil
	}
	f, err := s.field(split)
	return &f, err
}

// seriesName returns the name of its column in the histogram, as SQL.
func seriesName(f *Field) string {
	if isTaken := f.Name == "time" || f.Name == "records"; isTaken {
		return "series"
	}
	return ast.QuoteName(f.Name)
}

// planHistogram sets the time range and the histogram of plan.
func (v *survey) planHistogram(ctx context.Context, plan *Plan) (err error) {
	if isOpen := !plan.Untimed && !v.isClosed(); isOpen && !v.isLookup && v.hasTerms() {
		if err := v.closeRangeIfCheap(ctx); err != nil {
			return err
		}
	}
	isCounted := v.isLookup
	switch {
	case isCounted:
	case v.pays():
		isCounted, err = v.run(ctx, plan)
	case !plan.Untimed && !v.hasBars():
		err = v.closeRange(ctx, v.selected)
	}
	if err != nil {
		return err
	}
	counts := ""
	switch {
	case isCounted && !v.isUnfit:
		counts = v.query(v.src, v.series)
	case isCounted && v.hasBars():
		counts = v.histogram(v.inFiles(v.files))
	case v.hasBars():
		counts = v.histogram(v.selected)
	}
	if v.hasBars() {
		plan.setRange(v.from, v.to)
		plan.Histogram = v.histogram(v.selected)
		plan.replace(&plan.Histogram, counts)
	}
	if at := v.seriesAt(); at >= 0 && v.series.comparable() && counts != "" {
		// Even if counts reads files, the caches then serve the second of the two queries.
		top := topQuery(seriesName(v.series), "sum(counts.records)", "from ("+counts+") counts")
		plan.replace(&plan.Fields[at].Top, top)
	}
	return nil
}

// mostRelisted is the number of files in an object store that are listed again only to find the range of a histogram.
const mostRelisted = 10_000

// closeRangeIfCheap takes the missing bounds from all records, so that the histogram also shows periods without
// matches. It does so only if that lists few files, reads few bytes and downloads no file.
func (v *survey) closeRangeIfCheap(ctx context.Context) error {
	if v.src.table != nil && v.src.table.IsPartitioned() { // the estimate would list all partitions
		return nil
	}
	if v.cost.listsMoreThan(mostRelisted) {
		return nil
	}
	all, err := v.src.selection(criteria{Search: logsearch.Search{Since: v.from, Until: v.to}}, nil)
	if err != nil {
		return err
	}
	c, err := v.costOf(ctx, v.src.timeRange(all))
	isFree := c.bytes == 0 && c.skippedBytes > 0
	isSmall := c.bytes > 0 && c.bytes <= v.Small && !c.isRemote
	if err != nil || !(isFree || isSmall) {
		return err
	}
	return v.closeRange(ctx, all)
}

func (s *source) timeRange(selected string) string {
	return fmt.Sprintf("select min(%s), max(%[1]s) %s", s.time, selected)
}

// closeRange takes the missing bounds from the first and the last of the selected records.
func (v *survey) closeRange(ctx context.Context, selected string) error {
	_, err := v.eachRow(ctx, coord.Options{}, v.src.timeRange(selected), func(r row) error {
		first, err := r.time(0)
		if err != nil {
			return err
		}
		last, err := r.time(1)
		if err == nil {
			v.setRange(first, last)
		}
		return err
	})
	return err
}

// histogram returns the query that counts the selected records.
func (v *survey) histogram(selected string) string {
	series, keys := "", "1"
	if f := v.series; f != nil {
		series, keys = f.sql+", ", "1, 2"
		if name := seriesName(f); name != f.sql {
			series = f.sql + " as " + name + ", "
		}
	}
	return fmt.Sprintf("select %s as %s, %scount(*) as records\n%s\ngroup by %s\norder by %[5]s",
		barsOf(v.from, v.to).sql(v.src.time), ast.QuoteName("time"), series, selected, keys)
}

func (plan *Plan) setRange(from, to time.Time) {
	b := barsOf(from, to)
	to = time.Unix(min(to.Unix(), lastSecond), 0).UTC()
	plan.From, plan.To = from.Format(time.DateTime), to.Format(time.DateTime)
	plan.Buckets, plan.Bar = b.Buckets, fmt.Sprint(b.n, " ", b.unit)
	if b.n > 1 {
		plan.Bar += "s"
	}
}

// bars are buckets with the arguments of time_bucket that give them.
type bars struct {
	Buckets
	n            int64
	unit, origin string
}

func barsOf(from, to time.Time) (b bars) {
	b.Buckets, b.n, b.unit = bucketsOf(from, to)
	if b.First < firstSecond { // no time can name that bucket
		b.First, b.origin = from.Unix(), ", "+timestamp(from)
		b.Count = (to.Unix() - b.First + b.Step - 1) / b.Step
	}
	return b
}

func (b bars) sql(time string) string {
	return fmt.Sprintf("time_bucket(interval '%d' %s, %s%s)", b.n, b.unit, time, b.origin)
}

// startOf returns the first second of the bucket of t.
func (b Buckets) startOf(t time.Time) int64 {
	return t.Unix() - ((t.Unix()-b.First)%b.Step+b.Step)%b.Step
}
