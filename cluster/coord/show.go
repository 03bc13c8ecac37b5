package coord

import (
	"context"

	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/ddl"
)

// show runs SHOW and DESCRIBE.
func (s *statement) show(ctx context.Context, st ast.Statement) (*Result, error) {
	if show, ok := st.(*ast.Show); ok && show.Kind == ast.ShowQueries {
		return s.showQueries(ctx)
	}
	env, err := s.ddlEnv(ctx)
	if err != nil {
		return nil, err
	}
	var rows *ddl.Rows
	switch st := st.(type) {
	case *ast.Show:
		rows, err = env.Show(ctx, st)
	case *ast.Describe:
		rows, err = env.Describe(ctx, st)
	}
	if err != nil {
		return nil, err
	}
	return s.c.textResult(rows.Columns, rows.Cells), nil
}

func (s *statement) showQueries(ctx context.Context) (*Result, error) {
	who, err := s.rights(ctx)
	if err != nil {
		return nil, err
	}
	var rows [][]*string
	for _, r := range own(who, s.c.Queries(), func(r *Running) string { return r.User }) {
		since := r.Started.UTC().Format("2006-01-02 15:04:05")
		text := r.SQL()
		rows = append(rows, []*string{&r.ID, &r.User, &since, &text})
	}
	return s.c.textResult([]string{"query_id", "user", "started", "statement"}, rows), nil
}
