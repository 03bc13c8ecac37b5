package visibility

import (
	"context"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// fewFolders is the number of folders up to which a shared listing is not worth trying.
	fewFolders = 3
	// listingCost is how many unwanted objects a shared listing may return for each request that it saves.
	listingCost = 50
)

// Folders is a set of folders, with the number of files that each is expected to have.
type Folders map[string]int

// FoldersOf returns the given folders, and the subfolders that contain their files.
func FoldersOf(all ...catalog.Folder) Folders {
	folders := Folders{}
	for _, f := range all {
		folders[f.Path]++ // for its tombstone
		for _, file := range f.Files {
			folders.Add(f.Path + "/" + file.Name)
		}
	}
	return folders
}

// Add adds the folder of a file.
func (f Folders) Add(file string) { f[connectors.Parent(file)]++ }

// Contains reports whether a file is directly in one of the folders.
func (f Folders) Contains(file string) bool {
	_, ok := f[connectors.Parent(file)]
	return ok
}

// List calls each with the files directly in the folders, including hidden ones. The calls do not overlap, but they
// have no order and can repeat a file. In an object store, neighbouring folders share one listing.
func (f Folders) List(ctx context.Context, set *connectors.Set, each func(connectors.Object) error) error {
	var mu sync.Mutex
	pass := func(o connectors.Object) error {
		if !f.Contains(o.Path) {
			return nil
		}
		mu.Lock()
		defer mu.Unlock()
		return each(o)
	}
	tops := f.outermost()
	if complete, err := f.listAbove(ctx, set, tops, pass); complete || err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(marksAtOnce)
	for _, folder := range tops {
		g.Go(func() error {
			store, err := set.Store(folder)
			if err != nil {
				return err
			}
			for o, err := range store.List(ctx, folder+"/") {
				if err != nil {
					return listError(folder, err)
				}
				if err := pass(o); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return g.Wait()
}

// Files returns what List finds, by path.
func (f Folders) Files(ctx context.Context, set *connectors.Set) (map[string]connectors.Object, error) {
	files := map[string]connectors.Object{}
	return files, f.List(ctx, set, func(o connectors.Object) error {
		files[o.Path] = o
		return nil
	})
}

func (f Folders) outermost() (tops []string) {
	for folder := range f {
		nested := false
		for above := connectors.Parent(folder); above != "" && !nested; above = connectors.Parent(above) {
			_, nested = f[above]
		}
		if !nested {
			tops = append(tops, folder)
		}
	}
	return tops
}

// listAbove lists the folder that contains all tops. It gives up if that has too many other files.
func (f Folders) listAbove(
	ctx context.Context, set *connectors.Set, tops []string, each func(connectors.Object) error,
) (complete bool, err error) {
	if len(tops) <= fewFolders {
		return false, nil
	}
	above, budget := tops[0], listingCost*len(tops)
	for folder, files := range f {
		budget += 2 * files
		for above != "" && !connectors.Below(folder, above) {
			above = connectors.Parent(above)
		}
	}
	store, err := set.Store(tops[0])
	if _, hasFolders := store.(connectors.DirMaker); hasFolders || above == "" || err != nil {
		return false, err
	}
	for o, err := range store.List(ctx, above+"/") {
		if budget == 0 || diag.KindOf(err) == diag.Denied { // credentials can be limited to partitions
			return false, nil
		}
		if err != nil {
			return false, listError(above, err)
		}
		if err := each(o); err != nil {
			return false, err
		}
		budget--
	}
	return true, nil
}
