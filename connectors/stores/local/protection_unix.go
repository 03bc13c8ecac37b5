//go:build unix

package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/connectors/sys"
)

var (
	_ protection.Store   = (*Store)(nil)
	_ protection.Folders = (*Store)(nil)
)

// ProtectionOf implements protection.Store.
func (s *Store) ProtectionOf(ctx context.Context, o connectors.Object) (protection.Protection, error) {
	p, err := s.FolderProtection(ctx, o.Path)
	return protection.OfFile(p.Mode, p.Owner, p.Group, p.ACL), err
}

// FolderProtection implements protection.Folders.
func (s *Store) FolderProtection(_ context.Context, path string) (p protection.Protection, _ error) {
	file, err := name(path)
	if err != nil {
		return p, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return p, fault(err)
	}
	acl, err := aclOf(file)
	stat := info.Sys().(*syscall.Stat_t)
	p = protection.Protection{Mode: info.Mode(), Owner: fmt.Sprint(stat.Uid), Group: fmt.Sprint(stat.Gid), ACL: acl}
	return p, fault(err)
}

// CreateProtected implements protection.Store.
func (s *Store) CreateProtected(ctx context.Context, path string, p protection.Protection) (io.WriteCloser, error) {
	return s.create(ctx, path, protection.PrivateMode, func(f *os.File) error {
		// A file system that gives all files the same mode and owner may refuse to set them.
		if has, err := s.ProtectionOf(ctx, connectors.Object{Path: f.Name()}); err != nil || has == p {
			return err
		}
		return protect(f, p)
	})
}

// MakeProtectedDir implements protection.Folders.
func (s *Store) MakeProtectedDir(ctx context.Context, path string, p protection.Protection) error {
	dir, err := name(path)
	if err != nil {
		return err
	}
	if err := sys.InFolder(filepath.Dir(dir), func() error { return os.Mkdir(dir, p.Mode.Perm()) }); err != nil {
		return fault(err)
	}
	if has, err := s.FolderProtection(ctx, path); err != nil || has == p {
		return err
	}
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_DIRECTORY, 0)
	if err != nil {
		return fault(err)
	}
	return errors.Join(protect(f, p), f.Close())
}

func protect(f *os.File, p protection.Protection) error {
	chmod := func(mode fs.FileMode) error {
		if err := setACL(f, p.ACL); err != nil {
			return err
		}
		return f.Chmod(mode)
	}
	return fault(p.Apply(func(owner, group string) error { return chown(f, owner, group) }, chmod))
}

// CopyAccess gives f the owner, group, mode and access control list of the file that it will replace, if there is one.
func CopyAccess(f *os.File, replaced string) error {
	old, err := os.Stat(replaced)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	now, statErr := f.Stat()
	acl, aclErr := aclOf(replaced)
	if err := cmp.Or(err, statErr, aclErr); err != nil || !old.Mode().IsRegular() {
		return err
	}
	// Only differences are set, because a file system that gives all files the same mode and owner may refuse that.
	want, has := old.Sys().(*syscall.Stat_t), now.Sys().(*syscall.Stat_t)
	if want.Gid != has.Gid {
		err = chown(f, "", fmt.Sprint(want.Gid))
	}
	groupIsLikeOthers := old.Mode()>>3&7 == old.Mode()&7 && acl == ""
	if groupIsLikeOthers && errors.Is(err, fs.ErrPermission) { // chown USER leaves a group that the user is not in
		err = nil
	}
	if err == nil && old.Mode() != now.Mode() {
		err = f.Chmod(old.Mode().Perm())
	}
	if inherited, _ := aclOf(f.Name()); err == nil && inherited != acl {
		err = setACL(f, acl)
	}
	if err == nil && want.Uid != has.Uid {
		err = chown(f, fmt.Sprint(want.Uid), "")
	}
	return err
}

func chown(f *os.File, owner, group string) error {
	const unchanged = "-1"
	uid, badOwner := strconv.Atoi(cmp.Or(owner, unchanged))
	gid, badGroup := strconv.Atoi(cmp.Or(group, unchanged))
	if err := cmp.Or(badOwner, badGroup); err != nil {
		return err
	}
	err := f.Chown(uid, gid)
	if errors.Is(err, syscall.EINVAL) { // the ID has no meaning in this container, or for the NFS server
		return fs.ErrPermission
	}
	return err
}
