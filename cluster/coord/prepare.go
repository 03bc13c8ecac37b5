package coord

import (
	"cmp"
	"context"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/commands"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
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
func (n *Conn) Prepare(ctx context.Context, sql string, values ...expr.Expr) (Prepared, error) {
	text, st, err := n.Parse(ctx, sql)
	if err != nil || st == nil {
		return Prepared{Schema: arrow.NewSchema(nil, nil)}, err
	}
	p, err := n.described(ctx, text, st, values)
	if err != nil { // the statement will not run, but the history shows the error
		err = n.Refuse(ctx, text, err)
	}
	return p, err
}

// described is Prepare for a statement that is parsed.
func (n *Conn) described(ctx context.Context, text string, st ast.Statement, values []expr.Expr) (Prepared, error) {
	p := Prepared{Schema: arrow.NewSchema(nil, nil), Params: make([]arrow.DataType, CountParams(st))}
	if len(values) == 0 {
		values = make([]expr.Expr, len(p.Params))
	}
	err := n.describe(ctx, text, st, values, &p)
	return p, err
}

// ReturnsRows reports whether sql is a statement that returns rows, if perhaps none. It only reads the text.
func (n *Conn) ReturnsRows(sql string) bool {
	_, st, err := n.parse(sql)
	return err == nil && n.returnsRows(st)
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
		_, named, err := n.Executed(st)
		return err == nil && n.returnsRows(named)
	}
	return false
}

// CountParams returns the number of values that st needs for its ? marks. Those in the statement of a PREPARE get theirs from EXECUTE.
func CountParams(st ast.Statement) int {
	if _, ok := st.(*ast.Prepare); ok {
		return 0
	}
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
		for ; err != nil; plan, err = bind.Query(env, q) {
			if err := s.guesses.Correct(ctx, err); err != nil {
				return err
			}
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
		if p.Schema, p.Acts = lineSchema("explain"), false; st.Mode == ast.ExplainIO {
			p.Schema = lineSchema(costColumn)
		}
	case *ast.Set:
		if st.Value == nil {
			p.Schema, p.Acts = lineSchema("set"), false
		}
	case *ast.Execute:
		if _, named, err := n.Executed(st); err == nil { // else the error comes when it runs
			return n.describe(ctx, text, named, make([]expr.Expr, CountParams(named)), p)
		}
	case *ast.Msck:
		if !st.Repair {
			p.Schema = lineSchema("result")
		}
	}
	return nil
}

// prepared is a statement that PREPARE has given a name.
type prepared struct {
	text      string
	statement ast.Statement // nil: text is parsed when it is used
}

// SetPrepared does what PREPARE does, without a statement. text is parsed when it is used.
func (n *Conn) SetPrepared(name, text string) { n.keepPrepared(name, prepared{text: text}) }

func (n *Conn) keepPrepared(name string, p prepared) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.prepared[name] = p
}

// PreparedTexts returns the texts of the prepared statements by their names.
func (n *Conn) PreparedTexts() map[string]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	texts := make(map[string]string, len(n.prepared))
	for name, p := range n.prepared {
		texts[name] = p.text
	}
	return texts
}

// Executed returns the statement that st runs, and its text. The text is "" if there is no such prepared statement.
func (n *Conn) Executed(st *ast.Execute) (string, ast.Statement, error) {
	n.mu.Lock()
	p, ok := n.prepared[st.Name.Name]
	n.mu.Unlock()
	if st.Immediate != nil {
		p = prepared{text: *st.Immediate}
	} else if !ok {
		return "", nil, noPrepared(st.Name)
	}
	if p.statement == nil {
		var err error
		if p.statement, err = parseOne(n.Dialect(), p.text); err != nil {
			return p.text, nil, err
		}
	}
	_, nested := p.statement.(*ast.Execute)
	if d, ok := p.statement.(*ast.Describe); nested || ok && st.Immediate == nil && (d.Kind == ast.DescribeInput || d.Kind == ast.DescribeOutput) {
		return p.text, nil, diag.Errorf(diag.Unsupported, "a prepared statement cannot refer to another one")
	}
	return p.text, p.statement, nil
}

func noPrepared(name ast.Ident) error {
	return diag.At(name.Span(), diag.Unknown, "no prepared statement %q", name.Name)
}

// executePrepared runs EXECUTE, whose text is text.
func (s *statement) executePrepared(ctx context.Context, text string, st *ast.Execute) (*Result, error) {
	inner, named, err := s.conn.Executed(st)
	placed := func(err error) error { return err }
	if st.Immediate != nil && st.Name.Pos != (ast.Pos{}) {
		placed = func(err error) error { return inLiteral(err, inner, text, st.Name.Span()) }
	}
	if err != nil {
		return nil, placed(err)
	}
	env, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	if n := CountParams(named); n != len(st.Args) {
		return nil, diag.At(st.Span(), diag.Type, "%s has %d parameters, %d values are given", cmp.Or(st.Name.Name, "the statement"), n, len(st.Args))
	}
	given := s.params
	defer func() { s.params = given }() // the statement may be planned again
	var values []expr.Expr
	for _, a := range st.Args {
		e, err := bind.Expr(env, a)
		if err != nil {
			return nil, err
		}
		values = append(values, e)
	}
	s.params = values
	res, err := s.carryOut(ctx, inner, named)
	if err != nil {
		return nil, placed(err)
	}
	if hide := res.hide; hide != nil {
		res.hide = func(err error) error { return placed(hide(err)) }
	}
	return res, nil
}

// inLiteral moves the place of err from the text inner to the literal in outer that has this text.
func inLiteral(err error, inner, outer string, literal diag.Span) error {
	d, ok := err.(*diag.Error)
	if !ok || d.Span == (diag.Span{}) || d.Span.End > len(inner) || literal.End > len(outer) {
		return err
	}
	moved := *d
	moved.Span = literal
	if outer[literal.Start+1:literal.End-1] == strings.ReplaceAll(inner, "'", "''") {
		at := func(i int) int { return literal.Start + 1 + i + strings.Count(inner[:i], "'") }
		moved.Span = diag.Span{Start: at(d.Span.Start), End: at(d.Span.End)}
	}
	return &moved
}

func (r sessionRunner) deallocate(st *ast.Deallocate) (*Result, error) {
	r.conn.mu.Lock()
	defer r.conn.mu.Unlock()
	if _, ok := r.conn.prepared[st.Name.Name]; !ok {
		return nil, noPrepared(st.Name)
	}
	delete(r.conn.prepared, st.Name.Name)
	return r.c.done(), nil
}
