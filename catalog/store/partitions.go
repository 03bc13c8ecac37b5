package store

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// Partitions returns the registered partitions of t that prune keeps. It caches the whole list until the list changes.
func (s *Store) Partitions(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (rec arrow.Record, total int, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) error {
		b, err := s.partitionsOf(tx, t)
		if err != nil {
			return err
		}
		var v uint64
		if v, total = listOf(tx.Bucket(listsBucket), t.ID); t.ID == 0 { // the first format has no counts
			v, total, prune = number(tx.Bucket(metaBucket).Get(versionKey)), 0, nil
		}
		key := string(partitionsKey(t))
		if c := s.parts[key]; c != nil && c.list == v && c.location == t.Location && int(c.rec.NumCols()) == len(t.Partition)+2 {
			rec, total = c.rec, int(c.rec.NumRows())
			rec.Retain()
			return nil
		}
		specs, whole, err := s.readPruned(ctx, b, t, prune)
		if err != nil {
			return err
		}
		rec = catalog.PartitionRecord(t, catalog.NewRegistry(specs).Parts())
		if whole {
			total = len(specs)
			rec.Retain()
			if old := s.parts[key]; old != nil {
				old.rec.Release()
			}
			s.parts[key] = &cached{list: v, location: t.Location, rec: rec}
		}
		return nil
	})
	if errors.Is(err, fs.ErrNotExist) {
		return catalog.PartitionRecord(t, nil), 0, nil
	}
	return rec, total, err
}

