package profile

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/exec/funcs"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/ast"
	"github.com/winnowdb/winnow/planner/optimize"
	"github.com/winnowdb/winnow/proto/diag"
	"github.com/winnowdb/winnow/proto/diag/redact"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// Backtracking returns a note for each regular expression in the plan that needs the backtracking matcher, because the linear-time matcher cannot run
// it.
func Backtracking(p *winnowpb.Plan) []string {
	var out []string
	note := func(m proto.Message) bool {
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
	}
	// The schemas are left out: in a chain of joins or windows they are most of the plan.
	var walk func(*winnowpb.Node)
	walk = func(n *winnowpb.Node) {
		for _, in := range n.GetInputs() {
			walk(in)
		}
		wire.EachMessage(&winnowpb.Node{Op: n.GetOp()}, note)
	}
	for _, s := range p.Stages {
		walk(s.Root)
		wire.EachMessage(&winnowpb.Stage{Output: s.Output, Scans: s.Scans}, note)
	}
	return out
}

// Dependencies returns the tables and partitions that p reads.
func Dependencies(p *planner.Planned) []string {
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

// JSON returns p as JSON, without secrets.
func JSON(p *winnowpb.Plan) (string, error) {
	b, err := protojson.MarshalOptions{Multiline: true, Indent: "  "}.Marshal(p)
	if err != nil {
		return "", diag.Errorf(diag.Internal, "plan as JSON: %w", err)
	}
	return redact.Text(string(b)), nil
}
