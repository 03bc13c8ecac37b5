package execution

import (
	"context"
	"iter"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/discover"
	"github.com/winnowdb/winnow/cluster/files/filesource"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/settings/property"
	"github.com/winnowdb/winnow/proto/warning"
)

// lazyFiles implements optimize.Files for the latest plan of a statement.
type lazyFiles struct {
	s         *Statement
	following bool // as in filesource.Request
	willRun   bool // the plan is made to be run, so files may be read for it
}

// Measure implements optimize.Files. Data that is hidden from the user is not sampled, because the order of the
// result would show what it has made of the plan.
func (l lazyFiles) Measure(ctx context.Context, scans []*logical.Scan, joins int) {
	unclear := l.s.files.Compare(ctx, scans, joins)
	if len(unclear) > 0 && l.willRun && !l.s.hidden {
		l.s.files.Sample(ctx, unclear, l.s.cache())
	}
}

// open returns the source of the files of a scan, and the partitions in which to look for them.
func (l lazyFiles) open(ctx context.Context, scan *logical.Scan) (*filesource.Source, *discover.Tree, error) {
	var mu sync.Mutex
	r := filesource.RequestOf(scan)
	r.Following = l.following
	warn := func(w warning.Warning) {
		mu.Lock()
		defer mu.Unlock()
		l.s.Warn(w)
	}
	source := filesource.New(l.s.stores, l.s.Splits().Visible, r, warn)
	if scan.Pruned.Unlisted {
		partitions := l.s.partitionSource()
		partitions.Warn = warn
		tree, err := partitions.Tree(ctx, r.Filter.Asked, r.Filter.Partitions)
		return source, tree, err
	}
	tree := &discover.Tree{}
	for _, p := range scan.Pruned.Partitions {
		spec := catalog.PartitionSpec{Values: p.Values, Location: p.Location}
		tree.Roots = append(tree.Roots, discover.Node{PartitionSpec: spec, Partition: true})
	}
	return source, tree, nil
}

// Partitions implements optimize.Files.
func (l lazyFiles) Partitions(ctx context.Context, scan *logical.Scan) iter.Seq2[*catalog.PartitionSpec, error] {
	source, tree, err := l.open(ctx, scan)
	if err != nil {
		return func(yield func(*catalog.PartitionSpec, error) bool) { yield(nil, err) }
	}
	return source.Partitions(ctx, tree)
}

// ByTime implements optimize.Files.
func (l lazyFiles) ByTime(ctx context.Context, scan *logical.Scan, newest bool) iter.Seq2[logical.File, error] {
	source, tree, err := l.open(ctx, scan)
	if err != nil {
		return func(yield func(logical.File, error) bool) { yield(logical.File{}, err) }
	}
	return source.ByTime(ctx, tree, newest)
}

// Deferred implements optimize.Files.
func (l lazyFiles) Deferred(t *catalog.Table) bool {
	return t.PathPartitioned() && l.s.archives[archiveKey(t)].large
}

// Peek implements optimize.Files.
func (l lazyFiles) Peek(ctx context.Context, scan *logical.Scan) optimize.Peek {
	return l.s.files.Peek(ctx, scan)
}

// KeepsStatistics implements optimize.Files.
func (l lazyFiles) KeepsStatistics(t *catalog.Table) bool {
	isCached := l.s.cache() != nil && !l.s.hidden && property.Cache.Get(t.Properties())
	return isCached || t.Version != nil || l.s.indexOf(t) != nil
}

// HasIndex implements optimize.Files.
func (l lazyFiles) HasIndex(t *catalog.Table) bool {
	return !property.Strict.Get(t.Properties()) && t.Version == nil && l.s.indexOf(t) != nil
}
