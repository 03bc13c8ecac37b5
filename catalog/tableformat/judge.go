package tableformat

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Judge looks for markers in stores, and remembers its verdicts. A folder that it may not list counts as plain. Its
// methods return nil if they find no table, and may be called from several goroutines.
//
// Code that lists files anyway uses a Watch, which needs fewer requests.
type Judge struct {
	mu       sync.Mutex
	verdicts map[string]*verdict // by folder

	resolving sync.Mutex
	resolver  catalog.Resolver // the tables of a statement share most of their parent folders
}

type verdict struct {
	mu    sync.Mutex // held during the search
	known atomic.Bool
	found *Found
}

type judgeKey struct{}

// NewContext returns a context for the listings of one statement, which share j.
func NewContext(ctx context.Context, j *Judge) context.Context {
	return context.WithValue(ctx, judgeKey{}, j)
}

// FromContext returns the Judge of the statement, or a new one.
func FromContext(ctx context.Context) *Judge {
	if j, _ := ctx.Value(judgeKey{}).(*Judge); j != nil {
		return j
	}
	return &Judge{}
}

// At returns the table whose root is folder. An ACID table has no marker there.
func (j *Judge) At(ctx context.Context, set *connectors.Set, folder string) (_ *Found, err error) {
	folder = strings.TrimSuffix(folder, "/")
	j.mu.Lock()
	if j.verdicts == nil {
		j.verdicts = map[string]*verdict{}
	}
	v := j.verdicts[folder]
	if v == nil {
		v = &verdict{}
		j.verdicts[folder] = v
	}
	j.mu.Unlock()
	v.mu.Lock()
	defer v.mu.Unlock()
	if !v.known.Load() {
		v.found, err = probe(ctx, set, folder)
		v.known.Store(err == nil) // the error may be that of one caller's context
	}
	return v.found, err
}

// Around returns the table of which folder is the root, a partition, or a part of the data or metadata.
func (j *Judge) Around(ctx context.Context, set *connectors.Set, folder string) (*Found, error) {
	folder = strings.TrimSuffix(folder, "/")
	if found := acidAt(folder + "/"); found != nil {
		return found, nil
	}
	return j.among(ctx, set, slices.Concat(around(folder), j.behindLinks(folder), owners(folder)))
}

// behindLinks returns the candidates for a local folder that is reached through a symbolic link.
func (j *Judge) behindLinks(folder string) []candidate {
	if !isLocal(folder) {
		return nil
	}
	j.resolving.Lock()
	defer j.resolving.Unlock()
	if target := j.resolver.Folder(folder); target != folder {
		return around(target)
	}
	return nil
}

func isLocal(p string) bool {
	scheme := connectors.Scheme(p)
	return scheme == "" || scheme == "file"
}

// Within returns a table that would lose files if folder were moved or deleted. It lists everything below folder.
func (j *Judge) Within(ctx context.Context, set *connectors.Set, folder string) (*Found, error) {
	return j.search(ctx, set, folder, -1, func(*Found) bool { return true })
}

// glance is how many files Receiving looks at. They fit in one page of a listing.
const glance = 200

// Receiving returns the table to which new files in folder, or in its partitions, would be added.
func (j *Judge) Receiving(ctx context.Context, set *connectors.Set, folder string) (*Found, error) {
	return j.search(ctx, set, folder, glance, func(t *Found) bool { return connectors.Below(folder, climb(t.Root, isKeyed)) })
}

// search looks at the first files below folder, or at all if most is negative, and then around it.
func (j *Judge) search(
	ctx context.Context, set *connectors.Set, folder string, most int, counts func(*Found) bool,
) (*Found, error) {
	folder = strings.TrimSuffix(folder, "/")
	store, err := set.Store(folder)
	if err != nil {
		return nil, err
	}
	roots := slices.Concat(around(folder)[1:], j.behindLinks(folder), owners(folder))
	var named []candidate
	for o, err := range store.List(ctx, folder+"/") {
		if tolerate(err) != nil {
			return nil, err
		}
		if most--; most == -1 || err != nil {
			roots = append(roots, candidate{root: folder})
			break
		}
		found, err := markedBy(ctx, store, folder, o.Path)
		if err != nil || found != nil && counts(found) {
			return found, err
		}
		if named == nil {
			named = byName(o.Path)
		}
	}
	named = slices.DeleteFunc(named, func(c candidate) bool { return connectors.Below(c.root, folder) })
	return j.among(ctx, set, append(roots, named...))
}

// among returns the table of the first candidate that is a root.
func (j *Judge) among(ctx context.Context, set *connectors.Set, roots []candidate) (*Found, error) {
	if !slices.ContainsFunc(roots, j.mayBeRoot) { // as for all partitions of a plain table but the first
		return nil, nil
	}
	found := make([]*Found, len(roots))
	err := together(len(roots), func(i int) (err error) {
		found[i], err = j.At(ctx, set, roots[i].root)
		return err
	})
	for i, t := range found {
		if t != nil && (roots[i].only == Plain || roots[i].only == t.Format) {
			return t, nil
		}
	}
	return nil, err
}

// mayBeRoot reports whether c is not yet known to be plain. It does not wait for a search.
func (j *Judge) mayBeRoot(c candidate) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	v := j.verdicts[c.root]
	return v == nil || !v.known.Load() || v.found != nil
}

// together calls f concurrently with each number below n.
func together(n int, f func(int) error) error {
	if n == 1 {
		return f(0)
	}
	var g errgroup.Group
	for i := range n {
		g.Go(func() error { return f(i) })
	}
	return g.Wait()
}

// tolerate returns err, unless it only says that a folder cannot be seen. Permissions often end at a table's prefix.
func tolerate(err error) error {
	if err != nil && (diag.KindOf(err) == diag.Denied || diag.KindOf(err) == diag.NotFound) {
		return nil
	}
	return err
}
