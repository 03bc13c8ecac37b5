package visibility

import (
	"context"
	"iter"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// guard keeps from one statement the files to which no grant or rule applies: backups, and other users' results.
type guard struct {
	load    func(context.Context) (*privileges.Set, error) // nil: there is no user, so all files are allowed
	allowed sync.Map                                       // the folders that have been checked for backups

	mu     sync.Mutex
	loaded *privileges.Set // nil before the first use
}

// Guard returns a copy of set in which CheckFile and Guarded apply the privileges of a user. If load is nil, they refuse.
func Guard(set *connectors.Set, load func(context.Context) (*privileges.Set, error)) *connectors.Set {
	guarded := *set
	guarded.Guard = nil
	if load != nil {
		guarded.Guard = &guard{load: load}
	}
	return &guarded
}

// Unguarded returns a copy of set in which they allow all files. It is for callers without a user: an engine without
// authentication, and commands that run with the permissions of their process.
func Unguarded(set *connectors.Set) *connectors.Set {
	unguarded := *set
	unguarded.Guard = &guard{}
	return &unguarded
}

func guardOf(set *connectors.Set) (*guard, error) {
	g, _ := set.Guard.(*guard)
	if g == nil {
		return nil, diag.Errorf(diag.Internal, "the stores have no guard, which visibility.Guard or Unguarded provides")
	}
	return g, nil
}

func (g *guard) rights(ctx context.Context) (*privileges.Set, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.loaded == nil {
		r, err := g.load(ctx) // an error is not kept, since it may be the end of only this listing
		if err != nil {
			return nil, err
		}
		g.loaded = r
	}
	return g.loaded, nil
}

func (g *guard) admin(ctx context.Context) (bool, error) {
	r, err := g.rights(ctx)
	return err == nil && r.Admin(), err
}

// hidesResult reports whether path is a result that the user may not read as a file of t, which may be nil.
func (g *guard) hidesResult(ctx context.Context, t *catalog.Table, path string) (bool, error) {
	unfinished := isUnfinished(path)
	if !unfinished && !LikeResult(path) {
		return false, nil
	}
	r, err := g.rights(ctx)
	if err != nil || r.Admin() || !unfinished && !othersResult(path, r.User()) {
		return false, err
	}
	published := t != nil && r.PlacedByAdmin(t) && connectors.Below(catalog.Canonical(path), catalog.Canonical(t.Location))
	return !published, nil
}

// IsGuarded reports whether it can depend on the user if the file at path is read, left out or refused.
func IsGuarded(path string) bool {
	path = strings.ToLower(path)
	isOfBackup := strings.HasSuffix(path, CatalogCopy) || strings.Contains(path, "/"+BackupData+"/"+BackupCatalog) ||
		strings.Contains(path, "/"+BackupData+"/"+BackupFiles) || strings.Contains(path, "/"+BackupManifest)
	return isOfBackup || isUnfinished(path) || LikeResult(path)
}

// CheckFile returns an error if path is in a backup, or is a result, that the user of set may not read.
func CheckFile(ctx context.Context, set *connectors.Set, path string) error {
	g, err := guardOf(set)
	if err != nil {
		return err
	}
	return g.CheckFile(ctx, set, path)
}

// CheckFile implements connectors.Guard.
func (g *guard) CheckFile(ctx context.Context, set *connectors.Set, path string) error {
	if g.load == nil {
		return nil
	}
	hidden, err := g.hidesResult(ctx, nil, path)
	if hidden {
		return diag.Errorf(diag.Denied, "the path is the result of another user's statement")
	}
	if err != nil {
		return err
	}
	return g.checkBackup(ctx, set, path)
}

// Guarded returns a listing for t, which may be nil, that fails at the first file of a backup. It only leaves out the
// results of other users, or else anybody could close a shared folder by sending a result there. The binary
// files that describe results are left out for everybody, since they would be read as rows.
func Guarded(
	ctx context.Context, set *connectors.Set, t *catalog.Table, listed iter.Seq2[connectors.Object, error],
) iter.Seq2[connectors.Object, error] {
	return func(yield func(connectors.Object, error) bool) {
		g, err := guardOf(set)
		if err != nil {
			yield(connectors.Object{}, err)
			return
		}
		guarded := g.load != nil
		for o, err := range listed {
			if err == nil && describesResult(o.Path) {
				continue
			}
			hidden := false
			if guarded && err == nil {
				err = g.checkBackup(ctx, set, o.Path)
			}
			if guarded && err == nil {
				hidden, err = g.hidesResult(ctx, t, o.Path)
			}
			if !hidden && !yield(o, err) {
				return
			}
		}
	}
}
