package monitor

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding/gzip"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

const (
	exportMethod = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"
	// retryPolicy makes gRPC repeat an export after the status codes that OTLP calls retryable.
	retryPolicy = `{"methodConfig": [{"name": [{}], "retryPolicy": {
		"maxAttempts": 4, "initialBackoff": "1s", "maxBackoff": "5s", "backoffMultiplier": 2,
		"retryableStatusCodes": ["CANCELLED", "DEADLINE_EXCEEDED", "ABORTED", "OUT_OF_RANGE", "UNAVAILABLE", "DATA_LOSS"]}}]}`
	// maxRetryBytes is the size of the largest request that gRPC retains for a retry.
	maxRetryBytes = 64 << 20
)

var (
	headerName  = lazyregexp.New(`^[0-9A-Za-z_.-]+$`)
	headerValue = lazyregexp.New(`^[ -~]*$`)
)

// exporter sends spans to a collector over OTLP, in batches and in the background. Statements never wait for it: it drops spans if its queue is
// full.
type exporter struct {
	log      *slog.Logger
	conn     *grpc.ClientConn
	resource *resourcepb.Resource
	headers  metadata.MD
	timeout  time.Duration // of one export; 0: none
	delay    time.Duration // after which a batch is sent although it is not full
	batch    int

	queue   chan *tracepb.Span
	dropped atomic.Int64
	closing chan struct{}
	done    chan struct{}
	cancel  context.CancelFunc
}

// newExporter starts an exporter, which does not connect until it has spans to send. The caller must close it.
func newExporter(ctx context.Context, env otelEnv, endpoint string, resource *resourcepb.Resource) (*exporter, error) {
	target, creds := env.target(endpoint)
	call := []grpc.CallOption{grpc.MaxRetryRPCBufferSize(maxRetryBytes)}
	if _, compression := lookup(exporterNames("COMPRESSION")...); compression == gzip.Name {
		call = append(call, grpc.UseCompressor(gzip.Name))
	}
	conn, err := grpc.NewClient(target, grpc.WithTransportCredentials(creds), grpc.WithDefaultServiceConfig(retryPolicy), grpc.WithDefaultCallOptions(call...))
	if err != nil {
		return nil, err
	}
	name, list := lookup(exporterNames("HEADERS")...)
	headers, ok := pairs(list)
	for key, value := range headers {
		// gRPC would refuse every export, with the header in its error.
		if !headerName().MatchString(key) || !strings.HasSuffix(key, "-bin") && !headerValue().MatchString(value) {
			delete(headers, key)
			ok = false
		}
	}
	if !ok {
		env.invalid(name, "key=value,key=value")
	}
	e := &exporter{
		log: env.log, conn: conn, resource: resource, headers: metadata.New(headers),
		timeout: env.milliseconds(10_000, 0, exporterNames("TIMEOUT")...),
		delay:   env.milliseconds(5000, 1, "OTEL_BSP_SCHEDULE_DELAY"),
		queue:   make(chan *tracepb.Span, env.number(2048, 1, "OTEL_BSP_MAX_QUEUE_SIZE")),
		closing: make(chan struct{}), done: make(chan struct{}),
	}
	e.batch = min(cap(e.queue), env.number(512, 1, "OTEL_BSP_MAX_EXPORT_BATCH_SIZE"))
	if limit := env.milliseconds(30_000, 0, "OTEL_BSP_EXPORT_TIMEOUT"); e.timeout == 0 || 0 < limit && limit < e.timeout {
		e.timeout = limit
	}
	ctx, e.cancel = context.WithCancel(context.WithoutCancel(ctx))
	go e.run(ctx) // ends with close
	return e, nil
}

func (e *exporter) add(span *tracepb.Span) {
	select {
	case e.queue <- span:
	default:
		e.dropped.Add(1)
	}
}

// run collects and sends batches until the exporter is closing and the queue is empty.
func (e *exporter) run(ctx context.Context) {
	defer close(e.done)
	ticker := time.NewTicker(e.delay)
	defer ticker.Stop()
	var batch []*tracepb.Span
	for ctx.Err() == nil {
		select {
		case span := <-e.queue:
			if batch = append(batch, span); len(batch) < e.batch {
				continue
			}
		case <-ticker.C:
		case <-e.closing:
			if len(e.queue) > 0 {
				continue
			}
			if len(batch) == 0 {
				return
			}
		}
		if len(batch) > 0 {
			e.export(ctx, batch)
			batch = nil
		}
	}
}

// export sends one batch, and logs the spans that are lost.
//
// The generated client of the service is not used, because its package imports grpc-gateway. OTLP defines TracesData with the same field as
// ExportTraceServiceRequest.
func (e *exporter) export(ctx context.Context, spans []*tracepb.Span) {
	if e.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, e.timeout)
		defer cancel()
	}
	request := &tracepb.TracesData{ResourceSpans: []*tracepb.ResourceSpans{{
		Resource: e.resource, ScopeSpans: []*tracepb.ScopeSpans{{Scope: &commonpb.InstrumentationScope{Name: "winnow"}, Spans: spans}},
	}}}
	var response emptypb.Empty
	if err := e.conn.Invoke(metadata.NewOutgoingContext(ctx, e.headers), exportMethod, request, &response); err != nil {
		e.log.Warn("cannot send traces", "spans", len(spans), "err", err)
	} else if partial := field(response.ProtoReflect().GetUnknown(), 1); len(partial) > 0 { // partial_success, with its error_message
		e.log.Warn("the collector rejected spans or returned a warning", "message", string(field(partial, 2)))
	}
	if n := e.dropped.Swap(0); n > 0 {
		e.log.Warn("dropped spans, because more were waiting than OTEL_BSP_MAX_QUEUE_SIZE allows", "spans", n)
	}
}

// field returns a length-delimited field of an encoded protobuf message, or nil.
func field(message []byte, number protowire.Number) []byte {
	for {
		n, typ, length := protowire.ConsumeField(message)
		if length < 0 {
			return nil
		}
		if n == number && typ == protowire.BytesType {
			value, _ := protowire.ConsumeBytes(message[protowire.SizeTag(n):]) // ConsumeField has checked it
			return value
		}
		message = message[length:]
	}
}

// close sends the remaining spans, but for no longer than limit.
func (e *exporter) close(limit time.Duration) error {
	close(e.closing)
	timer := time.AfterFunc(limit, e.cancel)
	<-e.done
	e.cancel()
	err := e.conn.Close()
	if !timer.Stop() {
		return context.DeadlineExceeded
	}
	return err
}
