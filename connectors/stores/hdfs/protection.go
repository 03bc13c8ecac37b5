package hdfs

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/protection"
)

var _ protection.Store = (*Store)(nil)

// ProtectionOf implements protection.Store.
func (s *Store) ProtectionOf(ctx context.Context, o connectors.Object) (p protection.Protection, _ error) {
	c, name, err := s.file(o.Path)
	if err != nil {
		return p, err
	}
	info, err := c.stat(ctx, name)
	if err != nil {
		return p, c.explain(err, o.Path)
	}
	file := info.(*hdfs.FileInfo)
	return protection.OfFile(file.Mode(), file.Owner(), file.OwnerGroup(), ""), nil
}

// CreateProtected implements protection.Store.
func (s *Store) CreateProtected(ctx context.Context, path string, p protection.Protection) (io.WriteCloser, error) {
	return s.create(ctx, path, &p)
}

// protect gives p to the empty file. Whoever has opened it before gains nothing, because the name node checks the
// permissions again before it tells where a block is.
func (w *writer) protect(p protection.Protection) error {
	has, err := w.c.stat(w.ctx, w.tmp)
	if err != nil {
		return w.c.explain(err, w.location)
	}
	if has.(*hdfs.FileInfo).OwnerGroup() == p.Group { // it is the folder's, which only a member could set
		p.Group = ""
	}
	chown := func(owner, group string) error {
		return w.c.do(w.ctx, func(u *session) error { return u.client.Chown(w.tmp, owner, group) })
	}
	chmod := func(mode fs.FileMode) error {
		return w.c.do(w.ctx, func(u *session) error { return u.client.Chmod(w.tmp, mode) })
	}
	if err = p.Apply(chown, chmod); errors.Is(err, protection.ErrGroup) {
		return err
	}
	return w.c.explain(err, w.location)
}
