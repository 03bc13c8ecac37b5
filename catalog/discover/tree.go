package discover

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/layout"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// Tree is the folders that lead to the partitions of a table. Its user decides in which order to list them, and when
// to stop.
type Tree struct {
	Roots []Node

	t        *catalog.Table
	set      *connectors.Set
	prune    catalog.Pruner // nil: all nodes are wanted
	selector *connectors.Selector
	layout   *layout.Layout      // nil: the folders are named key=value
	warn     warning.Func        // may be nil
	sparing  bool                // few folders will be listed, so a store should not list ahead
	choose   func([]Node) []Node // the folders of a level that are listed; nil: all

	projection *projection.Projection // nil: none gives the partitions

	mu         sync.Mutex
	warnClosed warning.Func // nil: a folder that may not be opened is an error
	warnings   warning.List
	skipped    string // a folder of the current level that is not a partition, preferably one named key=value
}

// Node is a partition, or a folder above partitions with the values that are known so far.
type Node struct {
	catalog.PartitionSpec
	Partition bool
	Folder    bool                    // a listing has shown that it is a folder
	Projected []catalog.PartitionSpec // the partitions below it, if a projection gives them
	depth     int                     // below the folder of the table
}

// ByFolders reports whether the partitions of t are found by listing its location.
func ByFolders(t *catalog.Table) bool {
	return t.PathPartitioned() && !property.Projection.Get(t.Props)
}

// Selector returns the Selector for the location of t and its exclusions.
func Selector(t *catalog.Table) *connectors.Selector {
	return connectors.NewSelector(Pattern(t), connectors.SplitPatterns(property.Exclude.Get(t.Props))...)
}

// Pattern returns the location of t as a pattern for whole paths. In a declared table with partitions, logs/*.gz is
// short for those files in each partition.
func Pattern(t *catalog.Table) string {
	above, name := FilePattern(t)
	// Inference has matched the pattern with whole paths, but people also add an extension to an inferred location.
	inferred := t.ByPath || (property.Exact.Get(t.Props) && !strings.Contains(name, "."))
	if name == "" || inferred || strings.Count(above, "/") >= len(t.Partition) {
		return t.Location
	}
	return strings.TrimSuffix(t.Location, name) + "**/" + name
}

// FilePattern splits the pattern in the location of t at its last slash, unless it ends in a partition folder.
func FilePattern(t *catalog.Table) (above, name string) {
	folder, _ := connectors.Glob(t.Location)
	if above, name = path.Split(t.Location[len(folder):]); strings.Contains(name, "=") {
		return "", ""
	}
	return above, name
}

// Tree returns the Tree of the partitions of t that prune keeps. A table without partition columns has one partition.
func (s Source) Tree(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (tree *Tree, err error) {
	switch {
	case ByFolders(t):
		tree, err = folderTree(s.Set, t, prune)
	case t.PathPartitioned():
		var p *projection.Projection
		if p, err = projection.Of(t); p != nil {
			tree, err = s.projected(ctx, t, p, prune)
		} else if err == nil { // the properties describe no column
			tree, err = folderTree(s.Set, t, prune)
		}
	case t.IsPartitioned():
		tree, err = s.registered(ctx, t, prune)
	default:
		tree = &Tree{Roots: []Node{{PartitionSpec: catalog.PartitionSpec{Location: t.Location}, Partition: true}}}
	}
	if err == nil {
		tree.sparing = true
		if s.SkipsClosed != nil && s.SkipsClosed(t) {
			tree.warnClosed = s.Warn
		}
	}
	return tree, err
}

func (s Source) registered(ctx context.Context, t *catalog.Table, prune catalog.Pruner) (*Tree, error) {
	rec, _, err := s.Warehouse.Partitions(ctx, t, prune)
	if err != nil {
		return nil, err
	}
	defer rec.Release()
	tree := &Tree{t: t, prune: prune}
	for _, p := range catalog.Specs(t, rec) {
		tree.Roots = append(tree.Roots, Node{PartitionSpec: p, Partition: true})
	}
	return tree, nil
}

func folderTree(set *connectors.Set, t *catalog.Table, prune catalog.Pruner) (*Tree, error) {
	tree := &Tree{t: t, set: set, prune: prune, selector: Selector(t)}
	top := catalog.PartitionSpec{Location: tree.selector.Folder}
	tree.Roots = []Node{{PartitionSpec: top, Partition: !t.IsPartitioned()}}
	l, err := layout.Of(t)
	if l.Columns() != nil {
		tree.layout = l
	}
	return tree, err
}

// Prune returns the nodes that the Pruner of the tree keeps, and that can hold the paths that the query asks for.
func (tr *Tree) Prune(ctx context.Context, nodes []Node) (kept []Node, err error) {
	if tr.t != nil && tr.t.AskedPaths != nil {
		nodes = slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool {
			folder, _ := connectors.Glob(n.Location)
			mayHaveManifests := n.Own != ""
			return !mayHaveManifests && !tr.t.AskedPaths.Some(connectors.WithSlash(folder))
		})
	}
	if tr.prune == nil {
		return nodes, nil
	}
	for len(nodes) > 0 {
		known := len(nodes[0].Values)
		var alike []catalog.PartitionSpec
		for len(alike) < len(nodes) && len(nodes[len(alike)].Values) == known {
			alike = append(alike, nodes[len(alike)].PartitionSpec)
		}
		keep := slices.Repeat([]bool{true}, len(alike))
		if known > 0 {
			keys := catalog.PartitionKeys(tr.t, alike, known)
			keep, err = tr.prune(ctx, keys)
			keys.Release()
		}
		if err != nil {
			return nil, err
		}
		for i := range alike {
			if keep[i] {
				kept = append(kept, nodes[i])
			}
		}
		nodes = nodes[len(alike):]
	}
	return kept, nil
}

