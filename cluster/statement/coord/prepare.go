package coord

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/exec/expr"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/meter"
)

// Prepared describes a statement before it runs.
type Prepared struct {
	// Schema is the schema of the rows. It has no fields if the statement returns no rows.
	Schema *arrow.Schema
	// Params has the type of each ?, or nil where the statement does not determine it.
	Params []arrow.DataType
	// Uses has the use of each ?.
	Uses []bind.ParamUse
	// Unplanned is the error for which Schema is unknown until the parameters have values, or nil.
	Unplanned error
	// Acts is true if the statement does more than return rows. It runs when a client executes it, even if the client fetches no rows.
	Acts bool

	header bind.Header // of a query
}

// Prepare checks sql without running it. The optional values are the arguments for its ? placeholders; their types can affect the result schema. As an
// exception, some statements are started in order to determine their schema: SHOW, DESCRIBE, and queries that cannot be bound without reading rows.
func (n *Conn) Prepare(ctx context.Context, sql string, values ...expr.Expr) (Prepared, error) {
	text, st, err := n.Parse(ctx, sql)
	if err != nil || st == nil {
		return Prepared{Schema: arrow.NewSchema(nil, nil)}, err
	}
	planning, done := n.coord.Tracker.WithBudget(meter.NewContext(ctx, &n.prepared))
	defer done()
	p, err := n.prepare(planning, Options{}, text, st, values)
	if awaitsValues := len(values) < len(p.Params); awaitsValues && bind.MayDependOnValues(err) {
		_, isQuery := st.(*ast.Query)
		p.Unplanned, p.Acts = diag.WithoutSecrets(n.Session.Secrets(text), err), !isQuery
		return p, nil
	}
	if err != nil { // the statement will not run, but the history shows the error
		err = n.Refuse(ctx, text, bind.NameParams(err, st, values))
	}
	return p, err
}

// prepare is like Prepare, but takes a parsed statement.
func (n *Conn) prepare(
	ctx context.Context, o Options, text string, st ast.Statement, values []expr.Expr,
) (Prepared, error) {
	p := unplanned(st)
	if len(values) > 0 {
		err := n.describe(ctx, o, text, st, values, &p)
		return p, err
	}
	err := bind.WithSamples(st, func(samples []expr.Expr) error {
		p = unplanned(st)
		for i, sample := range samples {
			if sample != nil {
				p.Params[i], p.Uses[i] = sample.Type(), bind.Guessed
			}
		}
		return n.describe(ctx, o, text, st, samples, &p)
	})
	return p, err
}

// TryPrepare returns the error of preparing a parsed statement, and does not add it to the history.
func (n *Conn) TryPrepare(ctx context.Context, text string, st ast.Statement) error {
	ctx, done := n.coord.Tracker.WithBudget(ctx)
	defer done()
	_, err := n.prepare(ctx, Options{}, text, st, nil)
	return err
}

// unplanned returns what the syntax of st tells about it.
func unplanned(st ast.Statement) Prepared {
	uses := bind.ParamUses(st)
	return Prepared{Schema: arrow.NewSchema(nil, nil), Params: make([]arrow.DataType, len(uses)), Uses: uses, Acts: true}
}

// PrepareUnplanned is like Prepare, but determines only the number of parameters. It does nothing but parse sql, so it assumes that the statement has
// side effects and sets Prepared.Acts.
func (n *Conn) PrepareUnplanned(ctx context.Context, sql string) (Prepared, error) {
	_, st, err := n.Parse(ctx, sql)
	if err != nil {
		return Prepared{}, err
	}
	return unplanned(st), nil
}

// refuseStoredParams returns an error if st would store a ? placeholder in a definition, such as a view. The placeholder would wrongly take its value
// from whichever statement later uses the definition.
func refuseStoredParams(st ast.Statement) error {
	switch st.(type) {
	case *ast.CreateView, *ast.AlterViewAs, *ast.CreateMacro, *ast.CreateFunction:
		if ast.CountParams(st) > 0 {
			return diag.At(st.Span(), diag.Unsupported, "a view, macro or function cannot have a ? parameter, because its text is stored").
				WithHint("write the value as a literal")
		}
	}
	return nil
}

