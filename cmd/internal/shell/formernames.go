package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/winnowdb/winnow/cluster/client"
	"github.com/winnowdb/winnow/cluster/inference/sample"
	"github.com/winnowdb/winnow/cluster/logsearch"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/compat"
	"github.com/winnowdb/winnow/proto/diag"
)

// formerNames is a client for scripts that know the tables of winnow PATH by the names of version 0.1. It creates such
// a table when a statement misses it, so that other sessions neither see it nor pay for it.
type formerNames struct {
	client.Client
	shell    *Shell
	database string                  // of the tables
	pending  map[string]sample.Named // the tables that are not created yet, by their former names
	present  map[string]string       // the name of today for each former one
	added    map[string]bool         // names of today that a script may want for tables of its own
}

// KeepFormerNames makes the former names of tables work. The caller then creates tables, in which a new name has been
// changed if it would take the place of another table.
func (s *Shell) KeepFormerNames(ctx context.Context, tables []sample.Named) error {
	former := sample.Former(tables)
	if !s.opts.Client.State().Level.Has(compat.ServiceNames) {
		copy(tables, former)
	}
	same := func(a, b sample.Named) bool { return a.Name == b.Name }
	if slices.EqualFunc(tables, former, same) {
		return nil
	}
	existing, err := logsearch.Tables(ctx, s.opts.Client)
	if err != nil {
		return err
	}
	c := &formerNames{
		Client: s.opts.Client, shell: s, database: s.opts.Client.State().Database,
		pending: map[string]sample.Named{}, present: map[string]string{}, added: map[string]bool{},
	}
	for i, old := range former {
		t := &tables[i]
		if same(*t, old) {
			continue
		}
		hasName := func(other sample.Named) bool { return other.Name == t.Name }
		for c.added[t.Name] || slices.Contains(existing, t.Name) || slices.ContainsFunc(former, hasName) {
			t.Name += "_files"
		}
		c.added[t.Name] = true
		c.pending[old.Name] = old
		c.present[old.Name] = t.Name
	}
	s.opts.Client = c
	for _, name := range existing { // no statement would miss these
		if _, hides := c.pending[name]; hides {
			if err := c.create(ctx, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// Query implements client.Client.
func (c *formerNames) Query(ctx context.Context, sql string, args ...any) (client.Rows, error) {
	return c.QueryWith(ctx, coord.Options{}, sql, args...)
}

// QueryWith implements client.Client.
func (c *formerNames) QueryWith(ctx context.Context, o coord.Options, sql string, args ...any) (client.Rows, error) {
	if err := c.makeRoom(ctx, sql); err != nil {
		return nil, err
	}
	for {
		rows, err := c.Client.QueryWith(ctx, o, sql, args...)
		name := missingTable(err)
		if _, known := c.pending[name]; !known {
			return rows, err
		}
		if err := c.create(ctx, name); err != nil {
			return nil, err
		}
	}
}

// missingTable returns the name of the table that err reports as unknown, without a suffix such as $files, or "".
func missingTable(err error) (name string) {
	d, ok := errors.AsType[*diag.Error](err)
	if !ok || d.Reason != diag.NoTable {
		return ""
	}
	name, _, _ = strings.Cut(d.Table.Name, "$")
	return strings.ToLower(name)
}

func (c *formerNames) create(ctx context.Context, name string) error {
	t := c.pending[name]
	delete(c.pending, name)
	c.shell.warning(fmt.Sprintf("%s is a former table name: the table is now called %s", name, c.present[name]))
	_, err := c.shell.do(ctx, fmt.Sprintf("create temporary table %s like file %s%s",
		ast.QuoteTable(c.database, name), ast.Quote(t.Location), t.Properties()))
	return err
}

// makeRoom drops a table with a new name if sql creates one of that name: create table logs as select * from t03.
func (c *formerNames) makeRoom(ctx context.Context, sql string) error {
	var created ast.QName
	st, _ := parse.One(c.shell.dialect, sql) // running it reports errors
	switch st := st.(type) {
	case *ast.CreateTable:
		if st.Temporary && st.LikeFile != nil { // as are the tables of the paths themselves
			return nil
		}
		created = st.Name
	case *ast.CreateView:
		created = st.Name
	default:
		return nil
	}
	name, database := strings.ToLower(created.Name()), created.Database()
	if !c.added[name] || !strings.EqualFold(cmp.Or(database, c.State().Database), c.database) {
		return nil
	}
	table := ast.QuoteTable(c.database, name)
	if ours, err := c.isOverFiles(ctx, table); !ours {
		return err
	}
	delete(c.added, name)
	_, err := c.shell.do(ctx, "drop table "+table)
	return err
}

// isOverFiles reports whether a table is temporary and external, so that dropping it loses nothing.
func (c *formerNames) isOverFiles(ctx context.Context, table string) (bool, error) {
	start, err := client.FirstValue(ctx, c.Client, "show create table "+table)
	if missingTable(err) != "" {
		return false, nil
	}
	return strings.HasPrefix(start, "CREATE TEMPORARY EXTERNAL TABLE"), err
}

// direct returns the client with which the shell was created.
func (s *Shell) direct() client.Client {
	if c, ok := s.opts.Client.(*formerNames); ok {
		return c.Client
	}
	return s.opts.Client
}
