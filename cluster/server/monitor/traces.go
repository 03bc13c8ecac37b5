package monitor

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/proto/diag"
)

// Traces sends a trace of each statement: a span for the statement, one for each stage and one for each task. It continues the client's trace if
// there is one.
type Traces struct {
	provider *sdk.TracerProvider
	tracer   trace.Tracer
}

// NewTraces returns traces that are sent to the endpoint in the variables of OpenTelemetry (OTEL_EXPORTER_OTLP_ENDPOINT and similar ones). It
// returns nil if there is none.
func NewTraces(ctx context.Context, node, version string) (*Traces, error) {
	if cmp.Or(os.Getenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"), os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT")) == "" {
		return nil, nil
	}
	exporter, err := otlptracegrpc.New(ctx)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "traces over OTLP: %w", err)
	}
	about, err := resource.New(ctx, resource.WithAttributes(
		attribute.String("service.name", "winnow"), attribute.String("service.version", version), attribute.String("service.instance.id", node),
	), resource.WithFromEnv())
	if err != nil {
		return nil, diag.Errorf(diag.Config, "traces over OTLP: %w", err)
	}
	provider := sdk.NewTracerProvider(sdk.WithBatcher(exporter), sdk.WithResource(about))
	return &Traces{provider: provider, tracer: provider.Tracer("winnow")}, nil
}

// Ended sends the trace of a statement.
func (t *Traces) Ended(s *history.Statement) {
	ctx := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{"traceparent": s.Trace})
	ctx, span := t.tracer.Start(ctx, "statement", trace.WithTimestamp(s.Started), trace.WithSpanKind(trace.SpanKindServer), trace.WithAttributes(
		attribute.String("db.system.name", "winnow"), attribute.String("db.query.text", s.SQL), attribute.String("winnow.statement", s.ID),
		attribute.String("user.name", s.User), attribute.Int64("winnow.rows", s.Rows), attribute.Int64("winnow.bytes_read", s.Bytes),
	))
	for _, u := range s.ByReason() {
		if u.Bytes > 0 {
			span.SetAttributes(attribute.Int64("winnow.bytes_"+u.Reason, u.Bytes))
		}
	}
	if s.State != history.Finished {
		span.SetStatus(codes.Error, s.Error)
	}
	for _, tasks := range byStage(s.Tasks) {
		begin, end := tasks[0].Started, tasks[0].Started
		for _, task := range tasks {
			if task.Started.Before(begin) {
				begin = task.Started
			}
			if e := task.Started.Add(task.Wall); e.After(end) {
				end = e
			}
		}
		stageCtx, stage := t.tracer.Start(ctx, fmt.Sprint("stage ", tasks[0].Stage), trace.WithTimestamp(begin))
		for _, task := range tasks {
			t.task(stageCtx, task)
		}
		stage.End(trace.WithTimestamp(end))
	}
	span.End(trace.WithTimestamp(s.Started.Add(s.Wall)))
}

func (t *Traces) task(ctx context.Context, task history.Task) {
	_, span := t.tracer.Start(ctx, fmt.Sprintf("task %d.%d", task.Stage, task.Index), trace.WithTimestamp(task.Started), trace.WithAttributes(
		attribute.String("winnow.node", task.Worker), attribute.Int64("winnow.attempt", int64(task.Attempt)), attribute.Int64("winnow.bytes_read", task.Bytes),
	))
	if task.State == history.Failed {
		span.SetStatus(codes.Error, task.Error)
	}
	span.End(trace.WithTimestamp(task.Started.Add(task.Wall)))
}

// byStage returns the tasks of each stage.
func byStage(tasks []history.Task) [][]history.Task {
	var out [][]history.Task
	for _, t := range slices.SortedStableFunc(slices.Values(tasks), func(a, b history.Task) int { return cmp.Compare(a.Stage, b.Stage) }) {
		if n := len(out); n > 0 && out[n-1][0].Stage == t.Stage {
			out[n-1] = append(out[n-1], t)
		} else {
			out = append(out, []history.Task{t})
		}
	}
	return out
}

// closeWithin is how long the last traces may take to be sent.
const closeWithin = 5 * time.Second

// Close sends the remaining traces.
func (t *Traces) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	return t.provider.Shutdown(ctx)
}
