package store

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"slices"
	"time"

	"github.com/winnowdb/winnow/catalog/schedule"
)

// loginsKey is a key in the meta bucket. It is present once a server with authentication has used the warehouse.
var loginsKey = []byte("logins")

// spanKey returns the key of a span. Keys of one query are ordered by the end of the span, even before 1970; n distinguishes spans with equal ends.
func spanKey(query uint64, until time.Time, n int) []byte {
	key := binary.BigEndian.AppendUint64(numberKey(query), uint64(until.Unix())^1<<63)
	return binary.BigEndian.AppendUint32(key, uint32(n))
}

// Covered implements schedule.State.
func (s scheduled) Covered(query uint64, since time.Time) ([]schedule.Span, error) {
	b := s.bucket(coveredBucket)
	if b == nil {
		return nil, nil
	}
	var out []schedule.Span
	cur := b.Cursor()
	for k, v := cur.Seek(spanKey(query, since, 0)); bytes.HasPrefix(k, numberKey(query)); k, v = cur.Next() {
		var p schedule.Span
		if err := json.Unmarshal(v, &p); err != nil {
			return nil, damagedEntry("covered times", k, err)
		}
		out = append(out, p)
	}
	return out, nil
}

// PutCovered implements schedule.State.
func (s scheduled) PutCovered(query uint64, since time.Time, spans []schedule.Span) error {
	b := s.changing(coveredBucket)
	var old [][]byte
	cur := b.Cursor()
	for k, _ := cur.Seek(spanKey(query, since, 0)); bytes.HasPrefix(k, numberKey(query)); k, _ = cur.Next() {
		old = append(old, slices.Clone(k))
	}
	for _, k := range old {
		if err := b.Delete(k); err != nil {
			return err
		}
	}
	for i, p := range spans {
		if err := putJSON(b, spanKey(query, p.Until, i), p); err != nil {
			return err
		}
	}
	return nil
}

// Logins implements schedule.State.
func (s scheduled) Logins() bool {
	b := s.bucket(metaBucket)
	return b != nil && b.Get(loginsKey) != nil
}

// SetLogins implements schedule.State.
func (s scheduled) SetLogins() error {
	if s.Logins() {
		return nil
	}
	return s.changing(metaBucket).Put(loginsKey, []byte{1})
}

// upgradeSchedules adds the scheduling data that an older catalog format lacks: the time spans that each scheduled query has covered, and whether the
// catalog has been used with authentication.
func (c *change) upgradeSchedules() error {
	snap, err := c.snapshot()
	if err != nil {
		return err
	}
	return c.schedules(func(s schedule.State) error {
		all, err := s.Queries()
		if err != nil {
			return err
		}
		for _, q := range all {
			if err := schedule.CoverHistory(s, q); err != nil {
				return err
			}
		}
		if snap.HasUsers() {
			return s.SetLogins()
		}
		return nil
	})
}
