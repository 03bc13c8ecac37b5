package access

import (
	"context"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/cluster/files/visibility"
	"github.com/winnowdb/winnow/cluster/warehouse/trash"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/privileges"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/lazyregexp"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/settings/property"
)

// namedPath is a file or folder path that appears in a statement.
type namedPath struct {
	path        string
	at          ast.Node
	overwritten bool
	filled      bool // it is the location of CREATE TABLE AS

	listedBy *catalog.Table // whose metadata names files in it; may be nil
	declared bool           // the metadata of a table claims it as a folder
}

type outputKey struct{}

// Output tells where a statement of Athena's API may create files.
type Output struct {
	Folder string // takes new files at any depth, without --allow-path; may be ""
	ID     string // of the statement
}

// wranglerFolder matches the random name of the table through which awswrangler reads a result by default.
var wranglerFolder = lazyregexp.New(`^temp_table_[0-9a-f]{32}$`)

// isOwnFolder reports whether no other statement will choose this name for a folder. Only there does a table count as
// new files. Elsewhere it could read what others write later.
func (o Output) isOwnFolder(name string) bool {
	return o.ID != "" && (name == o.ID || wranglerFolder().MatchString(name))
}

// WithOutput returns a context for the statement with this output.
func WithOutput(ctx context.Context, o Output) context.Context {
	return context.WithValue(ctx, outputKey{}, o)
}

// pathsOf returns the paths that appear in st: the locations of tables and partitions, and the files that are loaded, read or written. fixed is false if
// a path is not known until the statement runs.
func pathsOf(st ast.Statement) (all []namedPath, fixed bool) {
	fixed = true
	add := func(path string, at ast.Node) {
		if path != "" {
			all = append(all, namedPath{path: path, at: at})
		}
	}
	dir := func(t *ast.InsertTarget) {
		if t.Dir != nil {
			all = append(all, namedPath{path: t.Dir.Path, at: t.Dir, overwritten: true})
		}
	}
	switch st := st.(type) {
	case *ast.CreateTable:
		if st.Location != "" {
			all = append(all, namedPath{path: st.Location, at: st, filled: st.As != nil})
		}
		if st.LikeFile != nil {
			add(st.LikeFile.Path, st.LikeFile)
		}
	case *ast.CreateDatabase:
		add(st.Location, st)
	case *ast.AlterDatabase:
		add(st.Location, st)
	case *ast.AlterTable:
		switch a := st.Action.(type) {
		case *ast.SetLocation:
			add(a.Location, a)
		case *ast.AddPartitions:
			for i := range a.Partitions {
				add(a.Partitions[i].Location, a.Partitions[i])
			}
		}
	case *ast.Load:
		add(st.Path, st)
	case *ast.Unload:
		all = append(all, namedPath{path: st.Path, at: st, overwritten: true})
	case *ast.Insert:
		dir(&st.Target)
	case *ast.MultiInsert:
		for i := range st.Inserts {
			dir(&st.Inserts[i].Target)
		}
	}
	ast.Walk(st, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Table:
			add(n.Path, n)
		case *ast.Call:
			if n.Name.Name() != "in_file" || len(n.Args) < 2 {
				break
			}
			if l, ok := n.Args[1].(*ast.Literal); ok && l.Kind == ast.LitString {
				add(l.Text, n)
			} else {
				fixed = false
			}
		}
		return true
	})
	return all, fixed
}

// checkPaths returns an error if st uses a path outside the folders given by --allow-path. With authentication, it also rejects paths to the files of
// tables that the user may only read in part.
func (c *Checker) checkPaths(ctx context.Context, st ast.Statement) error {
	if c.unrestricted() {
		return nil
	}
	if err := c.checkTargets(ctx, st); err != nil {
		return err
	}
	all, fixed := pathsOf(st)
	if db := settings.GeoDatabase.Get(c.Session.Settings); db != "" {
		all = append(all, namedPath{path: db, at: st})
	}
	if len(all) == 0 && fixed {
		return nil
	}
	r, err := c.Host.Privileges(ctx)
	if err != nil {
		return err
	}
	if r != nil && r.Admin() && c.Paths == nil {
		return nil
	}
	if !fixed {
		return denied(st, "a path must be a string literal, because access to a computed path cannot be checked").WithHint("write the path as a literal")
	}
	for _, p := range all {
		if err := c.checkNamedPath(ctx, r, p); err != nil {
			return err
		}
	}
	return nil
}

