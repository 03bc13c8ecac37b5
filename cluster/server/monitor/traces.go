package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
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

// NewTraces returns a Traces that is configured by OpenTelemetry's environment variables. It returns nil if they name
// no endpoint or turn tracing off. The SDK reports failed exports to the handlers of the process; see SDKLog.
func NewTraces(ctx context.Context, node, version string, log *slog.Logger) (*Traces, error) {
	env := otelEnv{log}
	if !env.enabled() {
		return nil, nil
	}
	about, err := resourceOf(ctx, node, version)
	if err != nil {
		return nil, err
	}
	exporter, err := env.exporter(ctx)
	if err != nil {
		return nil, diag.Errorf(diag.Config, "traces over OTLP: %w", err)
	}
	provider := sdk.NewTracerProvider(sdk.WithBatcher(exporter, env.batching()...), sdk.WithResource(about))
	return &Traces{provider: provider, tracer: provider.Tracer("winnow")}, nil
}

// resourceOf describes this node. Environment variables override its attributes.
func resourceOf(ctx context.Context, node, version string) (*resource.Resource, error) {
	name, list := lookup("OTEL_RESOURCE_ATTRIBUTES")
	if _, ok := pairs(list); !ok {
		return nil, diag.Errorf(diag.Config, "traces over OTLP: %s must have the form key=value,key=value", name)
	}
	about, err := resource.New(ctx, resource.WithAttributes(
		text("service.name", "winnow"), text("service.version", version), text("service.instance.id", node),
	), resource.WithFromEnv())
	if errors.Is(err, resource.ErrPartialResource) { // the list has an empty item, as after a final comma
		return about, nil
	}
	return about, err
}

// Ended sends the trace of a statement.
func (t *Traces) Ended(s *history.Statement) {
	ctx := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{"traceparent": s.Trace})
	ctx, span := t.tracer.Start(ctx, "statement", trace.WithTimestamp(s.Started), trace.WithSpanKind(trace.SpanKindServer))
	if !span.IsRecording() {
		return
	}
	span.SetAttributes(
		text("db.system.name", "winnow"), text("db.query.text", s.SQL), text("winnow.statement", s.ID),
		text("user.name", s.User), attribute.Int64("winnow.rows", s.Rows), attribute.Int64("winnow.bytes_read", s.Bytes),
	)
	for _, u := range s.ByReason() {
		if u.Bytes > 0 {
			span.SetAttributes(attribute.Int64("winnow.bytes_"+u.Reason, u.Bytes))
		}
	}
	if s.State != history.Finished {
		span.SetStatus(codes.Error, validUTF8(s.Error))
	}
	span.End(trace.WithTimestamp(s.Started.Add(s.Wall))) // first, so that a full queue drops tasks instead
	for _, tasks := range byStage(s.Tasks) {
		t.stage(ctx, tasks)
	}
}

// stage sends the spans of a stage and of its tasks.
func (t *Traces) stage(ctx context.Context, tasks []history.Task) {
	begin, end := timesOf(tasks[0])
	for _, task := range tasks {
		from, to := timesOf(task)
		if from.Before(begin) {
			begin = from
		}
		if to.After(end) {
			end = to
		}
	}
	ctx, span := t.tracer.Start(ctx, fmt.Sprint("stage ", tasks[0].Stage), trace.WithTimestamp(begin))
	span.End(trace.WithTimestamp(end))
	for _, task := range tasks {
		t.task(ctx, task)
	}
}

func (t *Traces) task(ctx context.Context, task history.Task) {
	begin, end := timesOf(task)
	_, span := t.tracer.Start(ctx, fmt.Sprintf("task %d.%d", task.Stage, task.Index), trace.WithTimestamp(begin))
	span.SetAttributes(
		text("winnow.node", task.Worker), attribute.Int64("winnow.attempt", int64(task.Attempt)),
		attribute.Int64("winnow.bytes_read", task.Bytes),
	)
	if task.State == history.Failed {
		span.SetStatus(codes.Error, validUTF8(task.Error))
	}
	span.End(trace.WithTimestamp(end))
}

func timesOf(task history.Task) (begin, end time.Time) {
	if task.Started.IsZero() { // it never started
		now := time.Now()
		return now, now
	}
	return task.Started, task.Started.Add(task.Wall)
}

func text(key, value string) attribute.KeyValue { return attribute.String(key, validUTF8(value)) }

// validUTF8 replaces invalid bytes, because protobuf would refuse to encode the whole batch.
func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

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
