package concat

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/exec/op"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// cutter copies the one file of its split without the deleted rows. As with a merge, the copy counts only if the scan
// finds exactly the other rows in it. Nothing but its buffers is in memory, however large the file is.
//
// It returns one row: the path and the final path of the copy, the path of the original, and the size, the number of
// rows and the SHA-256 of the copy. If no row remains, there is no copy, and its paths are empty.
type cutter struct{ *concat }

// Refusal returns the error for a file from which rows cannot be deleted.
func Refusal(file, why string) *diag.Error {
	return diag.Errorf(diag.Unsupported, "nothing was deleted: %s has a match, but %s", file, why)
}

// Next implements op.Operator. After an error, the transaction removes the copy.
func (c cutter) Next(ctx context.Context) (arrow.Record, error) {
	if c.started {
		return nil, io.EOF
	}
	c.started = true
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.openMemory(ctx)
	defer c.memory.Release()
	if len(c.split.Files) != 1 || len(c.split.Deleted) == 0 {
		return nil, diag.Errorf(diag.Internal, "plan: a task that deletes rows needs one file and their positions")
	}
	original := op.ObjectOf(c.split.Files[0])
	out, sum, err := c.cut(ctx, original)
	if err != nil {
		return nil, explainCut(original.Path, err)
	}
	c.Env.Counters.RangeDone(original.Size)
	b := array.NewRecordBuilder(c.Env.Mem, c.OutSchema)
	defer b.Release()
	for i, path := range []string{out.path, out.final, original.Path} {
		b.Field(i).(*array.StringBuilder).Append(path)
	}
	b.Field(3).(*array.Int64Builder).Append(out.bytes)
	b.Field(4).(*array.Int64Builder).Append(out.rows.count)
	b.Field(5).(*array.StringBuilder).Append(fmt.Sprintf("%x", sum))
	return b.NewRecord(), nil
}

func explainCut(file string, err error) error {
	switch why := objection(err); {
	case why != "":
		refused := Refusal(file, strings.TrimPrefix(why, file+": "))
		if d, ok := errors.AsType[*diag.Error](err); ok && d.Kind == diag.Unsupported { // damage must not be skipped
			refused.Hint = d.Hint
		}
		return refused
	case errors.Is(err, io.EOF): // of a dropped connection, which must not pass for the end of the rows
		return diag.Errorf(diag.Unavailable, "copy %s: %v", file, err)
	case errors.Is(err, fs.ErrNotExist): // the statement starts again
		return fmt.Errorf("%s: %w", file, connectors.ErrChanged)
	case errors.Is(err, protection.ErrGroup):
		return Refusal(file, fmt.Sprint("a new file cannot be protected like it: ", err))
	}
	return fmt.Errorf("copy %s: %w", file, err)
}

// cut stores the copy of original, and returns it with its SHA-256. The output is empty if no row remains.
func (c cutter) cut(ctx context.Context, original connectors.Object) (_ *output, sum []byte, _ error) {
	if store, ok := c.store.(protection.Observer); ok {
		ctx = store.ObserveProtection(ctx)
	}
	source, release, err := c.download(ctx, original)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	rows, times, err := c.remaining(ctx, source, original)
	if err != nil || rows.count == 0 {
		return &output{}, nil, err
	}
	out, err := c.createCopy(ctx, original, times)
	if err != nil {
		return nil, nil, err
	}
	out.rows = rows
	hash := sha256.New()
	if err := c.write(ctx, io.MultiWriter(out, hash), source, original); err != nil {
		return nil, nil, errors.Join(err, out.abort())
	}
	same, err := c.storeIfSame(ctx, out)
	if err == nil && !same {
		err = c.texts.misread()
	}
	return out, hash.Sum(nil), err
}

// download returns a store from which original can be read several times at little cost.
func (c cutter) download(ctx context.Context, original connectors.Object) (_ connectors.Store, release func(), err error) {
	local := c.localCopyFor(original.Path)
	if local == nil {
		return c.store, func() {}, nil
	}
	c.Env.Slot.Without(func() {
		var r io.ReadCloser
		if r, err = c.store.OpenRange(ctx, original, 0, original.Size); err == nil {
			_, err = io.CopyN(local, r, original.Size)
			err = errors.Join(err, r.Close())
		}
	})
	if err != nil {
		local.release()
	}
	return local.store(), local.release, err
}

// localCopyFor returns room on disk for a remote file. It returns nil for a local file, or if there is no disk.
func (c cutter) localCopyFor(file string) *localCopy {
	if connectors.Scheme(file) == "" {
		return nil
	}
	if local := newLocalCopy(c.Env.Machine); local.file != nil {
		return local
	}
	return nil
}

// remaining returns the digest of the rows that stay, and those of their times that have no year.
func (c cutter) remaining(
	ctx context.Context, source connectors.Store, original connectors.Object,
) (digest, yearless, error) {
	if c.texts != nil {
		c.reader.addOffsets()
	}
	deleted, times := newCursor(c.split.Deleted), yearless{}
	rows, err := c.reader.digestOf(ctx, source, original, times, func(position int64) bool {
		return !deleted.take(position)
	})
	if err != nil {
		return rows, nil, err
	}
	if !deleted.done() {
		return rows, nil, c.texts.misread()
	}
	c.Env.Counters.Add(&winnowpb.Stats{BytesRead: original.Size})
	return rows, times, nil
}

// createCopy begins an output with the protection of original, and with a name under which times keep their years.
func (c cutter) createCopy(ctx context.Context, original connectors.Object, times yearless) (_ *output, err error) {
	month, ok := times.monthFor(original, func(month string) connectors.Object {
		return connectors.Object{Path: c.finalPath(month), ModTime: c.Env.Machine.Now()}
	})
	if !ok {
		return nil, refusal("its times have no year, and would get another one from a new file").
			WithHint("move it into a folder that is named after its year, such as 2021, or divide it by months")
	}
	var kind outputKind
	c.Env.Slot.Without(func() { kind.protection, err = c.protectionOf(ctx, original) })
	if err != nil {
		return nil, err
	}
	out := c.newOutput(kind, month)
	if err := c.createFile(ctx, out); err != nil {
		return nil, err
	}
	if out.local == nil { // it saves the download for the verification
		out.local = c.localCopyFor(out.path)
	}
	return out, nil
}

func (c cutter) write(ctx context.Context, w io.Writer, source connectors.Store, original connectors.Object) (err error) {
	src, deleted := columnar.Object(ctx, source, original), decode(c.split.Deleted)
	w = progressWriter{ctx: ctx, memory: c.memory, w: w}
	if c.texts != nil {
		err = c.texts.cut(original, src, deleted, w, c.memory)
	} else {
		err = serde.Columnar(c.scan.Format).Cut(original.Path, src, original.Size, deleted, w, c.memory)
	}
	if err != nil {
		return err
	}
	return c.Env.Machine.Fault("write.close")
}

// progressWriter is a writer that ends with its context, and tells those who wait for memory that the copy goes on.
type progressWriter struct {
	ctx    context.Context
	memory *budget.Buffers
	w      io.Writer
}

// Write implements io.Writer.
func (p progressWriter) Write(b []byte) (int, error) {
	if p.memory.Advance(); p.ctx.Err() != nil {
		return 0, context.Cause(p.ctx)
	}
	return p.w.Write(b)
}
