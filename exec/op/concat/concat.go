// Package concat implements the operators that copy records as they are stored: that of ALTER TABLE … CONCATENATE,
// which merges the files of a split, and that of DELETE, which copies a file without some rows (cut.go).
//
// A merge fetches each file once, and appends it to the output for its kind: its protection, and its codec and header or its
// schema. It knows little about formats. Instead, the ordinary scan reads each source and each stored output, and an
// output counts only if it has the same rows as its sources. A file that cannot be merged stays, with a warning.
//
// Read New first, then text.go.
package concat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/format/textfile"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// mostOpen limits the outputs that are written at the same time, since each has the buffers of an upload.
const mostOpen = 16

// filesAhead limits the files that are announced to the store at once, since each takes memory there.
const filesAhead = 4096

type concat struct {
	op.Unary
	spec   *winnowpb.Write
	scan   *winnowpb.Scan
	split  *winnowpb.Split
	store  connectors.Store
	target int64
	reader *reader
	texts  *texts // nil for a columnar format

	memory  *budget.Buffers
	raw     []byte    // the present source
	open    []*output // the most recently used is last
	done    []*output
	created int
	started bool
}

// NewScan returns the operator of a Scan node.
type NewScan func(*op.Env, *winnowpb.Node) (op.Operator, error)

// New returns the operator of a Write node that concatenates. It takes only the definition and the files of input.
func New(env *op.Env, n *winnowpb.Node, input op.Operator, newScan NewScan) (op.Operator, error) {
	schema, err := op.SchemaOf(n.Schema)
	if err != nil {
		return nil, err
	}
	splits, spec := env.Task.GetSplits(), n.Inputs[0].GetScan()
	if spec == nil || len(splits) != 1 || splits[0].Merged == nil {
		return nil, diag.Errorf(diag.Internal, "plan: a task that concatenates needs a scan and one split")
	}
	c := &concat{
		Unary: op.Unary{Env: env, Input: input, OutSchema: schema}, spec: n.GetWrite(), scan: spec, split: splits[0],
		target: settings.MergeTarget.Get(env.Task.GetSession().GetSettings()), reader: newReader(env, spec, newScan),
	}
	if serde.Columnar(spec.Format) == nil {
		if c.texts, err = newTexts(c.reader.node.GetScan(), env.Slot, c.target); err != nil {
			return nil, err
		}
	}
	c.store, err = env.Set.Store(c.spec.Location)
	if c.spec.Cut {
		return cutter{c}, err
	}
	return c, err
}

// Next implements op.Operator. The first call does all the work. After an error, the transaction removes the outputs.
func (c *concat) Next(ctx context.Context) (arrow.Record, error) {
	if c.started {
		return nil, io.EOF
	}
	c.started = true
	err := c.merge(ctx)
	switch {
	case errors.Is(err, io.EOF): // of a dropped connection, which must not pass for the end of the rows
		return nil, diag.Errorf(diag.Unavailable, "%v", err)
	case err != nil:
		return nil, err
	case len(c.done) == 0:
		return nil, io.EOF
	}
	b := array.NewRecordBuilder(c.Env.Mem, c.OutSchema)
	defer b.Release()
	for _, out := range c.done {
		for i, value := range []string{out.path, out.final, strings.Join(out.sources, "/")} {
			b.Field(i).(*array.StringBuilder).Append(value)
		}
	}
	return b.NewRecord(), nil
}

func (c *concat) merge(ctx context.Context) (err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.openMemory(ctx)
	defer c.memory.Release()
	for some := range slices.Chunk(c.split.Files, filesAhead) {
		if err = c.addAll(ctx, some); err != nil {
			break
		}
	}
	for len(c.open) > 0 && err == nil {
		err = c.finish(ctx, c.open[0])
	}
	for _, out := range c.open {
		err = errors.Join(err, out.abort())
	}
	return err
}

func (c *concat) openMemory(ctx context.Context) {
	if c.memory = budget.NewBuffers(ctx, budget.Fetching); c.memory != nil {
		c.memory.Idle = c.Env.Slot.Without
	}
}

func (c *concat) addAll(ctx context.Context, ranges []*winnowpb.FileRange) (err error) {
	files := make([]connectors.Range, len(ranges))
	for i, f := range ranges {
		files[i] = connectors.Range{Object: op.ObjectOf(f), Len: f.Size}
	}
	if store, ok := c.store.(protection.Observer); ok {
		ctx = store.ObserveProtection(ctx)
	}
	if ahead, ok := c.store.(connectors.Expecter); ok {
		announced, forget := context.WithCancel(ctx)
		defer forget()
		ahead.Expect(announced, files, false)
	}
	for i := 0; i < len(files) && err == nil; i++ {
		err = c.add(ctx, files[i].Object)
	}
	return err
}

