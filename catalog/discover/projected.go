package discover

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// mostProjected is the maximum number of projected partitions that may remain after pruning, before folders are listed.
const mostProjected = 2_000_000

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
	}
	parts := []catalog.PartitionSpec{{}}
	for i := range t.Partition {
		if len(parts)*len(values[i]) > mostProjected {
			return nil, diag.Errorf(diag.Limit, "the query matches more than %d projected partitions of %s", mostProjected, t.FullName()).
				WithHint("add a filter on %s", t.Partition[i].Name)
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
	for i := range parts {
		var err error
		if parts[i].Location, err = p.Location(parts[i].Values); err != nil {
			return nil, err
		}
	}
	return &Tree{Roots: byNextName(parts, 0), t: t, set: s.Set}, nil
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

// projectedIn returns the children of n that exist. An only child is not checked, because its own listing shows that.
func (tr *Tree) projectedIn(ctx context.Context, n Node) ([]Node, error) {
	children := byNextName(n.Projected, len(n.Location)+1)
	store, _ := tr.set.Store(n.Location) // the scan reports an unknown scheme
	_, canList := store.(connectors.DirLister)
	aboveBuckets := strings.HasSuffix(n.Location, ":/")
	if len(children) == 1 || !canList || aboveBuckets {
		return children, nil
	}
	entries, err := tr.list(ctx, n.Location)
	have := map[string]bool{}
	for _, o := range entries {
		have[path.Base(o.Path)] = true
	}
	return slices.DeleteFunc(children, func(c Node) bool { return !have[path.Base(c.Location)] }), err
}
