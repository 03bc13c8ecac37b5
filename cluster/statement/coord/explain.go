package coord

import (
	"context"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"github.com/winnowdb/winnow/cluster/statement/execution"
	"github.com/winnowdb/winnow/cluster/statement/profile"
	"github.com/winnowdb/winnow/cluster/warehouse/commands"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/diag"
)

// explain runs EXPLAIN. Only EXPLAIN ANALYZE reads data.
func (s *statement) explain(ctx context.Context, st *ast.Explain) (*Result, error) {
	if st.Mode == ast.ExplainAST {
		return s.lines("explain", splitLines(s.Tracked.Secrets().SQL(ast.Print(st.Statement)))), nil
	}
	if st.Mode == ast.ExplainIO {
		return s.explainCost(ctx, st)
	}
	if st.Mode == ast.ExplainValidate {
		if err := s.validate(ctx, st.Statement); err != nil {
			return nil, err
		}
		return s.result(execution.True(explainSchema(st.Mode))), nil
	}
	n, err := s.bindQueryOf(ctx, st.Statement)
	if err != nil {
		return nil, err
	}
	if s.Hidden() {
		return nil, planHidden(st)
	}
	if err := s.WillRun(ctx, n); err != nil {
		return nil, err
	}
	var steps []string
	route, n, err := s.explainRoute(ctx, st, n)
	if err != nil || route != nil && n == nil {
		return s.lines("explain", route), err
	}
	if st.Mode == ast.ExplainRules {
		steps = append([]string{"as bound:"}, splitLines(logical.Print(n))...)
	}
	var p *planner.Planned
	if st.Mode == ast.ExplainAnalyze || st.Mode == ast.ExplainHTML {
		p, err = s.PlanAndAdmit(ctx, n)
	} else {
		p, err = s.Plan(ctx, n, func(rule string, plan logical.Node) {
			if st.Mode == ast.ExplainRules {
				steps = append(append(steps, "after "+rule+":"), splitLines(logical.Print(plan))...)
			}
		})
	}
	if err != nil {
		return nil, err
	}
	if st.Mode == ast.ExplainHTML {
		page, err := s.profile(ctx, st, p)
		return s.lines("explain", splitLines(page)), err
	}
	if st.Mode != ast.ExplainRules {
		if steps, err = s.explainPlan(ctx, st, n, p); err != nil {
			return nil, err
		}
		steps = append(route, steps...)
	}
	return s.lines("explain", splitLines(s.Tracked.SecretsWith(p).SQL(strings.Join(steps, "\n")))), nil
}

// explainSchema returns the schema of the rows of EXPLAIN.
func explainSchema(mode ast.ExplainMode) *arrow.Schema {
	switch mode {
	case ast.ExplainIO:
		return execution.LinesSchema(costColumn)
	case ast.ExplainValidate:
		return execution.TrueSchema("Valid")
	}
	return execution.LinesSchema("explain")
}

// validate checks the names and types of the queries in st, and the targets of INSERT and DELETE. As in Trino, other
// statements only need to parse.
func (s *statement) validate(ctx context.Context, st ast.Statement) error {
	env, err := s.bindEnv(ctx)
	if err != nil {
		return err
	}
	ast.Walk(st, func(n ast.Node) bool {
		if err != nil {
			return false
		}
		switch n := n.(type) {
		case *ast.Insert, *ast.MultiInsert:
			_, err = commands.Targets(env, n.(ast.Statement))
		case *ast.Delete:
			err = s.validateDelete(ctx, n)
		case *ast.Execute:
			err = diag.At(n.Span(), diag.Unsupported, "EXECUTE cannot be validated").WithHint("validate the statement that it runs")
		case *ast.Query:
			_, err = bind.Query(env, n)
		case *ast.Prepare, ast.Expr: // they cannot be bound by themselves
		default:
			return true
		}
		return false
	})
	return err
}

func (s *statement) validateDelete(ctx context.Context, st *ast.Delete) error {
	if err := s.checker().Check(ctx, st); err != nil { // within another statement it may not have been checked
		return err
	}
	env, err := s.Env(ctx)
	if err != nil {
		return err
	}
	t, err := env.DataTable(st.Table)
	if err != nil {
		return err
	}
	if t.InFiles() && bind.DeletesRows(env.Bind, st, t) {
		_, err = bind.DeleteRows(env.Bind, st)
		return err
	}
	_, _, err = env.Deleted(ctx, t, st)
	return err
}

