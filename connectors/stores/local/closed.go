package local

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"os"
	"slices"

	"github.com/winnowdb/winnow/connectors"
)

// This file finds out during a listing what this process may not open.

// permissions are the owner, the group and the mode bits of a file.
type permissions struct{ owner, group, mode uint32 }

// account is the user of this process.
type account struct {
	user   int // -1 where the system has no such numbers
	groups []int
}

func ownAccount() account {
	groups, _ := os.Getgroups() // without them, more files are opened on trial
	return account{os.Geteuid(), append(groups, os.Getegid())}
}

// mayRead reports whether the mode bits of a file let a read it.
func (a account) mayRead(p permissions) bool {
	switch {
	case a.user <= 0:
		return true
	case a.user == int(p.owner):
		return p.mode&0o400 != 0
	case slices.Contains(a.groups, int(p.group)):
		return p.mode&0o040 != 0
	}
	return p.mode&0o004 != 0
}

// listed returns the entry of a file. Only one whose mode bits deny it costs a system call, because an ACL or a
// capability may still allow it.
func (s *Store) listed(path string, v version) connectors.Object {
	o := object(path, v)
	if s.account.mayRead(v.permissions) {
		return o
	}
	if f, err := openPath(path); err == nil {
		f.Close()
	} else if errors.Is(err, fs.ErrPermission) { // a query that reads the file meets other errors again
		o.Access = connectors.Unreadable
	}
	return o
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

// passes reports whether a listing goes on after err, with an entry from unlisted.
func (w *walk) passes(err error) bool {
	return errors.Is(err, fs.ErrPermission) && w.wantsClosed
}

func unlisted(path string) connectors.Object {
	return connectors.Object{Path: path, Access: connectors.Unlisted}
}

// failAt is like fail, for an error in opening path.
func (w *walk) failAt(path string, err error) bool {
	if w.passes(err) {
		return w.yield(unlisted(path), nil)
	}
	return w.fail(err)
}

// isClosedLostAndFound reports whether a subfolder of dir belongs to the file system, so that nobody misses its rows.
func isClosedLostAndFound(dir folder, name string) bool {
	if name != connectors.LostAndFound {
		return false
	}
	opened, err := openFolder(connectors.WithSlash(dir.name) + name + "/.") // the dot needs the permission to search it
	if err == nil {
		opened.close()
	}
	return errors.Is(err, fs.ErrPermission)
}