// Children returns the nodes in a folder above partitions, without pruning. Its calls may overlap.
func (tr *Tree) Children(ctx context.Context, n Node) (children []Node, err error) {
	if n.Projected != nil {
		return tr.projectedIn(ctx, n)
	}
	entries, err := tr.list(ctx, n.Location, "", true)
	for _, o := range entries {
		location, isFolder := strings.CutSuffix(o.Path, "/")
		name := location[min(len(n.Location)+1, len(location)):]
		if name == "" && o.IsClosed() {
			return nil, tr.skipClosed(o.Path)
		}
		isFolder = isFolder || o.Access == connectors.Unlisted // unless it is pruned, its own listing reports it
		hidden := connectors.Hidden(name) && !(isFolder && tr.t.IsPartitionFolder(name))
		if name == "" || hidden || !tr.selects(o, isFolder) {
			continue
		}
		values, ok := tr.valuesOf(n, name, isFolder)
		if !ok {
			continue
		}
		spec := catalog.PartitionSpec{Values: slices.Concat(n.Values, values), Location: location}
		complete := len(spec.Values) == len(tr.t.Partition)
		children = append(children, Node{PartitionSpec: spec, Partition: complete, Folder: isFolder, depth: n.depth + 1})
	}
	return children, err
}

// skipClosed reports a folder above partitions that may not be opened.
func (tr *Tree) skipClosed(folder string) error {
	if !tr.selector.MayHold(folder) {
		return nil
	}
	if tr.warnClosed == nil {
		return warning.ClosedError(folder)
	}
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.warnClosed(warning.Closed(folder))
	return nil
}

func (tr *Tree) selects(o connectors.Object, isFolder bool) bool {
	if isFolder {
		return tr.selector.Reaches(connectors.WithSlash(o.Path))
	}
	return o.Size > 0 && tr.selector.Match(o.Path)
}

// valuesOf returns the values that an entry of the folder n adds. ok is false if it does not belong to the table.
func (tr *Tree) valuesOf(n Node, name string, isFolder bool) (values []catalog.Value, ok bool) {
	if tr.layout != nil {
		if values, ok = tr.layout.Values(n.depth, name); ok && isFolder {
			return values, true
		}
		// A layout does not select files, so what is beside it is a partition with unknown values.
		return slices.Repeat([]catalog.Value{{Null: true}}, len(tr.t.Partition)-len(n.Values)), true
	}
	if !isFolder {
		return nil, false
	}
	key, value, ok := strings.Cut(name, "=")
	if !ok || !isKeyOf(tr.t.Partition[:n.depth+1], strings.ToLower(catalog.UnescapeValue(key).Text)) {
		tr.skip(n, name)
		return nil, false
	}
	return []catalog.Value{catalog.UnescapeValue(value)}, true
}

// isKeyOf reports whether key names the last of the columns. A key that repeats, like Azure's m for month and minute,
// has the columns m and m_2.
func isKeyOf(columns []catalog.Column, key string) bool {
	name := columns[len(columns)-1].Name
	number, numbered := strings.CutPrefix(name, key+"_")
	if _, err := strconv.Atoi(number); numbered && err == nil {
		return slices.ContainsFunc(columns, func(c catalog.Column) bool { return c.Name == key })
	}
	return strings.EqualFold(name, key)
}

// maxWarnings is the maximum number of warnings about folders.
const maxWarnings = 100

// skip records that the folder called name in n is not a partition.
func (tr *Tree) skip(n Node, name string) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	if keyed := strings.Contains(name, "="); keyed == strings.Contains(tr.skipped, "=") {
		tr.skipped = max(tr.skipped, name) // the same choice in any order of listing
	} else if keyed {
		tr.skipped = name
	}
	if len(tr.warnings) < maxWarnings {
		const text = "%s/%s/ is skipped: the name of a partition folder must have the form %s=…"
		tr.warnings = append(tr.warnings, warning.Partitions.Newf(text, n.Location, name, tr.t.Partition[n.depth].Name).
			InFile(n.Location+"/"+name))
	}
}

// list returns the entries of a folder, sorted by path. It may leave out the names that do not begin with prefix.
func (tr *Tree) list(
	ctx context.Context, folder, prefix string, wantsClosed bool,
) (entries []connectors.Object, err error) {
	store, err := tr.set.Lister(folder)
	if err != nil {
		return nil, err
	}
	if wantsClosed {
		store = connectors.WithClosed(store)
	}
	lister, ok := store.(connectors.DirLister)
	if !ok {
		return nil, diag.Errorf(diag.Unsupported,
			"cannot discover partitions: the store of %s cannot list one folder at a time", tr.t.Location)
	}
	if byName, ok := store.(connectors.NameLister); ok && (tr.sparing || prefix != "") {
		for page, failed := range byName.ListNames(ctx, folder+"/"+prefix, "") {
			entries, err = append(entries, page.Objects...), failed
		}
	} else {
		for o, failed := range lister.ListDir(ctx, folder+"/") {
			entries, err = append(entries, o), failed
		}
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", folder, err)
	}
	slices.SortFunc(entries, func(a, b connectors.Object) int { return strings.Compare(a.Path, b.Path) })
	return slices.CompactFunc(entries, func(a, b connectors.Object) bool { return a.Path == b.Path }), nil
}
