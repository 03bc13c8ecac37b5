package tableformat

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/connectors"
)

// probe looks for the markers in one folder. In an object store that usually takes one request.
func probe(ctx context.Context, set *connectors.Set, folder string) (*Found, error) {
	store, err := set.Store(folder)
	if err != nil {
		return nil, err
	}
	mayExist, err := subfolders(ctx, store, folder)
	if err != nil {
		return nil, tolerate(err)
	}
	open := slices.DeleteFunc(slices.Clone(markers), func(m marker) bool { return !mayExist(folder + "/" + m.folder + "/") })
	proved := make([]bool, len(open))
	err = together(len(open), func(i int) (err error) {
		if proved[i], err = open[i].isIn(ctx, store, folder); proved[i] {
			proved[i], err = open[i].isConfirmed(ctx, store, folder)
		}
		return err
	})
	if i := slices.Index(proved, true); i >= 0 {
		return &Found{open[i].format, folder}, nil
	}
	return nil, err
}

// fullPage is the number of names in a page of a listing that others may follow.
const fullPage = 1000

// subfolders returns a test that is false for those subfolders of folder that are cheaply known not to exist.
func subfolders(ctx context.Context, store connectors.Store, folder string) (mayExist func(string) bool, _ error) {
	switch s := store.(type) {
	case connectors.FolderChecker:
		return s.HasFolder, nil
	case connectors.NameLister:
		var names []connectors.Object
		isListed := func(p string) bool {
			return slices.ContainsFunc(names, func(o connectors.Object) bool { return o.Path == p })
		}
		for page, err := range s.ListNames(ctx, folder+"/", "") {
			if names = append(names, page.Objects...); err != nil {
				return nil, err
			}
			if len(names) >= fullPage {
				last := names[len(names)-1].Path
				return func(p string) bool { return !page.Seekable || p > last || isListed(p) }, nil
			}
		}
		return isListed, nil
	}
	return func(string) bool { return true }, nil
}

// isIn reports whether root has the folder of m, with a file that proves it.
func (m *marker) isIn(ctx context.Context, store connectors.Store, root string) (bool, error) {
	list := store.List
	if lister, ok := store.(connectors.DirLister); ok && m.proof != nil {
		list = lister.ListDir
	}
	left := fullPage
	for o, err := range list(ctx, root+"/"+m.folder+"/") {
		if err != nil {
			return false, tolerate(err)
		}
		left--
		_, name := path.Split(o.Path)
		if proved := m.provedBy(name); proved || left == 0 && !isLocal(root) {
			return proved, nil
		}
	}
	return false, nil
}

func (m *marker) provedBy(name string) bool { return m.proof == nil || m.proof().MatchString(name) }

func (m *marker) isConfirmed(ctx context.Context, store connectors.Store, root string) (bool, error) {
	if m.second == nil {
		return true, nil
	}
	return m.second.isIn(ctx, store, root)
}

// markedBy returns the table of which p is a marker. p is a file below top, or a folder with its slash. A marker that
// contains top does not count, so that metadata can be queried like any other files.
func markedBy(ctx context.Context, store connectors.Store, top, p string) (*Found, error) {
	rest := strings.TrimPrefix(p, top)
	for _, m := range markers {
		at := strings.LastIndex(rest, "/"+m.folder+"/")
		if at < 0 || !m.provedBy(rest[at+len(m.folder)+2:]) {
			continue
		}
		root := p[:len(p)-len(rest)+at]
		if confirmed, err := m.isConfirmed(ctx, store, root); !confirmed {
			return nil, err
		}
		return &Found{m.format, root}, nil
	}
	return acidAt(p), nil
}

// HoldsMarkers reports whether a Watch needs the listing of a folder, whose path begins and ends with a slash.
func HoldsMarkers(folder string) bool {
	isInside := func(m marker) bool { return strings.Contains(folder, "/"+m.folder+"/") }
	return mayBeACID(folder) || slices.ContainsFunc(markers, isInside)
}

// mayMark is a quick test for whether markedBy can find anything in a folder.
func mayMark(folder string) bool {
	return mayBeACID(folder) || slices.ContainsFunc(markers, func(m marker) bool { return strings.Contains(folder, m.folder) })
}
