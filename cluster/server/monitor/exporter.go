package monitor

import (
	"context"
	"net/url"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"
)

// exporter returns the exporter for the chosen protocol. It reads most of its variables itself. The endpoint is passed
// to it, because the SDK lets INSECURE override https://, and replaces an address such as 10.0.0.1:4317 by localhost.
func (e otelEnv) exporter(ctx context.Context) (sdk.SpanExporter, error) {
	timeout := e.milliseconds(10_000, 0, exporterNames("TIMEOUT")...)
	switch name, protocol := lookup(exporterNames("PROTOCOL")...); strings.ToLower(protocol) {
	case "http/protobuf", "http/json":
		if _, endpoint := lookup(exporterNames("ENDPOINT")...); !isHTTP(endpoint) {
			e.invalid(name, "grpc, because the endpoint has no http:// or https://")
			break
		}
		address, err := httpEndpoint()
		if err != nil {
			return nil, err
		}
		return otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(address),
			otlptracehttp.WithHeaders(e.headers()), otlptracehttp.WithTimeout(timeout))
	case "grpc", "":
	default:
		e.invalid(name, "grpc, http/protobuf or http/json")
	}
	// The SDK's first pause is so long that only one retry would fit into the default timeout.
	retry := otlptracegrpc.RetryConfig{
		Enabled: true, InitialInterval: time.Second, MaxInterval: 5 * time.Second, MaxElapsedTime: time.Minute,
	}
	return otlptracegrpc.New(ctx, grpcEndpoint(), otlptracegrpc.WithRetry(retry),
		otlptracegrpc.WithHeaders(e.headers()), otlptracegrpc.WithTimeout(timeout))
}

func grpcEndpoint() otlptracegrpc.Option {
	_, endpoint := lookup(exporterNames("ENDPOINT")...)
	if isHTTP(endpoint) {
		return otlptracegrpc.WithEndpointURL(endpoint)
	}
	return otlptracegrpc.WithEndpoint(strings.TrimPrefix(endpoint, "//"))
}

func httpEndpoint() (string, error) {
	names := exporterNames("ENDPOINT")
	name, endpoint := lookup(names...)
	if name == names[0] { // the variable for traces has the whole URL
		return endpoint, nil
	}
	return url.JoinPath(endpoint, "v1/traces")
}

func isHTTP(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https")
}
