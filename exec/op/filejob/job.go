package filejob

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// job is the part of a FileJob that one task does.
type job struct {
	env   *op.Env
	spec  *winnowpb.FileJob
	table Table
	files []connectors.Object
	names []string // of their copies
	odd   []*winnowpb.Warning

	rows    *array.RecordBuilder
	yield   func(arrow.Record) bool
	stopped bool
}

// New returns a function that does the job of a FileJob node, and yields batches with all columns of its Schema.
func New(env *op.Env, n *winnowpb.Node) (func(context.Context, func(arrow.Record) bool) error, error) {
	if len(n.Inputs) != 1 || n.Inputs[0].GetScan() == nil {
		return nil, diag.Errorf(diag.Internal, "plan: a job on files needs a scan")
	}
	scan := n.Inputs[0].GetScan()
	table, err := tableOf(env, scan)
	if err != nil {
		return nil, err
	}
	j := &job{env: env, spec: n.GetFileJob(), table: table}
	for _, split := range env.Task.GetSplits() {
		if split.ScanId != scan.ScanId {
			continue
		}
		j.odd = append(j.odd, split.OddHeaders...)
		for _, f := range split.Files {
			o := op.ObjectOf(f)
			j.files, j.names = append(j.files, o), append(j.names, f.CopyName)
		}
	}
	return j.run, nil
}

func tableOf(env *op.Env, scan *winnowpb.Scan) (Table, error) {
	t := Table{Name: scan.Table, Format: scan.Format, Set: env.Set, watch: &watchedReader{env: env}}
	t.Props = scan.Properties
	for _, f := range scan.DataColumns {
		typ, err := datatype.Parse(f.Type)
		if err != nil {
			return t, err
		}
		t.Columns = append(t.Columns, serde.Column{Name: f.Name, Type: typ})
	}
	for _, f := range scan.PartitionColumns {
		t.Partition = append(t.Partition, f.Name)
	}
	return t, nil
}

func (j *job) run(ctx context.Context, yield func(arrow.Record) bool) (err error) {
	ctx, stop := context.WithCancel(ctx) // ends the reading ahead
	defer stop()
	j.rows, j.yield = array.NewRecordBuilder(j.env.Mem, Schema(j.spec.Kind)), yield
	defer j.rows.Release()
	switch j.spec.Kind {
	case winnowpb.FileJob_FAULTS:
		err = j.listFaults(ctx)
	case winnowpb.FileJob_MISFIT, winnowpb.FileJob_BACKSLASH:
		err = j.find(ctx)
	case winnowpb.FileJob_COPY:
		err = j.copy(ctx)
	default:
		err = diag.Errorf(diag.Protocol, "this worker does not know job %d", j.spec.Kind)
	}
	if errors.Is(err, io.EOF) { // of a dropped connection, which must not pass for the end of the rows
		return diag.Errorf(diag.Unavailable, "%v", err)
	} else if err != nil {
		return connectors.ExplainChange(err)
	}
	j.flushAt(1)
	return nil
}

// flushAt yields the rows if there are that many.
func (j *job) flushAt(rows int) {
	if !j.stopped && j.rows.Field(0).Len() >= rows {
		rec := j.rows.NewRecord()
		defer rec.Release()
		j.stopped = !j.yield(rec)
	}
}

// expect lets the stores read the files ahead.
func (j *job) expect(ctx context.Context) {
	ranges := map[connectors.Expecter][]connectors.Range{}
	for _, o := range j.files {
		if store, ok := j.env.Set.Stores[connectors.Scheme(o.Path)].(connectors.Expecter); ok && o.Size > 0 {
			ranges[store] = append(ranges[store], connectors.Range{Object: o, Len: o.Size})
		}
	}
	for store, list := range ranges {
		store.Expect(ctx, list, j.env.Task.GetStage().GetLimited())
	}
}

// listFaults also returns the header of each file as its summary, for OddHeaders.
func (j *job) listFaults(ctx context.Context) error {
	const batchRows = 1024
	j.expect(ctx)
	for _, o := range j.files {
		header, err := j.table.Faults(ctx, o, func(e Fault) bool {
			if j.table.watch.failed != nil {
				return false
			}
			appendFault(j.rows, o.Path, e)
			j.flushAt(batchRows)
			return !j.stopped
		})
		if err != nil {
			return err
		}
		stats := &winnowpb.Stats{Files: 1}
		if header != nil {
			stats.Summaries = []*winnowpb.FileSummary{{Header: header}}
		}
		j.env.Counters.Add(stats)
		j.flushAt(1)
		if j.stopped {
			return nil
		}
	}
	for _, w := range j.odd {
		appendFault(j.rows, w.File, faultOf(w.Decode()))
	}
	return nil
}

func (j *job) find(ctx context.Context) error {
	warnings := op.NewCounters()
	found, err := j.table.Find(ctx, j.spec.Kind, j.files, func(w warning.Warning) { warnings.Warn(w) })
	if err != nil {
		return err
	}
	return appendResult(j.rows, found, warnings.Snapshot())
}

// copy copies the files. As in package write, their names tell the attempts of a task apart.
func (j *job) copy(ctx context.Context) error {
	folder := connectors.Parent(j.spec.CopyPrefix)
	store, err := j.env.Set.Store(folder)
	if err != nil {
		return err
	}
	if disk, ok := store.(connectors.FolderChecker); ok && !disk.HasFolder(folder) { // the coordinator has made it
		return diag.Errorf(diag.NotFound, "the folder %s does not exist on this node", folder)
	}
	j.expect(ctx)
	_, attempt, _ := strings.Cut(j.env.Task.GetAttemptId(), "-")
	for i, o := range j.files {
		to := j.spec.CopyPrefix + "-" + attempt + "-" + j.names[i]
		j.env.Slot.Without(func() {
			err = j.table.openRaw(ctx, o, func(r io.Reader) error { return j.env.Set.Put(ctx, to, r) })
		})
		if err = cmp.Or(err, appendResult(j.rows, to, nil)); err != nil {
			return err
		}
	}
	return nil
}