// add appends a file to its output, or leaves it.
func (c *concat) add(ctx context.Context, o connectors.Object) error {
	defer c.Env.Counters.RangeDone(o.Size)
	if err := c.fetch(ctx, o); errors.Is(err, connectors.ErrChanged) { // so it is recent, or gone
		return nil
	} else if err != nil {
		return err
	}
	piece, rows, err := c.examine(ctx, o)
	if why := objection(err); why != "" {
		c.leave(o.Path, strings.TrimPrefix(why, o.Path+": "))
		return nil
	} else if err != nil {
		return err
	}
	kind := outputKind{contents: piece.Kind()}
	c.Env.Slot.Without(func() { kind.protection, err = c.protectionOf(ctx, o) })
	if errors.Is(err, fs.ErrNotExist) { // it has gone since it was read
		return nil
	} else if err != nil {
		return err
	}
	c.Env.Counters.Add(&winnowpb.Stats{Files: 1, BytesRead: o.Size, RowsRead: rows.count})
	out, err := c.outputFor(ctx, kind)
	if err != nil {
		return err
	}
	out.sources = append(out.sources, path.Base(o.Path))
	out.rows = out.rows.plus(rows)
	if out.file == nil {
		if err := c.begin(ctx, out, piece); err != nil {
			return c.leaveIfUnprotectable(out, err)
		}
	}
	more, err := out.joiner.Add(piece)
	if err != nil {
		return c.leaveIfUnprotectable(out, err)
	}
	if more && out.bytes < c.target {
		return nil
	}
	out.full = true
	return c.finish(ctx, out)
}

func (c *concat) fetch(ctx context.Context, o connectors.Object) (err error) {
	c.memory.Advance()
	if err := c.memory.Need("file", o.Size); err != nil {
		return err
	}
	c.raw = slices.Grow(c.raw[:0], int(o.Size))[:o.Size]
	c.Env.Slot.Without(func() { err = columnar.ReadAt(columnar.Object(ctx, c.store, o), 0, c.raw) })
	return err
}

// examine returns the fetched file o as a piece, and its rows.
func (c *concat) examine(ctx context.Context, o connectors.Object) (columnar.Piece, digest, error) {
	times := yearless{}
	rows, err := c.reader.digest(ctx, storeOf(c.raw), o, times)
	if err != nil {
		return nil, rows, err
	}
	if times.differIn(o, connectors.Object{Path: c.finalPath(""), ModTime: c.Env.Machine.Now()}) {
		return nil, rows, refusal("its times have no year, and would get another one from a new file")
	}
	if c.texts == nil {
		piece, err := serde.Columnar(c.scan.Format).Piece(o.Path, c.raw)
		return piece, rows, err
	}
	piece, err := c.texts.piece(o.Path, c.raw)
	if err != nil {
		return nil, rows, err
	}
	// A file that can follow itself begins and ends between records. Otherwise it would spoil a whole output.
	store, doubled := piece.twice(o)
	twice, err := c.reader.digest(ctx, store, doubled, nil)
	if err == nil && twice != rows.plus(rows) {
		err = refusal("its first or last record would be read differently next to another file")
	}
	return piece, rows, err
}

func refusal(why string) *diag.Error { return diag.Errorf(diag.Unsupported, "%s", why) }

// objection returns the message of an error that is about the contents of one file, and else "".
func objection(err error) string {
	if damage, ok := errors.AsType[*textfile.DamagedError](err); ok {
		return damage.Error()
	}
	kinds := []diag.Kind{diag.BadFile, diag.BadValue, diag.Type, diag.Unsupported}
	if d, ok := errors.AsType[*diag.Error](err); ok && slices.Contains(kinds, d.Kind) {
		return d.Msg
	}
	return ""
}

func (c *concat) leave(file, why string) {
	w := warning.NotMerged.Newf("%s is not merged: %s", file, why)
	c.Env.Counters.Warn(w.OnTable(c.scan.Table).InFile(file))
}

// finalPath returns where the next output belongs. As in package write, its name tells the attempts of a task apart.
// month is "" or a result of yearless.monthFor.
func (c *concat) finalPath(month string) string {
	_, attempt, _ := strings.Cut(c.Env.Task.GetAttemptId(), "-")
	folder, name := connectors.Parent(c.split.Files[0].Path), c.split.Merged
	return fmt.Sprintf("%s/%s%s-%s-%05d%s%s", folder, name.Start, c.spec.Name, attempt, c.created, month, name.End)
}
