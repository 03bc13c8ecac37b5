package store

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// Owners implements catalog.Warehouse.
func (s *Store) Owners(ctx context.Context, q catalog.Question) (owners []catalog.Owner, err error) {
	var format byte
	s.mu.Lock()
	err = s.view(func(tx *bbolt.Tx) error {
		now, err := stateOf(tx)
		if format = now.format; err != nil || format < secondFormat {
			return err
		}
		if format == secondFormat {
			owners, err = s.droppedInPlace(tx)
		} else {
			owners, err = s.owners(tx, &catalog.Resolver{}, q)
		}
		return err
	})
	s.mu.Unlock()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil || format != firstFormat && format != secondFormat {
		return owners, err
	}
	return s.scanOwners(ctx, q, owners)
}

// scanOwners answers q by scanning all tables. It is used for a catalog in an older format, which has no location index until it is first changed.
func (s *Store) scanOwners(ctx context.Context, q catalog.Question, dropped []catalog.Owner) ([]catalog.Owner, error) {
	snap, err := s.Load(ctx)
	if err != nil {
		return nil, err
	}
	tables, err := snap.Tables(func(*catalog.Database) bool { return true })
	if err != nil {
		return nil, err
	}
	all, err := catalog.Scan(ctx, tables, s)
	return q.With(all).Filter(&catalog.Resolver{}, append(all, dropped...)), err
}

// droppedInPlace returns the owners for dropped tables whose folders have not been moved to the trash. It does not use the location index.
func (s *Store) droppedInPlace(tx *bbolt.Tx) (owners []catalog.Owner, err error) {
	old, err := s.discarded(tx, replacedBucket)
	for _, d := range old {
		if d.Table != nil {
			owners = append(owners, catalog.Owner{Kind: catalog.OfDropped, Location: d.Table.Location, Table: d.Table})
		}
	}
	return owners, err
}

// search holds the state of one lookup in the location index.
type search struct {
	s      *Store
	tx     *bbolt.Tx
	r      *catalog.Resolver
	roots  []string
	found  map[string]bool // keys of owners
	passed map[string]bool // folders whose own entries were looked at
	tables map[uint64]*catalog.Table
}

// owners looks up q in the index.
func (s *Store) owners(tx *bbolt.Tx, r *catalog.Resolver, q catalog.Question) ([]catalog.Owner, error) {
	x := &search{s: s, tx: tx, r: r, roots: s.roots(r), found: map[string]bool{}, passed: map[string]bool{}, tables: map[uint64]*catalog.Table{}}
	if q.Of != nil && q.Of.ID != 0 {
		q.Locations = slices.Clip(q.Locations)
		eachWith(tx.Bucket(ownersBucket), numberKey(q.Of.ID), func(k, _ []byte) {
			if e, ok := entryAt(tx, k); ok {
				q.Locations = append(q.Locations, s.absolute(e.location))
			}
		})
	}
	for _, location := range q.Locations {
		for _, folder := range spellings(r, location) {
			x.near(folder)
		}
	}
	if q.Depth >= catalog.Linked {
		x.collect(anywhere + "/")
	}
	if q.Depth >= catalog.Nearby {
		x.relinked(q)
	}
	var candidates []catalog.Owner
	for _, key := range slices.Sorted(maps.Keys(x.found)) {
		o, err := x.owner([]byte(key))
		if err != nil {
			return nil, err
		}
		candidates = append(candidates, o)
	}
	owners := q.Filter(r, candidates)
	for _, o := range owners {
		if o.Kind == catalog.OfTable && o.Table.IsPartitioned() && !o.Table.PathPartitioned() {
			owners = append(owners, x.defaultPartitions(o, q.Locations)...)
		}
	}
	return owners, nil
}

func (x *search) collect(prefix string) {
	eachWith(x.tx.Bucket(foldersBucket), []byte(prefix), func(_, owner []byte) { x.found[string(owner)] = true })
}

// near collects the index entries for folder, for its ancestors and for its descendants.
func (x *search) near(folder string) {
	for _, key := range slices.Compact([]string{folder, inRoots(x.roots, folder)}) {
		x.collect(key + "/")
		for _, up := range catalog.Upwards(key)[1:] {
			if x.passed[up] {
				break
			}
			x.passed[up] = true
			x.collect(up + "/\x00")
		}
	}
	if slices.ContainsFunc(x.roots, func(root string) bool { return connectors.Below(root, folder) }) {
		x.collect("./")
	}
}

// relinked finds tables that the index misses because a symbolic link was created or changed after they were indexed. It collects those whose folders
// now resolve to a local location in q. The catalog is not notified of such changes, so relinked checks the folder of every table. It reads no
// definitions or partitions.
func (x *search) relinked(q catalog.Question) {
	var asked []string
	for _, location := range q.Locations {
		if folder := x.r.Folder(location); connectors.Scheme(folder) == "" {
			asked = append(asked, folder)
		}
	}
	cur := x.tx.Bucket(ownersBucket).Cursor()
	for k, _ := cur.First(); k != nil && len(asked) > 0; {
		id, kind, _ := parseOwnerKey(k)
		if kind == catalog.OfPartition {
			k, _ = cur.Seek(numberKey(id + 1))
			continue
		}
		e, _ := entryAt(x.tx, k)
		if folder := x.r.Folder(x.s.absolute(e.location)); slices.ContainsFunc(asked, func(a string) bool { return catalog.Overlaps(a, folder) }) {
			x.found[string(k)] = true
		}
		k, _ = cur.Next()
	}
}

var errNoOwner = errors.New("the index of locations has an entry without an owner")