// checkPath is like checkPaths, but checks a single path that the binder has found. r holds the privileges of the user who reads the path.
func (c *Checker) checkPath(ctx context.Context, r *privileges.Set, p namedPath) error {
	if c.unrestricted() || r != nil && r.Admin() && c.Paths == nil {
		return nil
	}
	p.at = &ast.Literal{}
	return c.checkNamedPath(ctx, r, p)
}

// TableCheck returns a function that rejects table definitions that refer to files by other means than LOCATION, as symlink tables do. It returns nil if
// all definitions are allowed.
func (c *Checker) TableCheck(ctx context.Context) func(t *catalog.Table) *diag.Error {
	if c.unrestricted() {
		return nil
	}
	return func(t *catalog.Table) *diag.Error {
		r, err := c.Host.Privileges(ctx)
		if err != nil {
			return diag.Errorf(diag.KindOf(err), "%w", err)
		}
		if r != nil && !r.Admin() {
			switch {
			case t.Format.Links():
				return diag.Errorf(diag.Denied, "only administrators can create symlink tables, whose files list the paths of the data")
			case t.Handler != "" && !slices.Contains(fileHandlers, strings.ToLower(t.Handler)):
				return diag.Errorf(diag.Denied, "%s tables use the server's own account: only administrators can create them", t.Handler)
			}
		}
		for k, v := range t.Properties() {
			if namesIndex := property.Index.Names(k) && v != ""; !namesIndex && !property.Template.Names(k) {
				continue
			}
			var refused *diag.Error
			if err := c.checkPath(ctx, r, namedPath{path: projection.Folder(v)}); errors.As(err, &refused) {
				return diag.Errorf(refused.Kind, "%s: %s", k, refused.Msg).WithHint("%s", refused.Hint)
			} else if err != nil {
				return diag.Errorf(diag.KindOf(err), "%w", err)
			}
		}
		return nil
	}
}

// fileHandlers are the storage handlers that read a single file. The path check on the table's location covers that file.
var fileHandlers = []string{"xlsx", "csv", "html"}

// checkNamedPath returns an error if the user may not use a path.
func (c *Checker) checkNamedPath(ctx context.Context, r *privileges.Set, p namedPath) error {
	if connectors.ReadPath(p.path) == connectors.Stdin && !p.overwritten {
		return diag.Place(connectors.NoStdin(), p.at.Span())
	}
	var resolver catalog.Resolver
	at, err := resolver.Resolve(p.path)
	if err != nil {
		return denied(p.at, "the path is refused, because access to it cannot be checked")
	}
	open := func(root string) bool {
		root, err := resolver.Resolve(root)
		return err == nil && connectors.Below(at, root)
	}
	output, _ := ctx.Value(outputKey{}).(Output)
	inOutput := output.Folder != "" && open(output.Folder)
	onlyWrites := p.overwritten || p.filled && output.isOwnFolder(path.Base(at))
	isNew := sync.OnceValue(func() bool { return onlyWrites && c.isVacant(ctx, p.path, at) })
	if allowed := slices.ContainsFunc(c.Paths, open) || inOutput && isNew(); !allowed {
		return denied(p.at, "paths outside the folders of --allow-path are refused").WithHint("a server administrator can allow a folder with --allow-path")
	}
	if r == nil || r.Admin() {
		return nil
	}
	if err := visibility.CheckFile(ctx, c.Set, at); err != nil {
		return diag.Place(err, p.at.Span())
	}
	if strings.Contains(strings.ToLower(at)+"/", "/"+trash.OutsideFolder+"/") { // no table's privileges cover it
		return denied(p.at, "the path is in the trash, which only administrators may read")
	}
	if connectors.InIndex(strings.ToLower(at)) {
		return denied(p.at, "the path is in a shared index, which only administrators may use as files")
	}
	partlyHidden := denied(p.at, "the path is refused, because it contains a table that you may not read in full")
	if catalog.Overlaps(at, resolver.Folder(c.Warehouse)) {
		return partlyHidden
	}
	owners, err := c.ownersOf(ctx, r, p, at, isNew())
	if err != nil {
		return diag.Place(err, p.at.Span())
	}
	for _, o := range owners {
		if !r.MayUseFiles(o.Table) {
			return partlyHidden
		}
	}
	protected := slices.IndexFunc(owners, func(o catalog.Owner) bool { return !r.May(privileges.Delete, o.Table) })
	if !p.overwritten || protected < 0 {
		return nil
	}
	store, err := c.Set.Store(p.path)
	if err != nil {
		return err
	}
	for _, err := range store.List(ctx, at+"/") { // writing to an empty folder only adds rows
		if err != nil {
			return err
		}
		return denied(p.at, "%s has no privilege to remove rows of %s, which is stored there", r.User(), owners[protected].Table.FullName())
	}
	return nil
}
