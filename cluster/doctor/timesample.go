package doctor

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/exec/prune/timerange"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// TimeSample summarises the values of a table's declared time column in the first rows of some files.
type TimeSample struct {
	Example  string            // for a column that needs one, if all rows have one form and agree with their folders
	Strays   []*winnowpb.Stray // the rows that fall farthest outside the time ranges of their folders
	Timeless string            // the name of a partition, if no sampled one has a time
}

// endFolders is the number of partitions sampled at each end of a table, the oldest and the newest. Only partitions with files count.
const endFolders = 2

// endFiles returns one file from each of the oldest and newest non-empty partitions.
func (t Table) endFiles(ctx context.Context) ([]File, error) {
	files, err := t.filesNearEnds(ctx)
	files = slices.CompactFunc(files, func(a, b File) bool { return a.Partition == b.Partition })
	if len(files) > 2*endFolders {
		files = slices.Delete(files, endFolders, len(files)-endFolders)
	}
	return files, err
}

// filesNearEnds returns the files of the oldest and newest partitions. It looks further if they are empty, because a
// partition projection often starts before the first file.
func (t Table) filesNearEnds(ctx context.Context) ([]File, error) {
	const farthest = 512
	for n := endFolders; n <= farthest; n *= 16 {
		files, more, err := t.filesAtEnds(ctx, n)
		if err != nil {
			return nil, err
		}
		files = slices.DeleteFunc(files, File.IsArchived)
		if len(files) == 0 && more {
			continue
		}
		return files, nil
	}
	return nil, fmt.Errorf("the first and the last %d partitions have no files; winnow doctor checks all partitions", farthest)
}

// datedEnds is like endFiles for a table with a layout.
func (t Table) datedEnds(ctx context.Context) (files []File, err error) {
	dates, err := SurveyDates(ctx, t.Set, t.Table, true)
	if dates == nil {
		return nil, cmp.Or(err, fmt.Errorf("no file has a path like %s", property.Layout.Get(t.Props)))
	}
	for _, f := range filesource.Spread(cmp.Or(dates.readable(), dates).files, 2) {
		files = append(files, File{Object: f.Object})
	}
	return files, nil
}

// SampleEnds samples the oldest and newest partitions of t.
func (t Table) SampleEnds(ctx context.Context, column *timecolumn.Column) (*TimeSample, error) {
	ends := t.endFiles
	if column.Layout != nil {
		ends = t.datedEnds
	}
	files, err := ends(ctx)
	if err != nil {
		return nil, err
	}
	s := t.timeSampler(column)
	for _, f := range files {
		if err := s.add(ctx, f, f.Path, sampledRows); err != nil {
			return nil, err
		}
	}
	sample := s.result()
	if len(files) > 0 && !s.timed {
		sample.Timeless = files[0].Partition
	}
	return sample, nil
}

// NewFile is a file that a statement has written.
type NewFile struct {
	Path, Final string // where it is, and where it will be
	Values      []catalog.Value
}

// Limits on reading new files back, which only the coordinator does.
const (
	checkedNew      = 64        // files
	checkedNewBytes = 128 << 20 // of those that are read to their end
)

// SampleNew checks the time column in newly written files. Of a large write it checks the first rows of files at even
// intervals.
func (t Table) SampleNew(ctx context.Context, column *timecolumn.Column, files []NewFile) (*TimeSample, error) {
	s, budget := t.timeSampler(column), int64(checkedNewBytes)
	for i := 0; i < len(files); i += (len(files) + checkedNew - 1) / checkedNew {
		f := files[i]
		spec := catalog.PartitionSpec{Values: f.Values, Location: strings.TrimSuffix(f.Final, "/"+path.Base(f.Final))}
		store, err := t.Set.Store(f.Path)
		if err != nil {
			return nil, err
		}
		for o, err := range store.List(ctx, f.Path) {
			limit := int64(0)
			if budget -= o.Size; budget < 0 {
				limit = sampledRows
			}
			if err == nil {
				err = s.add(ctx, File{Object: o, spec: spec}, f.Final, limit)
			}
			if err != nil {
				return nil, err
			}
		}
	}
	return s.result(), nil
}

// timeSampler builds a TimeSample.
type timeSampler struct {
	t      Table
	column *timecolumn.Column
	check  *timerange.Check
	form   candidate
	found  strays
	timed  bool // a partition had a time
}

func (t Table) timeSampler(column *timecolumn.Column) *timeSampler {
	return &timeSampler{t: t, column: column, check: timerange.New(column.Proto(ast.QuoteTable(t.Database, t.Name))), form: candidate{time: column}}
}

// add adds the first limit rows of f to the sample, or all for 0. shown is the file name to use in messages.
func (s *timeSampler) add(ctx context.Context, f File, shown string, limit int64) error {
	rng := fileRange(f.Object, s.column.RangeProto(f.spec.Values, shown))
	if rng.Time == nil {
		return nil
	}
	s.timed = true
	defined, err := f.spec.Defined(s.t.Table)
	if err != nil {
		return err
	}
	own := timecolumn.Try(defined, s.column.Name, "")
	if own == nil || !datatype.Equal(own.Type, s.column.Type) { // the partition has other columns
		return nil
	}
	return readTimes(ctx, s.t.Set, defined, own, f.Object, limit, func(times arrow.Array) {
		s.found.add(s.check.Rows(times, 0, times.Len(), &winnowpb.FileRange{Path: shown, Time: rng.Time}), f.spec.Values)
		s.form.test(s.t.Table, times, rng)
	})
}

func (s *timeSampler) result() *TimeSample {
	timeindex.Of(s.t.Disk, s.t.Table).Add(s.found.files)
	sample := &TimeSample{Strays: s.found.worst}
	if s.column.Vague() && !s.form.refuted && !s.form.time.Vague() {
		sample.Example = s.form.time.Typical()
	}
	return sample
}
