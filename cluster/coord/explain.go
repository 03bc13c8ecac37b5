package coord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/offload"
	"github.com/winnowdb/winnow/cluster/profile"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/bind"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/settings"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// explain runs EXPLAIN. Only EXPLAIN ANALYZE reads data.
func (s *statement) explain(ctx context.Context, st *ast.Explain) (*Result, error) {
	if st.Mode == ast.ExplainAST {
		return s.c.lines("explain", lines(s.run.known().SQL(ast.Print(st.Statement)))), nil
	}
	if st.Mode == ast.ExplainIO {
		return s.explainCost(ctx, st)
	}
	n, err := s.explained(ctx, st)
	if err != nil {
		return nil, err
	}
	if s.closed {
		return nil, hidden(st)
	}
	var steps []string
	there, n, err := s.explainedRoute(ctx, st, n)
	if err != nil || there != nil && n == nil {
		return s.c.lines("explain", there), err
	}
	if st.Mode == ast.ExplainRules {
		steps = append([]string{"as bound:"}, lines(logical.Print(n))...)
	}
	var p *planner.Planned
	if st.Mode == ast.ExplainAnalyze || st.Mode == ast.ExplainHTML {
		p, err = s.admitted(ctx, n)
	} else {
		p, err = s.plan(ctx, n, func(step optimize.Step) {
			if st.Mode == ast.ExplainRules {
				steps = append(append(steps, "after "+step.Rule+":"), lines(logical.Print(step.Plan))...)
			}
		})
	}
	if err != nil {
		return nil, err
	}
	if st.Mode == ast.ExplainHTML {
		page, err := s.profile(ctx, st, p)
		return s.c.lines("explain", lines(page)), err
	}
	if st.Mode != ast.ExplainRules {
		if steps, err = s.explainedPlan(ctx, st, n, p); err != nil {
			return nil, err
		}
		steps = append(there, steps...)
	}
	return s.c.lines("explain", lines(s.run.knownIn(p).SQL(strings.Join(steps, "\n")))), nil
}

// explainedRoute returns lines that say where n runs, if that is a question, and the plan that winnow itself runs; nil if that is nothing. EXPLAIN
// ANALYZE asks the other engine.
func (s *statement) explainedRoute(ctx context.Context, st *ast.Explain, n logical.Node) ([]string, logical.Node, error) {
	runs := st.Mode == ast.ExplainAnalyze || st.Mode == ast.ExplainHTML
	if offload.IsLocal(settings.Engine.Get(s.session.Settings)) || !runs && st.Mode != ast.ExplainPlan {
		return nil, n, nil
	}
	if runs {
		n, _, err := s.handOver(ctx, n)
		return nil, n, err
	}
	r, _, err := s.route(ctx, n)
	if err != nil {
		return nil, nil, err
	}
	if r.Engine == nil {
		return []string{"runs in winnow: " + r.Why}, n, nil
	}
	return append([]string{"runs in " + r.Engine.Name() + ": " + r.Why}, lines(s.run.known().SQL(r.SQL))...), nil, nil
}

// profile runs p and returns a page of what it did.
func (s *statement) profile(ctx context.Context, st *ast.Explain, p *planner.Planned) (string, error) {
	sum, err := s.analyze(ctx, p)
	if err != nil {
		return "", err
	}
	k := s.run.knownIn(p)
	page, err := profile.Profile{
		SQL: k.SQL(ast.Print(st.Statement)), Plan: k.SQL(profile.Stages(p.Plan, sum.Stats)), Summary: Describe(sum),
	}.HTML()
	if err != nil {
		return "", diag.Errorf(diag.Internal, "profile: %w", err)
	}
	return page, nil
}

// explainedPlan returns p, made of n, as the mode of st has it.
func (s *statement) explainedPlan(ctx context.Context, st *ast.Explain, n logical.Node, p *planner.Planned) ([]string, error) {
	switch st.Mode {
	case ast.ExplainLogical:
		return lines(logical.Print(n)), nil
	case ast.ExplainFormatted:
		b, err := protojson.MarshalOptions{Multiline: true, Indent: "  "}.Marshal(p.Plan)
		if err != nil {
			return nil, diag.Errorf(diag.Internal, "plan as JSON: %w", err)
		}
		return lines(redact.Text(string(b))), nil
	case ast.ExplainDependency:
		return dependencies(p), nil
	case ast.ExplainAnalyze:
		sum, err := s.analyze(ctx, p)
		if err != nil {
			return nil, err
		}
		out := lines(logical.Print(p.Logical))
		for _, part := range p.Before {
			out = append(append(out, "computed first:"), lines(logical.Print(part))...)
		}
		return append(append(out, lines(profile.Stages(p.Plan, sum.Stats))...), Describe(sum)), nil
	}
	out := lines(logical.Print(p.Logical))
	reads, err := s.reads(ctx, p)
	if err != nil {
		return nil, err
	}
	for _, r := range reads {
		total := "?"
		if r.Total >= 0 {
			total = fmt.Sprint(r.Total)
		}
		line := fmt.Sprintf("read %s: partitions %d/%s, files %d, bytes %d", r.Table, r.Partitions, total, r.Files, r.Bytes)
		if r.Requests > 0 {
			line += fmt.Sprintf(", requests %d", r.Requests)
		}
		out = append(out, line)
		if r.SkippedBytes > 0 {
			out = append(out, fmt.Sprintf("skip %s: files %d, bytes %d", r.Table, r.SkippedFiles, r.SkippedBytes))
		}
	}
	if slices.ContainsFunc(p.Scans(), func(scan *logical.Scan) bool { return scan.Narrowed }) {
		out = append(out, "note: values that are computed at run time decide which of these partitions are read")
	}
	if st.Mode == ast.ExplainFragments || st.Mode == ast.ExplainExtended {
		out = append(out, lines(profile.Stages(p.Plan, nil))...)
	}
	out = append(out, backtracking(p.Plan)...)
	for _, w := range s.warned {
		out = append(out, "warning: "+w)
	}
	return out, nil
}

