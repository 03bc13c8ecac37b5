package systables

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/catalog"
	"github.com/winnowdb/winnow/exec/dialect"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/ddl"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
)

// Show runs SHOW and DESCRIBE. It returns their rows or, for some of Trino's forms, a query that the caller runs instead.
func (r Reader) Show(ctx context.Context, st ast.Statement) (rows *ddl.Rows, query *ast.Query, err error) {
	if show, ok := st.(*ast.Show); ok && show.Kind == ast.ShowQueries {
		rows, err = r.showQueries(ctx)
		return rows, nil, err
	}
	sql, err := r.rewrite(ctx, st)
	if err != nil {
		return nil, nil, err
	}
	if sql != "" {
		q, err := parse.One(dialect.Athena, sql)
		if err != nil {
			return nil, nil, err
		}
		return nil, q.(*ast.Query), nil
	}
	env, err := r.Host.Env(ctx)
	if err != nil {
		return nil, nil, err
	}
	if show, ok := st.(*ast.Show); ok {
		if st, err = ddl.WithoutEscape(show); err != nil {
			return nil, nil, err
		}
	}
	if show := asShowColumns(st); show != nil && r.ForTrino {
		rows, err = r.trinoColumns(env, show)
		return rows, nil, err
	}
	switch st := st.(type) {
	case *ast.Show:
		env.Bind.Snapshot = r.shownIn(env.Bind.Snapshot, st)
		if st.Kind == ast.ShowDatabases && !st.Database.Given() {
			r.warn(env.Bind.Snapshot.Unlisted(nil))
		}
		rows, err = env.Show(ctx, st)
	case *ast.Describe:
		rows, err = env.Describe(ctx, ofTable(st))
	case *ast.ShowRights:
		rows, err = env.ShowRights(st)
	}
	return rows, nil, err
}

// shownIn returns snap with the built-in databases that st lists, or whose tables it lists.
func (r Reader) shownIn(snap *catalog.Snapshot, st *ast.Show) *catalog.Snapshot {
	out := *snap
	out.Databases = map[string]*catalog.Database{}
	in := cmp.Or(st.Database.Name, r.Values.Database)
	listsTables := st.Kind == ast.ShowTables || st.Kind == ast.ShowViews || st.Kind == ast.ShowTableExtended
	switch {
	case st.Kind == ast.ShowDatabases && st.Database.Name == systemCatalog:
		for _, name := range builtinDatabases {
			if within, ok := strings.CutPrefix(name, systemCatalog+"."); ok {
				out.Databases[within] = r.builtin(name)
			}
		}
		return &out
	case st.Kind == ast.ShowDatabases && r.ForTrino:
		out.Databases[InformationSchema] = r.builtin(InformationSchema)
	case listsTables && slices.Contains(builtinDatabases, in):
		out.Databases[in] = r.builtin(in)
	default:
		return snap
	}
	maps.Copy(out.Databases, snap.Databases)
	return &out
}

// asShowColumns returns a DESCRIBE or SHOW COLUMNS that Trino has too as the latter, and otherwise nil.
func asShowColumns(st ast.Statement) *ast.Show {
	switch st := st.(type) {
	case *ast.Describe:
		isPlain := st.Mode == "" && st.Partition == nil && st.Column == nil
		if st.Kind == ast.DescribeTable && isPlain {
			return &ast.Show{Kind: ast.ShowColumns, Table: &st.Name}
		}
	case *ast.Show:
		if st.Kind == ast.ShowColumns && !st.Sorted && !st.Database.Given() {
			return st
		}
	}
	return nil
}

// trinoColumns runs SHOW COLUMNS with Trino's result.
func (r Reader) trinoColumns(env *ddl.Env, st *ast.Show) (*ddl.Rows, error) {
	t, err := env.ShownTable(st)
	if err != nil {
		return nil, err
	}
	matches, err := ddl.Pattern(st.Pattern)
	if err != nil {
		return nil, err
	}
	rows, typeName := &ddl.Rows{Columns: []string{"Column", "Type", "Extra", "Comment"}}, r.typeNames(t)
	for i, c := range t.AllColumns() {
		if matches(c.Name) {
			row := []*string{&c.Name, new(typeName(c.Type)), new(extraInfo(t, i)), new(redact.Text(c.Comment))}
			rows.Cells = append(rows.Cells, row)
		}
	}
	return rows, nil
}

