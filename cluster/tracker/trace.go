package tracker

import (
	"context"

	"google.golang.org/grpc/metadata"
)

// WithTrace returns a context whose statements belong to the client's trace, a traceparent of W3C Trace Context; "" is none. Calls by gRPC
// carry their own.
func WithTrace(ctx context.Context, parent string) context.Context {
	if parent == "" {
		return ctx
	}
	return metadata.NewIncomingContext(ctx, metadata.Pairs("traceparent", parent))
}

// traceparent returns the trace of the client's call, or "".
func traceparent(ctx context.Context) string {
	md, _ := metadata.FromIncomingContext(ctx) // nil has no values
	if v := md.Get("traceparent"); len(v) > 0 {
		return v[0]
	}
	return ""
}