// backtracking returns a note for each regular expression of the plan that the linear engine cannot run.
func backtracking(p *winnowpb.Plan) []string {
	var out []string
	wire.EachMessage(p, func(m proto.Message) bool {
		call, ok := m.(*winnowpb.Call)
		if !ok || len(call.Args) < 2 {
			return true
		}
		pattern := string(call.Args[1].GetLiteral().GetBytes())
		if funcs.Engine(call.Name, pattern) == "backtracking" {
			if line := fmt.Sprintf("note: %s of %s is matched by backtracking, with a limit for each row", call.Name, ast.Quote(pattern)); !slices.Contains(out, line) {
				out = append(out, line)
			}
		}
		return true
	})
	return out
}

// explained binds the query of st, or the query part of an INSERT or CREATE TABLE AS.
func (s *statement) explained(ctx context.Context, st *ast.Explain) (logical.Node, error) {
	env, err := s.bindEnv(ctx)
	if err != nil {
		return nil, err
	}
	switch q := st.Statement.(type) {
	case *ast.Query:
		return bind.Query(env, q)
	case *ast.Insert:
		return bind.Query(env, q.Query)
	case *ast.CreateTable:
		if q.As != nil {
			return bind.Query(env, q.As)
		}
	}
	return nil, diag.At(st.Statement.Span(), diag.Unsupported, "explain shows queries, INSERT … SELECT and CREATE TABLE … AS SELECT")
}

func lines(text string) []string { return strings.Split(strings.TrimRight(text, "\n"), "\n") }

// dependencies returns the tables and partitions that p reads.
func dependencies(p *planner.Planned) []string {
	var out []string
	for _, scan := range optimize.Partitions(p.Logical) {
		out = append(out, "table "+scan.Table.FullName())
		if scan.Pruned == nil || !scan.Table.IsPartitioned() {
			continue
		}
		for _, part := range scan.Pruned.Partitions {
			out = append(out, "partition "+scan.Table.FullName()+"/"+part.Name)
		}
	}
	return out
}

// analyze runs p, which is admitted, drops its rows and returns the figures of the run.
func (s *statement) analyze(ctx context.Context, p *planner.Planned) (sum Summary, err error) {
	listed, err := s.packed(p.Plan)
	if err != nil {
		return sum, err
	}
	s.more = true
	r := s.start(ctx, p, listed)
	defer r.Close()
	for {
		rec, err := r.Next(ctx)
		if errors.Is(err, io.EOF) {
			return r.Summary(), nil
		}
		if err != nil {
			return sum, err
		}
		rec.Release()
	}
}

// Describe returns the figures of a statement in one line.
func Describe(s Summary) string {
	st, took := s.Stats, s.Elapsed.Round(time.Millisecond)
	rows := "1 row"
	if s.Rows != 1 {
		rows = fmt.Sprintf("%d rows", s.Rows)
	}
	if s.Engine != "" {
		return fmt.Sprintf("%s, from %s as %s, rows read %d, bytes %d, %s", rows, s.Engine, cmp.Or(s.EngineID, "no query"), st.RowsRead, st.BytesRead, took)
	}
	if s.Scans == 0 && st.Files == 0 && avoided(st) == "" {
		return fmt.Sprintf("%s, %s", rows, took)
	}
	total := fmt.Sprint(s.PartitionsTotal)
	if s.PartitionsTotal < 0 {
		total = "?"
	}
	damage := fmt.Sprintf("corrupt rows %d, bad values %d%s", st.BadRows, st.BadValues, rare(st))
	if s.Kept {
		return fmt.Sprintf("%s, from the result cache, partitions %d/%s, %s, %s", rows, s.PartitionsKept, total, damage, took)
	}
	rate := 0.0
	if sec := s.Elapsed.Seconds(); sec > 0 {
		rate = float64(st.BytesDecoded) / 1e9 / sec
	}
	return fmt.Sprintf("%s, partitions %d/%s, files %d, bytes %d (%d decoded), rows read %d, %s%s, %s, %.2f GB/s",
		rows, s.PartitionsKept, total, st.Files, st.BytesRead, st.BytesDecoded, st.RowsRead, damage, avoided(st), took, rate)
}

// avoided returns the counters of files that were skipped or came from a cache, as far as they are not zero.
func avoided(st *winnowpb.Stats) string {
	out := ""
	for _, u := range history.AvoidedOf(st).ByReason() {
		if u.Files > 0 || u.Bytes > 0 { // a part of a large file counts only by its bytes
			out += fmt.Sprintf(", files %s %d (%d bytes)", u.Reason, u.Files, u.Bytes)
		}
	}
	return out
}

// rare returns the rarely used counters that are not zero.
func rare(st *winnowpb.Stats) string {
	out := ""
	for _, c := range []struct {
		what string
		n    int64
	}{
		{"extra fields", st.ExtraFields}, {"long lines", st.LongLines}, {"bad UTF-8", st.BadUtf8}, {"spilled bytes", st.SpilledBytes},
	} {
		if c.n > 0 {
			out += fmt.Sprintf(", %s %d", c.what, c.n)
		}
	}
	return out
}
