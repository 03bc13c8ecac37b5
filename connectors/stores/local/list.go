package local

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
	"github.com/winnowdb/winnow/proto/progress"
)

// List yields the files below prefix, or the file at prefix; see connectors.Store. Each yielded path begins with prefix exactly as given. List follows
// symbolic links unless they form a cycle, and skips dangling links, FIFOs, sockets and devices. If prefix itself is a FIFO or standard input, see
// Pipes.
func (s *Store) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return s.list(ctx, prefix, false)
}

func (s *Store) list(ctx context.Context, prefix string, wantsClosed bool) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		if err := s.enter(ctx); err != nil {
			yield(connectors.Object{}, err)
			return
		}
		file, err := name(prefix)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		if isStdin(file) {
			yield(s.pipe(ctx, strings.TrimSuffix(prefix, "/"), file))
			return
		}
		w := walk{store: s, top: file, below: true, wantsClosed: wantsClosed, yield: yield}
		dir, err := openFolder(file)
		if err == nil {
			defer dir.close()
			w.folder(ctx, dir, connectors.WithSlash(prefix))
			return
		}
		if o, ok := listedBefore(ctx, prefix); ok {
			yield(o, nil)
			return
		}
		info, noFile := os.Stat(file)
		if noFile == nil && info.Mode().IsRegular() && !strings.HasSuffix(prefix, "/") {
			yield(s.snapshotOfFile(ctx, s.listed(prefix, versionOf(info))), nil)
			return
		}
		if isPipe(file) {
			yield(s.pipe(ctx, prefix, file))
			return
		}
		failed := prefix
		if noFile == nil && info.IsDir() {
			failed = connectors.WithSlash(prefix)
		}
		w.failAt(failed, err)
	}
}

// walk holds the state of one listing.
type walk struct {
	store *Store
	top   string // the listed folder
	below bool   // it yields the files below each folder in the place of the folder
	// above are the folders from top down to the present one. top is added only if it contains a subfolder.
	above []fs.FileInfo
	yield func(connectors.Object, error) bool

	wantsClosed bool // a place that may not be opened is an entry, and not an error
}

// fail ends the listing with err, unless err only means that a file or folder has vanished. It reports whether the listing continues.
func (w *walk) fail(err error) bool {
	if absent(err) {
		return true
	}
	w.yield(connectors.Object{}, fault(err))
	return false
}

// folder yields the entries of dir. path is the path of dir, with a trailing slash. It returns false if the listing should stop.
func (w *walk) folder(ctx context.Context, dir folder, path string) bool {
	if entries := connectors.SnapshotOf(ctx).Listing(path); entries != nil {
		return w.entries(ctx, dir, path, entries)
	}
	names, err := w.names(ctx, dir)
	if err != nil {
		return w.failAt(path, err)
	}
	if w.store.takesSnapshots(ctx) {
		if entries, err := w.snapshot(ctx, dir, path, names); err != nil {
			return w.fail(err)
		} else if entries != nil {
			return w.entries(ctx, dir, path, entries)
		}
	}
	counters := progress.FromContext(ctx)
	for _, name := range names {
		counters.Listed(1)
		goesOn := true
		switch {
		case ctx.Err() != nil:
			goesOn = w.fail(ctx.Err())
		case !strings.HasSuffix(name, "/"):
			// Size and time are read now, so that a long listing has the newest version of each file, and one that ends early is cheap.
			if v, err := dir.version(name); err != nil {
				goesOn = w.failAt(path+name, err)
			} else if v.regular {
				goesOn = w.yield(w.store.listed(path+name, v), nil)
			}
		case w.below:
			goesOn = w.descend(ctx, connectors.WithSlash(dir.name)+strings.TrimSuffix(name, "/"), path+name)
		default:
			goesOn = w.yield(connectors.Object{Path: path + name}, nil)
		}
		if !goesOn {
			return false
		}
	}
	return true
}

// entries is like folder, for entries that are known.
func (w *walk) entries(ctx context.Context, dir folder, path string, entries []connectors.Object) bool {
	progress.FromContext(ctx).Listed(len(entries))
	for _, o := range entries {
		if name, isFolder := strings.CutSuffix(o.Path[len(path):], "/"); isFolder && w.below {
			if !w.descend(ctx, connectors.WithSlash(dir.name)+name, o.Path) {
				return false
			}
		} else if !w.yield(o, nil) {
			return false
		}
	}
	return true
}

