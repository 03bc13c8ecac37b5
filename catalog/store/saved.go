package store

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

// savedBucket contains one nested bucket per user, keyed by savedKey. Each nested bucket maps the name of a SavedQuery to its JSON. savedBucket is
// absent from a catalog without saved queries, and earlier winnow versions ignore it. Saved queries do not change the version of the catalog, because no
// statement reads them.
var savedBucket = []byte("saved")

// Limits of the saved queries of one user.
const (
	maxSaved          = 500
	maxSavedNameBytes = 200
	maxSavedBytes     = 64 << 10 // of the text and the chart of one query
)

// SavedQuery is SQL text that a user has saved by name in the web UI.
type SavedQuery struct {
	Name  string          `json:"name"`
	SQL   string          `json:"sql"`
	Chart json.RawMessage `json:"chart,omitempty"` // the web UI's choice of a chart
	Saved time.Time       `json:"saved"`
}

// savedKey returns the key of a user's bucket. It adds a prefix, because a user name can be empty and a key cannot.
func savedKey(user string) []byte { return []byte("user " + strings.ToLower(user)) }

// savedOf returns the bucket of a user, or nil.
func savedOf(tx *bbolt.Tx, user string) *bbolt.Bucket {
	if all := tx.Bucket(savedBucket); all != nil {
		return all.Bucket(savedKey(user))
	}
	return nil
}

func readSaved(tx *bbolt.Tx, user string) (list []SavedQuery, err error) {
	b := savedOf(tx, user)
	if b == nil {
		return nil, nil
	}
	err = b.ForEach(func(k, v []byte) error {
		var q SavedQuery
		if err := json.Unmarshal(v, &q); err != nil {
			return damagedEntry("saved query", k, err)
		}
		list = append(list, q)
		return nil
	})
	return list, err
}

// SavedQueries returns the saved queries of a user, sorted by name.
func (s *Store) SavedQueries(user string) (list []SavedQuery, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) (err error) {
		if _, err = stateOf(tx); err == nil {
			list, err = readSaved(tx, user)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return list, err
}

// SaveQuery stores q for a user. Without replace, it fails with diag.Exists if the user has a query of that name.
func (s *Store) SaveQuery(ctx context.Context, user string, q SavedQuery, replace bool) error {
	switch size := len(q.SQL) + len(q.Chart); {
	case strings.TrimSpace(q.Name) == "":
		return diag.Errorf(diag.Config, "a saved query needs a name")
	case len(q.Name) > maxSavedNameBytes:
		return diag.Errorf(diag.Limit, "the name is too long: it has %d bytes, and the limit is %d", len(q.Name), maxSavedNameBytes)
	case size > maxSavedBytes:
		return diag.Errorf(diag.Limit, "the query is too long to save: it has %d bytes, and the limit is %d", size, maxSavedBytes)
	}
	q.Saved = s.machine.Now()
	entry, err := json.Marshal(q)
	if err != nil {
		return err
	}
	return s.changeSaved(ctx, user, func(b *bbolt.Bucket) error {
		switch there := b.Get([]byte(q.Name)) != nil; {
		case there && !replace:
			return diag.Errorf(diag.Exists, "a saved query named %q already exists", q.Name)
		case !there && b.Stats().KeyN >= maxSaved:
			return diag.Errorf(diag.Limit, "cannot save the query: a user can have at most %d saved queries", maxSaved).WithHint("delete one first")
		}
		return b.Put([]byte(q.Name), entry)
	})
}

// DeleteSavedQuery deletes a saved query of a user.
func (s *Store) DeleteSavedQuery(ctx context.Context, user, name string) error {
	return s.changeSaved(ctx, user, func(b *bbolt.Bucket) error {
		if b.Get([]byte(name)) == nil {
			return diag.Errorf(diag.NotFound, "there is no saved query %q", name)
		}
		return b.Delete([]byte(name))
	})
}

// changeSaved commits the changes that f makes to the bucket of a user, or none if f returns an error.
func (s *Store) changeSaved(ctx context.Context, user string, f func(*bbolt.Bucket) error) error {
	if _, err := s.awaitUpgrade(ctx); err != nil {
		return err
	}
	return s.updateMirrored(ctx, func(c *change) error {
		c.version--
		all, err := c.tx.CreateBucketIfNotExists(savedBucket)
		if err != nil {
			return err
		}
		b, err := all.CreateBucketIfNotExists(savedKey(user))
		if err != nil {
			return err
		}
		return f(b)
	})
}

// forgetSaved deletes the saved queries of a removed user, so that a new user with that name does not see them.
func (c *change) forgetSaved(user *catalog.ReplaceUser) error {
	list, err := readSaved(c.tx, user.Name)
	for _, q := range list {
		if !q.Saved.After(user.Removed) {
			err = errors.Join(err, savedOf(c.tx, user.Name).Delete([]byte(q.Name)))
		}
	}
	return err
}
