package hdfs

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path"
	"strings"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/meter"
)

// List yields the files below prefix, or the file that prefix names; see connectors.Store.
func (s *Store) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return s.list(ctx, prefix, false)
}

func (s *Store) list(ctx context.Context, prefix string, wantsClosed bool) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		c, name, _, err := s.locate(prefix)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		info, err := c.stat(ctx, name)
		if err == nil && mayBeLog(path.Dir(name), info) {
			info, err = c.visible(ctx, name, info)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			yield(connectors.Object{}, c.explain(err, prefix))
		case info.IsDir():
			c.walk(ctx, name, connectors.WithSlash(prefix), wantsClosed, yield)
		case isFile(info) && !strings.HasSuffix(prefix, "/"):
			yield(object(prefix, info), nil)
		}
	}
}

// walk yields the files below the folder dir. location is the full URL of dir, and is the prefix of the yielded paths. It returns false if the caller
// stops the iteration.
func (c *cluster) walk(
	ctx context.Context, dir, location string, wantsClosed bool, yield func(connectors.Object, error) bool,
) bool {
	for info, err := range c.readDirVisible(ctx, dir) {
		if errors.Is(err, fs.ErrNotExist) {
			return true
		}
		if errors.Is(err, fs.ErrPermission) && wantsClosed {
			return yield(connectors.Object{Path: location, Access: connectors.Unlisted}, nil)
		}
		if err != nil {
			yield(connectors.Object{}, c.explain(err, location))
			return false
		}
		if err := ctx.Err(); err != nil {
			yield(connectors.Object{}, err)
			return false
		}
		name := info.Name()
		switch {
		case info.IsDir() && !connectors.IsUnwanted(ctx, location+name+"/"):
			if !c.walk(ctx, path.Join(dir, name), location+name+"/", wantsClosed, yield) {
				return false
			}
		case isFile(info):
			if !yield(object(location+name, info), nil) {
				return false
			}
		}
	}
	return true
}

// ListDir yields the direct children of dir; see connectors.DirLister.
func (s *Store) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return s.listDir(ctx, dir, false)
}

func (s *Store) listDir(ctx context.Context, dir string, wantsClosed bool) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		c, name, _, err := s.locate(dir)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		location := connectors.WithSlash(dir)
		for info, err := range c.readDirVisible(ctx, name) {
			if err != nil {
				if errors.Is(err, fs.ErrPermission) && wantsClosed {
					yield(connectors.Object{Path: location, Access: connectors.Unlisted}, nil)
				} else if !errors.Is(err, fs.ErrNotExist) {
					yield(connectors.Object{}, c.explain(err, dir))
				}
				return
			}
			o := connectors.Object{Path: location + info.Name() + "/"}
			if !info.IsDir() {
				o = object(location+info.Name(), info)
			}
			if err := ctx.Err(); err != nil {
				yield(connectors.Object{}, err)
				return
			}
			if (info.IsDir() || isFile(info)) && !yield(o, nil) {
				return
			}
		}
	}
}

// withClosed is the view of a Store whose listings include the places that may not be opened.
type withClosed struct{ *Store }

// WithClosed implements connectors.ClosedLister.
func (s *Store) WithClosed() connectors.Store { return withClosed{s} }

// List implements connectors.Store.
func (v withClosed) List(ctx context.Context, prefix string) iter.Seq2[connectors.Object, error] {
	return v.list(ctx, prefix, true)
}

// ListDir implements connectors.DirLister.
func (v withClosed) ListDir(ctx context.Context, dir string) iter.Seq2[connectors.Object, error] {
	return v.listDir(ctx, dir, true)
}

// stat returns information about name. The error is fs.ErrNotExist if it does not exist, including when a parent in its path is a file.
func (c *cluster) stat(ctx context.Context, name string) (os.FileInfo, error) {
	return get(ctx, c, meter.Listing, func(u *session) (os.FileInfo, error) {
		info, err := u.client.Stat(name)
		var remote hdfs.Error
		// A path below a file.
		if errors.As(err, &remote) && strings.HasSuffix(remote.Exception(), "ParentNotDirectoryException") {
			err = fs.ErrNotExist
		}
		return info, err
	})
}

// get is like cluster.do, but for a function that returns a result.
func get[T any](ctx context.Context, c *cluster, purpose meter.Purpose, call func(*session) (T, error)) (T, error) {
	// The result goes through a channel, because a call that continues after the end of ctx must not write to a returned variable.
	results := make(chan T, 1)
	err := c.do(ctx, purpose, func(u *session) error {
		v, err := call(u)
		if err == nil {
			select {
			case results <- v:
			default:
			}
		}
		return err
	})
	var v T
	if err == nil {
		v = <-results
	}
	return v, err
}

// mkdir creates a folder and its parents.
func (c *cluster) mkdir(ctx context.Context, name string) error {
	return c.do(ctx, meter.Write, func(u *session) error { return u.client.MkdirAll(name, 0o755) })
}

// rename renames src to dst, replacing any existing file. info describes src. If the response to an attempt was lost, the file ID in info is used to
// find out whether that attempt succeeded.
func (c *cluster) rename(ctx context.Context, src, dst string, info os.FileInfo) error {
	return c.do(ctx, meter.Write, func(u *session) error {
		err := u.client.Rename(src, dst)
		if errors.Is(err, fs.ErrNotExist) {
			if now, statErr := u.client.Stat(dst); statErr == nil && fileID(now) == fileID(info) {
				return nil
			}
		}
		return err
	})
}

func object(location string, info os.FileInfo) connectors.Object {
	return connectors.Object{Path: location, Size: info.Size(), ETag: etag(info), ModTime: info.ModTime().UTC()}
}

// etag identifies the version of a file by its size, modification time and file ID.
func etag(info os.FileInfo) string {
	mark := ""
	if _, isOpen := info.(openInfo); isOpen {
		mark = openMark
	}
	return fmt.Sprintf("%s%x-%x-%x", mark, info.Size(), info.ModTime().UnixNano()/int64(time.Millisecond), fileID(info))
}

// sameFile reports whether tag, which was returned by etag, identifies the same file as info, even if the file's size and modification time have changed
// since.
func sameFile(tag string, info os.FileInfo) bool {
	return fileID(info) != 0 && strings.HasSuffix(tag, fmt.Sprintf("-%x", fileID(info)))
}

// fileID returns the ID of a file on the name node. An overwritten file gets a new one.
func fileID(info os.FileInfo) uint64 {
	if st, ok := info.Sys().(*hdfs.FileStatus); ok {
		return st.GetFileId()
	}
	return 0
}

// isFile reports whether info is a regular file, and not a folder or symbolic link.
func isFile(info os.FileInfo) bool {
	st, ok := info.Sys().(*hdfs.FileStatus)
	return !info.IsDir() && (!ok || st.GetFileType().String() == "IS_FILE")
}
