package visibility

import (
	"context"
	"maps"
	"path"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Replaces reports whether p is a tombstone that can be removed with its files, unlike those of EarlierAttempts.
func Replaces(p string) bool {
	target, isTombstone := TargetOf(p)
	return isTombstone && WriterOf(p) != "" && !strings.HasPrefix(path.Base(target), WriterOf(p)+"-")
}

// EachBuried calls each with those of the listed tombstones whose writes have certainly committed, and with the files
// that they hide. It reads the pending markers and then lists the tombstones again, because a write that fails removes
// its tombstones before its marker.
func EachBuried(
	ctx context.Context, set *connectors.Set, snap *catalog.Snapshot, tombstones []connectors.Object,
	each func(tombstone connectors.Object, files []connectors.Object),
) error {
	byFolder := map[string][]connectors.Object{}
	for _, o := range tombstones {
		folder := o.Path[:strings.LastIndexByte(o.Path, '/')]
		byFolder[folder] = append(byFolder[folder], o)
	}
	pending, err := pendingAbove(ctx, set, byFolder)
	if err != nil {
		return err
	}
	for folder, tombstones := range byFolder {
		targets, err := targetsIn(ctx, set, folder)
		if err != nil {
			return err
		}
		for _, o := range tombstones {
			write := WriterOf(o.Path)
			commit, err := snap.Files.Commit(write, o.Path)
			if err != nil {
				return err
			}
			ended := !pending[write] && targets[AsTarget(o)] != nil
			if ended && (commit.State == catalog.Committed || commit.State == catalog.Foreign) {
				target, _ := TargetOf(o.Path)
				each(o, targets[target])
			}
		}
	}
	return nil
}

// pendingAbove returns the writes that are pending in the folders or above them, wherever their tables begin.
func pendingAbove(
	ctx context.Context, set *connectors.Set, folders map[string][]connectors.Object,
) (map[string]bool, error) {
	all, seen := map[string]bool{}, map[string]bool{}
	for folder := range folders {
		for _, root := range catalog.Upwards(folder) {
			if seen[root] || root == "" || strings.HasSuffix(root, ":/") {
				break
			}
			seen[root] = true
			writes, err := pendingIn(ctx, set, root)
			if err != nil && diag.KindOf(err) != diag.Denied { // credentials can end at the table
				return nil, err
			}
			maps.DeleteFunc(writes, func(_ string, pending bool) bool { return !pending })
			maps.Copy(all, writes)
		}
	}
	return all, nil
}

// targetsIn returns the files below a folder by AsTarget.
func targetsIn(ctx context.Context, set *connectors.Set, folder string) (map[string][]connectors.Object, error) {
	store, err := set.Store(folder)
	if err != nil {
		return nil, err
	}
	targets := map[string][]connectors.Object{}
	for o, err := range store.List(ctx, folder+"/") {
		if err != nil {
			return nil, listError(folder, err)
		}
		targets[AsTarget(o)] = append(targets[AsTarget(o)], o)
	}
	return targets, nil
}
