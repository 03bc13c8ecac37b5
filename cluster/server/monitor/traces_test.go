package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"testing"
	"time"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	trace "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"

	"github.com/winnowdb/winnow/cluster/history"
)

// received takes traces as a collector does.
type received struct {
	collector.UnimplementedTraceServiceServer
	spans chan *trace.Span
}

func (r *received) Export(_ context.Context, in *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	for _, resource := range in.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, s := range scope.Spans {
				r.spans <- s
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

// TestTraces: a statement's spans arrive, one in the other, within the client's own trace.
func TestTraces(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server, got := grpc.NewServer(), &received{spans: make(chan *trace.Span, 10)}
	collector.RegisterTraceServiceServer(server, got)
	go server.Serve(l)
	defer server.Stop()

	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "")
	if none, err := NewTraces(t.Context(), "n", "v", slog.Default()); none != nil || err != nil {
		t.Errorf("traces without a place to go: %v, %v", none, err)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://"+l.Addr().String())
	traces, err := NewTraces(t.Context(), "n", "v", slog.Default())
	if err != nil {
		t.Fatal(err)
	}
	begun := time.Unix(1_000_000, 0)
	traces.Ended(&history.Statement{
		ID: "q", SQL: "select 1", State: history.Finished, Started: begun, Wall: time.Second,
		Trace: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
		Tasks: []history.Task{
			{Stage: 1, State: history.Finished, Started: begun.Add(time.Millisecond), Wall: time.Millisecond},
			{Stage: 0, State: history.Finished, Started: begun, Wall: time.Millisecond},
			{Stage: 0, Index: 1, State: history.Failed, Error: "lost", Started: begun, Wall: 2 * time.Millisecond},
		},
	})
	if err := traces.Close(); err != nil {
		t.Fatal(err)
	}
	close(got.spans)
	parents, ids := map[string]string{}, map[string]string{"b7ad6b7169203331": "client"}
	for s := range got.spans {
		if id := fmt.Sprintf("%x", s.TraceId); id != "0af7651916cd43dd8448eb211c80319c" {
			t.Errorf("%s is in trace %s", s.Name, id)
		}
		parents[s.Name] = fmt.Sprintf("%x", s.ParentSpanId)
		ids[fmt.Sprintf("%x", s.SpanId)] = s.Name
		if s.Name == "statement" && s.EndTimeUnixNano-s.StartTimeUnixNano != uint64(time.Second) {
			t.Errorf("the statement took %d ns", s.EndTimeUnixNano-s.StartTimeUnixNano)
		}
	}
	want := map[string]string{"statement": "client", "stage 0": "statement", "stage 1": "statement", "task 0.0": "stage 0", "task 0.1": "stage 0", "task 1.0": "stage 1"}
	for name, parent := range want {
		if ids[parents[name]] != parent {
			t.Errorf("%s is in %q, want %q", name, ids[parents[name]], parent)
		}
	}
	if len(parents) != len(want) {
		t.Errorf("spans: %v", parents)
	}
}
