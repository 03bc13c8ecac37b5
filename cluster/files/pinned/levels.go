package pinned

import (
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// level holds the sorted entries of one folder. Their paths are only names, which end with a slash for subfolders. An
// empty name is the key that stands for the folder itself in an object store.
type level []connectors.Object

func isFolder(o connectors.Object) bool { return strings.HasSuffix(o.Path, "/") }

func comparePath(o connectors.Object, path string) int { return strings.Compare(o.Path, path) }

// levelsOf divides a listing of folder into levels, by their paths. All folders here end with a slash.
func levelsOf(folder string, listed iter.Seq2[connectors.Object, error]) (map[string]level, error) {
	levels := map[string]level{folder: nil}
	for o, err := range listed {
		if err != nil {
			return nil, err
		}
		if !strings.HasPrefix(o.Path, folder) { // a pipe is listed under its own name
			continue
		}
		// The first entry of a folder also enters that folder in its parent.
		for end, entered := len(o.Path), false; !entered; {
			parent, _ := path.Split(o.Path[:end])
			_, entered = levels[parent]
			o.Path = o.Path[len(parent):]
			levels[parent] = append(levels[parent], o)
			o, end = connectors.Object{Path: parent}, len(parent)-1
		}
	}
	for _, l := range levels {
		slices.SortFunc(l, func(a, b connectors.Object) int { return comparePath(a, b.Path) })
	}
	return levels, nil
}

// level returns the pinned entries of a folder and its key. If there are none yet, it pins those in fresh, or returns
// false if that is nil.
func (v view) level(folder string, fresh map[string]level) (l level, key string, ok bool) {
	f := v.folders
	f.mu.Lock()
	defer f.mu.Unlock()
	key = f.resolver.Literal(folder)
	if l, ok = f.levels[key]; !ok && !f.wasAbsent(key) {
		if fresh == nil {
			return nil, key, false
		}
		l = fresh[folder]
		f.levels[key] = l
	}
	if v.reads {
		f.read.add(key)
	}
	return l, key, true
}

// wasAbsent reports whether the listing of a target above a folder has shown that the folder did not exist.
func (f *Folders) wasAbsent(key string) bool {
	child := key
	for _, parent := range catalog.Upwards(key)[1:] {
		if l, ok := f.levels[parent]; ok {
			_, existed := slices.BinarySearchFunc(l, child[len(parent)+1:]+"/", comparePath)
			return !existed && f.targets.contains(parent)
		}
		child = parent
	}
	return false
}

// tree is like level, for the files at any depth. above has the keys of the folders that have led to this one.
func (v view) tree(folder string, fresh map[string]level, above ...string) (files []connectors.Object, ok bool) {
	l, key, ok := v.level(folder, fresh)
	if cycle := slices.Contains(above, key); cycle || !ok {
		return nil, ok
	}
	for _, o := range l {
		if !isFolder(o) {
			o.Path = folder + o.Path
			files = append(files, o)
			continue
		}
		below, ok := v.tree(folder+o.Path, fresh, append(above, key)...)
		if !ok {
			return nil, false
		}
		files = append(files, below...)
	}
	return files, true
}