// describe fills p with the description of st.
func (n *Conn) describe(
	ctx context.Context, o Options, text string, st ast.Statement, values []expr.Expr, p *Prepared,
) error {
	switch st := st.(type) {
	case *ast.Query, *ast.Insert, *ast.MultiInsert:
		if err := n.createLogTables(ctx, st); err != nil {
			return err
		}
		s := n.newStatement(nil, o, values)
		ctx := s.Context(ctx)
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
			if _, err := commands.Targets(env, st); !errors.Is(err, execution.ErrMustRun) {
				return err
			}
			return nil // the rest is checked when it runs
		}
		env.Shown = true
		plan, header, err := bind.ShownQuery(env, q)
		for ; err != nil; plan, header, err = bind.ShownQuery(env, q) {
			if errors.Is(err, execution.ErrMustRun) {
				return p.takeSchema(n.RunWith(ctx, o, text, st, values...))
			}
			if err := s.Guesses.Correct(ctx, err, s.ReadsOf); err != nil {
				return err
			}
		}
		p.Schema, p.header, p.Acts = execution.Schema(plan), header, false
	case *ast.Tail:
		return n.describe(ctx, o, text, st.Query, values, p)
	case *ast.Show, *ast.Describe:
		return p.takeSchema(n.queryWith(ctx, o, text, values))
	case *ast.Explain:
		p.Schema, p.Acts = explainSchema(st.Mode), false
	case *ast.Set:
		if st.Value == nil {
			p.Schema, p.Acts = execution.LinesSchema(sessions.SetColumn), false
		}
	case *ast.Execute:
		if _, named, err := n.Session.Executed(st); err == nil { // else the error comes when it runs
			return n.describe(ctx, o, text, named, make([]expr.Expr, ast.CountParams(named)), p)
		}
	case *ast.Msck:
		if !st.Repair {
			p.Schema = execution.LinesSchema(commands.RepairColumn)
		}
	}
	return nil
}

// takeSchema copies the schema of res to p and closes res. res is the result of a statement that was started only to determine its schema.
func (p *Prepared) takeSchema(res *Result, err error) error {
	if err != nil {
		return err
	}
	p.Schema, p.header, p.Acts = res.Schema, res.Header, false
	return res.Close()
}

// executePrepared runs an EXECUTE statement. text is the SQL text of that statement.
func (s *statement) executePrepared(ctx context.Context, text string, st *ast.Execute) (*Result, error) {
	inner, named, err := s.conn.Session.Executed(st)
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
	if n := ast.CountParams(named); n != len(st.Args) {
		return nil, diag.At(st.Span(), diag.Type, "%s has %d parameters, but %d values were given", cmp.Or(st.Name.Name, "the statement"), n, len(st.Args))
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
	res, err := s.run(ctx, inner, named)
	if err != nil {
		return nil, placed(err)
	}
	if redact := res.redact; redact != nil {
		res.redact = func(err error) error { return placed(redact(err)) }
	}
	return res, nil
}

// inLiteral adjusts the position of an error in SQL that is embedded in a string literal, as in EXECUTE IMMEDIATE. It converts an offset in the embedded
// SQL (inner) to an offset in the enclosing statement (outer). literal is the span of the string literal in outer.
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

// Describe implements systables.Host.
func (s *statement) Describe(ctx context.Context, text string, st ast.Statement) ([]arrow.DataType, bind.Header, error) {
	p, err := s.conn.prepare(ctx, s.innerOptions(), text, st, nil)
	if err == nil && p.header.Columns == nil {
		p.header = bind.HeaderOf(p.Schema.Fields()...)
	}
	return p.Params, p.header, err
}
