package commands

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/cluster/files/smallfiles"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/listing"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file chooses the files that CONCATENATE merges.

// mergeTaskBytes is the input of a task. It is large, because the last file that a task writes may be small.
const mergeTaskBytes = 1 << 30

// listedTogether limits the partitions whose whole listings are in memory.
const listedTogether = 512

// mergedPartition is a partition, or a table without any, and its small files.
type mergedPartition struct {
	catalog.PartitionSpec
	table  *catalog.Table // with the format of the partition
	folder string
	files  []connectors.Object
	groups []smallfiles.Group
	gone   bool // its folder is removed with its last file
}

// mergeable returns the partitions of st that have files to merge.
func (s *Statement) mergeable(
	ctx context.Context, tx *transaction, t *catalog.Table, st *ast.AlterTable,
) ([]*mergedPartition, error) {
	parts, err := s.partitionsToMerge(ctx, t, st)
	if err != nil {
		return nil, err
	}
	var folders []string
	for _, p := range parts {
		folders = append(folders, p.folder)
	}
	if err := s.WillRead(ctx, folders...); err != nil {
		return nil, err
	}
	if err := tx.open(ctx); err != nil {
		return nil, err
	}
	for _, p := range parts {
		if err := tx.pend(ctx, t, p.folder); err != nil {
			return nil, err
		}
	}
	names := map[any]int{} // how often each file was listed
	err = s.listTogether(ctx, folders, func(ctx context.Context, i int, l lister) error {
		return s.listSmall(ctx, l, parts[i], names)
	})
	if err != nil {
		return nil, err
	}
	readers, err := smallfiles.FindReaders(ctx, s.Source, t, folders, bind.Recursive(s.env.Bind, &catalog.Table{}))
	if err != nil {
		return nil, err
	}
	for _, p := range parts {
		s.leave(p, "it has several names or partitions", func(o connectors.Object) bool { return names[s.identity(o)] > 1 })
		if err := s.group(p, readers); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(parts, func(p *mergedPartition) bool { return len(p.groups) == 0 }), nil
}

func (s *Statement) partitionsToMerge(
	ctx context.Context, t *catalog.Table, st *ast.AlterTable,
) (parts []*mergedPartition, err error) {
	if err := checkMergeable(t, t.FullName()); err != nil {
		return nil, diag.Place(err, st.Name.Span())
	}
	specs := []catalog.PartitionSpec{{Location: t.Location}}
	switch {
	case st.Partition != nil && !t.IsPartitioned():
		err = diag.At(st.Partition.Span(), diag.Type, "table %s is not partitioned", t.FullName())
	case t.IsPartitioned():
		specs, err = s.env.Selected(ctx, t, *cmp.Or(st.Partition, &ast.PartSpec{}))
		if err == nil && len(specs) == 0 && st.Partition != nil {
			err = diag.At(st.Partition.Span(), diag.Unknown, "no partition of %s matches the PARTITION clause", t.FullName())
		}
	}
	if err != nil {
		return nil, err
	}
	for _, spec := range specs {
		p := &mergedPartition{PartitionSpec: spec}
		if p.table, err = spec.Defined(t); err != nil {
			return nil, err
		}
		if err := checkMergeable(p.table, "partition "+t.PartitionName(spec.Values)+" of "+t.FullName()); err != nil {
			return nil, err
		}
		folder, _ := connectors.Glob(spec.Location)
		p.folder = strings.TrimSuffix(folder, "/")
		parts = append(parts, p)
	}
	return parts, nil
}

// checkMergeable refuses a definition under which no files can be merged.
func checkMergeable(t *catalog.Table, name string) error {
	if t.Refused != nil {
		return t.Refused
	}
	if why := smallfiles.WhyNotMergeable(t); why != "" {
		return diag.Errorf(diag.Unsupported, "cannot concatenate %s: %s", name, why).
			WithHint("CREATE TABLE … AS SELECT copies its columns to large files")
	}
	return nil
}

// lister is what the listings of several folders share.
type lister struct {
	store  connectors.Store
	filter *visibility.Filter
}

// listFunc lists the folder with the index i.
type listFunc func(ctx context.Context, i int, l lister) error

// listTogether calls list for each folder. In an object store, the listings share their requests.
func (s *Statement) listTogether(ctx context.Context, folders []string, list listFunc) error {
	for first := 0; first < len(folders); first += listedTogether {
		if err := s.listSome(ctx, folders[first:min(len(folders), first+listedTogether)], first, list); err != nil {
			return err
		}
	}
	return nil
}

// listSome is listTogether for the folders from the index first on.
func (s *Statement) listSome(ctx context.Context, folders []string, first int, list listFunc) error {
	memory := budget.FromContext(ctx).Part(0)
	defer memory.Close()
	ctx, cancel := context.WithCancel(ctx) // ends the listings
	defer cancel()
	set := listing.Once(budget.NewContext(ctx, memory), s.Set)
	byScheme := map[string][]string{}
	for _, folder := range folders {
		scheme := connectors.Scheme(folder)
		byScheme[scheme] = append(byScheme[scheme], folder)
	}
	for scheme, folders := range byScheme {
		if many, ok := set.Stores[scheme].(connectors.Gatherer); ok {
			many.Gather(folders)
		}
	}
	filter := &visibility.Filter{Snapshot: s.env.Bind.Snapshot}
	for i, folder := range folders {
		store, err := set.Store(folder)
		if err != nil {
			return err
		}
		if err := list(ctx, first+i, lister{store, filter}); err != nil {
			return err
		}
	}
	return nil
}

// listSmall sets the files of p to those that are small and finished. It counts all listed files in names.
func (s *Statement) listSmall(ctx context.Context, l lister, p *mergedPartition, names map[any]int) error {
	reads, deep := s.readerOf(p)
	c, err := s.contentsIn(ctx, l.store, l.filter, outputOf(p.table), p.folder, deep)
	if err != nil {
		return err
	}
	set := s.Session.Settings
	large := min(settings.MergeSmall.Get(set), settings.MergeTarget.Get(set))
	age := settings.MergeAge.Get(set)
	for _, o := range c.visible {
		names[s.identity(o)]++
		isRead := reads(o) && o.Archive == connectors.Readable
		isSmall := o.Size > 0 && o.Size < large
		isOld := age == 0 || time.Since(o.ModTime) >= age
		if isRead && isSmall && isOld && s.checkClosed([]connectors.Object{o}) == nil {
			p.files = append(p.files, o)
		}
	}
	slices.SortFunc(p.files, func(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) })
	rotating := smallfiles.Rotating(c.visible)
	s.leave(p, "it belongs to a log that is being rotated", func(o connectors.Object) bool { return rotating[o.Path] })
	return nil
}