// explainRoute returns the EXPLAIN lines that say which engine runs n, if the settings allow offloading. It also returns the plan that winnow itself
// runs, or nil if winnow runs no part of the query. For EXPLAIN ANALYZE, an offloaded query is actually run in the other engine.
func (s *statement) explainRoute(ctx context.Context, st *ast.Explain, n logical.Node) ([]string, logical.Node, error) {
	runs := st.Mode == ast.ExplainAnalyze || st.Mode == ast.ExplainHTML
	if !s.MayOffload() || !runs && st.Mode != ast.ExplainPlan {
		return nil, n, nil
	}
	if runs {
		n, _, err := s.Offload(ctx, n)
		return nil, n, err
	}
	r, _, err := s.Route(ctx, n)
	if err != nil {
		return nil, nil, err
	}
	if r.Engine == nil {
		return []string{"runs in winnow: " + r.Why}, n, nil
	}
	return append([]string{"runs in " + r.Engine.Name() + ": " + r.Why}, splitLines(s.Tracked.Secrets().SQL(r.SQL))...), nil, nil
}

// profile runs p and returns its profile as an HTML page.
func (s *statement) profile(ctx context.Context, st *ast.Explain, p *planner.Planned) (string, error) {
	sum, err := s.measure(ctx, p)
	if err != nil {
		return "", err
	}
	k := s.Tracked.SecretsWith(p)
	page, err := profile.Profile{
		SQL: k.SQL(ast.Print(st.Statement)), Plan: k.SQL(profile.Stages(p.Plan, sum.Stats)), Summary: Describe(sum),
	}.HTML()
	if err != nil {
		return "", diag.Errorf(diag.Internal, "profile: %w", err)
	}
	return page, nil
}

// explainPlan formats a plan in the EXPLAIN mode that st requests. n is the bound query, and p is the result of planning it.
func (s *statement) explainPlan(ctx context.Context, st *ast.Explain, n logical.Node, p *planner.Planned) ([]string, error) {
	switch st.Mode {
	case ast.ExplainLogical:
		return splitLines(logical.Print(n)), nil
	case ast.ExplainFormatted:
		text, err := profile.JSON(p.Plan)
		return splitLines(text), err
	case ast.ExplainDependency:
		return profile.Dependencies(p), nil
	case ast.ExplainAnalyze:
		sum, err := s.measure(ctx, p)
		if err != nil {
			return nil, err
		}
		out := splitLines(logical.Print(p.Logical))
		for _, part := range p.Before {
			out = append(append(out, "computed first:"), splitLines(logical.Print(part))...)
		}
		out = append(out, splitLines(profile.Stages(p.Plan, sum.Stats))...)
		if len(sum.Requests) > 0 {
			out, sum.Requests = append(out, sum.Requests.String()), nil // the summary need not repeat them
		}
		return append(out, Describe(sum)), nil
	}
	out := splitLines(logical.Print(p.Logical))
	estimates, err := s.Estimates(ctx, p)
	if err != nil {
		return nil, err
	}
	for _, e := range estimates {
		out = append(out, e.Lines()...)
	}
	if p.Narrowed() {
		out = append(out, "note: values that are computed at run time decide which of these partitions are read")
	}
	if st.Mode == ast.ExplainFragments || st.Mode == ast.ExplainExtended {
		out = append(out, splitLines(profile.Stages(p.Plan, nil))...)
	}
	out = append(out, profile.Backtracking(p.Plan)...)
	for _, w := range s.Warnings {
		out = append(out, w.String())
	}
	return out, nil
}

// bindQueryOf binds st if it is a query, or the query part of an INSERT or CREATE TABLE AS.
func (s *statement) bindQueryOf(ctx context.Context, st ast.Statement) (logical.Node, error) {
	env, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	_, isQuery := st.(*ast.Query)
	s.Stores = !isQuery
	switch q := st.(type) {
	case *ast.Query:
		return bind.Query(env, q)
	case *ast.Insert:
		return bind.Query(env, q.Query)
	case *ast.CreateTable:
		if q.As != nil {
			return bind.Query(env, q.As)
		}
	}
	return nil, diag.At(st.Span(), diag.Unsupported, "EXPLAIN supports only queries, INSERT … SELECT and CREATE TABLE … AS SELECT")
}

func splitLines(text string) []string { return strings.Split(strings.TrimRight(text, "\n"), "\n") }

// measure runs p, which has already been admitted, discards its rows and returns the metrics of the run.
func (s *statement) measure(ctx context.Context, p *planner.Planned) (Summary, error) {
	out, rows, err := s.Measure(ctx, p)
	if err != nil {
		return Summary{}, err
	}
	sum := s.result(out).Summary()
	sum.Rows = rows
	return sum, nil
}

// planHidden returns the error for an EXPLAIN whose query reads data that the user may only see in part.
func planHidden(at ast.Node) error {
	return diag.At(at.Span(), diag.Denied, "cannot show the plan: the query reads a table that you may see only in part")
}
