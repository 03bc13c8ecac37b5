package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// lockWait is how long a read or a change waits for a lock.
const lockWait = 10 * time.Second

// Store is the catalog of one warehouse. It may be used by several goroutines and processes. Its fault injection points for tests are "catalog.begin",
// "catalog.change", "catalog.changed" and "catalog.tidy".
type Store struct {
	// Earlier, if set, returns the name of a running node that has an earlier version and may use the warehouse, or "". The format of the catalog
	// is not upgraded while there is one. It is set before the Store is used.
	Earlier func() string
	// Changed, if set, is called after a change that the Mirror lacks. Its error is returned although the change is stored.
	Changed func(context.Context) error

	path      string // of the file
	warehouse string
	machine   *sys.Machine
	locks     *locks
	// metUnknown is the tag of the catalog when a statement of this process last encountered an unknown write.
	metUnknown atomic.Pointer[string]

	mu    sync.Mutex
	snap  *catalog.Snapshot
	state state // of snap
	// databases are the databases of snap, except for tables whose folder is being moved.
	databases map[string]*catalog.Database
	parts     map[string]*cached // by the key of their bucket
	// first finds the locations of a file in the first format.
	first first
	// untidy reports whether snap, or a change of this process since, has something for Tidy to do.
	untidy bool

	inPlace decodedEntries
}

// cached is the cached partition list of one table.
type cached struct {
	list     uint64 // version of the list
	location string // of the table, on which the locations of its partitions depend
	rec      arrow.Record
}

// Open returns the catalog of a warehouse folder. The first change creates the file.
func Open(warehouse string, m *sys.Machine) (*Store, error) {
	abs, err := filepath.Abs(warehouse)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "warehouse %q: %w", warehouse, err)
	}
	return storedAt(filepath.Join(abs, File), abs, m), nil
}

// File is the name of the catalog file in the warehouse folder. It is also the prefix of the names of the lock file and of copies of the catalog.
const File = ".catalog.db"

// storedAt returns the catalog of warehouse that is stored at path.
func storedAt(path, warehouse string, m *sys.Machine) *Store {
	return &Store{
		path: path, warehouse: warehouse, machine: m, parts: map[string]*cached{},
		locks: &locks{path: path + locksSuffix, held: map[int64]int{}},
	}
}

// Close releases the lock file. No statement may be using the catalog.
func (s *Store) Close() error { return s.locks.close() }

// Warehouse returns the absolute path of the warehouse folder.
func (s *Store) Warehouse() string { return s.warehouse }

// view calls f with the current catalog. No other process changes the catalog during the call. The error is fs.ErrNotExist if there is no catalog.
// The caller holds s.mu.
func (s *Store) view(f func(*bbolt.Tx) error) error {
	return s.withLocked(true, func(db *bbolt.DB) error { return db.View(f) })
}

// withLocked is like with for an existing catalog, which no other process changes during the call.
func (s *Store) withLocked(readOnly bool, f func(*bbolt.DB) error) error {
	if err := s.present(); err != nil {
		return err
	}
	lock := s.locks.take
	if readOnly {
		lock = s.locks.share
	}
	locked, err := s.locks.wait(changeByte, lock)
	if err != nil {
		return err
	}
	if locked {
		defer s.locks.drop(changeByte)
	}
	return s.with(readOnly, f)
}

// update calls f to change the catalog, and commits its changes if f returns no error. The caller holds s.mu.
func (s *Store) update(f func(*change) error) error {
	if err := s.present(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := sys.MakeFolder(s.warehouse); err != nil {
		return s.explain(err)
	}
	if err := s.machine.Fault("catalog.change"); err != nil {
		return err
	}
	locked, err := s.locks.wait(changeByte, s.locks.take)
	if err != nil {
		return err
	}
	if locked {
		defer s.locks.drop(changeByte)
	}
	if !exists(s.path) {
		if err := s.create(); err != nil {
			return s.explain(err)
		}
	}
	var c *change
	var refused error // the error of f
	err = s.with(false, func(db *bbolt.DB) error {
		if err := s.prepareUpgrade(db); err != nil {
			return err
		}
		return db.Update(func(tx *bbolt.Tx) error {
			var err error
			if c, err = s.change(tx); err != nil {
				return err
			}
			if refused = f(c); refused != nil {
				return refused
			}
			return c.finish()
		})
	})
	if refused != nil {
		return refused
	}
	if err != nil {
		return err
	}
	if c.wrote || c.defined {
		s.locks.write(lastChangeAt, lastChange(c.tag, c.version))
	}
	return s.machine.Fault("catalog.changed")
}

// with opens the catalog file as a bbolt database, calls f and closes the file.
func (s *Store) with(readOnly bool, f func(*bbolt.DB) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // a damaged page can point beyond the mapped file
	defer func() {
		if r := recover(); r != nil { // bbolt panics on a damaged page
			err = s.damaged(r)
		}
	}()
	db, err := bbolt.Open(s.path, 0o666, &bbolt.Options{Timeout: lockWait, ReadOnly: readOnly})
	if err != nil {
		return s.explain(err)
	}
	defer db.Close()
	if err := whole(db); err != nil {
		return s.damaged(err)
	}
	err = f(db)
	if d := (*diag.Error)(nil); err == nil || errors.As(err, &d) {
		return err
	}
	return s.explain(err)
}

// explain adds a hint to an error from accessing the catalog file.
func (s *Store) explain(err error) error {
	var pathError *fs.PathError
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, catalog.ErrStale), errors.Is(err, errRead), errors.Is(err, errUnknown):
		return err
	case errors.Is(err, bolterrors.ErrTimeout):
		return diag.Errorf(diag.Unavailable, "the catalog %s is locked by another process", s.path)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return diag.Errorf(diag.Denied, "catalog: %w", err).WithHint("the warehouse is read-only: nothing was changed")
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return diag.Errorf(diag.Limit, "catalog: %w", err).WithHint("free some disk space; nothing was changed")
	case errors.Is(err, syscall.ENOLCK), errors.Is(err, syscall.EOPNOTSUPP), errors.Is(err, syscall.ENOSYS):
		return s.locks.explain(err)
	case errors.Is(err, syscall.ESTALE):
		return staleHandle(s.path, err)
	case errors.As(err, &pathError):
		return diag.Errorf(diag.Config, "catalog: %w", err)
	}
	return s.damaged(err)
}

