package hdfs

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/colinmarc/hdfs/v2"

	"github.com/winnowdb/winnow/proto/meter"
)

// lockPause is the time between two attempts to get a lock.
const lockPause = 100 * time.Millisecond

// Lock implements connectors.Locker. The lock is the lease on an open file called ".NAME.lock" next to the location.
// The name node lets another writer have it a minute after its holder has died.
func (s *Store) Lock(ctx context.Context, location string) (func(), error) {
	c, name, err := s.file(location)
	if err != nil {
		return nil, err
	}
	if err := c.mkdir(ctx, path.Dir(name)); err != nil {
		return nil, c.explain(err, location)
	}
	lock := path.Join(path.Dir(name), "."+path.Base(name)+".lock")
	for {
		// A cancelled attempt could still get the lease, and nobody would end it.
		take := func(u *session) (*session, error) { return u.lease(lock) }
		holder, err := get(context.WithoutCancel(ctx), c, meter.Write, take)
		if err != nil {
			return nil, c.explain(err, location)
		}
		if holder != nil {
			return func() { holder.unlock(lock) }, nil
		}
		select {
		case <-time.After(lockPause):
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// lease opens a file for writing and returns the retained session. It returns nil if another writer has the file open.
func (u *session) lease(name string) (*session, error) {
	defaults, err := u.client.ServerDefaults()
	if err != nil {
		return nil, err
	}
	_, err = u.client.CreateFile(name, defaults.Replication, defaults.BlockSize, 0o666)
	if errors.Is(err, fs.ErrExist) {
		if _, err = u.client.Append(name); isContended(err) {
			return nil, nil
		}
	}
	if isRemote(err, ".RecoveryInProgressException") {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	u.retain()
	return u, nil
}

// isContended reports whether a lock file could not be opened because its holder has it, or has just removed it.
func isContended(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || isRemote(err, ".AlreadyBeingCreatedException")
}

func isRemote(err error, exception string) bool {
	var remote hdfs.Error
	return errors.As(err, &remote) && strings.HasSuffix(remote.Exception(), exception)
}

// unlock removes a lock file. It does not retry, which could remove the file of the next holder.
func (u *session) unlock(name string) {
	if err := u.client.Remove(name); err != nil {
		u.discard() // its lease expires
	}
	u.release()
}
