package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/sample"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/datatype"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/exec/timerange"
	"github.com/winnowdb/winnow/exec/vec"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/infer"
	"github.com/winnowdb/winnow/planner/timecolumn"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// This file compares the times of rows with those of their folders: in all files for a declared time column, and in samples to propose one.

// times reports rows whose time falls outside the time range of their folder. The finding suggests a slack (a tolerance around that range) large enough
// to cover all such rows.
func (d *doctor) times(ctx context.Context, files []File) error {
	if declared, err := timecolumn.Of(d.t.Table); declared == nil {
		return err
	}
	found := &winnowpb.Stats{}
	var unchecked []string
	for _, f := range files {
		t, err := f.spec.Defined(d.t.Table)
		if err != nil {
			return err
		}
		time, err := timecolumn.Of(t)
		if err == nil && time != nil {
			column, rng := time.Proto(d.name), fileRange(f.Object, time.RangeProto(f.spec.Values))
			check := timerange.New(column)
			err = readColumns(ctx, d.t.Set, t, []int{time.Index}, rng, 0, func(rec arrow.Record) {
				op.MergeStats(found, &winnowpb.Stats{Strays: check.Rows(rec.Column(0), 0, int(rec.NumRows()), rng)})
			})
		}
		if kind := diag.KindOf(err); err != nil && kind != diag.BadFile && kind != diag.Unsupported && kind != diag.BadValue && kind != diag.Config {
			return err
		} else if err != nil {
			unchecked = append(unchecked, err.Error())
		}
	}
	for _, s := range found.Strays {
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

// sampledRows is the number of rows read from each file to decide whether to propose a column as the time column.
const sampledRows = 5000

// candidate is a column that may be the time column of a table.
type candidate struct {
	time     *timecolumn.Column
	agreeing int // files
	refuted  bool
}

// ProposeTime declares a time column in the properties of an inferred table. A column qualifies if, in the first rows of each sampled file, its values
// are close to the time of the file's folder. A wrong declaration can make queries miss rows, so ProposeTime should be used only for a definition that a
// person reviews before use.
func ProposeTime(ctx context.Context, set *connectors.Set, found *sample.Table) error {
	if len(found.Partition) == 0 {
		return nil
	}
	if err := proposeTime(ctx, set, found); err != nil { // the rest of the definition is still of use
		found.Notes = append(found.Notes, "no time column is proposed: "+err.Error())
	}
	return context.Cause(ctx)
}

func proposeTime(ctx context.Context, set *connectors.Set, found *sample.Table) error {
	t, err := inferredTable(found)
	if err != nil {
		return err
	}
	var candidates []*candidate
	var columns []int
	for i, c := range t.Columns {
		if more := candidatesIn(t, c.Name, c.Type); len(more) > 0 {
			candidates, columns = append(candidates, more...), append(columns, i)
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	for _, f := range found.Files {
		rng := fileRange(f.Object, candidates[0].time.RangeProto(f.Values))
		if rng.Time == nil {
			continue
		}
		seen := map[*candidate]bool{}
		err := readColumns(ctx, set, t, columns, rng, sampledRows, func(rec arrow.Record) {
			for _, c := range candidates {
				seen[c] = c.test(t, rec.Column(slices.Index(columns, c.time.Index)), rng) || seen[c]
			}
		})
		if err != nil {
			return err
		}
		for c, has := range seen {
			if has {
				c.agreeing++
			}
		}
	}
	candidates = slices.DeleteFunc(candidates, func(c *candidate) bool { return c.refuted || c.agreeing == 0 })
	if len(candidates) == 0 {
		return nil
	}
	// A date is less precise than a timestamp.
	best := candidates[max(0, slices.IndexFunc(candidates, func(c *candidate) bool { return c.time.Type.ID() != arrow.DATE32 }))]
	found.Table = append(found.Table, infer.Prop{Key: property.TimeColumn.Key, Value: best.time.Name})
	if best.time.Example != "" {
		found.Table = append(found.Table, infer.Prop{Key: property.TimeExample.Key, Value: best.time.Typical()})
	}
	found.Notes = append(found.Notes,
		fmt.Sprintf("%s agrees with the folders in the sample, so setting %s lets filters on it prune partitions", ast.HiveName(best.time.Name), property.TimeColumn.Key),
		"such filters may miss rows that are more than an hour off; winnow doctor finds these rows")
	return nil
}

// candidatesIn returns the time column candidates within the column of t that has this name and type. They are the column itself or, for a struct, its
// nested fields.
func candidatesIn(t *catalog.Table, name string, typ arrow.DataType) (out []*candidate) {
	if s, ok := typ.(*arrow.StructType); ok {
		for _, f := range s.Fields() {
			out = append(out, candidatesIn(t, name+"."+f.Name, f.Type)...)
		}
	} else if time := timecolumn.Try(t, name, ""); time != nil {
		out = append(out, &candidate{time: time})
	}
	return out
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

// inferredTable returns the catalog table that an inferred definition would create.
func inferredTable(found *sample.Table) (*catalog.Table, error) {
	st, err := found.Create()
	if err != nil {
		return nil, err
	}
	env := &ddl.Env{
		Bind:  &bind.Env{Snapshot: catalog.Empty(""), Session: &funcs.Session{Database: catalog.DefaultDatabase}},
		Check: Check, Absolute: connectors.Absolute, Warn: func(string) {}, // creating the table gives these warnings
	}
	return env.CreateTable(st, nil)
}

func fileRange(o connectors.Object, time *winnowpb.TimeRange) *winnowpb.FileRange {
	return &winnowpb.FileRange{Path: o.Path, Size: o.Size, Etag: o.ETag, ModTimeUnixNanos: o.ModTime.UnixNano(), Length: o.Size, Time: time}
}

// readColumns reads the given data columns from a text or Parquet file of t and passes every batch to the callback. It stops after limit rows, unless
// limit is 0. It uses no cache.
func readColumns(ctx context.Context, set *connectors.Set, t *catalog.Table, columns []int, f *winnowpb.FileRange, limit int64, each func(arrow.Record)) error {
	spec := &winnowpb.Scan{Format: t.Format.Reader(), Properties: t.Properties(), Table: t.FullName(), Limit: limit}
	node := &winnowpb.Node{Op: &winnowpb.Node_Scan{Scan: spec}}
	for _, c := range t.Columns {
		spec.DataColumns = append(spec.DataColumns, &winnowpb.Field{Name: c.Name, Type: datatype.Name(c.Type)})
	}
	for _, i := range columns {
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
		rec, err := rows.Next(ctx)
		if errors.Is(err, io.EOF) {
			return rows.Close()
		} else if err != nil {
			return errors.Join(err, rows.Close())
		}
		each(rec)
		rec.Release()
	}
}
