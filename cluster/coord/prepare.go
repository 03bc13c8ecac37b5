package coord

import (
	"context"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/parse"
	"github.com/winnowdb/winnow/proto/diag"
)

// Prepared describes a statement before it runs.
type Prepared struct {
	// Schema is the schema of the rows. It has no fields if the statement returns no rows.
	Schema *arrow.Schema
	// Params has the type of each ?; nil: the statement does not determine it.
	Params []arrow.DataType
	// Acts: the statement does more than return rows. It runs when a client executes it, even if the client fetches no rows.
	Acts bool
}

// Prepare checks sql without running it. The schema of the rows can depend on the types of values, the values of its ? marks. SHOW and DESCRIBE are
// run to find out their schema.
func (n *Conn) Prepare(ctx context.Context, sql string, values ...expr.Expr) (_ Prepared, err error) {
	defer func() {
		if err != nil { // the statement will not run, but the history shows the error
			_, run := n.coord.enter(ctx, n, sql)
			n.coord.leave(run, err)
		}
	}()
	none := Prepared{Schema: arrow.NewSchema(nil, nil)}
	text, err := n.Substitute(sql)
	if err != nil {
		return none, err
	}
	list, err := parse.Parse(n.Dialect(), text)
	if err != nil || len(list) == 0 {
		return none, err
	}
	if len(list) > 1 {
		return none, diag.At(list[1].Span(), diag.Syntax, "want one statement, found %d", len(list))
	}
	p := Prepared{Schema: none.Schema, Params: make([]arrow.DataType, countParams(list[0]))}
	if len(values) == 0 {
		values = make([]expr.Expr, len(p.Params))
	}
	return p, n.describe(ctx, text, list[0], values, &p)
}

// ReturnsRows reports whether sql is a statement that returns rows, if perhaps none. It only reads the text.
func (n *Conn) ReturnsRows(sql string) bool {
	text, err := n.Substitute(sql)
	if err != nil {
		return false
	}
	list, err := parse.Parse(n.Dialect(), text)
	return err == nil && len(list) == 1 && n.returnsRows(list[0])
}

func (n *Conn) returnsRows(st ast.Statement) bool {
	switch st := st.(type) {
	case *ast.Query, *ast.Show, *ast.ShowRights, *ast.Describe, *ast.Explain, *ast.Dfs:
		return true
	case *ast.Set:
		return st.Value == nil
	case *ast.Resource:
		return st.Verb == "list"
	case *ast.Msck:
		return !st.Repair
	case *ast.Execute:
		n.mu.Lock()
		named := n.prepared[st.Name.Name]
		n.mu.Unlock()
		return named != nil && n.returnsRows(named)
	}
	return false
}

func countParams(st ast.Statement) int {
	params := 0
	ast.Walk(st, func(node ast.Node) bool {
		if p, ok := node.(*ast.Param); ok {
			params = max(params, p.Index+1)
		}
		return true
	})
	return params
}

// describe fills p.
func (n *Conn) describe(ctx context.Context, text string, st ast.Statement, values []expr.Expr, p *Prepared) error {
	p.Acts = true
	switch st := st.(type) {
	case *ast.Query, *ast.Insert, *ast.MultiInsert:
		s := &statement{c: n.coord, conn: n, session: n.session(), params: values}
		env, err := s.bindEnv(ctx)
		if err != nil {
			return err
		}
		env.WantParam = func(i int, t arrow.DataType) {
			if i < len(p.Params) && p.Params[i] == nil {
				p.Params[i] = t
			}
		}
		q, ok := st.(*ast.Query)
		if !ok {
			_, err := commands.Targets(env, st)
			return err
		}
		env.Shown = true
		plan, err := bind.Query(env, q)
		if err != nil {
			return err
		}
		p.Schema, p.Acts = schemaOf(plan), false
	case *ast.Show, *ast.Describe:
		res, err := n.Query(ctx, text)
		if err != nil {
			return err
		}
		p.Schema, p.Acts = res.Schema, false
		return res.Close()
	case *ast.Explain:
		p.Schema, p.Acts = lineSchema("explain"), false
	case *ast.Set:
		if st.Value == nil {
			p.Schema, p.Acts = lineSchema("set"), false
		}
	case *ast.Execute:
		n.mu.Lock()
		named := n.prepared[st.Name.Name]
		n.mu.Unlock()
		if named != nil {
			return n.describe(ctx, text, named, make([]expr.Expr, countParams(named)), p)
		}
	case *ast.Msck:
		if !st.Repair {
			p.Schema = lineSchema("result")
		}
	}
	return nil
}
