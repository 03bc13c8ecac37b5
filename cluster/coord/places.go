package coord

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/catalog/projection"
	"github.com/winnowdb/winnow/connectors"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/rights"
	"github.com/winnowdb/winnow/proto/diag"
)

// place is a path that a statement names.
type place struct {
	path string
	at   ast.Node
}

// placesOf returns the paths in st: of tables and partitions, and of files that are loaded, read or written. fixed is false if a path is not known
// before the statement runs.
func placesOf(st ast.Statement) (all []place, fixed bool) {
	fixed = true
	add := func(path string, at ast.Node) {
		if path != "" {
			all = append(all, place{path, at})
		}
	}
	dir := func(t *ast.InsertTarget) {
		if t.Dir != nil {
			add(t.Dir.Path, t.Dir)
		}
	}
	switch st := st.(type) {
	case *ast.CreateTable:
		add(st.Location, st)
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
		add(st.Path, st)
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

// checkPlaces refuses paths outside the folders of --allow-path. If users log in, it also refuses paths to tables that the user may only see in
// part.
func (s *statement) checkPlaces(ctx context.Context, st ast.Statement) error {
	if s.c.cfg.Rights == nil && s.c.cfg.Paths == nil {
		return nil
	}
	all, fixed := placesOf(st)
	if db := s.session.Settings[funcs.GeoDatabase]; db != "" {
		all = append(all, place{db, st})
	}
	if len(all) == 0 && fixed {
		return nil
	}
	r, err := s.rights(ctx)
	if err != nil {
		return err
	}
	if r != nil && r.Admin() && s.c.cfg.Paths == nil {
		return nil
	}
	if !fixed {
		return denied(st, "a path that is not a plain text is refused, since it cannot be checked").WithHint("write the path itself")
	}
	for _, p := range all {
		if err := s.reaches(ctx, r, p); err != nil {
			return err
		}
	}
	return nil
}

// checkPlace is checkPlaces for one path that the binder has found. r are the rights of the user who reads it.
func (s *statement) checkPlace(ctx context.Context, r *rights.Rights, path string) error {
	if s.c.cfg.Rights == nil && s.c.cfg.Paths == nil || r != nil && r.Admin() && s.c.cfg.Paths == nil {
		return nil
	}
	return s.reaches(ctx, r, place{path, &ast.Literal{}})
}

// templateProperty is the table property with the pattern of its partitions' locations.
const templateProperty = "storage.location.template"

// allowedTable returns a function that refuses table definitions which lead to files in other ways than by LOCATION; nil if all are allowed.
func (s *statement) allowedTable(ctx context.Context) func(t *catalog.Table) *diag.Error {
	if s.c.cfg.Rights == nil && s.c.cfg.Paths == nil {
		return nil
	}
	return func(t *catalog.Table) *diag.Error {
		r, err := s.rights(ctx)
		if err != nil {
			return diag.Errorf(diag.KindOf(err), "%w", err)
		}
		if r != nil && !r.Admin() {
			switch {
			case t.Format.Links():
				return diag.Errorf(diag.Denied, "only administrators can create tables whose files contain the paths of the data")
			case t.Handler != "" && !slices.Contains(fileHandlers, strings.ToLower(t.Handler)):
				return diag.Errorf(diag.Denied, "%s tables use the server's own account: only administrators can create them", t.Handler)
			}
		}
		for k, v := range t.Props {
			if !strings.EqualFold(k, templateProperty) {
				continue
			}
			var refused *diag.Error
			if err := s.checkPlace(ctx, r, projection.Folder(v)); errors.As(err, &refused) {
				return diag.Errorf(refused.Kind, "%s: %s", k, refused.Msg).WithHint("%s", refused.Hint)
			} else if err != nil {
				return diag.Errorf(diag.KindOf(err), "%w", err)
			}
		}
		return nil
	}
}

// fileHandlers are the handlers of single files. Their location is checked.
var fileHandlers = []string{"xlsx", "csv", "html"}

// reaches returns an error if the user may not use a path.
func (s *statement) reaches(ctx context.Context, r *rights.Rights, p place) error {
	at, err := realPath(p.path)
	if err != nil {
		return denied(p.at, "the path cannot be checked: it is refused")
	}
	open := func(root string) bool {
		root, err := realPath(root)
		return err == nil && connectors.Below(at, root)
	}
	if !slices.ContainsFunc(s.c.cfg.Paths, open) {
		return denied(p.at, "paths outside the folders of --allow-path are refused").WithHint("an administrator of the server can open a folder with --allow-path")
	}
	if r == nil || r.Admin() {
		return nil
	}
	near := func(location string) bool {
		location, err := realPath(location)
		return err != nil || connectors.Below(at, location) || connectors.Below(location, at)
	}
	closed := denied(p.at, "a table lies there that you may not see all of")
	if near(s.c.cfg.Warehouse) {
		return closed
	}
	whole := r.Whole()
	for name, why := range whole.Away {
		return diag.At(p.at.Span(), diag.Unavailable, "the path cannot be checked, since a table of %s may lie there: %w", name, why)
	}
	if err := whole.List(); err != nil {
		return err
	}
	for _, db := range whole.Databases {
		for t := range db.Tables.All() {
			if t.Damaged != nil && t.Catalog != "" && (t.Location != "" && near(t.Location) || diag.KindOf(t.Damaged) == diag.Unavailable) {
				return closed // without an answer of the other catalog the table may be anywhere
			}
			if t.Kind == catalog.View || t.Damaged != nil || r.SeesAll(t) && r.May(rights.Insert, t) {
				continue
			}
			if near(t.Location) {
				return closed
			}
			elsewhere, err := s.partitionsNear(ctx, t, near)
			if err != nil {
				return err
			}
			if elsewhere {
				return closed
			}
		}
	}
	return nil
}

// partitionsNear reports whether the folder of a partition of t contains a path, or is below it.
func (s *statement) partitionsNear(ctx context.Context, t *catalog.Table, near func(string) bool) (bool, error) {
	if !t.IsPartitioned() || t.PathPartitioned() || t.Handler != "" {
		return false, nil
	}
	rec, _, err := s.conn.source.Partitions(ctx, t, nil)
	if err != nil {
		return false, err
	}
	defer rec.Release()
	root := strings.TrimSuffix(t.Location, "/") + "/"
	return slices.ContainsFunc(catalog.Specs(t, rec), func(p catalog.PartitionSpec) bool {
		return !strings.HasPrefix(p.Location, root) && near(p.Location)
	}), nil
}

// realPath returns the real path of a location: without ., .., patterns and symbolic links. The missing end of a path is added to the real path of
// the nearest folder that exists.
func realPath(location string) (string, error) {
	if strings.ContainsRune(location, 0) {
		return "", errors.New("it holds a zero byte")
	}
	if connectors.Scheme(location) == "file" {
		location = "/" + strings.TrimLeft(location[len("file:"):], "/")
	}
	location, err := connectors.Absolute(location)
	if err != nil {
		return "", err
	}
	folder, _ := connectors.Glob(location)
	if scheme := connectors.Scheme(folder); scheme != "" {
		head, rest, _ := strings.Cut(folder, "://")
		if slices.Contains(strings.Split(rest, "/"), "..") {
			return "", errors.New("it has .. for a folder")
		}
		switch head = strings.ToLower(head); head {
		case "s3a", "s3n":
			head = "s3"
		}
		host, key, _ := strings.Cut(rest, "/")
		return head + "://" + strings.ToLower(host) + path.Clean("/"+key), nil
	}
	at := filepath.Clean(filepath.FromSlash(folder))
	rest := ""
	for {
		real, err := filepath.EvalSymlinks(at)
		if err == nil {
			return filepath.ToSlash(filepath.Join(real, rest)), nil
		}
		up := filepath.Dir(at)
		if !errors.Is(err, fs.ErrNotExist) || up == at {
			return "", err
		}
		// A link without a target could get one later.
		if _, err := os.Lstat(at); err == nil {
			return "", err
		}
		rest = filepath.Join(filepath.Base(at), rest)
		at = up
	}
}
