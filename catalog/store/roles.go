package store

import (
	"encoding/json"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/proto/diag"
)

var usersBucket = []byte("users") // name: catalog.ReplaceUser, JSON

// readPrincipals adds the roles, quotas, groups and catalog.ReplaceUser records to snap.
func readPrincipals(tx *bbolt.Tx, snap *catalog.Snapshot) (err error) {
	if snap.Roles, err = readNamed[catalog.Role](tx, rolesBucket); err == nil {
		snap.Quotas, err = readNamed[catalog.Quota](tx, quotasBucket)
	}
	if err == nil {
		snap.Groups, err = readNamed[catalog.Groups](tx, groupsBucket)
	}
	if err == nil {
		snap.Replaced, err = readNamed[catalog.ReplaceUser](tx, usersBucket)
	}
	return err
}

// sweepTrash applies a sweep to the dropped tables, so that UNDROP does not restore revoked privileges.
func (c *change) sweepTrash(now *catalog.Snapshot, sweep catalog.Sweep) error {
	for _, bucket := range [][]byte{replacedBucket, trashBucket} {
		all, err := c.s.discarded(c.tx, bucket)
		if err != nil {
			return err
		}
		for _, d := range all {
			changed, err := sweepDropped(now, sweep, d)
			if changed && err == nil {
				err = c.discard(bucket, d)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// writePrincipals stores the roles, quotas, groups and catalog.ReplaceUser records that have changed.
func (c *change) writePrincipals(old, now *catalog.Snapshot) error {
	if err := writeNamed(c.tx, rolesBucket, old.Roles, now.Roles); err != nil {
		return err
	}
	if err := writeNamed(c.tx, groupsBucket, old.Groups, now.Groups); err != nil {
		return err
	}
	if err := writeNamed(c.tx, usersBucket, old.Replaced, now.Replaced); err != nil {
		return err
	}
	for name, user := range now.Replaced {
		if old.Replaced[name] == user {
			continue
		}
		if err := c.forgetSaved(user); err != nil {
			return err
		}
	}
	return writeNamed(c.tx, quotasBucket, old.Quotas, now.Quotas)
}

// readNamed returns the entries of a bucket by name. The bucket does not exist until its first entry is written.
func readNamed[T any](tx *bbolt.Tx, bucket []byte) (map[string]*T, error) {
	b := tx.Bucket(bucket)
	if b == nil {
		return nil, nil
	}
	all := map[string]*T{}
	return all, b.ForEach(func(k, v []byte) error {
		one := new(T)
		if err := json.Unmarshal(v, one); err != nil {
			return damagedEntry(string(bucket), k, err)
		}
		all[string(k)] = one
		return nil
	})
}

// writeNamed updates bucket with the differences between the maps old and now.
func writeNamed[T any](tx *bbolt.Tx, bucket []byte, old, now map[string]*T) error {
	if len(old) == 0 && len(now) == 0 {
		return nil
	}
	b, err := tx.CreateBucketIfNotExists(bucket)
	if err != nil {
		return err
	}
	for name := range old {
		if now[name] == nil {
			if err := b.Delete([]byte(name)); err != nil {
				return err
			}
		}
	}
	for name, one := range now {
		if old[name] == one {
			continue
		}
		v, err := json.Marshal(one)
		if err != nil {
			return diag.Errorf(diag.Internal, "%w", err)
		}
		if err := b.Put([]byte(name), v); err != nil {
			return err
		}
	}
	return nil
}
