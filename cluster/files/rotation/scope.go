package rotation

import (
	"context"
	"crypto/sha256"
	"fmt"
	"path"
	"sync"

	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/connectors/stores/diskcache"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// Scope holds what is known about the logs of a statement, or of a search.
type Scope struct {
	// Selects reports whether a file is searched. One that is not cannot stand in for its twin. nil: all are.
	Selects func(path string) (bool, error)

	snapshot connectors.Snapshot
	outcomes sync.Map // by the digest of a comparison
}

// Cache keeps the outcomes of comparisons for later statements. The zero value keeps none.
type Cache struct {
	Disk    *diskcache.Cache
	Settled func(connectors.Object) bool // whether a change of the file is certain to show in a listing
}

type (
	usedKey   struct{}
	searchKey struct{}
)

// used is the value of usedKey.
type used struct {
	scope *Scope
	cache Cache
}

func usedIn(ctx context.Context) used {
	u, _ := ctx.Value(usedKey{}).(used)
	return u
}

// NewScope returns a Scope that keeps files open until ctx ends.
func NewScope(ctx context.Context) *Scope {
	s := &Scope{}
	context.AfterFunc(ctx, s.snapshot.Close)
	return s
}

// Context returns a copy of ctx in which files are listed and compared within s.
func (s *Scope) Context(ctx context.Context, cache Cache) context.Context {
	return context.WithValue(ctx, usedKey{}, used{s, cache})
}

// Share is like Context, and also offers s to the statements that this process runs in the returned context.
func (s *Scope) Share(ctx context.Context) context.Context {
	return context.WithValue(s.Context(ctx, Cache{}), searchKey{}, s)
}

// Shared returns the Scope that was offered with Share, or nil.
func Shared(ctx context.Context) *Scope {
	s, _ := ctx.Value(searchKey{}).(*Scope)
	return s
}

// Reset lets the next listings see the present files. s may be nil.
func (s *Scope) Reset() {
	if s != nil {
		s.snapshot.Reset()
	}
}

// ForListing returns the context in which a store lists the files of the Scope of ctx.
func ForListing(ctx context.Context) context.Context {
	if s := usedIn(ctx).scope; s != nil {
		return s.snapshot.Context(ctx)
	}
	return ctx
}

// cheapBytes is the size below which comparing local files again costs about as much as a cache entry.
const cheapBytes = 256 << 10

// recall returns the outcome of comparing a with b, and calls compare only if it is not known.
func (u used) recall(a, b connectors.Object, compare func() (outcome, error)) (outcome, error) {
	if u.scope == nil {
		return compare()
	}
	versions := []byte("twins")
	for _, o := range []connectors.Object{a, b} {
		versions = fmt.Appendf(versions, " %q %d %q %d", o.Path, o.Size, o.ETag, o.ModTime.UnixNano())
	}
	folder, _ := path.Split(a.Path)
	key := diskcache.Key{Table: redact.Text(folder), Kind: diskcache.Statistics, Sum: sha256.Sum256(versions)}
	if known, ok := u.scope.outcomes.Load(key.Sum); ok {
		return known.(outcome), nil
	}
	isCostly := connectors.Scheme(a.Path) != "" || a.Size+b.Size >= cheapBytes
	disk := u.cache.Disk
	if disk != nil && (!isCostly || !u.cache.Settled(a) || !u.cache.Settled(b)) {
		disk = nil
	}
	if known := load(disk, key); known != undecided {
		return known, nil
	}
	found, err := compare()
	if err == nil && found != undecided {
		u.scope.outcomes.Store(key.Sum, found)
		store(disk, key, found)
	}
	return found, err
}

// load treats damage as a miss, as all users of the cache do.
func load(disk *diskcache.Cache, key diskcache.Key) outcome {
	e := disk.Entry(key)
	defer e.Close()
	if !e.Has(diskcache.Member{}) {
		return undecided
	}
	b, err := e.Blocks(diskcache.Member{}).Next()
	if err != nil || len(b) != 1 {
		return undecided
	}
	return outcome(b[0])
}

func store(disk *diskcache.Cache, key diskcache.Key, o outcome) {
	if disk == nil {
		return
	}
	w := disk.Update(key)
	w.Begin(diskcache.Member{})
	w.Block([]byte{byte(o)})
	w.End()
	w.Commit()
}
