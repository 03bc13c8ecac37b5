package monitor

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"go.opentelemetry.io/otel"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/winnowdb/winnow/cluster/history"
)

// busyCollector refuses the first export, and accepts the second one in part.
type busyCollector struct {
	collector.UnimplementedTraceServiceServer
	calls    int
	accepted chan string
}

func (c *busyCollector) Export(ctx context.Context, in *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	if c.calls++; c.calls == 1 {
		return nil, status.Error(codes.Unavailable, "busy")
	}
	var b strings.Builder
	span := in.ResourceSpans[0].ScopeSpans[0].Spans[0]
	for _, a := range append(in.ResourceSpans[0].Resource.Attributes, span.Attributes...) {
		fmt.Fprintf(&b, "%s=%s;", a.Key, a.Value.GetStringValue())
	}
	fmt.Fprintf(&b, "dropped=%d;error=%s;key=%s;", span.DroppedAttributesCount, span.Status.Message, metadata.ValueFromIncomingContext(ctx, "api-key"))
	c.accepted <- b.String()
	return &collector.ExportTraceServiceResponse{PartialSuccess: &collector.ExportTracePartialSuccess{RejectedSpans: 1, ErrorMessage: "too old"}}, nil
}

// TestExporterOptions sends a span with TLS, compression, headers and limits from the environment, without waiting for Close.
func TestExporterOptions(t *testing.T) {
	https := httptest.NewTLSServer(nil) // for its certificate
	https.Close()
	ca := filepath.Join(t.TempDir(), "ca.pem")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: https.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{Certificates: https.TLS.Certificates})))
	c := &busyCollector{accepted: make(chan string, 1)}
	collector.RegisterTraceServiceServer(server, c)
	go server.Serve(l)
	defer server.Stop()
	for name, value := range map[string]string{
		"EXPORTER_OTLP_TRACES_ENDPOINT": "https://" + l.Addr().String(), "EXPORTER_OTLP_CERTIFICATE": ca, "EXPORTER_OTLP_COMPRESSION": "gzip",
		"EXPORTER_OTLP_HEADERS": "api-key=other", "EXPORTER_OTLP_TRACES_HEADERS": "Api-Key = a%20b=,Authorization: Basic eA==", "EXPORTER_OTLP_TIMEOUT": "soon",
		"SERVICE_NAME": "logs", "RESOURCE_ATTRIBUTES": "team=web,service.name=other,", "BSP_SCHEDULE_DELAY": "1",
		"EXPORTER_OTLP_INSECURE": "true", "BSP_MAX_QUEUE_SIZE": "-1", "ATTRIBUTE_COUNT_LIMIT": "2", "ATTRIBUTE_VALUE_LENGTH_LIMIT": "9",
	} {
		t.Setenv("OTEL_"+name, value)
	}
	traces, log := start(t)
	traces.Ended(&history.Statement{SQL: "select 'äö'", State: history.Failed, Error: "bad \xff", Started: time.Now()})
	var got string
	select {
	case got = <-c.accepted:
	case <-time.After(time.Minute):
	}
	if err := traces.Close(); err != nil {
		t.Error(err)
	}
	got += log.String()
	if strings.Contains(got, "Basic") {
		t.Errorf("the log shows a header: %s", got)
	}
	for _, want := range []string{
		"service.name=logs;", "team=web;", "service.instance.id=n;", "db.query.text=select 'ä;", "dropped=4;", "error=bad \uFFFD;", "key=[a b=];",
		"name=OTEL_EXPORTER_OTLP_TIMEOUT", "too old",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in %s", want, got)
		}
	}
}

// start returns the traces of the environment, and the log that they share with the SDK.
func start(t *testing.T) (*Traces, *strings.Builder) {
	t.Helper()
	out := &strings.Builder{}
	log := &SDKLog{Log: slog.New(slog.NewTextHandler(out, nil))}
	otel.SetLogger(logr.New(log))
	otel.SetErrorHandler(log)
	traces, err := NewTraces(t.Context(), "n", "v", log.Log)
	if err != nil {
		t.Fatal(err)
	}
	return traces, out
}

// TestVariables checks the first request that a collector gets.
func TestVariables(t *testing.T) {
	const overGRPC = "/opentelemetry.proto.collector.trace.v1.TraceService/Export application/grpc"
	for variables, want := range map[string]string{
		"_ENDPOINT=http://HOST":                                     overGRPC,
		"_ENDPOINT=http://HOST _INSECURE=false":                     overGRPC,
		"_ENDPOINT=HOST _INSECURE=true":                             overGRPC,
		"_ENDPOINT=HOST _INSECURE=true _PROTOCOL=http/protobuf":     overGRPC,
		"_ENDPOINT=http://HOST _PROTOCOL=pigeon":                    overGRPC,
		"_ENDPOINT=http://HOST/a/ _PROTOCOL=http/protobuf":          "/a/v1/traces application/x-protobuf",
		"_TRACES_ENDPOINT=http://HOST/a _TRACES_PROTOCOL=http/json": "/a application/json",
		"_ENDPOINT=https://HOST _INSECURE=true _PROTOCOL=http/json": "",
		"_ENDPOINT=http://HOST OTEL_SDK_DISABLED=TRUE":              "",
		"_ENDPOINT=http://HOST OTEL_TRACES_EXPORTER=none":           "",
		"_ENDPOINT=http://HOST OTEL_TRACES_SAMPLER=always_off":      "",
	} {
		t.Run(variables, func(t *testing.T) {
			requests := make(chan string, 10)
			server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				requests <- r.URL.Path + " " + r.Header.Get("Content-Type")
			}))
			server.Config.Protocols = &http.Protocols{}
			server.Config.Protocols.SetHTTP1(true)
			server.Config.Protocols.SetUnencryptedHTTP2(true)
			server.Start()
			for variable := range strings.FieldsSeq(strings.ReplaceAll(variables, "HOST", server.Listener.Addr().String())) {
				name, value, _ := strings.Cut(variable, "=")
				if name[0] == '_' {
					name = "OTEL_EXPORTER_OTLP" + name
				}
				t.Setenv(name, value)
			}
			if traces, _ := start(t); traces != nil {
				traces.Ended(&history.Statement{Started: time.Now()})
				if err := traces.Close(); err != nil {
					t.Error(err)
				}
			}
			server.Close()
			close(requests)
			if got := <-requests; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestDroppedSpansAreLogged(t *testing.T) {
	queued := make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-queued }))
	defer server.Close()
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", server.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")
	t.Setenv("OTEL_BSP_MAX_QUEUE_SIZE", "1")
	traces, log := start(t)
	traces.Ended(&history.Statement{Started: time.Now(), Tasks: make([]history.Task, 10)})
	close(queued)
	if err := traces.Close(); err != nil || !strings.Contains(log.String(), "dropped spans") {
		t.Errorf("%v: %s", err, log)
	}
}
