package access

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"sync"
	"time"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

var errClosedCatalog = errors.New("a part of the catalog is closed to the server")

// ownersOf returns the tables whose privileges apply to p, which resolves to at.
//
// A new file reveals and removes nothing. So it does not depend on a database that cannot be read, and the costly part
// of the search is only for a folder that may belong to a table, because it has data.
func (c *Checker) ownersOf(ctx context.Context, r *privileges.Set, p namedPath, at string, isNew bool) ([]catalog.Owner, error) {
	q := catalog.Question{Locations: []string{p.path}, Depth: catalog.Exhaustive, Partial: isNew}
	if isNew && !c.mayHaveData(ctx, connectors.Parent(at)) {
		q.Depth = catalog.Nearby
	}
	trusted := p.listedBy != nil && hasTrustedMetadata(r, p.listedBy) // such tables often share a folder for their data
	switch {
	case isNew || trusted: // no file of another table is read or removed
		q.Written = func() time.Time { return time.Time{} }
	case !p.overwritten:
		q.Written = sync.OnceValue(func() time.Time { return c.lastWritten(ctx, at) })
	}
	owners, err := c.Source.Owners(ctx, q)
	var refusal *diag.Error
	if errors.As(err, &refusal) && refusal.Kind == diag.Denied {
		const text = "cannot check whether the files belong to another table, because %w: %s"
		return nil, diag.Errorf(diag.Denied, text, errClosedCatalog, refusal.Msg).WithHint("%s", refusal.Hint)
	}
	if err != nil {
		return nil, err
	}
	if q.Depth == catalog.Exhaustive && !trusted && !p.declared {
		declared, err := c.declaredOwners(ctx, r, q)
		if err != nil {
			return nil, err
		}
		owners = append(owners, declared...)
	}
	return slices.DeleteFunc(owners, func(o catalog.Owner) bool {
		return o.Table == nil || o.Is(p.listedBy) && !p.listedBy.ByPath
	}), nil
}

// declaredOwners returns the tables whose metadata declares a folder that matches q. An ordinary user's table
// gets only folders that could be its location, so that it cannot lock others out.
func (c *Checker) declaredOwners(ctx context.Context, r *privileges.Set, q catalog.Question) ([]catalog.Owner, error) {
	owners, err := c.Folders.Owners(ctx, q, func(t *catalog.Table) bool { return restricts(r, t) })
	return slices.DeleteFunc(owners, func(o catalog.Owner) bool {
		user := r.OwnerOf(o.Table)
		return user != nil && diag.KindOf(c.checkPath(ctx, user, namedPath{path: o.Location, declared: true})) == diag.Denied
	}), err
}

// restricts reports whether there is something that the user may not do with the files of t.
func restricts(r *privileges.Set, t *catalog.Table) bool {
	return !r.MayUseFiles(t) || !r.May(privileges.Delete, t)
}

// isVacant reports whether there is certainly no file at or below a path, which resolves to at.
func (c *Checker) isVacant(ctx context.Context, named, at string) bool {
	if connectors.Scheme(at) != "" && catalog.Canonical(named) != at { // keys with // or /./ are other objects
		return false
	}
	store, err := c.Set.Store(at)
	if err != nil {
		return false
	}
	for range store.List(ctx, at) {
		return false
	}
	return true
}

// mayHaveData is false if the first files of a folder are only results and hidden files.
func (c *Checker) mayHaveData(ctx context.Context, folder string) bool {
	const examined = 100
	store, err := c.Set.Store(folder)
	if err != nil {
		return true
	}
	seen := 0
	for o, err := range store.List(ctx, folder+"/") {
		isData := connectors.Parent(o.Path) == folder && !connectors.Hidden(path.Base(o.Path)) && !visibility.LikeResult(o.Path)
		if isData || err != nil {
			return true
		}
		seen++
		if seen == examined {
			break
		}
	}
	return false
}

// lastWritten returns the time of the newest file at or below a path, or the present if one listing does not show it.
func (c *Checker) lastWritten(ctx context.Context, at string) (newest time.Time) {
	const examined = 1000
	store, err := c.Set.Store(at)
	if err != nil {
		return c.Folders.Now()
	}
	seen := 0
	for o, err := range store.List(ctx, at) {
		seen++
		if err != nil || seen == examined {
			return c.Folders.Now()
		}
		if o.ModTime.After(newest) {
			newest = o.ModTime
		}
	}
	return cmp.Or(newest, c.Folders.Now())
}