// staleHandle explains ESTALE, which does not mean that the file is damaged.
func staleHandle(file string, err error) error {
	return diag.Errorf(diag.Unavailable, "%s was replaced or is no longer exported by its NFS server: %w", file, err).
		WithHint("check the mount, and restart winnow")
}

const damagedHint = "it may be damaged: restore a backup with winnow restore, or move the file away to start with an empty catalog"

func (s *Store) damaged(reason any) error {
	return diag.Errorf(diag.Config, "catalog %s cannot be read: %v", s.path, reason).
		WithHint(damagedHint)
}

func damagedEntry(what string, name []byte, err error) error {
	return diag.Errorf(diag.Config, "catalog: %s %q: %w", what, name, err).WithHint(damagedHint)
}

// whole returns an error if the file is shorter than its header says. Reading a page beyond the end would kill the process.
func whole(db *bbolt.DB) error {
	return db.View(func(tx *bbolt.Tx) error {
		st, err := os.Stat(db.Path())
		if err == nil && st.Size() < tx.Size() {
			err = fmt.Errorf("it is truncated to %d of %d bytes", st.Size(), tx.Size())
		}
		return err
	})
}

// Load returns the newest snapshot.
func (s *Store) Load(context.Context) (*catalog.Snapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.refresh(nil); err != nil {
		return nil, err
	}
	return s.snap, nil
}

// Hold returns the newest snapshot. Its files are not removed before release is called.
func (s *Store) Hold(context.Context) (snap *catalog.Snapshot, release func(), err error) {
	return s.hold(func(*bbolt.Tx) error { return nil })
}

// hold implements Hold. If the catalog file exists, it calls the given callback in a transaction that sees the same version as the snapshot.
func (s *Store) hold(also func(*bbolt.Tx) error) (snap *catalog.Snapshot, release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at := int64(0)
	err = s.refresh(func(tx *bbolt.Tx) error { // the catalog is locked, so it cannot change before the lock of the version is taken
		if err := also(tx); err != nil {
			return err
		}
		ok, err := s.locks.share(wholeByte(s.snap.Version))
		if ok {
			at = wholeByte(s.snap.Version)
		}
		if errors.Is(err, fs.ErrNotExist) { // without write permission there is no lock, and a file may be removed before it is read
			return nil
		}
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	return s.snap, sync.OnceFunc(func() {
		if at > 0 {
			s.locks.drop(at)
		}
	}), nil
}

// refresh brings the cached snapshot up to date. If the callback is not nil, refresh calls it in the same transaction, before the catalog can change
// again. The caller holds s.mu.
func (s *Store) refresh(then func(*bbolt.Tx) error) error {
	err := s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if err != nil {
			return err
		}
		if now.version < s.state.version || now.tag != s.state.tag { // it is another file
			s.databases = nil
			for key, c := range s.parts {
				c.rec.Release()
				delete(s.parts, key)
			}
		}
		if s.snap == nil || now != s.state {
			if s.snap, err = s.read(tx, now); err != nil {
				s.snap, s.databases = nil, nil
				return err
			}
			s.state = now
		}
		if then == nil {
			return nil
		}
		return then(tx)
	})
	if errors.Is(err, fs.ErrNotExist) {
		s.snap, s.state, s.databases = catalog.Empty(s.warehouse), state{}, nil
		return nil
	}
	return err
}
