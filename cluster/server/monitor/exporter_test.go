package monitor

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
		grpc.SetTrailer(ctx, metadata.Pairs("grpc-retry-pushback-ms", "1"))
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
		"SERVICE_NAME": "logs", "RESOURCE_ATTRIBUTES": "team=web,service.name=other", "BSP_SCHEDULE_DELAY": "1",
		"ATTRIBUTE_COUNT_LIMIT": "2", "ATTRIBUTE_VALUE_LENGTH_LIMIT": "9",
	} {
		t.Setenv("OTEL_"+name, value)
	}
	var log strings.Builder
	traces, err := NewTraces(t.Context(), "n", "v", slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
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
	for _, want := range []string{
		"service.name=logs;", "team=web;", "service.instance.id=n;", "db.query.text=select 'ä;", "dropped=4;", "error=bad \uFFFD;", "key=[a b=];",
		"name=OTEL_EXPORTER_OTLP_TIMEOUT", `message="too old"`,
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s is missing in %s", want, got)
		}
	}
}

func TestSampling(t *testing.T) {
	const low, high, span = "00-ffffffffffffffff3fffffffffffffff-", "00-00000000000000004000000000000000-", "b7ad6b7169203331-"
	for _, c := range []struct {
		sampler, parent string
		want            bool
	}{
		{"", "", true}, {"", low + span + "01", true}, {"", low + span + "00", false}, {"unknown", low + span + "00", false},
		{"always_on", low + span + "00", true}, {"always_off", low + span + "01", false},
		{"traceidratio", low + span + "00", true}, {"traceidratio", high + span + "01", false}, {"parentbased_traceidratio", high + span + "01", true},
		{"parentbased_always_off", low + span + "01", true}, {"parentbased_always_off", "01" + low[2:] + span + "05-later", true},
		// An invalid header is no parent.
		{"parentbased_always_off", low + span + "01-more", false}, {"parentbased_always_off", strings.ToUpper(low) + span + "01", false},
		{"parentbased_always_off", low + "0000000000000000-01", false}, {"parentbased_always_off", "ff" + low[2:] + span + "01", false},
		{"parentbased_always_off", low + span + "0x", false}, {"parentbased_always_off", low, false},
	} {
		t.Setenv("OTEL_TRACES_SAMPLER", c.sampler)
		t.Setenv("OTEL_TRACES_SAMPLER_ARG", "0.25")
		parent, _ := parseTraceparent(c.parent)
		if got := (otelEnv{slog.New(slog.DiscardHandler)}).sampler().samples(parent); got != c.want {
			t.Errorf("%q with the parent %q: %v", c.sampler, c.parent, got)
		}
	}
}
