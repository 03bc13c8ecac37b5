package doctor

import (
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/timeindex"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/format/envelope"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/prune/timerange"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/exec/values/vec"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/eventtime"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file compares the times of rows with those of their folders: in all files for a declared time column, and in samples to propose one.

// times reports rows whose time falls outside the time range of their folder. The finding suggests a slack (a tolerance around that range) large enough
// to cover all such rows.
func (d *doctor) times(ctx context.Context, files []File) error {
	declared, err := timecolumn.Of(d.t.Table)
	if declared == nil {
		return err
	}
	var found strays
	var unchecked []string
	for _, f := range files {
		t, err := f.spec.Defined(d.t.Table)
		if err != nil {
			return err
		}
		time, err := timecolumn.Of(t)
		if err == nil && time != nil {
			column, rng := time.Proto(d.name), fileRange(f.Object, time.RangeProto(f.spec.Values, f.Path))
			check := timerange.New(column)
			err = readTimes(ctx, d.t.Set, t, time, f.Object, 0, func(times arrow.Array) {
				found.add(check.Rows(times, 0, times.Len(), rng), f.spec.Values)
			})
		}
		if kind := diag.KindOf(err); err != nil && kind != diag.BadFile && kind != diag.Unsupported && kind != diag.BadValue && kind != diag.Config {
			return err
		} else if err != nil {
			unchecked = append(unchecked, err.Error())
		}
	}
	timeindex.Of(d.t.Disk, d.t.Table).Add(found.files)
	for _, s := range found.worst {
		if s.SlackSeconds > 0 {
			d.find(s.Mend, "%s; no row needs a larger slack", s.What)
		} else {
			d.find(s.Mend, "%s", s.What)
		}
	}
	if len(unchecked) > 0 {
		d.find("", "the times in a file could not all be checked, %d×, first: %s", len(unchecked), strings.Join(strings.Fields(unchecked[0]), " "))
	}
	return nil
}

// strays collects the rows that are outside the times of their folders.
type strays struct {
	worst []*winnowpb.Stray
	files []timeindex.Record // so that queries find these rows
}

// add adds the strays of a batch. values are those of its partition.
func (s *strays) add(found []*winnowpb.Stray, values []catalog.Value) {
	for _, stray := range found {
		for path, times := range stray.Files {
			if len(s.files) == 0 || s.files[len(s.files)-1].Path != path {
				// The offset keeps these few rows from replacing the record of all rows.
				s.files = append(s.files, timeindex.Record{File: timecolumn.File{Path: path, Values: values}, Offset: -1})
			}
			last := &s.files[len(s.files)-1]
			last.Extent = last.Union(timecolumn.Extent{Rows: timecolumn.Seconds(times.First, times.Last)})
		}
	}
	s.worst = timerange.Worst(append(s.worst, found...))
}

// sampledRows is the number of rows read from each file to decide whether to propose a column as the time column.
const sampledRows = 5000

// candidate is a column that may be the time column of a table.
type candidate struct {
	time    *timecolumn.Column
	refuted bool
}

// test checks the candidate's values in column against the time range of the file f, and marks c as refuted if they do not match. It reports whether
// there were values to check.
func (c *candidate) test(t *catalog.Table, column arrow.Array, f *winnowpb.FileRange) bool {
	values := timerange.Field(column, c.time.Path)
	if c.refuted || values == nil || values.NullN() == values.Len() {
		return false
	}
	if c.time.Vague() { // the first value shows the form
		first := 0
		for vec.IsNull(values, first) {
			first++
		}
		example := string(datatype.AppendText(nil, values, first))
		exact := timecolumn.Try(t, c.time.Name, example)
		if c.refuted = exact == nil || example == ""; c.refuted {
			return false
		}
		c.time = exact
	}
	c.refuted = timerange.New(c.time.Proto(ast.QuoteName(t.Name))).Rows(column, 0, column.Len(), f) != nil
	return true
}

func fileRange(o connectors.Object, time *winnowpb.TimeRange) *winnowpb.FileRange {
	return &winnowpb.FileRange{Path: o.Path, Size: o.Size, Etag: o.ETag, ModTimeUnixNanos: o.ModTime.UnixNano(), Length: o.Size, Time: time}
}

// readTimes is like readColumns for the column that holds time, which may be $time.
func readTimes(
	ctx context.Context, set *connectors.Set, t *catalog.Table, time *timecolumn.Column, o connectors.Object, limit int64,
	each func(arrow.Array),
) error {
	if time.Index >= 0 {
		first := func(rec arrow.Record) { each(rec.Column(0)) }
		return readColumns(ctx, set, t, []int{time.Index}, fileRange(o, nil), limit, first)
	}
	r, err := newExtentReader(set, t, nil)
	if err != nil {
		return err
	}
	return r.times(ctx, o, fileRange(o, nil), limit, func(times, _ arrow.Array) { each(times) })
}

// rawRecord stands for $raw among the columns of readColumns.
const rawRecord = -1

// readColumns reads the given data columns from a file of t and passes every batch to the callback. It stops after limit rows, unless
// limit is 0. It uses no cache.
func readColumns(ctx context.Context, set *connectors.Set, t *catalog.Table, columns []int, f *winnowpb.FileRange, limit int64, each func(arrow.Record)) error {
	spec := &winnowpb.Scan{Format: t.Format.Reader(), Properties: t.Properties(), Table: t.FullName(), Limit: limit}
	if envelope.Find(property.Envelope.Get(spec.Properties)).HasBatches() {
		spec.Properties[property.MayGrow] = "true"
	}
	node := &winnowpb.Node{Op: &winnowpb.Node_Scan{Scan: spec}}
	for _, c := range t.Columns {
		spec.DataColumns = append(spec.DataColumns, &winnowpb.Field{Name: c.Name, Type: datatype.Name(c.Type)})
	}
	for _, i := range columns {
		if i == rawRecord {
			spec.Columns = append(spec.Columns, &winnowpb.ScanColumn{Source: winnowpb.ScanColumn_Source(logical.Line)})
			node.Schema = append(node.Schema, &winnowpb.Field{Name: eventtime.Record, Type: "string"})
			continue
		}
		spec.Columns, node.Schema = append(spec.Columns, &winnowpb.ScanColumn{Index: uint32(i)}), append(node.Schema, spec.DataColumns[i])
	}
	rows, err := scan.New(&op.Env{
		Mem: memory.DefaultAllocator, Machine: sys.Host(""), Set: set, Counters: op.NewCounters(),
		Task: &winnowpb.Task{Splits: []*winnowpb.Split{{Files: []*winnowpb.FileRange{f}}}},
	}, node)
	if err != nil {
		return err
	}
	for {
		rec, err := rows.Next(meter.For(ctx, meter.Sample))
		if errors.Is(err, io.EOF) {
			return rows.Close()
		} else if err != nil {
			return errors.Join(err, rows.Close())
		}
		each(rec)
		rec.Release()
	}
}
