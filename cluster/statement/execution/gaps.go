package execution

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/doctor"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/warning"
)

// Gap is a time for which a table has no files.
type Gap struct {
	Table string // "" for a path or a hidden table
	Day   string // "": the whole period
}

// SeekGaps makes the plans of s fill s.Gaps, given the clock times of the previous run of its report and of this one.
func (s *Statement) SeekGaps(previous, clock time.Time) {
	s.Report = &optimize.Interval{From: previous, To: clock}
}

// noteGaps adds to s.Gaps. It shares its listings with the latest plan, so that both see the same files.
func (s *Statement) noteGaps(ctx context.Context, n logical.Node) {
	gaps, err := planner.Gaps(ctx, n, s.Session, periodFiles{s}, *s.Report)
	if err != nil { // it may have listed a folder that the query does not need
		s.Warn(warning.Schedule.Newf("cannot check whether the period of the run has files: %v", err))
	}
	for _, found := range gaps {
		gap := Gap{Table: s.nameForReaders(found.Table)}
		if !found.Day.IsZero() {
			gap.Day = found.Day.Format(time.DateOnly)
		}
		if !slices.Contains(s.Gaps, gap) {
			s.Gaps = append(s.Gaps, gap)
		}
	}
}

// nameForReaders returns the name by which a report may call t, or "" for a path or a hidden table.
func (s *Statement) nameForReaders(t *catalog.Table) string {
	if t.ByPath || s.hidden {
		return ""
	}
	return t.Name
}

// periodFiles implements optimize.Archive. It gives no warnings, because the query has those that concern it.
type periodFiles struct{ s *Statement }

// Dating implements optimize.Archive. It reads the sample of a table once.
func (p periodFiles) Dating(ctx context.Context, scan *logical.Scan) (*timecolumn.Column, error) {
	key := "dating " + definitionKey(scan.Table)
	if _, ok := p.s.times[key]; !ok {
		column, err := doctor.Dating(ctx, p.s.stores, scan.Table, scan.Recursive)
		if err != nil {
			return nil, err
		}
		p.s.times[key] = column
	}
	if column := p.s.times[key]; column != nil {
		return new(*column), nil // callers change its slack
	}
	return nil, nil
}

// List implements optimize.Archive.
func (p periodFiles) List(ctx context.Context, scan *logical.Scan, isNeeded func(*catalog.PartitionSpec) bool,
	each func(*catalog.PartitionSpec, []catalog.Object) (bool, error),
) error {
	s, r := p.s, filesource.RequestOf(scan)
	tree, err := s.quietPartitionSource().Tree(ctx, r.Filter.Asked, r.Filter.Partitions)
	if err != nil {
		return err
	}
	source := filesource.New(s.stores, s.Splits().Visible, r, warning.Discard)
	for partition, err := range source.Partitions(ctx, tree) {
		if err != nil {
			return err
		}
		if !isNeeded(partition) {
			continue
		}
		err = source.List(ctx, partition.Location, func(files []catalog.Object) error {
			done, err := each(partition, files)
			if done {
				return filesource.ErrStop
			}
			return err
		})
		if errors.Is(err, filesource.ErrStop) {
			return nil
		}
		if err != nil {
			return err
		}
	}
	return nil
}
