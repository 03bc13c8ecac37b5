package concat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/exec/format/columnar"
	"github.com/winnowdb/winnow/exec/slots"
	"github.com/winnowdb/winnow/proto/diag"
)

// outputKind is equal for the files that can be merged with each other.
type outputKind struct {
	contents   string // see columnar.Piece.Kind
	protection protection.Protection
}

// output is a merged file.
type output struct {
	kind        outputKind
	path, final string // where it is written, and where it belongs
	slot        *slots.Slot
	file        io.WriteCloser
	local       *localCopy // nil: the file is read back from its store
	joiner      columnar.Joiner
	bytes       int64
	full        bool
	stored      bool     // the store has accepted the whole file
	sources     []string // their names
	rows        digest   // of the sources
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (n int, err error) {
	o.slot.Without(func() { n, err = o.file.Write(p) })
	o.bytes += int64(n)
	if err == nil && o.local != nil {
		_, err = o.local.Write(p)
	}
	return n, err
}

func (o *output) close() (err error) {
	o.local.release()
	o.slot.Without(func() { err = o.file.Close() })
	o.file, o.joiner = nil, nil // with their buffers
	if err != nil {
		return fmt.Errorf("write %s: %w", o.path, err)
	}
	o.stored = true
	return nil
}

func (o *output) abort() (err error) {
	o.local.release()
	if a, ok := o.file.(connectors.Aborter); ok {
		o.slot.Without(func() { err = a.Abort() })
	}
	return err
}

// outputFor returns the open output of a kind. A new one has no file before its first piece.
func (c *concat) outputFor(ctx context.Context, kind outputKind) (*output, error) {
	for i, out := range c.open {
		if out.kind == kind {
			c.open = append(slices.Delete(c.open, i, i+1), out)
			return out, nil
		}
	}
	if len(c.open) == mostOpen {
		if err := c.finish(ctx, c.open[0]); err != nil {
			return nil, err
		}
	}
	out := c.newOutput(kind, "")
	c.open = append(c.open, out)
	return out, nil
}

// newOutput returns the next output. month is as in finalPath.
func (c *concat) newOutput(kind outputKind, month string) *output {
	final := c.finalPath(month)
	out := &output{kind: kind, path: final, final: final, slot: c.Env.Slot}
	if c.spec.Staging != "" {
		out.path = c.spec.Staging + "/" + path.Base(final)
	}
	c.created++
	return out
}

// begin creates the file of out, for pieces like the given one.
func (c *concat) begin(ctx context.Context, out *output, piece columnar.Piece) (err error) {
	if err := c.createFile(ctx, out); err != nil {
		return err
	}
	out.joiner, err = piece.NewJoiner(out)
	return err
}

func (c *concat) createFile(ctx context.Context, out *output) (err error) {
	out.slot.Without(func() { out.file, err = c.create(ctx, out) })
	if err != nil {
		return fmt.Errorf("create %s: %w", out.path, err)
	}
	if connectors.UploadReporter(ctx) != nil {
		out.local = newLocalCopy(c.Env.Machine)
	}
	return nil
}

// finish stores and verifies an output, unless it would only be a copy of one file.
func (c *concat) finish(ctx context.Context, out *output) (err error) {
	isOut := func(o *output) bool { return o == out }
	first := connectors.Parent(out.final) + "/" + out.sources[0]
	if len(out.sources) == 1 {
		isRemainder := slices.ContainsFunc(c.done, func(o *output) bool { return o.kind == out.kind })
		mark, _, _ := strings.Cut(c.spec.Name, "-")
		wasMerged := strings.Contains(out.sources[0], mark+"-")
		if !out.full && !isRemainder && !wasMerged {
			c.leave(first, "no other file has its header, line ends, codec, schema, permissions and KMS key")
		}
		c.open = slices.DeleteFunc(c.open, isOut)
		return out.abort()
	}
	if err := c.Env.Machine.Fault("write.close"); err != nil {
		return err
	}
	if err := out.joiner.Close(); err != nil {
		return c.leaveIfUnprotectable(out, fmt.Errorf("write %s: %w", out.path, err))
	}
	c.open = slices.DeleteFunc(c.open, isOut)
	same, err := c.storeIfSame(ctx, out)
	if err != nil {
		return c.leaveIfUnprotectable(out, err)
	}
	if !same {
		c.leave(first, fmt.Sprintf("it and %d other files would have different rows as one file", len(out.sources)-1))
		return nil
	}
	c.done = append(c.done, out)
	return nil
}

// storeIfSame keeps out in the store if it has the same rows as its sources.
func (c *concat) storeIfSame(ctx context.Context, out *output) (same bool, _ error) {
	if out.local != nil {
		return c.verifyAndStore(ctx, out)
	}
	return c.storeAndVerify(ctx, out)
}

// storeAndVerify is storeIfSame for an output that can be read back.
func (c *concat) storeAndVerify(ctx context.Context, out *output) (same bool, _ error) {
	if err := out.close(); err != nil {
		return false, err
	}
	rows, err := c.readBack(ctx, out)
	if err != nil {
		return false, err
	}
	if rows != out.rows {
		return false, c.Env.Set.Remove(ctx, out.path)
	}
	return true, nil
}

// verifyAndStore is storeIfSame for an output with a local copy.
func (c *concat) verifyAndStore(ctx context.Context, out *output) (same bool, _ error) {
	file := connectors.Object{Path: out.final, Size: out.bytes, ModTime: c.Env.Machine.Now()}
	rows, err := c.reader.digest(ctx, out.local.store(), file, nil)
	if err != nil || rows != out.rows {
		return false, errors.Join(err, out.abort())
	}
	return true, out.close()
}

func (c *concat) readBack(ctx context.Context, out *output) (digest, error) {
	var stored *connectors.Object
	var err error
	out.slot.Without(func() { stored, err = find(ctx, c.store, out.path) })
	if err != nil {
		return digest{}, err
	}
	if stored != nil {
		final := *stored
		final.Path = out.final // its folder can date the times
		return c.reader.digest(ctx, stagedFile{c.store, *stored}, final, nil)
	}
	return digest{}, diag.Errorf(diag.Conflict, "the merged file %s was removed before its commit", out.path).
		WithHint("nothing was changed: run the statement again")
}

// stagedFile is a store for a scan that reads one file under the path that it is going to have.
type stagedFile struct {
	connectors.Store
	file connectors.Object
}

// OpenRange implements connectors.Store.
func (s stagedFile) OpenRange(ctx context.Context, _ connectors.Object, off, n int64) (io.ReadCloser, error) {
	return s.Store.OpenRange(ctx, s.file, off, n)
}

// find is like connectors.Find, but saves an object store the request for a folder of that name.
func find(ctx context.Context, store connectors.Store, file string) (*connectors.Object, error) {
	names, listsNames := store.(connectors.NameLister)
	if _, hasFolders := store.(connectors.DirMaker); hasFolders || !listsNames {
		return connectors.Find(ctx, store, file)
	}
	for page, err := range names.ListNames(ctx, file, "") {
		if err != nil {
			return nil, err
		}
		if at := slices.IndexFunc(page.Objects, func(o connectors.Object) bool { return o.Path == file }); at >= 0 {
			return &page.Objects[at], nil
		}
	}
	return nil, nil
}