// descend lists a subfolder. The parameter file is its name in the file system. If the walk is already inside that folder, as happens with a cycle of
// symbolic links, the folder is skipped. descend returns false if the listing should stop.
func (w *walk) descend(ctx context.Context, file, path string) bool {
	if connectors.IsUnwanted(ctx, path) {
		return true
	}
	if len(w.above) == 0 {
		top, err := os.Stat(w.top)
		if err != nil {
			return true
		}
		w.above = append(w.above, top)
	}
	info, err := os.Stat(file)
	if err != nil {
		return w.failAt(path, err)
	}
	if slices.ContainsFunc(w.above, func(a fs.FileInfo) bool { return os.SameFile(a, info) }) {
		return true
	}
	dir, err := openFolder(file)
	if err != nil {
		return w.failAt(path, err)
	}
	defer dir.close()
	w.above = append(w.above, info)
	goesOn := w.folder(ctx, dir, path)
	w.above = w.above[:len(w.above)-1]
	return goesOn
}

// names returns the names of the regular files and folders in dir, including symbolic links to them. Folder names get a trailing slash, and the result
// is sorted bytewise. This is the order of the full paths: "a.gz" comes before "a/x".
func (w *walk) names(ctx context.Context, dir folder) (names []string, err error) {
	meter.Of(ctx, meter.Listing).Request()
	err = dir.each(ctx, func(name string, typ fs.FileMode) error {
		if typ&fs.ModeSymlink != 0 {
			link := connectors.WithSlash(dir.name) + name
			info, err := os.Stat(link)
			if w.passes(err) {
				names = append(names, name)
				return nil
			}
			if err != nil {
				return nil // a dangling link, or a loop of links
			}
			if err := w.store.checkLink(w.top, link); err != nil {
				return err
			}
			typ = info.Mode().Type()
		}
		if typ.IsDir() && !isClosedLostAndFound(dir, name) {
			names = append(names, name+"/")
		} else if typ.IsRegular() {
			names = append(names, name)
		}
		return nil
	})
	slices.Sort(names)
	return names, err
}

// ListDir yields the direct children of dir; see connectors.DirLister.
func (s *Store) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return s.listDir(ctx, dir, false)
}

func (s *Store) listDir(ctx context.Context, dir string, wantsClosed bool) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		if err := s.enter(ctx); err != nil {
			yield(connectors.Object{}, err)
			return
		}
		file, err := name(dir)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		w := walk{store: s, top: connectors.WithSlash(file), wantsClosed: wantsClosed, yield: yield}
		listed, err := openFolder(w.top)
		if err != nil {
			w.failAt(connectors.WithSlash(dir), err)
			return
		}
		defer listed.close()
		w.folder(ctx, listed, connectors.WithSlash(dir))
	}
}

// HasFolder implements connectors.FolderChecker.
func (s *Store) HasFolder(path string) bool {
	file, err := name(path)
	if err != nil || isStdin(file) {
		return false
	}
	dir, err := openFolder(file)
	if err == nil {
		dir.close()
	}
	return err == nil
}

func (s *Store) enter(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.machine.Fault("local.list")
}

// checkLink checks a symbolic link that was found below the folder top. If s.Roots is set, it returns an error unless the link's target is inside top or
// inside a folder in s.Roots.
func (s *Store) checkLink(top, link string) error {
	if s.Roots == nil {
		return nil
	}
	to, err := real(link)
	if err != nil {
		return err
	}
	for _, root := range append([]string{top}, s.Roots...) {
		if root, err := real(root); err == nil && (to == root || strings.HasPrefix(to, connectors.WithSlash(root))) {
			return nil
		}
	}
	return diag.Errorf(diag.Denied, "cannot follow %s: it is a link that leads out of the folders of --allow-path", link).WithHint("a server administrator can allow a folder with --allow-path")
}

// real returns the absolute path with all symbolic links resolved.
func real(path string) (string, error) {
	file, err := name(path)
	if err == nil {
		file, err = filepath.EvalSymlinks(file)
	}
	if err != nil {
		return "", err
	}
	return filepath.Abs(file)
}

func object(path string, v version) connectors.Object {
	return connectors.Object{Path: path, Size: v.size, ETag: v.etag(), ModTime: time.Unix(0, v.modified)}
}

// absent reports whether err means that the path does not exist, in which case its listing is empty. This includes a cycle of symbolic links, and a file
// where a folder is expected, as in "a/b" when "a" is a file.
func absent(err error) bool {
	if stale, ok := errors.AsType[*fs.PathError](err); ok && stale.Err == syscall.ESTALE {
		_, err = os.Lstat(stale.Path) // NFS reports a removed file like a broken mount, which must not look empty
	}
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ELOOP)
}
