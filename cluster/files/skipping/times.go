package skipping

import (
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/bounds"
	"github.com/winnowdb/winnow/exec/prune/scantimes"
	"github.com/winnowdb/winnow/exec/prune/summary"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file asks for the range of the event times in each file, whatever the conditions of the scan are. A time that
// is computed, such as $time of a string, has statistics as if it were a column.

// addTimes wants the ranges of the scan's times, and of the fields that they come from.
func (s *Scan) addTimes() error {
	times, err := scantimes.Of(s.spec)
	for i, value := range times {
		for _, input := range scantimes.Inputs(value) {
			if input.Column < len(s.spec.Columns) {
				s.columns[s.columnOf(input)].wantTimes()
			}
		}
		c := s.timeColumn(i, value)
		if i == 0 {
			s.recorded = c
		} else if c.formula != "" && s.isSameTime(times[0], value) {
			c.shifted = [...]rowKinds{1: withZone, 2: withoutZone}[i]
		}
	}
	return err
}

func (c *column) wantTimes() {
	c.ofTime = c.possible()&bounds.Range != 0
	c.use(bounds.Range)
}

// timeColumn returns the column for time i of the scan.
func (s *Scan) timeColumn(i int, value expr.Expr) *column {
	if field, ok := scantimes.FieldOf(value); ok {
		return s.columns[s.columnOf(field)]
	}
	c := &column{output: scantimes.SummaryColumn(s.spec, i), source: &winnowpb.ScanColumn{}, t: value.Type()}
	zone := "UTC"
	if i > 0 {
		zone = s.funcs.Session.Zone.String()
	}
	if i > 0 || eventtime.IsUTC(s.funcs.Session.Zone) {
		c.value = numbered(value)
	}
	sources := scantimes.Columns(s.spec)
	c.formula = zone + " " + expr.Print(scantimes.MapInputs(value, func(f scantimes.Field, _ arrow.DataType) expr.Expr {
		source := sources[f.Column]
		c.inputs = append(c.inputs, source)
		if len(f.Path) > 0 { // a field has the same values whichever others are read
			return expr.String(fmt.Sprint(source.Index, f.Path))
		}
		return expr.String(fmt.Sprintf("%s %d %q", source.Source, source.Index, source.Path))
	}))
	c.wantTimes()
	s.columns = append(s.columns, c)
	return c
}

// numbered gives the columns of e the IDs by which expr.Equal tells them apart.
func numbered(e expr.Expr) expr.Expr {
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		if col, ok := e.(*expr.Column); ok {
			return &expr.Column{ID: uint32(col.Index), Index: col.Index, Name: col.Name, T: col.T}
		}
		return e
	})
}

// overColumns returns e with the computed times and the fields of structs as references into s.columns.
func (s *Scan) overColumns(e expr.Expr) expr.Expr {
	e = numbered(e)
	for i, c := range slices.Backward(s.columns) { // a later time may contain an earlier one
		if c.value == nil {
			continue
		}
		e = expr.Rewrite(e, func(e expr.Expr) expr.Expr {
			if expr.Equal(e, c.value) {
				return s.reference(i)
			}
			return e
		})
	}
	return expr.Rewrite(e, func(e expr.Expr) expr.Expr {
		if field, ok := scantimes.FieldOf(e); ok && len(field.Path) > 0 {
			return s.reference(s.columnOf(field))
		}
		return e
	})
}

func (s *Scan) reference(i int) expr.Expr {
	return &expr.Column{ID: uint32(i), Index: i, T: s.columns[i].t}
}

// summarizes reports whether summaries of f are worth building.
func (s *Scan) summarizes(f *winnowpb.FileRange) bool {
	switch {
	case s.cache == nil && !s.fillsIndex(): // nothing can be stored, but the times may show that pruning misses rows
		return s.spec.Time != nil && s.recorder != nil
	case f.Pack == 0, s.quota.isUsedUp(): // the file gets no statistics, but the index must learn of late rows
		return s.indexes(f)
	case serde.HasRecords(s.spec.Format):
		return true
	}
	return s.analyze || !scan.IsPlainLocal(f) || scantimes.MayBeDated(f) // a local footer costs no more than the cache
}

// indexes reports whether the times in f go to the index.
func (s *Scan) indexes(f *winnowpb.FileRange) bool {
	return s.recorded != nil && s.recorder != nil && scantimes.MayBeDated(f)
}

// record passes the summary of the times in f to the index.
func (s *Scan) record(f *winnowpb.FileRange, data []byte) {
	times, ok := summary.DecodeTimes(data)
	if !ok {
		return
	}
	r := timeindex.Record{File: timecolumn.FileOf(f), Offset: f.Offset, Length: f.Length}
	r.Timeless = times.Values < times.Rows
	if times.Values > 0 {
		r.Rows = timecolumn.Seconds(times.First, times.Last)
	}
	if f.Pack != 0 {
		r.Version = timeindex.Version(f.Path, f.Size, f.ModTimeUnixNanos, f.Etag)
	}
	s.recorder.Note(r)
}

// recordAgain passes the stored times of file range i to the index, which may have lost them.
func (z *zones) recordAgain(i int) {
	if s := z.s; s.indexes(z.files[i]) {
		s.record(z.files[i], z.extent(s.recorded, i))
	}
}
