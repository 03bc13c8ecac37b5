package trash

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/lease"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// Trash outside the warehouse outlives the catalog that listed it, as after a restore or after each run of a job in a
// container. Vacuum finds it by its names, for the folders to which this warehouse writes.

// search finds the replaced files of one root.
type search struct {
	*Trash
	root       string
	found      map[string]*Entry // by the path of an entry, or by the write whose tombstones hide the files
	tombstones []connectors.Object
	err        error
}

// unlisted returns the entries outside the warehouse that the catalog does not list.
func (t *Trash) unlisted(ctx context.Context) (out []Entry, err error) {
	written, err := t.Source.Written(ctx, "")
	if len(written) == 0 || err != nil {
		return nil, err
	}
	var searches []*search
	var g errgroup.Group
	g.SetLimit(foldersAtOnce)
	for _, root := range slices.Sorted(maps.Keys(written)) {
		s := &search{Trash: t, root: root, found: map[string]*Entry{}}
		searches = append(searches, s)
		g.Go(func() error {
			s.err = s.run(ctx) // storage that was used once must not stop vacuum for good
			return context.Cause(ctx)
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	all, err := t.Source.Discarded(ctx) // afterwards, so that it has the commits that the search has met
	listed := map[string]bool{}
	for _, d := range all {
		listed[d.Write], listed[binEntry(d)], listed[path.Base(EntryPath(d))] = true, true, true
	}
	for _, s := range searches {
		if s.err != nil && diag.KindOf(s.err) != diag.NotFound && t.Warn != nil {
			t.Warn(warning.CleanUp.Newf("%s was not searched for the trash of lost catalogs: %v", s.root, s.err))
		}
		for _, key := range slices.Sorted(maps.Keys(s.found)) {
			if !listed[path.Base(key)] {
				out = append(out, *s.found[key])
			}
		}
	}
	return out, err
}

func (s *search) run(ctx context.Context) error {
	if allowed, err := s.allowed(ctx); !allowed || err != nil {
		return err
	}
	warn := s.Warn
	if warn == nil {
		warn = warning.Discard
	}
	home := lease.Home(s.root)
	marks, err := s.Leases.SettleDead(ctx, home, warn)
	if err != nil && diag.KindOf(err) != diag.Denied {
		return err
	}
	store, err := s.Set.Store(s.root)
	if err != nil {
		return err
	}
	bins, err := s.binsBeside(ctx, s.root)
	if err != nil {
		return err
	}
	if err := s.eachInBins(ctx, bins, s.inBin); err != nil {
		return err
	}
	late := map[string]bool{} // aborted writes whose files have arrived after the clean-up
	for o, err := range store.List(ctx, s.root+"/") {
		if err != nil {
			return err
		}
		write := visibility.WriterOf(o.Path)
		if marks[write].Aborted() && visibility.Wrote(write, o.Path) && !Contains(o.Path[len(s.root):]) {
			late[write] = true
		} else {
			s.inRoot(o)
		}
	}
	for write := range late {
		if err := s.Leases.Settle(ctx, home, write); err != nil {
			return err
		}
	}
	return s.followTombstones(ctx)
}

// allowed reports whether the root is this warehouse's to clean, and not that of its heir or its original.
func (s *search) allowed(ctx context.Context) (bool, error) {
	me, err := s.Source.Identity(ctx)
	if err != nil {
		return false, err
	}
	record, err := ownership.Read(ctx, s.Set, s.root)
	if err != nil {
		return false, err
	}
	return me.Original == "" && !record.Foreign(me), nil
}

// inRoot notes an object below the root. Subfolders other than partitions may belong to other tables.
func (s *search) inRoot(o connectors.Object) {
	folder := s.root
	for name := range strings.SplitSeq(strings.TrimPrefix(o.Path, s.root+"/"), "/") {
		folder += "/" + name
		// Earlier versions kept a trash in each folder. On a disk, that name may be the trash of another warehouse.
		earlier := name == Folder && connectors.Scheme(folder) != "" && !s.InWarehouse(folder)
		switch {
		case folder == o.Path && visibility.Replaces(o.Path):
			s.tombstones = append(s.tombstones, o)
		case name == OutsideFolder || earlier:
			s.inBin(folder, o)
		}
		if !isPartitionFolder(name) {
			return
		}
	}
}

// inBin notes an object below a bin.
func (s *search) inBin(bin string, o connectors.Object) {
	name, _, _ := strings.Cut(strings.TrimPrefix(o.Path, bin+"/"), "/")
	stamp, _, named := strings.Cut(name, "-")
	if when, err := time.Parse(timeFormat, stamp); named && err == nil {
		e := s.entry(bin+"/"+name, when)
		e.paths = []string{bin + "/" + name}
		e.Files++
		e.Bytes += o.Size
	}
}

func (s *search) entry(key string, when time.Time) *Entry {
	if s.found[key] == nil {
		s.found[key] = &Entry{Name: s.root, When: when, root: s.root}
	}
	return s.found[key]
}

// followTombstones adds the replaced files that are still in their folders.
func (s *search) followTombstones(ctx context.Context) error {
	if len(s.tombstones) == 0 {
		return nil
	}
	snap, err := s.Source.Load(ctx)
	if err != nil {
		return err
	}
	return visibility.EachBuried(ctx, s.Set, snap, s.tombstones, func(tombstone connectors.Object, files []connectors.Object) {
		e := s.entry(visibility.WriterOf(tombstone.Path), tombstone.ModTime)
		folder := connectors.Parent(tombstone.Path)
		f := catalog.Folder{Path: folder, Root: s.root}
		for _, o := range files {
			f.Files = append(f.Files, catalog.FileOf(o))
			e.files = append(e.files, o.Path)
			e.Files++
			e.Bytes += o.Size
		}
		e.buried = append(e.buried, f)
		e.tombstones = append(e.tombstones, tombstone.Path)
	})
}
