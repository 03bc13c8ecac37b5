package trash

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/ownership"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/exec/values/datatype"
	"github.com/winnowdb/winnow/proto/diag"
)

// A bin is the folder with the trash entries of one table or export outside the warehouse. It is in the same storage,
// and if possible beside the table's folder, because some engines read hidden subfolders.

const (
	// OutsideFolder is the name of the hidden folders that hold the trash outside the warehouse.
	OutsideFolder = ownership.TrashFolder
	// Suffix ends the names of the files there, so that a pattern for the extension of data files misses them.
	Suffix = ".replaced"
	// goneFolder is an extra level above the files of a partition that was dropped, and not just emptied.
	goneFolder = "dropped-partition"
)

// Contains reports whether a path is in a trash.
func Contains(p string) bool {
	return strings.Contains(p, "/"+Folder+"/") || strings.Contains(p, "/"+OutsideFolder+"/")
}

// binEntry returns the name of d in a bin, which several warehouses may use.
func binEntry(d *catalog.Discarded) string {
	return strings.TrimSuffix(path.Base(EntryPath(d))+"-"+d.Write, "-")
}

func isPartitionFolder(name string) bool { return strings.Contains(name, "=") }

// binsBeside returns the bins outside a canonical root, best first: beside the outermost table that contains it, and
// then further in.
func (t *Trash) binsBeside(ctx context.Context, root string) (bins []string, err error) {
	owners, err := t.Source.Owners(ctx, catalog.At(root))
	if err != nil {
		return nil, err
	}
	tables := map[string]bool{}
	for _, o := range owners {
		if o.Live() && !o.Table.Temporary && o.Pattern() == "" {
			tables[o.Folder] = true
		}
	}
	var r catalog.Resolver
	for folder, isTable := root, true; ; {
		above := connectors.Parent(folder)
		if above == "" {
			slices.Reverse(bins)
			return bins, nil
		}
		if isTable {
			bins = append(bins, binIn(above, root))
		}
		// A job can export to a partition of a table that only other engines know.
		isTable = tables[r.Folder(above)] || isTable && isPartitionFolder(path.Base(folder))
		folder = above
	}
}

// binIn returns the bin of a root in a folder above it.
func binIn(above, root string) string {
	return above + "/" + OutsideFolder + "/" + datatype.EscapePartition(root[len(above)+1:])
}

// eachInBins calls each with the files in those of the bins that the credentials cover.
func (t *Trash) eachInBins(ctx context.Context, bins []string, each func(bin string, o connectors.Object)) error {
	for _, bin := range bins {
		store, err := t.Set.Store(bin)
		if err != nil {
			return err
		}
		for o, err := range store.List(ctx, bin+"/") {
			if err == nil {
				each(bin, o)
			} else if diag.KindOf(err) != diag.Denied {
				return err
			}
		}
	}
	return nil
}

// Tombstones returns a stand-in for the tombstones that have left each folder of a canonical root with their files. They
// hide nothing, and show a take-over which write has emptied or dropped a partition.
func (t *Trash) Tombstones(ctx context.Context, root string) (tombstones []connectors.Object, err error) {
	bins, err := t.binsBeside(ctx, root)
	if err != nil {
		return nil, err
	}
	err = t.eachInBins(ctx, append(bins, root+"/"+OutsideFolder), func(bin string, o connectors.Object) {
		entry, file, _ := strings.Cut(strings.TrimPrefix(o.Path, bin+"/"), "/")
		fields := strings.Split(entry, "-")
		write := strings.Join(fields[max(0, len(fields)-2):], "-")
		folder := connectors.Parent(root + "/" + file)
		p := visibility.Emptied(folder, write)
		if partition, _, gone := strings.Cut(folder+"/", "/"+goneFolder+"/"); gone {
			p = visibility.Gone(partition, write)
		}
		tombstones = append(tombstones, connectors.Object{Path: p})
	})
	return slices.Compact(tombstones), err
}

// makePrivate creates a local bin with the permissions of its root, which may be all that protects the files.
func makePrivate(bin, root string) error {
	info, err := os.Stat(root)
	if err != nil {
		return err
	}
	err = sys.InFolder(path.Dir(bin), func() error { return os.Mkdir(bin, info.Mode().Perm()|0o700) })
	if !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// removeEmptyBin removes a folder in a bin and those above it, up to OutsideFolder, as far as they are empty.
func (t *Trash) removeEmptyBin(ctx context.Context, folder string) error {
	store, err := t.Set.Store(folder)
	dirs, hasFolders := store.(connectors.DirMaker)
	for hasFolders && err == nil && strings.Contains(folder+"/", "/"+OutsideFolder+"/") {
		err = dirs.RemoveDir(ctx, folder)
		folder = connectors.Parent(folder)
	}
	return err
}
