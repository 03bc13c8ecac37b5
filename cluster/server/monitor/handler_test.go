package monitor

import (
	"bytes"
	"net/http/httptest"
	"reflect"
	"testing"

	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// TestServe compares responses with those of Prometheus's own handler.
func TestServe(t *testing.T) {
	m := NewMetrics()
	for _, c := range []struct{ accept, encoding string }{
		{"", ""}, {"text/plain;version=0.0.4", "deflate, gzip;q=0.5"}, {"*/*", "gzip;q=0"},
		{"application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited", "gzip"},
	} {
		r := httptest.NewRequest("GET", "/metrics?name[]=go_info", nil)
		r.Header.Set("Accept", c.accept)
		r.Header.Set("Accept-Encoding", c.encoding)
		got, want := httptest.NewRecorder(), httptest.NewRecorder()
		m.serve(got, r)
		promhttp.HandlerFor(m.registry, promhttp.HandlerOpts{}).ServeHTTP(want, r)
		if got.Body.Len() == 0 || !bytes.Equal(got.Body.Bytes(), want.Body.Bytes()) || !reflect.DeepEqual(got.Header(), want.Header()) {
			t.Errorf("%v: got %v %q, want %v %q", c, got.Header(), got.Body, want.Header(), want.Body)
		}
	}
}