// Partition returns the registered partition of t with these values, or nil.
func (s *Store) Partition(_ context.Context, t *catalog.Table, values []catalog.Value) (p *catalog.PartitionSpec, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	err = s.view(func(tx *bbolt.Tx) error {
		b, err := s.partitionsOf(tx, t)
		if b != nil {
			p = s.partition(b, t, values)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return p, err
}

// partitionsKey returns the key of t's bucket of partitions.
func partitionsKey(t *catalog.Table) []byte {
	if t.ID == 0 {
		return []byte(t.FullName()) // the key in the first format
	}
	return numberKey(t.ID)
}

// partitionsOf returns the bucket of t's partitions, or nil. The error is ErrStale if t has changed since its snapshot.
func (s *Store) partitionsOf(tx *bbolt.Tx, t *catalog.Table) (*bbolt.Bucket, error) {
	if t.ID != 0 {
		entry := tx.Bucket(tablesBucket).Get(tableKey(t.Database, t.Name))
		if len(entry) < entryHead || number(entry[:8]) != t.ID || number(entry[8:entryHead]) != t.Changed {
			return nil, catalog.ErrStale
		}
	} else if now, err := stateOf(tx); err != nil || now.format > firstFormat {
		return nil, cmp.Or(err, catalog.ErrStale) // the file was migrated, and the bucket has another key
	}
	if all := tx.Bucket(partitionsBucket); all != nil {
		return all.Bucket(partitionsKey(t)), nil
	}
	return nil, nil
}

// listOf returns the version and the length of a table's list of partitions.
func listOf(lists *bbolt.Bucket, id uint64) (version uint64, length int) {
	if lists == nil {
		return 0, 0
	}
	v := lists.Get(numberKey(id))
	if len(v) != 16 {
		return 0, 0
	}
	return number(v[:8]), int(number(v[8:]))
}

// partition returns the partition of t with these values in b, or nil.
func (s *Store) partition(b *bbolt.Bucket, t *catalog.Table, values []catalog.Value) *catalog.PartitionSpec {
	v := b.Get(partitionKey(values))
	if v == nil {
		return nil
	}
	p := s.decodePartition(t, values, v)
	return &p
}

// storedPartition is the JSON form of a partition that has more than a location.
type storedPartition struct {
	Location string          `json:",omitempty"`
	Own      json.RawMessage `json:",omitempty"`
	Adopted  bool            `json:",omitempty"`
}

// keepPlaces rewrites the stored locations of a table's partitions when the table's location changes, so that the partitions keep their folders. It does
// nothing for a renamed table, whose folder is moved together with all partitions.
func (c *change) keepPlaces(old, t *catalog.Table) error {
	all := c.tx.Bucket(partitionsBucket).Bucket(numberKey(old.ID))
	if all == nil || old.Location == t.Location || old.FullName() != t.FullName() {
		return nil
	}
	entries := map[string][]byte{}
	if err := all.ForEach(func(k, v []byte) error {
		entries[string(k)] = c.s.encodePartition(t, c.s.decodePartition(old, parseKey(k), v))
		return nil
	}); err != nil {
		return err
	}
	return put(all, entries)
}

// inTable is a placeholder for the table's folder in the stored location of a partition. That folder moves when the table is renamed, dropped or
// restored.
const inTable = "\x01"

// encodePartition returns the stored form of p, excluding its partition values. If p has more than a location, the result is JSON, which cannot
// be mistaken for a location. Otherwise the result is the location of p, or empty if p is in its default folder.
func (s *Store) encodePartition(t *catalog.Table, p catalog.PartitionSpec) []byte {
	location := ""
	if p.Location != t.PartitionLocation(p.Values) {
		location = s.relative(p.Location)
		if folder, table := catalog.Canonical(p.Location), catalog.Canonical(t.Location); connectors.Below(folder, table) {
			location = inTable + strings.TrimPrefix(folder, table)
		}
	}
	if p.Own == "" && !p.Adopted {
		return []byte(location)
	}
	b, err := json.Marshal(storedPartition{Location: location, Own: json.RawMessage(p.Own), Adopted: p.Adopted})
	if err != nil { // it cannot happen: Own is the result of an earlier Marshal
		panic(err)
	}
	return b
}

func (s *Store) decodePartition(t *catalog.Table, values []catalog.Value, v []byte) catalog.PartitionSpec {
	p := catalog.PartitionSpec{Values: values, Location: string(v)}
	if t.ID == 0 {
		p.Location = s.first.here(p.Location)
	}
	var stored storedPartition
	if len(v) > 0 && v[0] == '{' && json.Unmarshal(v, &stored) == nil {
		p.Location, p.Own, p.Adopted = stored.Location, catalog.Own(stored.Own), stored.Adopted
	}
	if rest, ok := strings.CutPrefix(p.Location, inTable); ok {
		p.Location = strings.TrimSuffix(t.Location, "/") + rest
	} else if p.Location = s.absolute(p.Location); p.Location == "" {
		p.Location = t.PartitionLocation(values)
	}
	return p
}

// readPruned reads the partitions of t from the bucket b. The keys are sorted, so it can skip all keys below a folder that prune rejects. whole is true
// if nothing was pruned.
func (s *Store) readPruned(ctx context.Context, b *bbolt.Bucket, t *catalog.Table, prune catalog.Pruner) (out []catalog.PartitionSpec, whole bool, err error) {
	if b == nil {
		return nil, true, nil
	}
	whole = true
	c := b.Cursor()
	level := []catalog.PartitionSpec{{}}
	for keys := 1; keys < len(t.Partition) && prune != nil; keys++ {
		var next []catalog.PartitionSpec
		for _, p := range level {
			next = appendBelow(next, c, p)
		}
		if level, err = catalog.Prune(ctx, prune, t, next, keys); err != nil {
			return nil, false, err
		}
		whole = whole && len(level) == len(next)
	}
	for _, p := range level {
		prefix := partitionKey(p.Values)
		for k, v := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); k, v = c.Next() {
			out = append(out, s.decodePartition(t, parseKey(k), v))
		}
	}
	return out, whole, nil
}

// appendBelow appends to out one partial partition for each distinct value of the next partition column below p.
func appendBelow(out []catalog.PartitionSpec, c *bbolt.Cursor, p catalog.PartitionSpec) []catalog.PartitionSpec {
	prefix := partitionKey(p.Values)
	for k, _ := c.Seek(prefix); k != nil && bytes.HasPrefix(k, prefix); {
		end := len(prefix) + bytes.IndexByte(k[len(prefix):], 0)
		if end < len(prefix) {
			break // not the key of a partition
		}
		next := bytes.Clone(k[:end+1])
		out = append(out, catalog.PartitionSpec{Values: parseKey(next)})
		next[end]++ // after all keys that begin with this value
		k, _ = c.Seek(next)
	}
	return out
}

// A partition key consists of the partition values in order. Each value is preceded by a tag byte and followed by a NUL byte, so that keys sort in the
// order of the values. Within a value, a NUL byte (%00 in a path) is escaped as the bytes 1 1, and the byte 1 as the bytes 1 2.
const (
	tagValue = 'v'
	tagNull  = 'n'
)

var (
	escapeNUL   = strings.NewReplacer("\x00", "\x01\x01", "\x01", "\x01\x02")
	unescapeNUL = strings.NewReplacer("\x01\x01", "\x00", "\x01\x02", "\x01")
)

func partitionKey(values []catalog.Value) []byte {
	var key []byte
	for _, v := range values {
		if v.Null {
			key = append(key, tagNull)
		} else {
			key = append(append(key, tagValue), escapeNUL.Replace(v.Text)...)
		}
		key = append(key, 0)
	}
	return key
}

func parseKey(key []byte) []catalog.Value {
	var out []catalog.Value
	for len(key) > 0 {
		part, rest, _ := bytes.Cut(key, []byte{0})
		v := catalog.Value{Null: len(part) > 0 && part[0] == tagNull}
		if !v.Null && len(part) > 0 {
			v.Text = unescapeNUL.Replace(string(part[1:]))
		}
		out, key = append(out, v), rest
	}
	return out
}