// owner loads the owner with the given index key.
func (x *search) owner(key []byte) (o catalog.Owner, err error) {
	e, ok := entryAt(x.tx, key)
	if !ok {
		return o, x.s.damaged(errNoOwner)
	}
	id, kind, part := parseOwnerKey(key)
	o = catalog.Owner{Kind: kind, Location: x.s.absolute(e.location), Since: e.since}
	switch kind {
	case catalog.OfDatabase:
		return o, nil
	case catalog.OfDropped:
		d, err := x.s.decodeDiscarded([]byte(e.table), x.tx.Bucket(replacedBucket).Get([]byte(e.table)))
		if err == nil {
			o.Table = d.Table
		}
		return o, err
	case catalog.OfPartition:
		o.Values = parseKey(part)
	}
	if x.tables[id] == nil {
		table, _ := entryAt(x.tx, ownerKey(id, catalog.OfTable, nil))
		database, name, _ := strings.Cut(table.table, "\x00")
		x.tables[id] = x.s.decode(database, name, x.tx.Bucket(tablesBucket).Get([]byte(table.table)))
	}
	o.Table = x.tables[id]
	return o, nil
}

// defaultPartitions returns owners for the partitions of a table that are stored in their default folders. It includes a partition only if its folder
// equals or contains one of the locations.
func (x *search) defaultPartitions(table catalog.Owner, locations []string) (owners []catalog.Owner) {
	t := table.Table
	parts := x.tx.Bucket(partitionsBucket).Bucket(numberKey(t.ID))
	seen := map[string]bool{}
	for _, location := range locations {
		rest, ok := strings.CutPrefix(x.r.Folder(location), table.Folder+"/")
		names := strings.Split(rest, "/")
		if !ok || parts == nil || len(names) < len(t.Partition) {
			continue
		}
		name := strings.Join(names[:len(t.Partition)], "/")
		values := catalog.ParsePartitionName(name)
		if seen[name] || t.PartitionName(values) != name {
			continue
		}
		seen[name] = true
		if p := x.s.partition(parts, t, values); p != nil && p.Owner(t).Kind == catalog.OfDefaultPartition {
			o := p.Owner(t)
			o.Folder, o.Since = table.Folder+"/"+name, table.Since
			owners = append(owners, o)
		}
	}
	return owners
}

// owners returns the owners whose folders equal, contain or are inside the locations. It sees the changes that the transaction has stored so far.
func (c *change) owners(locations ...string) ([]catalog.Owner, error) {
	return c.s.owners(c.tx, &c.resolver, catalog.At(locations...))
}

// checkOwners looks up the owners of check.Locations and passes them to check.Check.
func (c *change) checkOwners(check catalog.CheckOwners) error {
	owners, err := c.owners(check.Locations...)
	if err != nil {
		return err
	}
	return check.Check(owners)
}

// eachDropped calls f for each dropped table whose folder equals or contains location. It skips tables that have been moved to the trash. The second
// argument of f is true if the folder is an ancestor of location.
func (c *change) eachDropped(location string, f func(d *catalog.Discarded, above bool) error) error {
	owners, err := c.owners(location)
	folder := c.resolver.Folder(location)
	for _, o := range owners {
		if o.Kind != catalog.OfDropped || !connectors.Below(folder, o.Folder) {
			continue
		}
		e, _ := entryAt(c.tx, ownerKey(o.Table.ID, o.Kind, nil))
		d, err := c.s.decodeDiscarded([]byte(e.table), c.tx.Bucket(replacedBucket).Get([]byte(e.table)))
		if err == nil {
			err = f(d, o.Folder != folder)
		}
		if err != nil {
			return err
		}
	}
	return err
}

// Claim implements catalog.Warehouse.
func (s *Store) Claim(ctx context.Context, location string) error {
	if err := s.locks.await(ctx, tidyByte); err != nil { // Tidy may be moving the folder just now
		return err
	}
	defer s.locks.drop(tidyByte)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.update(func(c *change) error {
		return c.eachDropped(location, func(d *catalog.Discarded, _ bool) error {
			d.Stays = true
			return c.discard(replacedBucket, d)
		})
	})
}

// takeOver removes the records of dropped tables whose folder is the new location of t. Neither UNDROP nor vacuum may touch that folder any more.
func (c *change) takeOver(t *catalog.Table) error {
	if t.Location == "" {
		return nil
	}
	return c.eachDropped(t.Location, func(d *catalog.Discarded, above bool) error {
		if above {
			return nil
		}
		return c.forgetDiscarded(d)
	})
}

// destination returns the location to which the folder of the renamed or restored table t can be moved. That is t.Wanted, or a sibling folder if
// t.Wanted is taken. It returns t.Location, which means no move, if another table would lose files or no destination is free.
func (c *change) destination(t *catalog.Table) (string, error) {
	inTrash := strings.Contains(t.Location, "/"+trashFolder+"/")
	owners, err := c.owners(t.Location)
	from, warehouse := c.resolver.Folder(t.Location), c.resolver.Folder(c.s.absolute(below))
	if err != nil || slices.ContainsFunc(owners, func(o catalog.Owner) bool {
		return !o.Is(t) && o.Needs(from, warehouse) && (!inTrash || connectors.Below(o.Folder, from))
	}) {
		return t.Location, err
	}
	for _, to := range []string{t.Wanted, catalog.Numbered(t.Wanted, t.ID)} {
		owners, err := c.owners(to)
		if err != nil {
			return t.Location, err
		}
		if !exists(to) && catalog.Vacant(owners, c.resolver.Folder(to)) {
			return to, nil
		}
	}
	return t.Location, nil
}
