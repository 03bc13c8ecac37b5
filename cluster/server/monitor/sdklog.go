package monitor

import (
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/go-logr/logr"
)

// SDKLog passes the problems that OpenTelemetry's SDK reports to a node's log. The SDK has one logger and one error
// handler for the whole process, so the program installs it. Its default logger would print the values of headers.
type SDKLog struct {
	Log     *slog.Logger
	dropped atomic.Uint32 // the spans that have been reported as dropped
}

// Handle implements otel.ErrorHandler.
func (l *SDKLog) Handle(err error) { l.Log.Warn("problem with traces", "err", err) }

// Error implements logr.LogSink. It omits the error and the values, which can quote a secret.
func (l *SDKLog) Error(_ error, step string, _ ...any) {
	if step != "parse url" { // otelEnv.exporter accepts more endpoints than the SDK
		l.Log.Warn("an environment variable of OpenTelemetry is invalid", "step", step)
	}
}

// Info implements logr.LogSink. The SDK mentions invalid numbers and dropped spans only in its verbose messages.
func (l *SDKLog) Info(_ int, _ string, values ...any) {
	for pair := range slices.Chunk(values, 2) {
		key, _ := pair[0].(string)
		if strings.HasPrefix(key, "OTEL_") {
			otelEnv{l.Log}.invalid(key, "an integer")
		}
		if total, ok := pair[len(pair)-1].(uint32); ok && key == "total_dropped" {
			l.noteDropped(total)
		}
	}
}

func (l *SDKLog) noteDropped(total uint32) {
	if before := l.dropped.Swap(total); total > before {
		l.Log.Warn("dropped spans, because more were waiting than OTEL_BSP_MAX_QUEUE_SIZE allows", "spans", total-before)
	}
}

// Init implements logr.LogSink.
func (l *SDKLog) Init(logr.RuntimeInfo) {}

// Enabled implements logr.LogSink.
func (l *SDKLog) Enabled(int) bool { return true }

// WithValues implements logr.LogSink.
func (l *SDKLog) WithValues(...any) logr.LogSink { return l }

// WithName implements logr.LogSink.
func (l *SDKLog) WithName(string) logr.LogSink { return l }
