// Package local implements the connectors.Store for local files. It accepts plain paths, file:/path and file:///path. A URL may not name another host.
// Paths are not percent-decoded: the name in a path is the name on disk.
//
// Read Store first.
package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Store reads and writes local files. It is also a connectors.DirLister, FolderChecker, Mover, Flusher, Remover, DirMaker, Holder and Settler.
// Its fault points are "local.list", "local.read", "local.write" and "local.move".
type Store struct {
	machine *sys.Machine
	account account
	seen    fingerprints
	kept    keptFiles
	// Rotations is needed to list logs for a connectors.Snapshot. It may be nil.
	Rotations Rotations
	// Roots are the folders, besides the listed one, that symbolic links may point into. If Roots is nil, they may point anywhere.
	Roots []string
	// Pipes holds the copies of standard input and of named pipes. If it is nil, reading them is refused.
	Pipes *Pipes
	// Tick is the time after which a changed file is settled.
	Tick time.Duration
}

// New returns the Store of m's file system. m also provides the names of temporary files and the fault points.
func New(m *sys.Machine) *Store { return &Store{machine: m, account: ownAccount(), Tick: tick} }

// name converts path to an operating system file name, by removing the scheme and using the system's path separators.
func name(path string) (string, error) {
	rest := path
	if connectors.Scheme(path) == "file" {
		rest = path[len("file:"):]
		if after, ok := strings.CutPrefix(rest, "//"); ok {
			host, _, _ := strings.Cut(after, "/")
			if host != "" && !strings.EqualFold(host, "localhost") {
				return "", diag.Errorf(diag.Denied, "cannot use %q: it refers to the host %q, not to this machine", path, host).
					WithHint("write file:///path or a plain path")
			}
			rest = after[len(host):]
		}
	}
	if strings.IndexByte(rest, 0) >= 0 {
		return "", diag.Errorf(diag.Denied, "cannot use the path %q: it contains a NUL byte", path)
	}
	if rest == "" {
		return "", diag.Errorf(diag.NotFound, "the path is empty")
	}
	return filepath.FromSlash(rest), nil
}

// fault converts a file system error to a *diag.Error if there is a matching error code. The message of err already names the file.
func fault(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return diag.Errorf(diag.Denied, "%w", err)
	case errors.Is(err, syscall.ESTALE): // on NFS, another machine has removed or replaced the file
		return fmt.Errorf("%w: %w", connectors.ErrChanged, err)
	case errors.Is(err, syscall.ENOTDIR):
		return diag.Errorf(diag.Conflict, "%w", err).WithHint("a part of the path is a file; choose another location")
	case errors.Is(err, sys.ErrBrokenLink):
		return diag.Errorf(diag.Conflict, "%w", err).
			WithHint("mount or create the target of the link, or choose another location")
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return diag.Errorf(diag.Limit, "%w", err).WithHint("free some disk space, or choose a folder on another disk")
	}
	return err
}

// Move renames a file or folder and creates the parent folders of the destination; see connectors.Mover.
func (s *Store) Move(ctx context.Context, from, to string) error {
	_, err := s.MoveAll(ctx, []connectors.Rename{{From: from, To: to}})
	return err
}

// MoveAll is like Move, but for many files. After the renames it syncs the moved files to disk, and then their folders.
func (s *Store) MoveAll(ctx context.Context, moves []connectors.Rename) (int, error) {
	touched := &touched{dirs: map[string]bool{}}
	for i, m := range moves {
		err := ctx.Err()
		if err == nil {
			err = s.machine.Fault("local.move")
		}
		if err == nil {
			err = move(m, touched)
		}
		if err != nil {
			return i, errors.Join(err, touched.sync())
		}
	}
	return len(moves), touched.sync()
}

// touched records the files and folders that must be synced after a series of renames.
type touched struct {
	files []string        // staged files, which have not been synced yet
	dirs  map[string]bool // folders whose entries have changed
}

// sync makes the changes durable. It syncs the files before the folders. Most systems write a file's directory entry together with the file, so syncing
// the folders then costs nothing.
func (t *touched) sync() error {
	if err := syncAll(t.files); err != nil {
		return err
	}
	return syncAll(slices.Collect(maps.Keys(t.dirs)))
}

func move(m connectors.Rename, touched *touched) error {
	src, err := name(m.From)
	if err != nil {
		return err
	}
	dst, err := name(m.To)
	if err != nil {
		return err
	}
	src, dst = filepath.Clean(src), filepath.Clean(dst)
	if _, err := os.Lstat(src); err != nil {
		return fault(err)
	}
	for dir := filepath.Dir(dst); !touched.dirs[dir]; dir = filepath.Dir(dir) {
		touched.dirs[dir] = true
		if _, err := os.Stat(dir); err == nil {
			break
		}
	}
	if err := sys.InFolder(filepath.Dir(dst), func() error { return renameNew(src, dst) }); err != nil {
		return fault(err)
	}
	if staged(src) {
		touched.files = append(touched.files, dst)
	} else {
		touched.dirs[filepath.Dir(src)] = true
	}
	return nil
}

// staged reports whether file is in the temporary folder of a write in progress (connectors.WritingFolder). That folder is removed when the write ends,
// so its directory entries need not be durable.
func staged(file string) bool {
	return strings.Contains(filepath.ToSlash(filepath.Dir(file))+"/", "/"+connectors.WritingFolder+"/")
}

// renameAfterCheck renames src to dst unless dst exists. Another process can create dst between the check and the rename. renameNew avoids that if
// the system can.
func renameAfterCheck(src, dst string) error {
	if _, err := os.Lstat(dst); err == nil {
		return &os.LinkError{Op: "rename", Old: src, New: dst, Err: fs.ErrExist}
	}
	return os.Rename(src, dst)
}

// Remove deletes the file, or the folder and everything below it. It deletes a symbolic link and not its target. It is not an error if nothing
// exists there.
func (s *Store) Remove(ctx context.Context, path string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	file, err := name(path)
	if err != nil {
		return err
	}
	file = filepath.Clean(file)
	if file == "." || file == filepath.Dir(file) {
		return diag.Errorf(diag.Denied, "cannot remove %q: it is the root or the current folder", path)
	}
	return fault(os.RemoveAll(file))
}

// MakeDir creates the folder and those above it. It is not an error if the folder exists.
func (s *Store) MakeDir(ctx context.Context, path string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	file, err := name(path)
	if err != nil {
		return err
	}
	return fault(sys.MakeFolder(file))
}

// RemoveDir removes an empty folder; see connectors.DirMaker.
func (s *Store) RemoveDir(ctx context.Context, path string) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	file, err := name(path)
	if err != nil {
		return err
	}
	info, err := os.Lstat(file)
	if err != nil || !info.IsDir() {
		return nil
	}
	entries, err := os.ReadDir(file)
	if errors.Is(err, fs.ErrNotExist) { // a concurrent write has removed it
		return nil
	}
	if err != nil || len(entries) > 0 {
		return fault(err)
	}
	if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTEMPTY) {
		return fault(err)
	}
	return nil
}
