package commands

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/smallfiles"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/op/concat"
	"github.com/winnowdb/winnow/exec/op/scan"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/warning"
)

// This file finds the files from which DELETE removes single rows, and refuses those that a copy cannot replace.

// matches are the rows that meet the condition of a DELETE.
type matches struct {
	files map[string]*matchedFile // the key is their version
	rows  int64
}

// matchedFile is a file with a match.
type matchedFile struct {
	path      string
	version   string // the scan.FileVersion that the query has read
	positions concat.Positions

	name    smallfiles.Group // the start and the end of the name of its copy
	foreign bool
}

// cutPartition is a partition with matches. The files of its mergedPartition are those of matched.
type cutPartition struct {
	mergedPartition
	matched []*matchedFile
	others  []connectors.Object // the other files that it reads
	rest    catalog.Rest
}

// findMatches runs the plan of bind.DeleteRows.
func (s *Statement) findMatches(ctx context.Context, plan logical.Node) (*matches, error) {
	found := &matches{files: map[string]*matchedFile{}}
	var lacksMemory error
	err := s.Execute(ctx, plan, func(rec arrow.Record) {
		const bytesPerMatch = 4 // a position has one to three, in a buffer that grows
		if lacksMemory = cmp.Or(lacksMemory, budget.FromContext(ctx).Take(bytesPerMatch*rec.NumRows())); lacksMemory == nil {
			found.add(rec.Column(0).(*array.String), rec.Column(1).(*array.Int64).Int64Values())
		}
	})
	if err := cmp.Or(lacksMemory, err); err != nil {
		return nil, err
	}
	for _, w := range s.VisibleWarnings() {
		if w.Code == warning.ArchivedFiles || w.Code == warning.DamagedFile {
			return nil, diag.Errorf(diag.BadFile, "nothing was deleted, because not all files could be searched: %s", w.Text).
				WithHint("restore or repair the files, or leave out their partitions in the condition")
		}
	}
	return found, nil
}

func (m *matches) add(versions *array.String, positions []int64) {
	var f *matchedFile
	for i, position := range positions {
		if f == nil || f.version != versions.Value(i) {
			f = m.fileOf(versions.Value(i))
		}
		f.positions.Add(position)
	}
	m.rows += int64(len(positions))
}

func (m *matches) fileOf(version string) *matchedFile {
	if m.files[version] == nil {
		version = strings.Clone(version)
		path, _, _ := strings.Cut(version, "\x00")
		m.files[version] = &matchedFile{path: path, version: version}
	}
	return m.files[version]
}

// partitionsToCut returns the partitions of the matched files. It fails if one of those cannot be replaced.
func (s *Statement) partitionsToCut(
	ctx context.Context, tx *transaction, t *catalog.Table, found *matches,
) ([]*cutPartition, error) {
	parts, err := s.partitionsWith(found)
	if err != nil {
		return nil, err
	}
	if err := tx.open(ctx); err != nil {
		return nil, err
	}
	var folders []string
	for _, p := range parts {
		if why := smallfiles.WhyNotMergeable(p.table); why != "" {
			return nil, errNoSingleRows("partition "+t.PartitionName(p.Values)+" of "+t.FullName(), why)
		}
		if err := tx.pend(ctx, t, p.folder); err != nil {
			return nil, err
		}
		folders = append(folders, p.folder)
	}
	readers, err := smallfiles.FindReaders(ctx, s.Source, t, folders, bind.Recursive(s.env.Bind, &catalog.Table{}))
	if err != nil {
		return nil, err
	}
	names := map[any]int{} // how often each file was listed
	err = s.listTogether(ctx, folders, func(ctx context.Context, i int, l lister) error {
		return s.listMatched(ctx, l, parts[i], names)
	})
	if err != nil {
		return nil, err
	}
	for _, p := range parts {
		if err := s.checkMatched(ctx, t, p, readers, names); err != nil {
			return nil, err
		}
	}
	return parts, nil
}

// partitionsWith divides the matched files among the partitions that the query has searched.
func (s *Statement) partitionsWith(found *matches) (parts []*cutPartition, _ error) {
	byFolder := map[string]*cutPartition{}
	for _, searched := range s.searched {
		for _, read := range searched.Pruned.Partitions {
			p := &cutPartition{}
			p.PartitionSpec = catalog.PartitionSpec{Values: read.Values, Location: read.Location, Own: read.Own}
			folder, _ := connectors.Glob(read.Location)
			p.table, p.folder = searched.Table, strings.TrimSuffix(folder, "/")
			byFolder[p.folder] = p
		}
	}
	for _, version := range slices.Sorted(maps.Keys(found.files)) {
		f := found.files[version]
		above := catalog.Upwards(connectors.Parent(f.path))
		nearest := slices.IndexFunc(above, func(folder string) bool { return byFolder[folder] != nil })
		if nearest < 0 {
			return nil, concat.Refusal(f.path, "the location of its table names this very file").
				WithHint("give the table a folder as its location, or a pattern that ends in *")
		}
		p := byFolder[above[nearest]]
		if p.matched = append(p.matched, f); len(p.matched) == 1 {
			parts = append(parts, p)
		}
	}
	return parts, nil
}

