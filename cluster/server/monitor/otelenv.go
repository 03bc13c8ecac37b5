package monitor

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
)

// otelEnv reads the environment variables of OpenTelemetry. As its specification requires, an invalid value is logged and replaced by the default.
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

// target returns the gRPC target of an endpoint, and the credentials to connect to it.
func (e otelEnv) target(endpoint string) (string, credentials.TransportCredentials) {
	plain := false
	if u, err := url.Parse(endpoint); err == nil { // 10.0.0.1:4317 is a target, but not a URL
		plain = u.Scheme == "http" || u.Scheme == "unix"
		if u.Scheme == "http" || u.Scheme == "https" || u.Scheme == "" && u.Host != "" {
			endpoint = u.Host
		}
	}
	if _, value := lookup(exporterNames("INSECURE")...); value != "" {
		plain = strings.EqualFold(value, "true")
	}
	cfg := &tls.Config{}
	if name, file := lookup(exporterNames("CERTIFICATE")...); file != "" {
		pool := x509.NewCertPool()
		if text, err := os.ReadFile(file); err == nil && pool.AppendCertsFromPEM(text) {
			cfg.RootCAs = pool
		} else {
			e.invalid(name, "a readable file of certificates in PEM")
		}
	}
	if name, file := lookup(exporterNames("CLIENT_CERTIFICATE")...); file != "" {
		_, key := lookup(strings.TrimSuffix(name, "CERTIFICATE") + "KEY")
		if pair, err := tls.LoadX509KeyPair(file, key); err == nil {
			cfg.Certificates = []tls.Certificate{pair}
		} else {
			e.invalid(name, "a readable certificate in PEM, with its CLIENT_KEY")
		}
	}
	if plain && cfg.RootCAs == nil && cfg.Certificates == nil {
		return endpoint, insecure.NewCredentials()
	}
	return endpoint, credentials.NewTLS(cfg)
}

// sampler returns the sampler of OTEL_TRACES_SAMPLER. The default is parentbased_always_on.
func (e otelEnv) sampler() sampler {
	name, value := lookup("OTEL_TRACES_SAMPLER")
	root, parentBased := strings.CutPrefix(strings.ToLower(cmp.Or(value, "parentbased_always_on")), "parentbased_")
	s := sampler{parentBased: parentBased, ratio: 1}
	switch root {
	case "always_on":
	case "always_off":
		s.ratio = 0
	case "traceidratio":
		name, value := lookup("OTEL_TRACES_SAMPLER_ARG")
		if ratio, err := strconv.ParseFloat(cmp.Or(value, "1"), 64); err == nil && ratio >= 0 && ratio <= 1 {
			s.ratio = ratio
		} else {
			e.invalid(name, "a number from 0 to 1")
		}
	default:
		e.invalid(name, "always_on, always_off or traceidratio, with or without the prefix parentbased_")
		s.parentBased = true
	}
	return s
}
