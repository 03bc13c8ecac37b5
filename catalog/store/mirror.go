package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/proto/diag"
)

// Keys of the meta bucket. Earlier versions ignore them.
var (
	revisionKey = []byte("revision") // see Revision
	stampKey    = []byte("stamp")
	mirrorKey   = []byte("mirror") // JSON of a Mirror
)

// Revision identifies a state of the catalog. Unlike the version, it also changes with schedules and saved queries.
type Revision struct {
	Number uint64
	Stamp  uint64 // random, because two copies of a catalog count the same numbers
}

// Precedes reports whether r can be other, or an earlier state of the same catalog.
func (r Revision) Precedes(other Revision) bool { return r == other || r.Number < other.Number }

// Mirror says where the processes of a warehouse keep a current copy of the catalog.
type Mirror struct {
	Location string // "": nowhere
	Family   uint64 // random; a warehouse that takes over inherits it
	Epoch    int64  // grows with each take-over
	// Restored is the revision with which the epoch began.
	Restored Revision
	// Fenced says why the copy is no longer that of this warehouse. The catalog then refuses changes.
	Fenced string `json:",omitempty"`
	File   string // identity of the catalog file; SetMirror sets it

	// Inherited is set if the catalog is a copy of the one for which the mirror was set.
	Inherited bool `json:"-"`
}

// Active reports whether this warehouse has a copy to keep.
func (m Mirror) Active() bool { return m.Location != "" && !m.Inherited }

// Refusal returns an error if the warehouse is fenced off.
func (m Mirror) Refusal() error {
	if m.Fenced == "" || !m.Active() {
		return nil
	}
	return diag.Errorf(diag.Denied, "this warehouse is fenced off: the catalog copy at %s %s", m.Location, m.Fenced).
		WithHint("to continue from the copy, run winnow restore %s --take-over with an empty warehouse folder; "+
			"to use this warehouse apart from it, pass another location or off to winnow serve --catalog-copy", m.Location)
}

// Mirror returns the mirror and the current revision. Both are zero if there is no catalog.
func (s *Store) Mirror() (m Mirror, r Revision, err error) {
	err = s.viewMeta(func(meta *bbolt.Bucket) (err error) {
		r = revisionIn(meta)
		m, err = s.mirrorIn(meta)
		return err
	})
	return m, r, err
}

// SetMirror stores m. It works even if the warehouse is fenced off.
func (s *Store) SetMirror(m Mirror) error {
	return s.setMeta(mirrorKey, func(file string) any {
		m.File = file
		return m
	})
}

// CopyTo copies the catalog to file, and returns the revision of the copy.
func (s *Store) CopyTo(file string) (r Revision, err error) {
	err = s.viewMeta(func(meta *bbolt.Bucket) error {
		r = revisionIn(meta)
		return meta.Tx().CopyFile(file, 0o600)
	})
	return r, err
}

func revisionIn(meta *bbolt.Bucket) Revision {
	return Revision{number(meta.Get(revisionKey)), number(meta.Get(stampKey))}
}

// revise gives the catalog its next revision.
func (c *change) revise() error {
	if c.idle {
		return nil
	}
	meta := c.tx.Bucket(metaBucket)
	next := Revision{revisionIn(meta).Number + 1, c.s.machine.Rand()}
	return errors.Join(meta.Put(revisionKey, numberKey(next.Number)), meta.Put(stampKey, numberKey(next.Stamp)))
}

func (s *Store) mirrorIn(meta *bbolt.Bucket) (m Mirror, err error) {
	stored := meta.Get(mirrorKey)
	if stored == nil {
		return m, nil
	}
	if err := json.Unmarshal(stored, &m); err != nil {
		return m, damagedEntry("entry", mirrorKey, err)
	}
	file, err := identityOf(s.path)
	m.Inherited = m.File != file
	return m, err
}

// updateMirrored is like update, for a change that will be acknowledged: it also waits for the mirror. The caller does
// not hold s.mu.
func (s *Store) updateMirrored(ctx context.Context, f func(*change) error) error {
	upload := false
	s.mu.Lock()
	err := s.update(func(c *change) error {
		m, err := s.mirrorIn(c.tx.Bucket(metaBucket))
		if err != nil {
			return err
		}
		if err := m.Refusal(); err != nil {
			return err
		}
		err = f(c)
		upload = m.Active() && !c.idle
		return err
	})
	s.mu.Unlock()
	if err != nil || !upload || s.Changed == nil {
		return err
	}
	return s.Changed(ctx)
}

// viewMeta calls f with the meta bucket, unless there is no catalog.
func (s *Store) viewMeta(f func(*bbolt.Bucket) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if errors.Is(s.present(), fs.ErrNotExist) {
		return nil
	}
	return s.view(func(tx *bbolt.Tx) error {
		if meta := tx.Bucket(metaBucket); meta != nil {
			return f(meta)
		}
		return nil
	})
}

// setMeta stores a value as JSON. The callback gets the identity of the catalog file.
func (s *Store) setMeta(key []byte, value func(file string) any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.update(func(c *change) error {
		c.version-- // statements need no new snapshot
		file, err := identityOf(s.path)
		if err != nil {
			return err
		}
		return putJSON(c.tx.Bucket(metaBucket), key, value(file))
	})
}
