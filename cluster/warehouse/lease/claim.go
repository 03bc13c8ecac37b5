package lease

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/proto/diag"
)

// Claim is what a write has read and changed.
type Claim struct {
	catalog.Access
	Files map[string]int // the number of new files, by folder
	Taken map[string]int `json:"-"` // the number of files that it replaces, by their write
}

// renamed returns c with other names for its folders, and without those for which rename returns "".
func (c Claim) renamed(rename func(folder string) string) Claim {
	for _, list := range []*[]string{&c.Read, &c.Added, &c.Replaced, &c.Moved} {
		names := map[string]bool{}
		for _, folder := range *list {
			names[rename(folder)] = true
		}
		delete(names, "")
		*list = slices.Sorted(maps.Keys(names))
	}
	files := map[string]int{}
	for folder, n := range c.Files {
		files[rename(folder)] += n
	}
	delete(files, "")
	c.Files = files
	return c
}

// relative returns the part of c that concerns home, with "." for that, since others may mount it elsewhere.
func (c Claim) relative(home string) Claim {
	var r catalog.Resolver
	resolved := r.Folder(home)
	return c.renamed(func(folder string) string {
		if connectors.Below(folder, home) { // a partition may be a link to another disk
			return strings.TrimSuffix("."+folder[len(home):], "/")
		}
		switch folder = r.Folder(folder); {
		case connectors.Below(folder, resolved):
			return "." + folder[len(resolved):]
		case connectors.Below(resolved, folder):
			return "."
		}
		return ""
	})
}

func (c Claim) absolute(home string) Claim {
	return c.renamed(func(folder string) string { return home + strings.TrimPrefix(folder, ".") })
}

// splits reports whether c replaces only some of the files that another write has added to its folders.
func (c Claim) splits(write string, other Claim) bool {
	added := 0
	for _, folder := range c.Replaced {
		added += other.Files[folder]
	}
	return c.Taken[write] > 0 && c.Taken[write] < added
}

// Claim returns nil once no write of another warehouse that conflicts with c has committed, or can commit.
func (l *Lease) Claim(ctx context.Context, c Claim) error {
	k := l.keeper
	c = c.relative(l.Home)
	content, err := json.Marshal(c)
	if err != nil {
		return err
	}
	if err := k.note(ctx, l.path(visibility.Claim), content); err != nil {
		return err
	}
	c = c.absolute(l.Home)
	for begun := time.Now(); ; {
		patience, err := l.validate(ctx, c)
		if err == nil {
			return nil
		}
		if time.Since(begun) >= patience {
			_ = k.Withdraw(ctx, l.Home, l.write) // nobody need wait for its clean-up, which reports an error of this
			return err
		}
		if err := k.pause(ctx); err != nil {
			return err
		}
	}
}

// validate compares c with the concurrent writes. patience is how long the error is worth waiting out.
func (l *Lease) validate(ctx context.Context, c Claim) (patience time.Duration, err error) {
	all, err := l.look(ctx)
	if err != nil {
		return 0, err
	}
	rivals, err := l.keeper.ofOthers(ctx, l.Home, all, func(write string) bool {
		earlier := l.atJoin[write].Has(visibility.Claim) && !l.atJoin[write].Unpublished()
		claimed := all[write].Has(visibility.Claim) && !all[write].Aborted()
		return !earlier && (claimed || c.Taken[write] > 0 && all[write].Uncommitted())
	})
	if err != nil {
		return 0, err
	}
	claims, err := l.claimsOf(ctx, rivals)
	if withdrawn := errors.Is(err, connectors.ErrChanged); withdrawn {
		return l.keeper.Silence, err
	} else if err != nil {
		return 0, err
	}
	patience = 2 * l.keeper.Silence
	for write, m := range rivals {
		conflict := c.Conflict(claims[write].Access)
		listedTooSoon := c.Taken[write] > 0 && m.Uncommitted() || c.splits(write, claims[write])
		switch {
		case conflict == nil && listedTooSoon:
			return 0, fmt.Errorf("%s: %w", l.Home, connectors.ErrChanged)
		case conflict == nil:
			continue
		case !m.Uncommitted():
			return 0, conflict
		}
		err = diag.Errorf(diag.Conflict, "write conflict: another warehouse is committing to %s", l.Home).WithHint(runAgain)
		if !leased(m) || l.keeper.healthOf(ctx, m) == dead {
			l.keeper.settle(ctx, l.Home, write, l.warn)
		} else if write < l.write { // this one yields, unless the other is just about to fail
			patience = l.keeper.Silence / 10
		}
	}
	return patience, err
}

const readsAtOnce = 16

func (l *Lease) claimsOf(ctx context.Context, writes map[string]visibility.Marks) (map[string]Claim, error) {
	claims := map[string]Claim{}
	var mu sync.Mutex
	var reads errgroup.Group
	reads.SetLimit(readsAtOnce)
	for write, m := range writes {
		if !m.Has(visibility.Claim) {
			continue
		}
		reads.Go(func() error {
			c, err := l.read(ctx, m[visibility.Claim])
			mu.Lock()
			defer mu.Unlock()
			claims[write] = c.absolute(l.Home)
			return err
		})
	}
	return claims, reads.Wait()
}

// read returns a stored claim. One that is damaged, or may not be read, conflicts with everything.
func (l *Lease) read(ctx context.Context, o connectors.Object) (c Claim, err error) {
	store, err := l.keeper.set.Store(o.Path)
	if err != nil {
		return c, err
	}
	var content []byte
	r, err := store.OpenRange(ctx, o, 0, o.Size)
	if err == nil {
		content, err = io.ReadAll(r)
		err = errors.Join(err, r.Close())
	}
	if err != nil && diag.KindOf(err) != diag.Denied {
		return c, err
	}
	if json.Unmarshal(content, &c) != nil || c.Files == nil {
		return Claim{Access: catalog.Access{Moved: []string{"."}}}, nil
	}
	return c, nil
}
