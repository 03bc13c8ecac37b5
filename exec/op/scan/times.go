package scan

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/exec/timerange"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// timeCheck reports the rows whose time is outside the range of their folder. It looks at the batches, so it finds the same rows whether their columns
// come from a file or from the cache. The zero value checks nothing.
type timeCheck struct {
	column  *winnowpb.TimeColumn
	decoded int // index of the column among the decoded ones
	check   *timerange.Check
}

func newTimeCheck(column *winnowpb.TimeColumn, m *columnMap) timeCheck {
	decoded := slices.Index(m.need.Columns, int(column.GetColumn()))
	if column == nil || decoded < 0 {
		return timeCheck{}
	}
	return timeCheck{column, decoded, timerange.New(column)}
}

// mustSee reports whether a data column is the declared time column. The rows that its conditions reject must reach the check, since these are the
// rows that pruning loses.
func (t *timeCheck) mustSee(column int) bool {
	return t.column != nil && !t.column.Proposed && int(t.column.Column) == column
}

// count records a range that was read in stats if a declared time column would have avoided reading it.
func (t *timeCheck) count(f *winnowpb.FileRange, stats *winnowpb.Stats) {
	if t.column != nil && f.Time.GetRuledOut() && f.Offset == 0 && stats.RowsRead > 0 {
		stats.FilesRuledOut = map[string]int64{timerange.Key(t.column.Table, t.column.Name): 1}
	}
}

// checkRun checks some values of the time column, which are from file f.
func (s *scan) checkRun(a arrow.Array, from, to int, f *winnowpb.FileRange) {
	if strays := s.times.check.Rows(a, from, to, f); strays != nil {
		s.env.Counters.Add(&winnowpb.Stats{Strays: strays})
	}
}

// checkTimes checks the decoded columns of a batch.
func (s *scan) checkTimes(decoded []arrow.Array) {
	if s.times.column == nil {
		return
	}
	from := 0
	for _, run := range s.runs {
		s.checkRun(decoded[s.times.decoded], from, from+run.rows, run.file)
		from += run.rows
	}
}

// checkGroupTimes checks a row group by its minimum and maximum time, even if it will be skipped. It returns true if they are inconclusive, so that the
// rows must be checked.
func (p *parquetScan) checkGroupTimes(group int) (needsRows bool) {
	r := p.open
	if p.times.column == nil || r.rng.Time == nil {
		return false
	}
	b := r.file.Bounds(group, p.want[p.times.decoded])
	if !p.times.check.Spans(b.Min, b.Max) {
		return b.Nulls != b.Rows
	}
	p.checkRun(b.Min, 0, 1, r.rng)
	p.checkRun(b.Max, 0, 1, r.rng)
	return false
}

// checkBatchTimes checks all rows of the reader's batch, if their row group needs that. No filter has been applied yet.
func (p *parquetScan) checkBatchTimes() error {
	r := p.open
	if !r.timed {
		return nil
	}
	a, err := r.rows.Values(p.times.decoded, p.sequence[:r.batch])
	if err != nil {
		return err
	}
	defer a.Release()
	p.checkRun(a, 0, r.batch, r.rng)
	return nil
}