func (r Reader) showQueries(ctx context.Context) (*ddl.Rows, error) {
	who, err := r.Host.Privileges(ctx)
	if err != nil {
		return nil, err
	}
	var rows [][]*string
	for _, q := range r.Tracker.View(who).Statements() {
		since := q.Started.UTC().Format("2006-01-02 15:04:05")
		text := q.SQL()
		rows = append(rows, []*string{&q.ID, &q.User, &since, &text})
	}
	return &ddl.Rows{Columns: []string{"query_id", "user", "started", "statement"}, Cells: rows}, nil
}

// rewrite returns the query that implements a form of SHOW or DESCRIBE, or "" if there is none.
func (r Reader) rewrite(ctx context.Context, st ast.Statement) (string, error) {
	switch st := st.(type) {
	case *ast.Show:
		switch st.Kind {
		case ast.ShowCatalogs:
			return ShowCatalogs(st), nil
		case ast.ShowSession:
			return ShowSession(st), nil
		case ast.ShowSchedules:
			return "select schedule_name as name from information_schema.scheduled_queries order by 1", nil
		case ast.ShowStats:
			return r.showStats(ctx, st)
		}
	case *ast.Describe:
		if st.Kind == ast.DescribeInput || st.Kind == ast.DescribeOutput {
			return r.describePrepared(ctx, st)
		}
	}
	return "", nil
}

func (r Reader) showStats(ctx context.Context, st *ast.Show) (string, error) {
	ddlEnv, err := r.Host.Env(ctx)
	if err != nil {
		return "", err
	}
	env := ddlEnv.Bind
	if st.Query == nil {
		if t := env.Snapshot.Table(cmp.Or(st.Table.Database(), r.Values.Database), st.Table.Name()); t != nil {
			if t, err = ddlEnv.Current(*st.Table); err != nil {
				return "", err
			}
			return ShowStats(t), nil
		}
		return "", diag.At(st.Table.Span(), diag.Unknown, "no table %q", st.Table.Name()).
			WithNoTable("", st.Table.Name()).WithHint("SHOW TABLES lists them")
	}
	n, err := bind.Query(env, st.Query)
	if err != nil {
		return "", err
	}
	return ShowStats(logical.TableOf(n, "")), nil // nothing is known of a query but its columns
}

// describePrepared returns the query that implements DESCRIBE INPUT or DESCRIBE OUTPUT. It returns "" if the prepared statement does not exist but a
// table named "input" or "output" does, because Hive uses the same syntax to describe a column of that table.
func (r Reader) describePrepared(ctx context.Context, st *ast.Describe) (string, error) {
	text, named, err := r.Session.Executed(&ast.Execute{Name: st.Name.Parts[0]})
	if err != nil {
		snap, serr := r.Host.Snapshot(ctx)
		if serr != nil || text == "" && snap.Table(r.Values.Database, string(st.Kind)) != nil {
			return "", serr
		}
		return "", err
	}
	params, header, err := r.Host.Describe(ctx, text, named)
	if err != nil {
		return "", err
	}
	if st.Kind == ast.DescribeInput {
		return DescribeInput(params, bind.ShownDigits(nil, r.Values.Settings)), nil
	}
	return DescribeOutput(header.Columns), nil
}

// ofTable reinterprets DESCRIBE INPUT c or DESCRIBE OUTPUT c as describing column c of a table named "input" or "output". It returns other statements
// unchanged.
func ofTable(st *ast.Describe) *ast.Describe {
	if st.Kind != ast.DescribeInput && st.Kind != ast.DescribeOutput {
		return st
	}
	table := ast.QName{Pos: st.Pos, Parts: []ast.Ident{{Pos: st.Pos, Name: string(st.Kind)}}}
	return &ast.Describe{Pos: st.Pos, Kind: ast.DescribeTable, Name: table, Column: st.Name.Parts}
}
