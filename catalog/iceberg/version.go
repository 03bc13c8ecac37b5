package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/format/serde"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/warning"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

const (
	// concurrentReads is the number of manifests that are read at a time.
	concurrentReads = 16
	// recordBytes is about what is kept of a manifest or file, without its path.
	recordBytes = 320
)

// version implements catalog.Version.
type version struct {
	*Metadata
	storage Storage
}

// Version returns the current snapshot of m, whose manifests are read from s when a scan needs them.
func (m *Metadata) Version(s Storage) catalog.Version { return &version{m, s} }

// Format implements catalog.Version.
func (*version) Format() string { return "Iceberg" }

func (v *version) String() string {
	if v.snapshot == nil {
		return "no snapshot"
	}
	return fmt.Sprint("snapshot ", v.snapshot.ID)
}

// PartitionedBy implements catalog.Version.
func (v *version) PartitionedBy() (columns []string) {
	for _, t := range v.specs[v.defaultSpec] {
		if t.source != nil && !t.source.dropped {
			columns = append(columns, t.source.path[0])
		}
	}
	return columns
}

// FormerNames implements catalog.Version.
func (v *version) FormerNames(column int) []string { return v.fields[column].former }

// Prepare implements catalog.Version.
func (v *version) Prepare(scan *winnowpb.Scan) {
	scan.Format = "iceberg" // a worker that would ignore the deletes does not know it
	scan.FieldIds, scan.NameMapping = fieldIDs(v.fields), v.nameMapping
	// The other properties do not affect reading, and would change the keys of caches with each commit.
	maps.DeleteFunc(scan.Properties, func(key, _ string) bool { return !strings.HasPrefix(key, "winnow.") })
}

// Files implements catalog.Version.
func (v *version) Files(ctx context.Context, keep catalog.ZoneFilter) (*catalog.FileList, error) {
	all, warnings, err := v.manifests(ctx)
	if err != nil {
		return nil, err
	}
	p := &pruner{fields: v.fields, keep: keep}
	needed := wanted(p, all)
	deletes, err := v.deletes(ctx, needed)
	if err != nil {
		return nil, err
	}
	defaults := defaultsOf(v.byID, deletes.keys)
	files, err := collect(ctx, v, withContent(needed, dataContent), p, func(e *entry, path string) (catalog.Object, error) {
		o := dataFileOf(e, path, defaults)
		if err := cmp.Or(deletes.addPositions(e, o.Listed), deletes.addBundles(e, o.Listed)); err != nil {
			return o, err
		}
		pointers := cap(o.Listed.Deletes) + cap(o.Listed.EqualityDeletes) + cap(o.Listed.Constants)
		ownConstants := min(len(o.Listed.Constants), len(e.tuple))
		return o, budget.FromContext(ctx).Take(int64(8*pointers + recordBytes*ownConstants))
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(files, func(a, b catalog.Object) int { return strings.Compare(a.Path, b.Path) })
	list := &catalog.FileList{Files: files, Manifests: len(needed), TotalManifests: len(all), Warnings: warnings}
	for _, f := range files {
		list.Rows += f.Listed.Rows
	}
	list.DeleteFiles, list.TotalFiles = countDeletes(files), countFiles(withContent(all, dataContent))
	return list, nil
}

func countDeletes(files []catalog.Object) int {
	positions, bundles := map[*winnowpb.DeleteFile]bool{}, map[*winnowpb.EqualityDeletes]bool{}
	for _, f := range files {
		for _, d := range f.Listed.Deletes {
			positions[d] = true
		}
		for _, b := range f.Listed.EqualityDeletes {
			bundles[b] = true
		}
	}
	n := len(positions)
	for b := range bundles {
		n += len(b.Files)
	}
	return n
}

func withContent(list []*manifest, content int32) []*manifest {
	return slices.DeleteFunc(slices.Clone(list), func(m *manifest) bool { return m.Content != content })
}

// countFiles returns -1 if the number is not known.
func countFiles(list []*manifest) (sum int) {
	for _, m := range list {
		n, known := m.files()
		if !known {
			return -1
		}
		sum += n
	}
	return sum
}

func (v *version) manifests(ctx context.Context) (list []*manifest, warnings warning.List, err error) {
	if v.snapshot == nil {
		return nil, nil, nil
	}
	if v.snapshot.ManifestList == "" {
		for _, path := range v.snapshot.Manifests {
			list = append(list, &manifest{Path: path})
		}
		return list, nil, nil
	}
	f := file{what: "manifest list", location: v.snapshot.ManifestList, edition: v.editionOf(v.snapshot.ID)}
	err = v.storage.parse(ctx, f, func(data []byte, memory *budget.Budget) (err error) {
		if list, err = v.parseManifestList(data, memory, budget.FromContext(ctx)); err != nil {
			return err
		}
		return v.checkComplete(ctx, list)
	})
	if errors.As(err, &doubt{}) {
		w := warning.DamagedFile.Newf("either the manifest list %s is cut off, or the summary of its snapshot is wrong: %v",
			f.location, err)
		return list, warning.List{w.OnTable(v.storage.Table).InFile(f.location)}, nil
	}
	return list, nil, err
}

func (v *version) deletes(ctx context.Context, among []*manifest) (*deleteIndex, error) {
	files, err := collect(ctx, v, withContent(among, positionDeletes), &pruner{}, v.deleteFileOf)
	if err != nil {
		return nil, err
	}
	index, err := v.indexOf(files)
	return index, v.storage.explain(err, "metadata file", v.Path)
}

// collect reads manifests concurrently, and converts the entries that p keeps. The result is in the order of the list.
func collect[T any](
	ctx context.Context, v *version, list []*manifest, p *pruner, convert func(e *entry, path string) (T, error),
) ([]T, error) {
	found := make([][]T, len(list))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(concurrentReads)
	for i, m := range list {
		add := func(entries []*entry) error {
			for _, e := range wanted(p, entries) {
				path, err := v.admit(ctx, e)
				if err != nil {
					return err
				}
				file, err := convert(e, path)
				if err != nil {
					return err
				}
				found[i] = append(found[i], file)
			}
			return ctx.Err()
		}
		g.Go(func() error {
			f := file{what: "manifest", location: m.Path, size: m.Size, edition: v.editionOf(m.Snapshot)}
			return v.storage.parse(ctx, f, func(data []byte, memory *budget.Budget) error {
				found[i] = nil
				return v.parseManifest(m, data, memory, add)
			})
		})
	}
	err := g.Wait()
	return slices.Concat(found...), err
}

// admit returns the path of the file of e, if the statement can read that file.
func (v *version) admit(ctx context.Context, e *entry) (string, error) {
	name := strings.ToLower(e.File.Format)
	switch {
	case e.isVector():
	case name == "avro":
		return "", unsupported("data or delete files in Avro")
	case serde.Columnar(name) == nil:
		return "", unsupported("data files in the format %q", e.File.Format)
	}
	if err := budget.FromContext(ctx).Take(recordBytes + int64(len(e.File.Path))); err != nil {
		return "", err
	}
	return v.storage.resolve(e.File.Path)
}

func dataFileOf(e *entry, path string, defaults []*winnowpb.FieldConstant) catalog.Object {
	listed := &winnowpb.ListedFile{Format: e.File.Format, Rows: e.File.Rows, Commit: e.commit()}
	if path != e.File.Path {
		listed.Name = e.File.Path
	}
	listed.Constants = constantsOf(e, defaults)
	return catalog.Object{Path: path, Size: e.File.Size, Listed: listed}
}
