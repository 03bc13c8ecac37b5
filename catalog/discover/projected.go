package discover

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/warning"
)

// mostProjected is the maximum number of projected partitions that may remain after pruning, before folders are listed.
const mostProjected = 2_000_000

// specBytes estimates the memory of a partition with that many values while it is pruned, which copies it.
func specBytes(values int) int64 { return 128 + 48*int64(values) }

// nodeBytes estimates the memory of a partition of t in a Tree.
func nodeBytes(t *catalog.Table) int64 {
	return specBytes(len(t.Partition)) + 192 + int64(len(t.Location))
}

// projected returns the Tree of the partitions that the projection p describes and prune keeps.
func (s Source) projected(ctx context.Context, t *catalog.Table, p *projection.Projection, prune catalog.Pruner) (*Tree, error) {
	now := s.Now()
	values := make([][]string, len(t.Partition))
	for i := range t.Partition {
		all, err := p.Values(i, now)
		if err != nil {
			return nil, err
		}
		if values[i], err = catalog.PruneColumn(ctx, prune, t, i, all); err != nil {
			return nil, err
		}
		if i == 1 && len(values[0])*len(values[1]) > mostProjected { // known without combining them
			return nil, tooManyProjected(t, i)
		}
	}
	memory := budget.FromContext(ctx)
	candidates := memory.Part(0)
	defer candidates.Close()
	parts := []catalog.PartitionSpec{{}}
	for i := range t.Partition {
		if len(parts)*len(values[i]) > mostProjected {
			return nil, tooManyProjected(t, i)
		}
		if err := candidates.Take(specBytes(i+1)*int64(len(parts)*len(values[i])) - candidates.Used()); err != nil {
			return nil, err
		}
		next := make([]catalog.PartitionSpec, 0, len(parts)*len(values[i]))
		for _, above := range parts {
			for _, v := range values[i] {
				next = append(next, catalog.PartitionSpec{Values: append(above.Values[:i:i], catalog.Value{Text: v})})
			}
		}
		var err error
		if parts, err = catalog.Prune(ctx, prune, t, next, i+1); err != nil {
			return nil, err
		}
	}
	candidates.Close()
	if err := memory.Take(nodeBytes(t) * int64(len(parts))); err != nil {
		return nil, err
	}
	for i := range parts {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		var err error
		if parts[i].Location, err = p.Location(parts[i].Values); err != nil {
			return nil, err
		}
	}
	return &Tree{Roots: byNextName(parts, 0), t: t, set: s.Set, warn: s.Warn, projection: p}, nil
}

func tooManyProjected(t *catalog.Table, column int) error {
	return diag.Errorf(diag.Limit, "the query matches more than %d projected partitions of %s", mostProjected, t.FullName()).
		WithHint("add a filter on %s", t.Partition[column].Name)
}

// byNextName groups partitions by the name that begins at offset from of their locations.
func byNextName(parts []catalog.PartitionSpec, from int) (nodes []Node) {
	index := map[string]int{}
	for _, p := range parts {
		n := strings.IndexByte(strings.TrimSuffix(p.Location[from:], "/"), '/')
		if n < 0 {
			nodes = append(nodes, Node{PartitionSpec: p, Partition: true})
			continue
		}
		folder := p.Location[:from+n]
		if _, ok := index[folder]; !ok {
			index[folder] = len(nodes)
			nodes = append(nodes, Node{PartitionSpec: catalog.PartitionSpec{Location: folder}})
		}
		above := &nodes[index[folder]]
		above.Projected = append(above.Projected, p)
	}
	return nodes
}

// projectedIn returns the children of n that exist.
func (tr *Tree) projectedIn(ctx context.Context, n Node) ([]Node, error) {
	children := byNextName(n.Projected, len(n.Location)+1)
	store, _ := tr.set.Store(n.Location) // the scan reports an unknown scheme
	_, canList := store.(connectors.DirLister)
	aboveBuckets := strings.HasSuffix(n.Location, ":/")
	if !canList || aboveBuckets {
		return children, nil
	}
	mustExist := tr.t.AskedExisting && slices.ContainsFunc(children, func(c Node) bool { return c.Partition })
	if len(children) == 1 && !mustExist {
		return tr.onlyChild(ctx, store, n.Location, children)
	}
	entries, err := tr.list(ctx, n.Location, "", false)
	tr.warnOfSlashes(ctx, n.Location, children, entries)
	return tr.existing(children, entries), err
}

