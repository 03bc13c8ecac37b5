package store

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strconv"
	"time"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog/schedule"
)

// Scheduled queries and their executions are in the catalog file, so that the rows of a run and its completion are committed together. They do not
// change the version of the catalog, because other statements do not read them.

var (
	schedulesBucket = []byte("schedules") // name: JSON of a schedule.Query
	dueBucket       = []byte("due")       // executionKey: JSON of a schedule.Execution that has not ended
	historyBucket   = []byte("history")   // executionKey: JSON of one that has ended
	coveredBucket   = []byte("covered")   // spanKey: JSON of a schedule.Span
	noticesBucket   = []byte("notices")   // number: JSON of a schedule.Message
)

// The history of a scheduled query retains executions for the duration keptFor. It always retains at least keptAtLeast of the newest executions.
const (
	keptFor     = 90 * 24 * time.Hour
	keptAtLeast = 100
)

// Schedules calls f with read-only access to the scheduled queries.
func (s *Store) Schedules(_ context.Context, f func(schedule.State) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.view(func(tx *bbolt.Tx) error {
		if _, err := stateOf(tx); err != nil {
			return err
		}
		return f(scheduled{tx: tx})
	})
	if errors.Is(err, fs.ErrNotExist) {
		return f(scheduled{})
	}
	return err
}

// ChangeSchedules calls f with write access to the scheduled queries. It commits the changes unless f returns an error.
func (s *Store) ChangeSchedules(ctx context.Context, f func(schedule.State) error) error {
	if _, err := s.awaitUpgrade(ctx); err != nil {
		return err
	}
	return s.updateMirrored(ctx, func(c *change) error {
		c.version--   // other statements need no new snapshot
		c.idle = true // until f changes something
		return c.schedules(f)
	})
}

func (c *change) schedules(f func(schedule.State) error) error {
	for _, name := range [][]byte{schedulesBucket, dueBucket, historyBucket, coveredBucket, noticesBucket} {
		if _, err := c.tx.CreateBucketIfNotExists(name); err != nil {
			return err
		}
	}
	return f(scheduled{tx: c.tx, c: c})
}

// Own returns a number that identifies this process as the owner of executions. Alive reports true for it until release is called or the process exits.
func (s *Store) Own(context.Context) (owner uint64, release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.update(func(c *change) error {
		c.version--
		c.idle = true
		if owner, err = c.next(); err != nil {
			return err
		}
		_, err = s.locks.take(firstOwner + int64(owner))
		return s.unlocked(err)
	})
	if err != nil {
		return 0, nil, err
	}
	return owner, func() { s.locks.drop(firstOwner + int64(owner)) }, nil
}

// Alive implements schedule.Owners.
func (s *Store) Alive(owner uint64) (bool, error) {
	dead, err := s.locks.take(firstOwner + int64(owner))
	if dead {
		s.locks.drop(firstOwner + int64(owner))
	}
	return !dead, err
}

// scheduled implements schedule.State in one transaction. c is nil if nothing may be changed, and tx is nil if there is no catalog.
type scheduled struct {
	tx *bbolt.Tx
	c  *change
}

func (s scheduled) bucket(name []byte) *bbolt.Bucket {
	if s.tx == nil {
		return nil
	}
	return s.tx.Bucket(name)
}

// changing returns a bucket that is about to be changed.
func (s scheduled) changing(name []byte) *bbolt.Bucket {
	s.c.idle = false
	return s.bucket(name)
}

// Queries implements schedule.State.
func (s scheduled) Queries() ([]*schedule.Query, error) {
	b := s.bucket(schedulesBucket)
	if b == nil {
		return nil, nil
	}
	var out []*schedule.Query
	err := b.ForEach(func(k, v []byte) error {
		q := &schedule.Query{}
		if err := json.Unmarshal(v, q); err != nil {
			return damagedEntry("scheduled query", k, err)
		}
		out = append(out, q)
		return nil
	})
	return out, err
}

// PutQuery implements schedule.State.
func (s scheduled) PutQuery(q *schedule.Query) (err error) {
	if q.ID == 0 {
		if q.ID, err = s.c.next(); err != nil {
			return err
		}
	}
	return putJSON(s.changing(schedulesBucket), []byte(q.Name), q)
}

// DropQuery implements schedule.State.
func (s scheduled) DropQuery(q *schedule.Query) error {
	open, err := s.Open(q.ID)
	if err != nil {
		return err
	}
	for _, e := range open {
		if e.Owner == 0 {
			if err := s.bucket(dueBucket).Delete(executionKey(e.Query, e.Planned, e.Repeat)); err != nil {
				return err
			}
		}
	}
	if err := s.PutCovered(q.ID, time.Time{}, nil); err != nil {
		return err
	}
	return s.changing(schedulesBucket).Delete([]byte(q.Name))
}

// executionKey returns the key of an execution. Keys of one query are ordered by time.
func executionKey(query uint64, planned time.Time, repeat int) []byte {
	key := binary.BigEndian.AppendUint64(numberKey(query), uint64(planned.Unix()))
	return binary.BigEndian.AppendUint32(key, uint32(repeat))
}

