package local

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// List yields the files below prefix, or the file at prefix; see connectors.Store. Paths begin with prefix unchanged. It follows symbolic links,
// but not in a circle, and skips dangling links, FIFOs, sockets and devices. If prefix itself is a FIFO or standard input, see Pipes.
func (s *Store) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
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
		entries, err := s.readDir(file, file)
		if err == nil {
			s.walk(ctx, file, withSlash(file), withSlash(prefix), entries, nil, yield)
			return
		}
		if info, noFile := os.Stat(file); noFile == nil && info.Mode().IsRegular() && !strings.HasSuffix(prefix, "/") {
			yield(object(prefix, info), nil)
			return
		}
		if isPipe(file) {
			yield(s.pipe(ctx, prefix, file))
			return
		}
		if !absent(err) {
			yield(connectors.Object{}, fault(err))
		}
	}
}

// walk yields the files below the folder file, which has entries and whose path is path; both end with a slash. above are the folders from the
// listed one down to this one. It is empty for the listed folder, whose information is read only if there is a folder below it. walk returns false
// if yield did. top is the listed folder.
func (s *Store) walk(ctx context.Context, top, file, path string, entries []entry, above []fs.FileInfo, yield func(connectors.Object, error) bool) bool {
	for _, e := range entries {
		if err := ctx.Err(); err != nil {
			yield(connectors.Object{}, err)
			return false
		}
		if e.dir == nil {
			// Size and time are read now, not when the folder was read, so that a long listing has the newest version of each file.
			info, err := os.Stat(file + e.name)
			if err != nil && !absent(err) {
				yield(connectors.Object{}, fault(err))
				return false
			}
			if err == nil && info.Mode().IsRegular() && !yield(object(path+e.name, info), nil) {
				return false
			}
			continue
		}
		info, err := e.dir()
		if err == nil && len(above) == 0 {
			var listed fs.FileInfo
			if listed, err = os.Stat(file); err == nil {
				above = []fs.FileInfo{listed}
			}
		}
		if err != nil || slices.ContainsFunc(above, func(a fs.FileInfo) bool { return os.SameFile(a, info) }) {
			continue
		}
		below, err := s.readDir(top, file+e.name)
		if err != nil && !absent(err) {
			yield(connectors.Object{}, fault(err))
			return false
		}
		if !s.walk(ctx, top, file+e.name+"/", path+e.name+"/", below, append(above[:len(above):len(above)], info), yield) {
			return false
		}
	}
	return true
}

// ListDir yields the direct children of dir; see connectors.DirLister.
func (s *Store) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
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
		file, path := withSlash(file), withSlash(dir)
		entries, err := s.readDir(file, file)
		if err != nil {
			if !absent(err) {
				yield(connectors.Object{}, fault(err))
			}
			return
		}
		for _, e := range entries {
			if err := ctx.Err(); err != nil {
				yield(connectors.Object{}, err)
				return
			}
			if e.dir != nil {
				if !yield(connectors.Object{Path: path + e.name + "/"}, nil) {
					return
				}
				continue
			}
			info, err := os.Stat(file + e.name)
			if err != nil && !absent(err) {
				yield(connectors.Object{}, fault(err))
				return
			}
			if err == nil && info.Mode().IsRegular() && !yield(object(path+e.name, info), nil) {
				return
			}
		}
	}
}

func (s *Store) enter(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.machine.Fault("local.list")
}

// entry is a name in a folder; dir is nil unless it is a folder or a link to one.
type entry struct {
	name string
	dir  func() (fs.FileInfo, error)
}

// sortName returns the part of the path that decides the order of e, or of files below e: "a.gz" comes before "a/x".
func (e entry) sortName() string {
	if e.dir != nil {
		return e.name + "/"
	}
	return e.name
}

// readDir returns the regular files and folders in dir, including links to them, sorted by the bytes of the paths that they are part of.
// top is the listed folder.
func (s *Store) readDir(top, dir string) ([]entry, error) {
	dirents, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	entries := make([]entry, 0, len(dirents))
	for _, d := range dirents {
		e := entry{name: d.Name()}
		switch typ := d.Type(); {
		case typ.IsRegular():
		case typ.IsDir():
			e.dir = d.Info
		case typ&fs.ModeSymlink != 0:
			info, err := os.Stat(withSlash(dir) + e.name)
			if err != nil {
				continue // a dangling link, or a loop of links
			}
			if err := s.checkLink(top, withSlash(dir)+e.name); err != nil {
				return nil, err
			}
			if info.IsDir() {
				e.dir = func() (fs.FileInfo, error) { return info, nil }
			}
		default:
			continue
		}
		entries = append(entries, e)
	}
	slices.SortFunc(entries, func(a, b entry) int {
		if a.dir == nil && b.dir == nil {
			return strings.Compare(a.name, b.name)
		}
		return cmp.Compare(a.sortName(), b.sortName())
	})
	return entries, nil
}

// checkLink refuses a link below the folder top whose target is outside top and all roots.
func (s *Store) checkLink(top, link string) error {
	if s.Roots == nil {
		return nil
	}
	to, err := real(link)
	if err != nil {
		return err
	}
	for _, root := range append([]string{top}, s.Roots...) {
		if root, err := real(root); err == nil && (to == root || strings.HasPrefix(to, withSlash(root))) {
			return nil
		}
	}
	return diag.Errorf(diag.Denied, "cannot follow %s: it is a link that leads out of the folders of --allow-path", link).WithHint("an administrator of the server can open a folder with --allow-path")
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

func object(path string, info fs.FileInfo) connectors.Object {
	return connectors.Object{Path: path, Size: info.Size(), ETag: versionOf(info).etag(), ModTime: info.ModTime()}
}

func withSlash(path string) string {
	if strings.HasSuffix(path, "/") {
		return path
	}
	return path + "/"
}

// absent reports whether err means that the file does not exist, which makes an empty listing. That includes "a/b" below a file "a", a loop of
// links, and a file instead of a folder.
func absent(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ELOOP)
}
