package visibility

import (
	"context"
	"iter"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// guard keeps from one statement the files to which no grant or rule applies: backups, and other users' results.
type guard struct {
	rights  func() (*privileges.Set, error)
	allowed sync.Map // the folders that have been checked for backups
}

type guardKey struct{}

// Guard returns a context in which CheckFile and Guarded apply these privileges.
func Guard(ctx context.Context, rights func() (*privileges.Set, error)) context.Context {
	return context.WithValue(ctx, guardKey{}, &guard{rights: sync.OnceValues(rights)})
}

func (g *guard) admin() (bool, error) {
	r, err := g.rights()
	return err == nil && r.Admin(), err
}

// hidesResult reports whether path is a result that the user may not read as a file of t, which may be nil.
func (g *guard) hidesResult(t *catalog.Table, path string) (bool, error) {
	unfinished := isUnfinished(path)
	if !unfinished && !LikeResult(path) {
		return false, nil
	}
	r, err := g.rights()
	if err != nil || r.Admin() || !unfinished && !othersResult(path, r.User()) {
		return false, err
	}
	published := t != nil && r.PlacedByAdmin(t) && connectors.Below(catalog.Canonical(path), catalog.Canonical(t.Location))
	return !published, nil
}

// CheckFile returns an error if path is in a backup, or is a result, that the user of ctx may not read.
func CheckFile(ctx context.Context, set *connectors.Set, path string) error {
	g, guarded := ctx.Value(guardKey{}).(*guard)
	if !guarded {
		return nil
	}
	hidden, err := g.hidesResult(nil, path)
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
	g, guarded := ctx.Value(guardKey{}).(*guard)
	return func(yield func(connectors.Object, error) bool) {
		for o, err := range listed {
			if err == nil && describesResult(o.Path) {
				continue
			}
			hidden := false
			if guarded && err == nil {
				err = g.checkBackup(ctx, set, o.Path)
			}
			if guarded && err == nil {
				hidden, err = g.hidesResult(t, o.Path)
			}
			if !hidden && !yield(o, err) {
				return
			}
		}
	}
}
