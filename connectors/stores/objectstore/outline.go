package objectstore

import (
	"context"
	"slices"
	"sort"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/connectors"
)

// outline holds the folders ahead of a long listing, at which its ranges begin. It lists them level by level, down to
// the depth at which a folder fits in a range. They are only hints, so a level that cannot be listed is left out.
type outline struct {
	entries int    // the number of entries that were listed recently
	changes []int  // how often their folder changed, at each depth from 1 on
	folder  string // the folder of the last entry

	depth int      // the depth of the folders in ahead; 0 if no folders divide the listing
	size  int      // the usual number of entries below one of them; 0 if none has ended recently
	ahead []border // sorted
}

// border is the start of a folder. If parent is set, it stands for the unlisted subfolders of parent after path.
type border struct{ path, parent string }

// note counts the folders in the next entries of the listing of root.
func (o *outline) note(root string, entries []connectors.Object, pageSize int) {
	const recentPages = 32
	if o.entries > recentPages*pageSize {
		o.entries /= 2
		for i := range o.changes {
			o.changes[i] /= 2
		}
	}
	o.entries += len(entries)
	for _, e := range entries {
		folder := e.Path[:strings.LastIndexByte(e.Path, '/')+1]
		if folder == o.folder || !strings.HasPrefix(folder, root) {
			continue
		}
		for depth, above := range foldersOf(root, folder) {
			if depth == len(o.changes) {
				o.changes = append(o.changes, 0)
			} else if !strings.HasPrefix(o.folder, above) {
				o.changes[depth]++
			}
		}
		o.folder = folder
	}
}

// foldersOf returns the folders below root that contain path, the outermost first.
func foldersOf(root, path string) (folders []string) {
	for end := len(root); end < len(path); end++ {
		if path[end] == '/' {
			folders = append(folders, path[:end+1])
		}
	}
	return folders
}

// moveTo drops the folders before the path last, and chooses the depth by the recent entries.
func (o *outline) moveTo(root, last string, pageSize int) {
	const mostPerPage = 16 // to list smaller folders takes nearly as long as to list their files
	above := foldersOf(root, last)
	depth, size := 0, 0
	for depth < min(len(above), len(o.changes)) && (size == 0 || size > mostRangePages*pageSize) {
		below := 0
		if changes := o.changes[depth]; changes > 0 {
			below = max(1, o.entries/changes)
		}
		if below > 0 && below < pageSize/mostPerPage {
			break
		}
		depth, size = depth+1, below
	}
	o.ahead, o.size = o.ahead[o.firstAfter(last):], size
	if depth == o.depth && len(o.ahead) > 0 {
		return
	}
	o.depth, o.ahead = depth, nil
	parents := append([]string{root}, above...)
	for i, folder := range slices.Backward(above[:depth]) {
		o.ahead = append(o.ahead, border{folder + lastCharacter, parents[i]})
	}
	o.ahead = append(o.ahead, border{path: root + lastCharacter})
}

func (o *outline) firstAfter(path string) int {
	return sort.Search(len(o.ahead), func(i int) bool { return o.ahead[i].path > path })
}

// folderAfter returns the start of the nth folder after path, or "" if there are fewer. It does not look beyond an
// unwanted folder above the depth of the outline, which the listing will skip. It lists up to width levels at a time.
func (p *rangePager) folderAfter(ctx context.Context, path string, n, width int) string {
	o := &p.outline
	for i := o.firstAfter(path); i < len(o.ahead)-1; {
		switch b := o.ahead[i]; {
		case b.parent == b.path && connectors.IsUnwanted(ctx, b.path):
			return ""
		case b.parent != "":
			p.listLevels(ctx, i, width)
		case n == 1:
			return b.path
		default:
			i, n = i+1, n-1
		}
	}
	return ""
}

// listLevels replaces up to n borders that have a parent, from index first on, by a page of their subfolders.
func (p *rangePager) listLevels(ctx context.Context, first, n int) {
	rest := p.outline.ahead[first:]
	levels := make([][]border, len(rest))
	var wg sync.WaitGroup
	for i, b := range rest {
		mayList := b.parent != "" && n > 0
		if !mayList || (i > 0 && connectors.IsUnwanted(ctx, b.parent)) {
			levels[i] = rest[i : i+1]
			continue
		}
		n--
		wg.Go(func() { levels[i] = p.subfolders(ctx, b) })
	}
	wg.Wait()
	p.outline.ahead = append(p.outline.ahead[:first], slices.Concat(levels...)...)
}

func (p *rangePager) subfolders(ctx context.Context, b border) (borders []border) {
	level := pager{b: p.b, listing: listing{base: p.base, prefix: b.parent[len(p.base):], delimiter: "/"}}
	if b.path != b.parent {
		level.after = b.path[len(p.base):]
	}
	page, more, _ := level.next(ctx) // the ranges report an error that concerns the files
	for _, o := range page {
		if !isFolder(o) || o.Path <= b.path {
			continue
		}
		folder := border{path: o.Path}
		if len(foldersOf(p.base+p.prefix, o.Path)) < p.outline.depth {
			folder.parent = o.Path
		}
		borders = append(borders, folder)
	}
	if len(borders) == 0 && b.path == b.parent {
		return []border{{path: b.path}}
	}
	if more && len(borders) > len(page)/2 {
		borders = append(borders, border{borders[len(borders)-1].path + lastCharacter, b.parent})
	}
	return borders
}
