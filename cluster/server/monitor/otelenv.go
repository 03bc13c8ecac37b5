package monitor

import (
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/winnowdb/winnow/proto/lazyregexp"
)

// otelEnv reads those variables of OpenTelemetry that its SDK ignores or does not check. As the specification
// requires, an invalid value is logged and replaced by the default.
type otelEnv struct{ log *slog.Logger }

// lookup returns the name and the value of the first of these variables that is set.
func lookup(names ...string) (name, value string) {
	for _, name := range names {
		if value := strings.TrimSpace(os.Getenv(name)); value != "" {
			return name, value
		}
	}
	return "", ""
}

// exporterNames returns the names of the environment variables for an OTLP exporter option. The variable for traces comes first, because it overrides
// the general one.
func exporterNames(option string) []string {
	return []string{"OTEL_EXPORTER_OTLP_TRACES_" + option, "OTEL_EXPORTER_OTLP_" + option}
}

func (e otelEnv) invalid(name, want string) {
	e.log.Warn("ignoring an invalid environment variable", "name", name, "want", want) // the value can be a secret
}

// number returns the integer value of the first of the named variables that is set. It returns def if none is set, or if the value is invalid or below
// the given minimum.
func (e otelEnv) number(def, least int, names ...string) int {
	name, value := lookup(names...)
	if value == "" {
		return def
	}
	n, err := strconv.ParseInt(value, 10, 32)
	if err != nil || int(n) < least {
		e.invalid(name, fmt.Sprint("an integer of at least ", least))
		return def
	}
	return int(n)
}

func (e otelEnv) milliseconds(def, least int, names ...string) time.Duration {
	return time.Duration(e.number(def, least, names...)) * time.Millisecond
}

// pairs parses a list of the form key=value,key=value with percent-encoded values. It skips items that are not of that form, and then returns false.
func pairs(list string) (values map[string]string, ok bool) {
	values, ok = map[string]string{}, true
	for item := range strings.SplitSeq(list, ",") {
		key, value, found := strings.Cut(item, "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if decoded, err := url.PathUnescape(value); err == nil {
			value = decoded
		}
		if found && key != "" {
			values[key] = value
		} else if key != "" || value != "" {
			ok = false
		}
	}
	return values, ok
}

// enabled reports whether traces are to be sent.
func (e otelEnv) enabled() bool {
	_, endpoint := lookup(exporterNames("ENDPOINT")...)
	_, disabled := lookup("OTEL_SDK_DISABLED")
	if endpoint == "" || strings.EqualFold(disabled, "true") {
		return false
	}
	switch name, exporter := lookup("OTEL_TRACES_EXPORTER"); strings.ToLower(exporter) {
	case "none":
		return false
	case "otlp", "":
	default:
		e.invalid(name, "otlp or none")
	}
	return true
}

var (
	headerName  = lazyregexp.New(`^[0-9A-Za-z_.-]+$`)
	headerValue = lazyregexp.New(`^[ -~]*$`)
)

// headers returns the headers of exports, without those for which gRPC would refuse every export.
func (e otelEnv) headers() map[string]string {
	name, list := lookup(exporterNames("HEADERS")...)
	headers, ok := pairs(list)
	for key, value := range headers {
		validValue := strings.HasSuffix(key, "-bin") || headerValue().MatchString(value)
		if !validValue || !headerName().MatchString(key) {
			delete(headers, key)
			ok = false
		}
	}
	if !ok {
		e.invalid(name, "key=value,key=value")
	}
	return headers
}

// batching returns the options for which the SDK accepts values that make it panic or spin, such as a negative size.
func (e otelEnv) batching() []sdk.BatchSpanProcessorOption {
	queue := e.number(sdk.DefaultMaxQueueSize, 1, "OTEL_BSP_MAX_QUEUE_SIZE")
	batch := e.number(sdk.DefaultMaxExportBatchSize, 1, "OTEL_BSP_MAX_EXPORT_BATCH_SIZE")
	return []sdk.BatchSpanProcessorOption{
		sdk.WithMaxQueueSize(queue), sdk.WithMaxExportBatchSize(min(batch, queue)),
		sdk.WithBatchTimeout(e.milliseconds(sdk.DefaultScheduleDelay, 1, "OTEL_BSP_SCHEDULE_DELAY")),
	}
}
