package monitor

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"github.com/winnowdb/winnow/cluster/history"
	"github.com/winnowdb/winnow/proto/diag"
)

// Traces sends a trace of each statement: a span for the statement, one for each stage and one for each task. It continues the client's trace if
// there is one.
//
// The spans are made from the history of a statement after it has ended, so they are written as OTLP messages directly, without OpenTelemetry's SDK.
type Traces struct {
	exporter      *exporter
	sampler       sampler
	maxAttributes int // of a span
	maxLength     int // of the value of an attribute, in characters
}

// NewTraces returns a Traces that exports to the endpoint configured in the OpenTelemetry environment variables, such as OTEL_EXPORTER_OTLP_ENDPOINT. It
// returns nil if no endpoint is configured. Failed exports are logged.
func NewTraces(ctx context.Context, node, version string, log *slog.Logger) (*Traces, error) {
	_, endpoint := lookup(exporterNames("ENDPOINT")...)
	if endpoint == "" {
		return nil, nil
	}
	resource, err := resourceOf(node, version)
	if err != nil {
		return nil, err
	}
	env := otelEnv{log}
	t := &Traces{ // a negative limit is none
		sampler:       env.sampler(),
		maxAttributes: env.number(128, math.MinInt32, "OTEL_SPAN_ATTRIBUTE_COUNT_LIMIT", "OTEL_ATTRIBUTE_COUNT_LIMIT"),
		maxLength:     env.number(-1, math.MinInt32, "OTEL_SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT", "OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT"),
	}
	if t.exporter, err = newExporter(ctx, env, endpoint, resource); err != nil {
		return nil, diag.Errorf(diag.Config, "traces over OTLP: %w", err)
	}
	return t, nil
}

// resourceOf returns the OpenTelemetry resource that describes this node. Environment variables override its attributes.
func resourceOf(node, version string) (*resourcepb.Resource, error) {
	values := map[string]string{"service.name": "winnow", "service.version": version, "service.instance.id": node}
	name, list := lookup("OTEL_RESOURCE_ATTRIBUTES")
	given, ok := pairs(list)
	if !ok {
		return nil, diag.Errorf(diag.Config, "traces over OTLP: %s must have the form key=value,key=value", name)
	}
	maps.Copy(values, given)
	if _, service := lookup("OTEL_SERVICE_NAME"); service != "" {
		values["service.name"] = service
	}
	resource := &resourcepb.Resource{}
	for key, value := range values {
		resource.Attributes = append(resource.Attributes, stringAttribute(validUTF8(key), value, -1))
	}
	return resource, nil
}

// Ended sends the trace of a statement.
func (t *Traces) Ended(s *history.Statement) {
	parent, ok := parseTraceparent(s.Trace)
	if !ok {
		rand.Read(parent.trace[:])
	}
	if !t.sampler.samples(parent) {
		return
	}
	statement, id := newSpan(parent, "statement", s.Started, s.Started.Add(s.Wall))
	statement.Kind = tracepb.Span_SPAN_KIND_SERVER
	t.setString(statement, "db.system.name", "winnow")
	t.setString(statement, "db.query.text", s.SQL)
	t.setString(statement, "winnow.statement", s.ID)
	t.setString(statement, "user.name", s.User)
	t.setInt(statement, "winnow.rows", s.Rows)
	t.setInt(statement, "winnow.bytes_read", s.Bytes)
	for _, u := range s.ByReason() {
		if u.Bytes > 0 {
			t.setInt(statement, "winnow.bytes_"+u.Reason, u.Bytes)
		}
	}
	if s.State != history.Finished {
		statement.Status = failed(s.Error)
	}
	t.exporter.add(statement)
	for _, tasks := range byStage(s.Tasks) {
		t.stage(id, tasks)
	}
}

// stage sends the spans of a stage and of its tasks.
func (t *Traces) stage(statement spanContext, tasks []history.Task) {
	begin, end := tasks[0].Started, tasks[0].Started
	for _, task := range tasks {
		if task.Started.Before(begin) {
			begin = task.Started
		}
		if e := task.Started.Add(task.Wall); e.After(end) {
			end = e
		}
	}
	stage, id := newSpan(statement, fmt.Sprint("stage ", tasks[0].Stage), begin, end)
	t.exporter.add(stage)
	for _, task := range tasks {
		span, _ := newSpan(id, fmt.Sprintf("task %d.%d", task.Stage, task.Index), task.Started, task.Started.Add(task.Wall))
		t.setString(span, "winnow.node", task.Worker)
		t.setInt(span, "winnow.attempt", int64(task.Attempt))
		t.setInt(span, "winnow.bytes_read", task.Bytes)
		if task.State == history.Failed {
			span.Status = failed(task.Error)
		}
		t.exporter.add(span)
	}
}

// newSpan returns a span below parent, and the context for its children.
func newSpan(parent spanContext, name string, begin, end time.Time) (*tracepb.Span, spanContext) {
	if begin.IsZero() { // a task that never started
		begin = time.Now()
	}
	if end.Before(begin) {
		end = begin
	}
	id := spanContext{trace: parent.trace, flags: parent.flags | flagSampled}
	rand.Read(id.span[:])
	span := &tracepb.Span{
		TraceId: id.trace[:], SpanId: id.span[:], Name: name, Kind: tracepb.Span_SPAN_KIND_INTERNAL, Status: &tracepb.Status{},
		StartTimeUnixNano: uint64(begin.UnixNano()), EndTimeUnixNano: uint64(end.UnixNano()),
		Flags: uint32(id.flags) | uint32(tracepb.SpanFlags_SPAN_FLAGS_CONTEXT_HAS_IS_REMOTE_MASK),
	}
	if parent.span != [8]byte{} {
		span.ParentSpanId = parent.span[:]
	}
	if parent.remote {
		span.Flags |= uint32(tracepb.SpanFlags_SPAN_FLAGS_CONTEXT_IS_REMOTE_MASK)
	}
	return span, id
}

func failed(message string) *tracepb.Status {
	return &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: validUTF8(message)}
}

func (t *Traces) setString(span *tracepb.Span, key, value string) {
	t.set(span, stringAttribute(key, value, t.maxLength))
}

func (t *Traces) setInt(span *tracepb.Span, key string, value int64) {
	t.set(span, &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_IntValue{IntValue: value}}})
}

func (t *Traces) set(span *tracepb.Span, attribute *commonpb.KeyValue) {
	if len(span.Attributes) == t.maxAttributes {
		span.DroppedAttributesCount++
		return
	}
	span.Attributes = append(span.Attributes, attribute)
}

// stringAttribute returns an attribute whose value is truncated to maxLength characters, unless that is negative.
func stringAttribute(key, value string, maxLength int) *commonpb.KeyValue {
	if maxLength >= 0 && len(value) > maxLength {
		runes := []rune(value)
		value = string(runes[:min(len(runes), maxLength)])
	}
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: validUTF8(value)}}}
}

// validUTF8 replaces invalid bytes, because protobuf would refuse to encode the whole batch.
func validUTF8(s string) string { return strings.ToValidUTF8(s, "\uFFFD") }

// byStage groups tasks by stage.
func byStage(tasks []history.Task) [][]history.Task {
	var out [][]history.Task
	tasks = slices.Clone(tasks)
	slices.SortStableFunc(tasks, func(a, b history.Task) int { return cmp.Compare(a.Stage, b.Stage) })
	for _, t := range tasks {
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
func (t *Traces) Close() error { return t.exporter.close(closeWithin) }
