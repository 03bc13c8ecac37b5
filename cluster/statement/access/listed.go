package access

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/cluster/files/versions"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
)

// FilesOf returns the check for the paths that the metadata of t names, or nil if all are allowed. Whoever can write
// that metadata chooses them, so a path outside the location of t counts as if the user had named its folder.
func (c *Checker) FilesOf(ctx context.Context, r *privileges.Set, t *catalog.Table) func(path string) error {
	if c.unrestricted() || r != nil && r.Admin() && c.Paths == nil {
		return nil
	}
	var mu sync.Mutex
	var resolver catalog.Resolver
	root, allowed := resolver.Folder(t.Location), map[string]bool{}
	if hasTrustedMetadata(r, t) {
		root = resolver.Folder(versions.Root(t))
	}
	check := func(path string) error {
		at, err := resolver.Resolve(path)
		if err != nil || slices.Contains(strings.Split(path, "/"), "..") {
			return diag.Errorf(diag.Denied, "access to it cannot be checked")
		}
		folder := cmp.Or(at[:strings.LastIndexByte(at, '/')+1], "/")
		if own := t.Location != "" && connectors.Below(at, root); !own && !allowed[folder] {
			p := namedPath{path: folder, listedBy: t}
			if err := c.checkPath(ctx, r, p); err != nil {
				return err
			}
			c.Permit.add(&read{by: r, path: p})
			allowed[folder] = true
		}
		return visibility.CheckFile(ctx, c.Set, at)
	}
	return func(path string) error {
		mu.Lock()
		defer mu.Unlock()
		err := check(path)
		if diag.KindOf(err) != diag.Denied || errors.Is(err, errClosedCatalog) {
			return err
		}
		// The path is left out, because users who see only a part of the table get this error too.
		return diag.Errorf(diag.Denied, "the metadata of a table names a file that you may not read").
			WithHint("files outside the table's location must be in a folder of --allow-path, and not in a protected table")
	}
}

// hasTrustedMetadata reports whether no ordinary user can have chosen the metadata of t. winnow creates no such table
// in an attached catalog.
func hasTrustedMetadata(r *privileges.Set, t *catalog.Table) bool {
	attached := t.Catalog != "" && !t.Temporary && !t.ByPath
	return attached || r != nil && r.PlacedByAdmin(t)
}