// readerOf returns the test for the files that p reads, and whether they can be in subfolders.
func (s *Statement) readerOf(p *mergedPartition) (reads func(connectors.Object) bool, deep bool) {
	request := filesource.Request{Table: p.table, Recursive: bind.Recursive(s.env.Bind, p.table)}
	source := filesource.New(s.Set, nil, request, s.Warn)
	selector, ofTable := source.Selector(p.Location), discover.Selector(p.table)
	reads = func(o connectors.Object) bool { return selector.Match(o.Path) && !ofTable.Excludes(o.Path) }
	return reads, source.Recursive || selector.HasPattern()
}

// identity is equal for all names of a listed file.
func (s *Statement) identity(o connectors.Object) any {
	store, _ := s.Set.Store(o.Path) // it has listed o
	if h, ok := store.(connectors.Holder); ok && h.FileID(o) != 0 {
		return h.FileID(o)
	}
	return catalog.Canonical(o.Path)
}

// leave takes the files that stay out of p.
func (s *Statement) leave(p *mergedPartition, why string, stays func(connectors.Object) bool) {
	for _, o := range p.files {
		if stays(o) {
			s.warnNotMerged(p, o, why)
		}
	}
	p.files = slices.DeleteFunc(p.files, stays)
}

func (s *Statement) warnNotMerged(p *mergedPartition, o connectors.Object, why string) {
	s.Warn(warning.NotMerged.Newf("%s is not merged: %s", o.Path, why).OnTable(p.table.FullName()).InFile(o.Path))
}

// group sets the groups of p, and keeps only their files.
func (s *Statement) group(p *mergedPartition, readers *smallfiles.Readers) error {
	groups, nameless := smallfiles.Groups(p.files, readers, max(mergeTaskBytes, settings.MergeTarget.Get(s.Session.Settings)))
	for _, o := range nameless {
		s.warnNotMerged(p, o, "the pattern or layout of a table would not fit a new name")
	}
	p.groups, p.files = groups, nil
	for _, g := range groups {
		p.files = append(p.files, g.Files...)
		if other := readers.Harmed(p.table, g); other != nil {
			return diag.Errorf(diag.Unsupported, "cannot concatenate %s: %s reads the files in %s differently, "+
				"so its rows could change", p.table.FullName(), s.ownerName(*other), p.folder).
				WithHint("give both tables the same header lines and record format, or drop one of them")
		}
	}
	return nil
}
