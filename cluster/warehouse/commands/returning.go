package commands

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op/concat"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file compares an entry of the trash with its table as it is now, and puts its files back; see undelete.go.

// removedPartition is a partition that UNDELETE can return. A table without partitions counts as one.
type removedPartition struct {
	ddl.Returned
	former catalog.Folder // where its files were
	rest   catalog.Rest

	copies   []carriedFile       // the files that its folder lacks
	excess   []connectors.Object // files whose rows come back with its own: copies, and lines appended during the move
	found    int                 // the number of its files in the trash or in place
	missing  int                 // the number of those that have been deleted
	refilled bool                // the partition has files that the entry does not have
	changed  bool                // a copy that a DELETE of single rows has written is no longer there
}

// returnable returns the partitions of d that st names.
func (s *Statement) returnable(
	ctx context.Context, t *catalog.Table, d *catalog.Discarded, st *ast.Undelete,
) ([]*removedPartition, error) {
	destinations, err := s.env.Returned(ctx, t, d.Removal, st)
	if err != nil {
		return nil, err
	}
	var all []*removedPartition
	folders := visibility.Folders{}
	for _, to := range destinations {
		p := &removedPartition{Returned: to, rest: d.Removal.Partitions[to.Index].Rest}
		if i := d.Removal.Partitions[to.Index].Folder; i >= 0 {
			p.former = d.Folders[i]
		}
		maps.Copy(folders, visibility.FoldersOf(catalog.Folder{Path: folderOf(p.PartitionSpec), Files: p.former.Files}))
		all = append(all, p)
	}
	located, err := s.Trash.Locate(ctx, d)
	if err != nil {
		return nil, err
	}
	there, err := folders.Files(ctx, s.Set)
	if err != nil {
		return nil, err
	}
	occupied := visibility.Folders{}
	for path := range there {
		occupied.Add(path)
	}
	planned := map[string]*removedPartition{} // by the former folder
	for _, p := range all {
		if len(p.former.Files) == 0 {
			continue
		}
		if first := planned[p.former.Path]; first != nil { // partitions can share a folder
			p.missing, p.refilled, p.changed = first.missing, first.refilled, first.changed
			continue
		}
		planned[p.former.Path] = p
		visible, err := s.presentFiles(ctx, t, p, occupied)
		if err != nil {
			return nil, err
		}
		files := located[d.Removal.Partitions[p.Index].Folder]
		if err := s.planCopies(ctx, t, d, p, files, there, visible); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// presentFiles returns the files that t reads for the values of p, by path. occupied has the folders in which a shared
// listing has found anything, which saves a request for each of the others.
func (s *Statement) presentFiles(
	ctx context.Context, t *catalog.Table, p *removedPartition, occupied visibility.Folders,
) (map[string]connectors.Object, error) {
	isNested := func(f catalog.File) bool { return strings.Contains(f.Name, "/") }
	deep := bind.Recursive(s.env.Bind, t) || slices.ContainsFunc(p.former.Files, isNested)
	own := folderOf(p.PartitionSpec)
	folders := map[string]bool{}
	if deep || occupied[own] > 0 {
		folders[own] = true
	}
	for _, other := range p.Existing {
		if folderOf(other) != own { // as with month=1 and month=01
			folders[folderOf(other)] = true
		}
	}
	files := map[string]connectors.Object{}
	for folder := range folders {
		objects, err := s.objectsIn(ctx, t, folder, deep)
		if err != nil {
			return nil, err
		}
		for _, o := range objects {
			files[o.Path] = o
		}
	}
	return files, nil
}

// planCopies completes p. files are those of its files that still exist, by name. there has all files in its folder, and
// visible those that the table reads, both by path.
func (s *Statement) planCopies(
	ctx context.Context, t *catalog.Table, d *catalog.Discarded, p *removedPartition,
	files, there, visible map[string]connectors.Object,
) error {
	folder := folderOf(p.PartitionSpec)
	for _, was := range p.former.Files {
		o, exists := files[was.Name]
		if !exists {
			p.missing++
			continue
		}
		p.found++
		to := folder + "/" + was.Name
		if tail, continued := visible[trash.Continuation(d, to)]; continued {
			p.excess = append(p.excess, tail)
			delete(visible, tail.Path)
		}
		own, err := s.isOwnFile(t, p.former.Path+"/"+was.Name)
		if err != nil {
			return err
		}
		if d.Waits() && !own { // its copy needs the name, and the move to the trash would take that copy too
			return diag.Errorf(diag.Conflict, "cannot undelete yet: a statement from before the %s still reads %s",
				d.Removal.Statement, t.FullName()).WithHint("try again when that statement has ended")
		}
		isBack := !d.Waits() && o.Path == to // it could not be moved, and only a tombstone hides it
		other, isRead := visible[to]
		_, taken := there[to]
		if isRead && !isBack {
			if isBack, err = s.sameContent(ctx, o, other); err != nil {
				return err
			}
		}
		if isIndex := connectors.IndexedBy(to) != ""; isBack || (isIndex && taken) {
			delete(visible, to)
			continue
		}
		p.copies = append(p.copies, carriedFile{from: o, name: was.Name, renamed: own || taken, foreign: !own})
	}
	if len(p.rest.Copies) > 0 {
		return s.findCopies(ctx, p, visible)
	}
	p.refilled = len(visible) > 0 && !hasRest(p, visible)
	return nil
}

// hasRest reports whether the files that stayed after a DELETE of single rows are still there, or have been merged.
func hasRest(p *removedPartition, visible map[string]connectors.Object) bool {
	if p.rest.Other == "" {
		return false
	}
	_, stayed := visible[folderOf(p.PartitionSpec)+"/"+p.rest.Other]
	return stayed || slices.ContainsFunc(slices.Collect(maps.Keys(visible)), catalog.IsMerged)
}

// findCopies adds the copies that a DELETE of single rows has written to p.excess. If one has changed or gone, its rows
// may be in other files.
func (s *Statement) findCopies(ctx context.Context, p *removedPartition, visible map[string]connectors.Object) error {
	sizes, wanted := map[int64]bool{}, map[string]int{}
	for _, c := range p.rest.Copies {
		sizes[c.Size] = true
		wanted[c.SHA256]++
	}
	missing := len(p.rest.Copies)
	for _, path := range slices.Sorted(maps.Keys(visible)) {
		o := visible[path]
		if !sizes[o.Size] || !catalog.IsMerged(path) {
			continue
		}
		sum, err := s.digest(ctx, o)
		if err != nil {
			return err
		}
		if wanted[sum] > 0 {
			wanted[sum]--
			missing--
			p.excess = append(p.excess, o)
			s.warnOfYear(o)
		}
	}
	p.changed = missing > 0
	return nil
}

// warnOfYear warns if the original of a copy had its year only from a modification time, which an object store resets.
func (s *Statement) warnOfYear(copied connectors.Object) {
	if month := concat.MonthOf(copied.Path); month != "" && !s.mayGrow(copied) {
		s.Warn(warning.Partitions.Newf("the original of %s gets a new modification time, and its times without a year "+
			"get a new year: add %s to its name", copied.Path, month).InFile(copied.Path))
	}
}

// isOwnFile reports whether this warehouse wrote the file at p for t, so that a new name changes nothing for DROP and
// overwrites.
func (s *Statement) isOwnFile(t *catalog.Table, p string) (bool, error) {
	if !ownership.ByWinnow(p) || ownership.MarksOf(p).Stamp != s.stampFor(outputOf(t)) {
		return false, nil
	}
	return s.env.Bind.Snapshot.Files.Wrote(p)
}

// putBack adds the files and the partitions to the transaction, and takes them out of the entry d.
func (t *transaction) putBack(ctx context.Context, table *catalog.Table, d *catalog.Discarded, parts []*removedPartition) error {
	if err := t.s.Refusal(); err != nil { // before the first file becomes visible
		return err
	}
	if err := t.open(ctx); err != nil {
		return err
	}
	t.change(catalog.Into{Table: table})
	byRoot := map[string][]carriedFile{}
	for _, p := range parts {
		folder := folderOf(p.PartitionSpec)
		root := visibility.Root(table, folder)
		for _, c := range p.copies {
			c.name = strings.TrimPrefix(folder+"/"+c.name, root+"/")
			byRoot[root] = append(byRoot[root], c)
		}
		t.s.read = append(t.s.read, folder) // a reload that commits meanwhile would double the rows
		t.outdate(table, p.PartitionSpec)
		if err := t.restoreFolders(ctx, folder, d.Removal.Partitions[p.Index].Protections); err != nil {
			return err
		}
		if err := t.replaceExcess(ctx, table, p); err != nil {
			return err
		}
	}
	for _, root := range slices.Sorted(maps.Keys(byRoot)) {
		if err := t.copyAll(ctx, table, root, byRoot[root]); err != nil {
			return err
		}
	}
	t.registerReturned(table, parts)
	return t.takeOutOf(ctx, d, parts)
}

func (t *transaction) replaceExcess(ctx context.Context, table *catalog.Table, p *removedPartition) error {
	folder := folderOf(p.PartitionSpec)
	excess, err := t.s.records(ctx, folder, p.excess)
	if len(excess) == 0 || err != nil {
		return err
	}
	return t.replace(ctx, table, catalog.Folder{Path: folder, Files: excess})
}

func (t *transaction) registerReturned(table *catalog.Table, parts []*removedPartition) {
	add := catalog.AddPartitions{Database: table.Database, Name: table.Name, IfNotExists: true, Written: true}
	showsInFiles := true
	for _, p := range parts {
		if p.Registers {
			add.Partitions = append(add.Partitions, p.PartitionSpec)
			isRenamed := func(c carriedFile) bool { return c.renamed }
			showsInFiles = showsInFiles && plain(table, p.PartitionSpec) && slices.ContainsFunc(p.copies, isRenamed)
		}
	}
	if !showsInFiles {
		t.redefine(table)
	}
	if len(add.Partitions) > 0 {
		t.change(add)
	}
}

// takeOutOf removes the partitions from the entry d, and reveals their files that have never left their folders.
func (t *transaction) takeOutOf(ctx context.Context, d *catalog.Discarded, parts []*removedPartition) error {
	returned := map[int]bool{}
	var revealed []catalog.Folder
	for _, p := range parts {
		returned[p.Index] = true
		// The old files remain on record, and so hidden, if the table now has copies of them.
		if replacedByCopies := d.Waits() || p.former.Path != folderOf(p.PartitionSpec); !replacedByCopies {
			revealed = append(revealed, p.former)
			d.Folders[d.Removal.Partitions[p.Index].Folder].Files = nil
		}
	}
	rest := *d.Removal
	rest.Partitions = nil
	for i, p := range d.Removal.Partitions {
		if !returned[i] {
			rest.Partitions = append(rest.Partitions, p)
		}
	}
	d.Removal = &rest
	t.change(catalog.Undeleted{Of: d})
	if !d.Stays {
		return nil
	}
	return t.s.Trash.Reveal(ctx, d, revealed...)
}
