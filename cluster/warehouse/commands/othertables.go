package commands

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// checkOwners returns an error if the transaction would remove rows that belong to another table, or would give a new partition the rows of
// another partition.
func (t *transaction) checkOwners(ctx context.Context) error {
	if err := t.checkReplaced(ctx); err != nil {
		return err
	}
	for _, change := range t.changes {
		var err error
		switch c := change.(type) {
		case catalog.CreateTable: // its whole folder has been checked, and the snapshot may have another table of its name
			return nil
		case catalog.AddPartitions:
			if !c.Found {
				err = t.checkPartitions(ctx, c.Database, c.Name, c.Partitions)
			}
		case catalog.ReplacePartition:
			if catalog.CompareValues(c.Old, c.New.Values) != 0 {
				err = t.checkPartitions(ctx, c.Database, c.Name, []catalog.PartitionSpec{c.New})
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// require passes the current owners of locations to the check function. It also arranges for the commit to repeat the check, because another statement
// may claim a folder in the meantime. The locations are being assigned to the given table.
func (t *transaction) require(ctx context.Context, table *catalog.Table, locations []string, check func([]catalog.Owner) error) error {
	owners, err := t.s.Source.Owners(ctx, catalog.At(locations...))
	if err != nil {
		return err
	}
	if !table.Temporary && table.Catalog == "" { // others are not committed in the warehouse
		t.changes = slices.Insert(slices.Clip(t.changes), 0, catalog.Change(catalog.CheckOwners{Locations: locations, Check: check}))
	}
	return check(owners)
}

// leaves returns a predicate that reports whether an owner gives up its folder in this transaction. That is true for a partition that is dropped or
// moved, and for a table that is dropped or replaced.
func (t *transaction) leaves() func(o catalog.Owner) bool {
	gone := map[[3]string]bool{}
	dropped, database := map[uint64]bool{}, ""
	add := func(database, name string, values []catalog.Value) {
		gone[[3]string{database, name, valuesKey(values)}] = true
	}
	for _, change := range t.changes {
		switch c := change.(type) {
		case catalog.DropPartitions:
			for _, values := range c.Values {
				add(c.Database, c.Name, values)
			}
		case catalog.ReplacePartition:
			add(c.Database, c.Name, c.Old)
		case catalog.DropDatabase:
			database = c.Name
		case catalog.Replace:
			if c.Dropped != nil {
				dropped[c.Of.ID] = true
			}
		}
	}
	return func(o catalog.Owner) bool {
		if managed(o.Table) && dropped[o.Table.ID] || o.Live() && strings.EqualFold(o.Table.Database, database) {
			return true
		}
		return t.succeeded != nil && o.Is(t.succeeded) || o.Values != nil && gone[[3]string{o.Table.Database, o.Table.Name, valuesKey(o.Values)}]
	}
}

func valuesKey(values []catalog.Value) (key string) {
	for _, v := range values {
		key += catalog.EscapeValue(v) + "/"
	}
	return key
}

// checkPartitions returns an error if the default folder of a new partition belongs to another partition. That happens after the other partition was
// renamed or exchanged. Two partitions may still share a folder if the second one specifies it explicitly.
func (t *transaction) checkPartitions(ctx context.Context, database, name string, parts []catalog.PartitionSpec) error {
	table := t.s.env.Bind.Snapshot.Table(database, name)
	if table == nil { // the commit reports it
		return nil
	}
	var r catalog.Resolver
	var locations []string
	wanted := map[string]catalog.PartitionSpec{} // by folder
	for _, p := range parts {
		if p.Owner(table).Kind == catalog.OfDefaultPartition {
			locations = append(locations, p.Location)
			wanted[r.Folder(p.Location)] = p
		}
	}
	if len(locations) == 0 {
		return nil
	}
	leaves, writes := t.leaves(), t.write != nil
	takes := func(o catalog.Owner, p catalog.PartitionSpec) bool {
		switch {
		case !o.Live() || leaves(o):
			return false
		case o.Is(table):
			return o.Kind == catalog.OfPartition && catalog.CompareValues(o.Values, p.Values) != 0
		case o.Kind == catalog.OfPartition: // tables over the same folder are meant to have the same partitions
			return writes && r.Folder(o.Table.Location) != r.Folder(table.Location)
		}
		return writes && o.Kind == catalog.OfTable && o.Table.Kind == catalog.Managed
	}
	return t.require(ctx, table, locations, func(owners []catalog.Owner) error {
		registered := map[string]bool{}
		for _, o := range owners {
			registered[o.Folder] = registered[o.Folder] || o.Kind == catalog.OfDefaultPartition && o.Is(table)
		}
		for _, o := range owners {
			if p, ok := wanted[o.Folder]; ok && !registered[o.Folder] && takes(o, p) {
				return diag.Errorf(diag.Exists, "the folder for the new partition %s of %s belongs to %s", table.PartitionName(p.Values), table.FullName(), t.s.ownerName(o)).
					WithHint("give the new partition another folder first: ALTER TABLE %s ADD PARTITION (…) LOCATION '…'", table.Name)
			}
		}
		return nil
	})
}

// warnReader reports whether the folder of t, a dropped or renamed managed table, must stay in place because another table reads it. If so, it warns
// that the other table can still read the rows. The last argument names a database that is being dropped; readers in that database cause no warning.
func (s *Statement) warnReader(ctx context.Context, t *catalog.Table, dropped string) (stays bool) {
	if t.Kind != catalog.Managed || t.Temporary || t.Catalog != "" || !t.InFiles() {
		return false
	}
	owners, err := s.Source.Owners(ctx, catalog.Question{Locations: []string{t.Location}, Depth: catalog.Attached})
	if err != nil {
		s.Warn(warning.SharedFolder.New("the folder of " + t.FullName() + " was not moved: " + err.Error()))
		return true
	}
	var r catalog.Resolver
	for _, o := range owners {
		if o.Is(t) || !o.Needs(r.Folder(t.Location), r.Folder(s.env.Warehouse)) {
			continue
		}
		if stays = true; o.Live() && o.Table.Database != dropped {
			s.Warn(warning.SharedFolder.New("the files of " + t.FullName() + " stay in " + t.Location + ", where " +
				s.ownerName(o) + " can still read their rows"))
			break
		}
	}
	return stays
}

// warnDisplaced warns if a path is in the default folder of a managed table that is stored elsewhere.
func (s *Statement) warnDisplaced(location string) {
	if t, r := s.env.Bind.Snapshot.Displaced(location), s.env.Bind.Rights; t != nil && (r == nil || r.SeesAll(t)) {
		s.Warn(warning.SharedFolder.New(catalog.DisplacedWarning(t)))
	}
}

// ownerName describes the table or partition o for use in a message. If the user may not see the table, neither the table nor the partition is named.
func (s *Statement) ownerName(o catalog.Owner) string {
	r := s.env.Bind.Rights
	switch {
	case r != nil && !r.SeesAll(o.Table):
		return "another table"
	case o.Values != nil:
		return "partition " + o.Table.PartitionName(o.Values) + " of " + o.Table.FullName()
	}
	return "table " + o.Table.FullName()
}

// readers returns a function that takes one of the given folders and returns its readers. A reader is a table or partition that includes at least one of
// the folder's files. q says how to search.
func (s *Statement) readers(ctx context.Context, q catalog.Question, folders ...catalog.Folder) (func(catalog.Folder) []catalog.Owner, error) {
	for _, f := range folders {
		for _, file := range f.Files {
			q.Locations = append(q.Locations, f.Path+path.Dir("/"+file.Name))
		}
	}
	if q.Locations = slices.Compact(q.Locations); len(q.Locations) == 0 {
		return func(catalog.Folder) []catalog.Owner { return nil }, nil
	}
	owners, err := s.Source.Owners(ctx, q)
	byFolder := map[string][]int{}
	reads := make([]func(string) bool, len(owners))
	recursive := bind.Recursive(s.env.Bind, &catalog.Table{})
	for i, o := range owners {
		byFolder[o.Folder] = append(byFolder[o.Folder], i)
		reads[i] = o.Reader(recursive)
	}
	var r catalog.Resolver
	return func(f catalog.Folder) (readers []catalog.Owner) {
		folder, found := r.Folder(f.Path), map[int]bool{}
		for _, file := range f.Files {
			name := folder + "/" + file.Name
			for _, up := range catalog.Upwards(name) {
				for _, i := range byFolder[up] {
					if !found[i] && reads[i](name) {
						found[i] = true
						readers = append(readers, owners[i])
					}
				}
			}
		}
		return readers
	}, err
}

// checkReplaced returns an error if the transaction would remove files that another table reads, unless the session forces the overwrite. The check need
// not be repeated at commit, because a table that is created in the meantime could equally have been created after the commit.
func (t *transaction) checkReplaced(ctx context.Context) error {
	var r catalog.Resolver
	var folders []catalog.Folder
	emptied, depth := map[string]bool{}, catalog.Indexed
	for _, change := range t.changes {
		if c, ok := change.(catalog.Replace); ok {
			folders = append(folders, c.Folder)
			emptied[r.Folder(c.Path)] = true
			if depth == catalog.Indexed && !t.overwritten[c.Path] { // reading all lists costs too much for each run of a job
				depth = catalog.Linked
			}
		}
	}
	if len(folders) == 0 || t.keepsRows {
		return nil
	}
	readers, err := t.s.readers(ctx, catalog.Question{Depth: depth}, folders...)
	if err != nil {
		return err
	}
	leaves, warned := t.leaves(), map[string]bool{}
	var kept []catalog.Change
	for _, change := range t.changes {
		c, ok := change.(catalog.Replace)
		if !ok {
			kept = append(kept, change)
			continue
		}
		others := slices.DeleteFunc(readers(c.Folder), leaves)
		if c.Gone && slices.ContainsFunc(others, func(o catalog.Owner) bool { return o.Is(c.Of) && o.Values != nil }) {
			continue // the files stay for the other partition
		}
		kept = append(kept, change)
		for _, o := range others {
			if o.Is(c.Of) && (o.Values == nil || emptied[o.Folder]) {
				continue
			}
			renews, err := t.renews(c, o)
			if err != nil {
				return err
			}
			if !t.s.force() && (o.Is(c.Of) || !renews) {
				return diag.Errorf(diag.Denied, "%s would lose rows, because it also reads files in %s", t.s.ownerName(o), c.Path).
					WithHint("drop it or give it another location first, or set winnow.force.overwrite=true to move the files to the trash")
			}
			if name := o.Table.FullName(); !warned[name] {
				warned[name] = true
				lost := "the rows of the replaced files"
				if deletesRows := t.undoable != nil && t.undoable.Rests != nil; deletesRows {
					lost = "the deleted rows"
				}
				t.s.Warn(warning.SharedFolder.New(t.s.ownerName(o) + " also reads the files in " + c.Path + ", and loses " + lost))
			}
		}
	}
	t.changes = kept
	return nil
}

// renews reports whether c is part of an overwrite that is allowed to change the rows of another table, identified by o. That table must be external. In
// addition, either this warehouse must have written the replaced files, or the table's location must be a wildcard pattern.
func (t *transaction) renews(c catalog.Replace, o catalog.Owner) (bool, error) {
	if !t.overwritten[c.Path] || owns(o.Table, o.Location) {
		return false, nil
	}
	if o.Kind == catalog.OfTable && o.Pattern() != "" {
		return true, nil
	}
	to := exportTo(c.Path)
	if managed(c.Of) && owns(c.Of, c.Path) {
		to = anyManaged()
	} else if c.Of != nil {
		to = outputOf(c.Of)
	}
	files, err := t.s.withoutEarlierRuns(to, c.Path, c.Files)
	if err != nil {
		return false, err
	}
	own, err := t.s.ownFiles(c.Path, files) // by name, since the folder of a managed table can have moved
	return len(own) == len(files), err
}
