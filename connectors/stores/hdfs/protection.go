package hdfs

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
	"github.com/winnowdb/winnow/proto/meter"
)

var (
	_ protection.Store   = (*Store)(nil)
	_ protection.Folders = (*Store)(nil)
)

// ProtectionOf implements protection.Store.
func (s *Store) ProtectionOf(ctx context.Context, o connectors.Object) (protection.Protection, error) {
	p, err := s.FolderProtection(ctx, o.Path)
	return protection.OfFile(p.Mode, p.Owner, p.Group, ""), err
}

// FolderProtection implements protection.Folders.
func (s *Store) FolderProtection(ctx context.Context, path string) (p protection.Protection, _ error) {
	c, name, err := s.file(path)
	if err != nil {
		return p, err
	}
	info, err := c.stat(ctx, name)
	if err != nil {
		return p, c.explain(err, path)
	}
	file := info.(*hdfs.FileInfo)
	return protection.Protection{Mode: file.Mode().Perm(), Owner: file.Owner(), Group: file.OwnerGroup()}, nil
}

// CreateProtected implements protection.Store.
func (s *Store) CreateProtected(ctx context.Context, path string, p protection.Protection) (io.WriteCloser, error) {
	return s.create(ctx, path, &p)
}

// MakeProtectedDir implements protection.Folders.
func (s *Store) MakeProtectedDir(ctx context.Context, path string, p protection.Protection) error {
	c, name, err := s.file(path)
	if err != nil {
		return err
	}
	if _, err := c.stat(ctx, name); err == nil {
		return fs.ErrExist
	}
	if err := c.mkdir(ctx, name); err != nil {
		return c.explain(err, path)
	}
	return c.protect(ctx, name, path, p)
}

// protect gives p to the empty file or folder name, which stands for location. Whoever has opened a file before gains
// nothing, because the name node checks the permissions again before it tells where a block is.
func (c *cluster) protect(ctx context.Context, name, location string, p protection.Protection) error {
	has, err := c.stat(ctx, name)
	if err != nil {
		return c.explain(err, location)
	}
	if has.(*hdfs.FileInfo).OwnerGroup() == p.Group { // it is the folder's, which only a member could set
		p.Group = ""
	}
	chown := func(owner, group string) error {
		return c.do(ctx, meter.Write, func(u *session) error { return u.client.Chown(name, owner, group) })
	}
	chmod := func(mode fs.FileMode) error {
		return c.do(ctx, meter.Write, func(u *session) error { return u.client.Chmod(name, mode) })
	}
	if err = p.Apply(chown, chmod); errors.Is(err, protection.ErrGroup) {
		return err
	}
	return c.explain(err, location)
}
