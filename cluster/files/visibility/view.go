package visibility

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
)

// View makes the listings of one plan see all or nothing of each write of another warehouse; see the package comment.
// Its methods may be called from several goroutines.
type View struct {
	begun time.Time   // before the first listing, including that of partitions
	long  atomic.Bool // see Prolong

	mu      sync.Mutex
	watches map[string]*watch // by Root
}

// NewView returns a View for listings that have yet to begin. Where the earlier View, which may be nil, has failed, it
// reads the markers in advance, so that no write causes a second restart.
func NewView(ctx context.Context, set *connectors.Set, snap *catalog.Snapshot, earlier *View) (*View, error) {
	v := &View{}
	for _, old := range earlier.all() {
		old.mu.Lock()
		failed, wary, homes := old.torn || old.prepared, old.wary, maps.Clone(old.homes)
		known := slices.Collect(maps.Keys(old.writes))
		old.mu.Unlock()
		if !failed {
			continue
		}
		w := v.watch(set, snap, old.root, time.Now())
		w.prepared, w.wary, w.homes = true, wary, homes
		for _, name := range known {
			w.write(name).earlier = true
		}
		if err := w.look(ctx); err != nil {
			return nil, err
		}
	}
	v.begun = time.Now()
	return v, nil
}

// Confirm must be called after a listing. It returns connectors.ErrChanged if the files that have been listed may be
// from both before and after a write. v may be nil.
func (v *View) Confirm(ctx context.Context) error { return v.each(ctx, (*watch).confirm) }

// Prolong must be called before a listing begins to wait for its tasks, so that the appends that run meanwhile are
// skipped. v may be nil.
func (v *View) Prolong(ctx context.Context) error {
	if v != nil {
		v.long.Store(true)
	}
	return v.each(ctx, (*watch).lookIfDue)
}

func (v *View) each(ctx context.Context, do func(*watch, context.Context) error) error {
	var g errgroup.Group
	g.SetLimit(marksAtOnce)
	var localErr error
	for _, w := range v.all() {
		if w.local { // most have nothing to do, and a goroutine costs more than a look
			localErr = cmp.Or(localErr, do(w, ctx))
		} else {
			g.Go(func() error { return do(w, ctx) })
		}
	}
	return cmp.Or(localErr, g.Wait())
}

func (v *View) all() []*watch {
	if v == nil {
		return nil
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return slices.Collect(maps.Values(v.watches))
}

// watch returns the watch of root. The other arguments matter only in the first call.
func (v *View) watch(set *connectors.Set, snap *catalog.Snapshot, root string, begun time.Time) *watch {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.watches == nil {
		v.watches = map[string]*watch{}
	}
	if v.watches[root] == nil {
		v.watches[root] = newWatch(set, snap, root, begun)
		v.watches[root].long = &v.long
	}
	return v.watches[root]
}
