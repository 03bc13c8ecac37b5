package lease

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Warehouse is what a Keeper needs from the warehouse of its process.
type Warehouse interface {
	// Knows reports whether a write is running or has committed in this warehouse, which then isolates and cleans it.
	Knows(ctx context.Context, home, write string) (bool, error)
	// CleanUp removes what a write has replaced below home if it has committed, and otherwise what it has written.
	CleanUp(ctx context.Context, home, write string, committed bool) error
}

// Keeper holds the leases of one process. Its methods may be called from several goroutines.
type Keeper struct {
	// Silence is how long the markers of a write must stay the same for it to count as dead. It is measured by the
	// observer, so clocks need not agree.
	Silence time.Duration
	// Beat is the time between two renewals of a lease.
	Beat time.Duration

	set       *connectors.Set
	warehouse Warehouse
	held      sync.Map // *Lease, by the path of its marker
	probed    sync.Map // the buckets that were checked for conditional writes

	mu       sync.Mutex
	seen     map[string]*sighting // by the path of the lease
	own      *sync.Map            // see knows
	ownSince time.Time
}

// NewKeeper returns a Keeper. It has no goroutine while it holds no lease.
func NewKeeper(set *connectors.Set, w Warehouse) *Keeper {
	return &Keeper{Silence: 10 * time.Second, Beat: 2 * time.Second, set: set, warehouse: w, seen: map[string]*sighting{}}
}

// Home returns the folder for the markers of writes to a table or export. A job can write to the folder of a partition
// by its path, and must meet the writers of the whole table.
func Home(root string) string {
	for strings.Contains(path.Base(root), "=") && connectors.Parent(root) != "" {
		root = connectors.Parent(root)
	}
	return root
}

// attempts limits the repetitions of a request that another writer has got in the way of.
const attempts = 10

func (k *Keeper) put(ctx context.Context, marker string, content []byte) (err error) {
	for range attempts {
		err = k.set.Put(ctx, marker, bytes.NewReader(content))
		if !errors.Is(err, fs.ErrNotExist) { // another writer has removed the empty folder, or the temporary file
			break
		}
	}
	return err
}

// note is put for a lease or a claim. On a full disk they are empty, so that statements can still remove files. Others
// then wait for silence, and assume a conflict.
func (k *Keeper) note(ctx context.Context, marker string, content []byte) error {
	err := k.put(ctx, marker, content)
	if diag.KindOf(err) == diag.Limit {
		return k.put(ctx, marker, nil)
	}
	return err
}

// remove deletes markers. Where that is not allowed, visibility.Done takes their meaning.
func (k *Keeper) remove(ctx context.Context, markers ...string) error {
	err := k.set.RemoveFiles(ctx, markers...)
	if diag.KindOf(err) == diag.Denied {
		return nil
	}
	return err
}

// Withdraw removes the claim of a write that has failed. It must go before the pending marker.
func (k *Keeper) Withdraw(ctx context.Context, home, write string) error {
	return k.remove(ctx, visibility.Claim.Path(home, write))
}

// Release removes the lease of a published write, and the markers that no write needs any more.
func (k *Keeper) Release(ctx context.Context, home, write string) error {
	var atJoin map[string]visibility.Marks
	if held, ok := k.held.Load(visibility.Lease.Path(home, write)); ok {
		l := held.(*Lease)
		l.Stop()
		atJoin = l.atJoin
	}
	if err := k.remove(ctx, visibility.Lease.Path(home, write)); err != nil {
		return err
	}
	now, err := visibility.MarksIn(ctx, k.set, home)
	if err != nil {
		return err
	}
	unneeded := slices.Concat(garbage(now, now), garbage(atJoin, now), abandoned(atJoin, now))
	slices.Sort(unneeded)
	err = k.remove(ctx, slices.Compact(unneeded)...)
	return errors.Join(err, k.set.RemoveEmpty(ctx, home+"/"+connectors.WritingFolder, home))
}

// leased reports whether the writer may have work left.
func leased(m visibility.Marks) bool { return m.Has(visibility.Lease) && !m.Has(visibility.Done) }

// garbage returns the markers of the writes that had ended in one listing, if all that were running then have ended in
// a later one.
func garbage(then, now map[string]visibility.Marks) (markers []string) {
	for write, m := range then {
		mayConflict := leased(now[write]) && now[write].Unpublished() && !now[write].Has(visibility.Void)
		if mayConflict {
			return nil
		}
		ended := !m.Has(visibility.Lease) && !m.Has(visibility.Pending)
		for _, kind := range []visibility.Kind{visibility.Claim, visibility.Outcome} {
			if ended && now[write].Has(kind) {
				markers = append(markers, now[write][kind].Path)
			}
		}
	}
	return markers
}

// abandoned returns the temporary files of markers that are in both listings.
func abandoned(then, now map[string]visibility.Marks) (files []string) {
	for name, o := range then[""] {
		if now[""].Has(name) {
			files = append(files, o.Path)
		}
	}
	return files
}