// onlyChild returns the folders of the one node in only. Its own listing shows whether it exists, so its parent, which
// may be large or closed, is needed only to find other spellings.
func (tr *Tree) onlyChild(ctx context.Context, store connectors.Store, parent string, only []Node) ([]Node, error) {
	name, varies := tr.projection.Unescaped(only[0].Location)
	if varies < 0 {
		if disk, ok := store.(connectors.FolderChecker); ok && tr.warn != nil && !disk.HasFolder(only[0].Location) {
			entries, _ := tr.list(ctx, parent, "", false) // the query does not depend on this folder
			tr.existing(only, entries)
		}
		return only, nil
	}
	entries, err := tr.list(ctx, parent, name[:varies], false)
	if err != nil && diag.KindOf(err) != diag.Denied {
		return nil, err
	}
	tr.warnOfSlashes(ctx, parent, only, entries)
	if found := tr.existing(only, entries); len(found) > 0 {
		return found, nil
	}
	return only, nil
}

// existing returns a node for each of the entries that is one of the children. As in discovery, it does not matter which
// characters are escaped. It warns if another child is there with different padding.
func (tr *Tree) existing(children []Node, entries []connectors.Object) (found []Node) {
	have, absent := map[string]bool{}, map[string]string{}
	for _, c := range children {
		have[path.Base(c.Location)] = false
	}
	spellings := map[string][]string{} // the other folders, by their unescaped names
	for _, o := range entries {
		name := path.Base(o.Path)
		if _, isChild := have[name]; isChild {
			have[name] = true
		} else if strings.HasSuffix(o.Path, "/") {
			plain := catalog.UnescapeValue(name).Text
			spellings[plain] = append(spellings[plain], name)
		}
	}
	for _, c := range children {
		name, before := path.Base(c.Location), len(found)
		if have[name] {
			_, c.Folder = slices.BinarySearchFunc(entries, connectors.WithSlash(c.Location), byPath)
			found = append(found, c)
		}
		if plain, varies := tr.projection.Unescaped(c.Location); varies >= 0 {
			for _, other := range spellings[plain] {
				found = append(found, c.renamed(other))
			}
		}
		if len(found) == before {
			absent[unpadded(name)] = name
		}
	}
	for _, c := range found {
		delete(absent, unpadded(path.Base(c.Location)))
	}
	for i := 0; i < len(entries) && len(absent) > 0 && tr.warn != nil; i++ {
		folder := entries[i].Path
		if name, ok := absent[unpadded(path.Base(folder))]; ok {
			tr.warnUnread(folder, name, "correct its digits, format or values")
			break
		}
	}
	return found
}

func byPath(o connectors.Object, path string) int { return strings.Compare(o.Path, path) }

// warnOfSlashes warns if a child is there with the slashes of its value unescaped. It is not read, because it lies in
// the folder of another value, where an overwrite would not find it.
func (tr *Tree) warnOfSlashes(ctx context.Context, parent string, children []Node, entries []connectors.Object) {
	if tr.warn == nil {
		return
	}
	for _, c := range children {
		name, _ := tr.projection.Unescaped(c.Location)
		first, _, hasSlash := strings.Cut(name, "/")
		if !hasSlash || path.Clean(name) != name {
			continue
		}
		if _, begins := slices.BinarySearchFunc(entries, parent+"/"+first+"/", byPath); !begins {
			continue
		}
		folder := parent + "/" + name
		if inside, _ := tr.list(ctx, folder, "", false); len(inside) > 0 { // the query does not depend on this folder
			tr.warnUnread(folder, path.Base(c.Location), "set storage.location.template")
			return
		}
	}
}

func (tr *Tree) warnUnread(folder, projected, advice string) {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	tr.warn(warning.UnprojectedFolder.Newf("%s is not read, because the projection of %s names that folder %q: %s",
		folder, tr.t.FullName(), projected, advice).OnTable(tr.t.FullName()).InFile(folder))
}

// renamed returns n, and the partitions below it, in a folder of another name.
func (n Node) renamed(name string) Node {
	old := strings.TrimSuffix(n.Location, "/")
	n.Location = strings.TrimSuffix(old, path.Base(old)) + name
	n.Projected = slices.Clone(n.Projected)
	for i, p := range n.Projected {
		n.Projected[i].Location = n.Location + p.Location[len(old):]
	}
	return n
}

// unpadded returns name without spaces and without the leading zeros of its numbers.
func unpadded(name string) string {
	isDigit := func(c byte) bool { return c >= '0' && c <= '9' }
	out := make([]byte, 0, len(name))
	for i := range len(name) {
		inNumber := len(out) > 0 && isDigit(out[len(out)-1])
		leadingZero := name[i] == '0' && !inNumber && i+1 < len(name) && isDigit(name[i+1])
		if name[i] != ' ' && !leadingZero {
			out = append(out, name[i])
		}
	}
	return string(out)
}
