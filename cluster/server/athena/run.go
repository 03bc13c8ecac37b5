package athena

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// run runs the statement, writes its file and closes the connection.
func (j *job) run(ctx context.Context) *outcome {
	out := &outcome{State: succeeded}
	err := j.execute(ctx, out)
	if err != nil && ctx.Err() != nil && !j.conn.HasChanged() {
		err = context.Cause(ctx) // a store may have been the first to notice
	}
	switch {
	case diag.KindOf(err) == diag.Cancelled && !j.conn.HasChanged():
		out.State, out.Reason = cancelled, located("", err)
	case err != nil:
		out.Failure = failureOf(j.text, err, j.conn.HasChanged())
		out.State, out.Reason = failed, out.Failure.ErrorMessage
	}
	if err := j.conn.Close(context.WithoutCancel(ctx)); err != nil {
		j.Log.Warn("cannot close the session of a query execution", "id", j.ID, "err", err)
	}
	out.Completed = j.now()
	return out
}

func (j *job) execute(ctx context.Context, out *outcome) error {
	j.conn.SetNextID(j.ID)
	if !j.Kind.ReadOnly {
		if err := j.probe(ctx); err != nil {
			return j.conn.Refuse(ctx, j.text, err)
		}
	}
	if err := j.checkVacant(ctx); err != nil {
		return j.conn.Refuse(ctx, j.text, err)
	}
	out.Waited = j.now().Sub(j.Submitted)
	o := coord.Options{Complete: true, Unwatched: true} // the reader of a result file sees no warning
	res, err := j.conn.RunWith(ctx, o, j.text, j.statement)
	if err != nil {
		return err
	}
	var warnings warning.List
	if j.conn.HasChanged() {
		if err := j.store(context.WithoutCancel(ctx), res, out); err != nil {
			warnings = warning.List{warning.CleanUp.Newf("the statement has taken effect, but %s", located("", err))}
		}
	} else {
		err = j.store(ctx, res, out)
	}
	err = cmp.Or(err, res.Close())
	summary := res.Summary()
	out.Waited += res.Waited
	out.Scanned = summary.Stats.GetBytesRead()
	out.Reused = summary.Cached && j.Reuse != nil && j.Reuse.ResultReuseByAgeConfiguration.Enabled
	out.Reason = describeWarnings(append(warnings, summary.Stats.WarningList().Grouped()...))
	if out.Guarded = err == nil && res.Permit != nil && len(out.Columns) > 0; out.Guarded {
		j.permits.add(j.conn.Session.User(), j.ID, res.Permit)
	}
	return err
}

// probe returns an error if the output location takes no files. That must be known before a statement takes effect.
// Its own file cannot serve for this, because UNLOAD needs an empty folder, and programs name one folder for both.
func (j *job) probe(ctx context.Context) error {
	ctx = settings.NewContext(ctx, j.conn.Session.Settings())
	hidden := connectors.Parent(j.file()) + "/_winnow-probe"
	if err := j.put(ctx, hidden, strings.NewReader("")); err != nil {
		return err
	}
	// Athena needs no permission to delete, and one empty file does no harm.
	if err := j.Coordinator.Config().Set.Remove(ctx, hidden); diag.KindOf(err) != diag.Denied {
		return err
	}
	return nil
}

// store writes the files of a result, and describes it in out.
func (j *job) store(ctx context.Context, res *coord.Result, out *outcome) error {
	if err := j.storeRows(ctx, res, out); err != nil || len(out.Columns) == 0 {
		return err
	}
	return j.put(ctx, j.Results.OutputLocation+visibility.MetadataSuffix, bytes.NewReader(j.metadataFile(out)))
}

// storeRows writes the result file or the manifest.
func (j *job) storeRows(ctx context.Context, res *coord.Result, out *outcome) error {
	if j.Kind.File == manifestFile {
		var manifest strings.Builder
		for _, path := range res.Written.Files {
			manifest.WriteString(path + "\n")
		}
		out.Columns = []columnInfo{columnOf(arrow.Field{Name: "rows", Type: datatype.BigInt})}
		out.Updated, out.FileSize = res.Written.Rows, int64(manifest.Len())
		return j.put(ctx, j.file(), strings.NewReader(manifest.String()))
	}
	if j.Kind.File == textFile {
		rows, err := readCells(ctx, res)
		if err != nil {
			return err
		}
		text := printout(j.statement, rows)
		out.Columns, out.FileSize = textColumns(j.statement, res.Schema.Fields()), int64(len(text))
		return j.put(ctx, j.file(), strings.NewReader(text))
	}
	for _, c := range res.Header.Columns {
		out.Columns = append(out.Columns, columnOf(arrow.Field{Name: c.Name, Type: c.Type}))
	}
	text := newResultText(ctx, res)
	defer text.release()
	err := j.put(ctx, j.file(), text)
	out.FileSize = text.size
	return cmp.Or(text.failure(), err)
}

// put writes a file at the output location. It appears only if it is complete.
func (j *job) put(ctx context.Context, path string, content io.Reader) error {
	ctx, done := j.Coordinator.Tracker.WithBudget(settings.NewContext(ctx, j.conn.Session.Settings()))
	defer done()
	if err := j.Coordinator.Config().Set.Put(ctx, path, content); err != nil {
		err = cmp.Or(context.Cause(ctx), err)
		return diag.Errorf(diag.KindOf(err), "cannot write to the output location: %s", located("", err))
	}
	return nil
}

// describeWarnings returns a line for each warning. The API has no other place for them than the reason of the state.
func describeWarnings(list warning.List) string {
	lines := make([]string, len(list))
	for i, w := range list {
		lines[i] = "warning " + string(w.Code) + ": " + w.Text
	}
	return strings.Join(lines, "\n")
}
