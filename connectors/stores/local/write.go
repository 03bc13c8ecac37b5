package local

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

// writeBuffer is how many bytes a writer buffers before it makes a system call.
const writeBuffer = 256 << 10

// Create returns a writer for a new file, which replaces any existing file; see connectors.Store. It creates the parent folders. Until Close, the data
// goes to a hidden file (.winnow-…) in the same folder. The writer is a connectors.Aborter.
func (s *Store) Create(ctx context.Context, path string) (io.WriteCloser, error) {
	file, err := name(path)
	if err != nil {
		return nil, err
	}
	return s.create(ctx, path, 0o666, func(f *os.File) error {
		// Only root can give a file away, but colleagues must be able to edit each other's workbooks.
		err := CopyAccess(f, file)
		cannotKeep := errors.Is(err, fs.ErrPermission) || errors.Is(err, errors.ErrUnsupported)
		if cannotKeep || errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return fault(err)
	})
}

// create is Create for a file with a mode, which the umask reduces. It calls prepare while the file is empty.
func (s *Store) create(
	ctx context.Context, path string, mode fs.FileMode, prepare func(*os.File) error,
) (io.WriteCloser, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	file, err := name(path)
	if err != nil {
		return nil, err
	}
	if strings.HasSuffix(path, "/") {
		return nil, diag.Errorf(diag.NotFound, "expected a file, but %q is a folder name", path)
	}
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return nil, diag.Errorf(diag.Exists, "cannot write the file %q: it is a folder", path)
	}
	for {
		tmp := filepath.Join(filepath.Dir(file), fmt.Sprintf(".winnow-%016x", s.machine.Rand()))
		f, err := createInFolder(tmp, os.O_WRONLY|os.O_EXCL, mode)
		if errors.Is(err, fs.ErrExist) {
			continue
		}
		if err != nil {
			return nil, fault(err)
		}
		if err := prepare(f); err != nil {
			return nil, errors.Join(err, f.Close(), os.Remove(tmp))
		}
		meter.Of(ctx, meter.Write).Request()
		return &writer{ctx: ctx, machine: s.machine, f: f, buf: bufio.NewWriterSize(f, writeBuffer), to: file}, nil
	}
}

// createInFolder is os.OpenFile with O_CREATE for a file whose folder need not exist.
func createInFolder(file string, flags int, mode fs.FileMode) (f *os.File, err error) {
	err = sys.InFolder(filepath.Dir(file), func() (err error) {
		f, err = os.OpenFile(file, flags|os.O_CREATE, mode)
		return err
	})
	return f, err
}

// writer writes a new file. It stores the context because Write and Close have no parameter for it.
type writer struct {
	ctx     context.Context
	machine *sys.Machine
	f       *os.File
	buf     *bufio.Writer
	to      string
	closed  bool
	err     error // of the first Close
}

// Write appends p.
func (w *writer) Write(p []byte) (int, error) {
	if w.closed {
		return 0, fs.ErrClosed
	}
	if err := w.ctx.Err(); err != nil {
		return 0, err
	}
	if err := w.machine.Fault("local.write"); err != nil {
		return 0, err
	}
	n, err := w.buf.Write(p)
	meter.Of(w.ctx, meter.Write).Bytes(int64(n))
	return n, fault(err)
}

// Close renames the hidden file to its final name. After an error there is no new file, and the hidden file is gone.
func (w *writer) Close() error {
	if w.closed {
		return w.err
	}
	w.closed = true
	w.err = w.finish()
	if w.err != nil {
		os.Remove(w.f.Name())
	}
	return w.err
}

func (w *writer) finish() error {
	err := w.ctx.Err()
	if err == nil {
		err = w.machine.Fault("local.write")
	}
	if err == nil {
		err = w.buf.Flush()
	}
	if err == nil && !(staged(w.to) && syncsLater) { // otherwise MoveAll or Flush syncs it with the others
		err = w.f.Sync()
	}
	if err = errors.Join(err, w.f.Close()); err != nil {
		return fault(err)
	}
	if err := os.Rename(w.f.Name(), w.to); err != nil {
		return fault(err)
	}
	if staged(w.to) {
		return nil
	}
	return Sync(filepath.Dir(w.to))
}

// Abort deletes the unfinished file. After Close it does nothing.
func (w *writer) Abort() error {
	if w.closed {
		return nil
	}
	w.closed, w.err = true, fs.ErrClosed
	return errors.Join(w.f.Close(), os.Remove(w.f.Name()))
}

// syncsLater says whether closed files and folders can be synced. On Windows they cannot.
const syncsLater = runtime.GOOS != "windows"

// Sync makes a closed file or a folder durable, where the operating system can. It is not an error if nothing exists
// there, because other writes rename their temporary files and remove empty folders at any time.
func Sync(path string) error {
	if !syncsLater {
		return nil
	}
	f, err := os.Open(path)
	if absent(err) {
		return nil
	}
	if err != nil {
		return fault(err)
	}
	return fault(errors.Join(f.Sync(), f.Close()))
}

// syncsAtOnce is the number of files that are synced concurrently, which lets the operating system write their metadata together.
const syncsAtOnce = 32

func syncAll(paths []string) error {
	if len(paths) == 1 {
		return Sync(paths[0])
	}
	var g errgroup.Group
	g.SetLimit(syncsAtOnce)
	for _, p := range paths {
		g.Go(func() error { return Sync(p) })
	}
	return g.Wait()
}

// Flush implements connectors.Flusher.
func (s *Store) Flush(_ context.Context, folder string) error {
	top, err := name(folder)
	if err != nil {
		return err
	}
	var all []string
	if err := filepath.WalkDir(top, func(p string, _ fs.DirEntry, err error) error {
		if absent(err) { // another write has removed this folder, and the remaining ones must still be synced
			return nil
		}
		all = append(all, p)
		return err
	}); err != nil {
		return fault(err)
	}
	return syncAll(all)
}