// listMatched sets the files of p. It counts all listed files in names.
func (s *Statement) listMatched(ctx context.Context, l lister, p *cutPartition, names map[any]int) error {
	reads, deep := s.readerOf(&p.mergedPartition)
	c, err := s.contentsIn(ctx, l.store, l.filter, outputOf(p.table), p.folder, deep)
	if err != nil {
		return err
	}
	listed := map[string]connectors.Object{}
	for _, o := range c.visible {
		names[s.identity(o)]++
		listed[o.Path] = o
	}
	rotating := smallfiles.Rotating(c.visible)
	for _, f := range p.matched {
		o, isListed := listed[f.path]
		if !isListed {
			return changedError(f.path)
		}
		if rotating[f.path] {
			return concat.Refusal(f.path, "it belongs to a log that is being rotated").
				WithHint("the program that rotates it knows it by its name: move the finished files away from the current log")
		}
		p.files = append(p.files, o)
		delete(listed, f.path)
	}
	for _, o := range c.visible {
		if _, isOther := listed[o.Path]; isOther && o.Size > 0 && reads(o) {
			p.others = append(p.others, o)
		}
	}
	return nil
}

// checkMatched refuses the files of p that a copy cannot replace, and decides how the other copies are named.
func (s *Statement) checkMatched(
	ctx context.Context, t *catalog.Table, p *cutPartition, readers *smallfiles.Readers, names map[any]int,
) error {
	hasForeign, err := s.mergesForeign(ctx, "delete from", t, &p.mergedPartition)
	if err != nil {
		return err
	}
	for i, f := range p.matched {
		o := p.files[i]
		if f.foreign = hasForeign; hasForeign && len(p.files) > 1 && ownership.ByWinnow(o.Path) {
			alone := &mergedPartition{folder: p.folder, files: []connectors.Object{o}}
			if f.foreign, err = s.mergesForeign(ctx, "delete from", t, alone); err != nil {
				return err
			}
		}
		distinct, err := f.positions.Sort(budget.FromContext(ctx))
		if err != nil {
			return err
		}
		if !distinct || names[s.identity(o)] > 1 {
			return concat.Refusal(o.Path, "it has several names or partitions")
		}
		if err := s.checkReplaceable(o); err != nil {
			return err
		}
		if scan.FileVersion(o) != f.version {
			return changedError(o.Path)
		}
		var hasName bool
		if f.name, hasName = smallfiles.Alone(o, readers); !hasName {
			return concat.Refusal(o.Path, "the pattern or layout of a table would not fit a new name").
				WithHint("check the locations, winnow.layout and winnow.exclude of all tables over its folder")
		}
		if other := readers.Harmed(p.table, f.name); other != nil {
			return concat.Refusal(o.Path, s.ownerName(*other)+" reads it differently, so its rows could change").
				WithHint("give both tables the same header lines and record format, or drop one of them")
		}
	}
	return nil
}

// cloudTrailName matches the files of CloudTrail, whichever format a table declares for them.
var cloudTrailName = lazyregexp.New(`^\d{12}_(o-\w+_)?CloudTrail(-\w+)?_`)

// checkReplaceable refuses a file on which another program still depends.
func (s *Statement) checkReplaceable(o connectors.Object) error {
	var r catalog.Resolver
	age := settings.MergeAge.Get(s.Session.Settings)
	isRecent := age > 0 && time.Since(o.ModTime) < age
	switch {
	case cloudTrailName().MatchString(path.Base(o.Path)):
		return concat.Refusal(o.Path, "CloudTrail has signed it, so a change would fail the validation of the trail")
	case r.Literal(o.Path) != r.Literal(connectors.Parent(o.Path))+"/"+path.Base(o.Path):
		return concat.Refusal(o.Path, "it is a link, whose target would keep the records")
	case s.checkClosed([]connectors.Object{o}) != nil:
		return concat.Refusal(o.Path, "it is open for writing in another program").WithHint("wait until the file is finished")
	case isRecent && s.mayGrow(o) && !ownership.ByWinnow(o.Path):
		return concat.Refusal(o.Path, "it is younger than "+settings.MergeAge.Key+", and may still be written to").
			WithHint("wait, or if the file is finished, set %s=0s", settings.MergeAge.Key)
	}
	return nil
}