// Open implements schedule.State.
func (s scheduled) Open(query uint64) ([]*schedule.Execution, error) {
	b := s.bucket(dueBucket)
	if b == nil {
		return nil, nil
	}
	var out []*schedule.Execution
	cur := b.Cursor()
	for k, v := cur.Seek(numberKey(query)); bytes.HasPrefix(k, numberKey(query)); k, v = cur.Next() {
		e, err := decodeExecution(k, v)
		if err != nil {
			return nil, err
		}
		out = append(out, e)
	}
	return out, nil
}

func decodeExecution(k, v []byte) (*schedule.Execution, error) {
	e := &schedule.Execution{}
	if err := json.Unmarshal(v, e); err != nil {
		return nil, damagedEntry("execution", k, err)
	}
	return e, nil
}

// History implements schedule.State.
func (s scheduled) History(query uint64, after, until time.Time, limit int) ([]*schedule.Execution, error) {
	b := s.bucket(historyBucket)
	if b == nil {
		return nil, nil
	}
	first := numberKey(query)
	if after.Unix() > 0 {
		first = executionKey(query, after.Add(time.Second), 0)
	}
	var out []*schedule.Execution
	cur := b.Cursor()
	last := cur.Prev
	if k, _ := cur.Seek(executionKey(query, until.Add(time.Second), 0)); k == nil { // the first one after them
		last = cur.Last
	}
	for k, v := last(); bytes.HasPrefix(k, numberKey(query)) && bytes.Compare(k, first) >= 0 && len(out) < limit; k, v = cur.Prev() {
		e, err := decodeExecution(k, v)
		if err != nil {
			return nil, err
		}
		out = append(out, e)
	}
	return out, nil
}

// Put implements schedule.State.
func (s scheduled) Put(e *schedule.Execution) (err error) {
	if e.ID == 0 {
		if e.ID, err = s.c.next(); err != nil {
			return err
		}
	}
	if e.Run == "" {
		e.Run = newTag(s.c.s.machine.Rand()) + "-" + strconv.FormatUint(e.ID, 10) // a copy of the catalog gives out the same IDs
	}
	key := executionKey(e.Query, e.Planned, e.Repeat)
	if !e.Status.Ended() {
		return putJSON(s.changing(dueBucket), key, e)
	}
	if err := s.bucket(dueBucket).Delete(key); err != nil {
		return err
	}
	if err := putJSON(s.changing(historyBucket), key, e); err != nil {
		return err
	}
	return s.forget(e.Query, e.Ended.Add(-keptFor))
}

// forget removes the oldest executions of a query from the history, a few at a time.
func (s scheduled) forget(query uint64, before time.Time) error {
	b := s.bucket(historyBucket)
	var old [][]byte
	cur := b.Cursor()
	for k, _ := cur.Seek(numberKey(query)); len(old) < 10 && bytes.HasPrefix(k, numberKey(query)) && bytes.Compare(k, executionKey(query, before, 0)) < 0; k, _ = cur.Next() {
		old = append(old, slices.Clone(k))
	}
	if len(old) == 0 {
		return nil
	}
	newer := 0
	for k, _ := cur.Seek(old[len(old)-1]); newer <= keptAtLeast && bytes.HasPrefix(k, numberKey(query)); k, _ = cur.Next() {
		newer++
	}
	if newer <= keptAtLeast {
		return nil
	}
	for _, k := range old {
		if err := b.Delete(k); err != nil {
			return err
		}
	}
	return nil
}

// Find implements schedule.State.
func (s scheduled) Find(query uint64, planned time.Time, repeat int) (*schedule.Execution, error) {
	key := executionKey(query, planned, repeat)
	for _, name := range [][]byte{dueBucket, historyBucket} {
		if b := s.bucket(name); b != nil {
			if v := b.Get(key); v != nil {
				return decodeExecution(key, v)
			}
		}
	}
	return nil, nil
}

// Messages implements schedule.State.
func (s scheduled) Messages() ([]*schedule.Message, error) {
	b := s.bucket(noticesBucket)
	if b == nil {
		return nil, nil
	}
	var out []*schedule.Message
	err := b.ForEach(func(k, v []byte) error {
		m := &schedule.Message{}
		if err := json.Unmarshal(v, m); err != nil {
			return damagedEntry("notice", k, err)
		}
		out = append(out, m)
		return nil
	})
	return out, err
}

// PutMessage implements schedule.State.
func (s scheduled) PutMessage(m *schedule.Message) (err error) {
	if m.ID == 0 {
		if m.ID, err = s.c.next(); err != nil {
			return err
		}
	}
	return putJSON(s.changing(noticesBucket), numberKey(m.ID), m)
}

// DropMessage implements schedule.State.
func (s scheduled) DropMessage(id uint64) error {
	return s.changing(noticesBucket).Delete(numberKey(id))
}

func putJSON(b *bbolt.Bucket, key []byte, v any) error {
	entry, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return b.Put(key, entry)
}
