package tracker

import (
	"log/slog"
	"testing"
	"time"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/cluster/node/dispatch"
	"github.com/winnowdb/winnow/cluster/statement/sessions"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/planner"
	"github.com/winnowdb/winnow/planner/logical"
	"github.com/winnowdb/winnow/proto/winnowpb"
)

// BenchmarkRecord: what the history costs a statement of two stages and nine tasks.
func BenchmarkRecord(b *testing.B) {
	m := sys.Host(b.TempDir())
	log, err := history.Open(b.TempDir(), time.Hour, slog.New(slog.DiscardHandler))
	if err != nil {
		b.Fatal(err)
	}
	defer log.Close()
	t := New(Options{History: log}, m, func() {})
	node := func(id uint32, in ...*winnowpb.Node) *winnowpb.Node {
		return &winnowpb.Node{Id: id, Inputs: in, Op: &winnowpb.Node_Scan{Scan: &winnowpb.Scan{}}}
	}
	plan := &winnowpb.Plan{}
	stats := &winnowpb.Stats{}
	for i := range uint32(3) {
		plan.Stages = append(plan.Stages, &winnowpb.Stage{Id: i, Tasks: i, Output: &winnowpb.Output{}, Root: node(3*i, node(3*i+1, node(3*i+2)))})
		for k := range uint32(3) {
			stats.Nodes = append(stats.Nodes, &winnowpb.NodeStats{Node: 3*i + k, Rows: 1000, Nanos: 123456, Bytes: 100000})
		}
	}
	from := Origin{Session: sessions.New(sessions.Config{User: "u"})}
	_, s := t.Begin(b.Context(), from, "select n % 7, count(*), sum(n) from t where n > 500 group by n % 7")
	s.SetPlan(&Plan{
		Planned: &planner.Planned{Plan: plan, Logical: &logical.Values{}}, Query: dispatch.New(plan, dispatch.Config{Machine: m}),
		Progress: func() dispatch.Progress { return dispatch.Progress{Stats: stats} }, Engine: func() (string, string) { return "", "" },
	})
	b.ReportAllocs()
	for b.Loop() {
		t.record(s, nil)
	}
}
