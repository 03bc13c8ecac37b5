package coord

import (
	"context"
	"fmt"
	"slices"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/proto/diag"
)

// maintain runs the statements of Hive that need little or no work here, such as RELOAD FUNCTIONS.
func (s *statement) maintain(ctx context.Context, st ast.Statement) (*Result, error) {
	switch st := st.(type) {
	case *ast.Refresh:
		if err := s.refresh(ctx, st.Name); err != nil {
			return nil, err
		}
	case *ast.Dfs:
		return s.dfs(ctx, st)
	}
	return s.c.done(), nil
}

// resource runs ADD, DELETE and LIST of files, jars and archives. The connection only remembers their paths.
func (r sessionRunner) resource(st *ast.Resource) (*Result, error) {
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	added := r.conn.added[st.Kind]
	switch st.Verb {
	case "list":
		return r.c.lines("resource", slices.Clone(added)), nil
	case "delete":
		added = slices.DeleteFunc(added, func(path string) bool { return slices.Contains(st.Paths, path) })
	default:
		if st.Kind == "jar" {
			r.warned = append(r.warned, "winnow runs no Java: add jar does nothing")
		}
		for _, path := range st.Paths {
			if !slices.Contains(added, path) {
				added = append(added, path)
			}
		}
	}
	r.conn.added[st.Kind] = added
	return r.c.done(), nil
}

// dfs runs dfs -ls. Other verbs would change data that is not winnow's.
func (s *statement) dfs(ctx context.Context, st *ast.Dfs) (*Result, error) {
	if len(st.Args) < 2 || st.Args[0] != "-ls" {
		return nil, diag.At(st.Span(), diag.Unsupported, "dfs supports only -ls PATH")
	}
	store, err := s.c.cfg.Set.Store(st.Args[1])
	if err != nil {
		return nil, err
	}
	var out []string
	for o, err := range store.List(ctx, st.Args[1]) {
		if err != nil {
			return nil, err
		}
		out = append(out, fmt.Sprintf("%12d %s %s", o.Size, o.ModTime.UTC().Format("2006-01-02 15:04"), o.Path))
	}
	return s.c.lines("path", out), nil
}
