package monitor

import (
	"compress/gzip"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/common/expfmt"
)

// Handler serves the metrics, including the current values of n, in the format that the client accepts. The parameter name[] selects metrics.
//
// It does what promhttp.HandlerFor does. That package would add its instrumentation of HTTP servers and clients to the binary.
func (m *Metrics) Handler(n Node) http.Handler {
	m.registry.MustRegister(n)
	return http.HandlerFunc(m.serve)
}

func (m *Metrics) serve(w http.ResponseWriter, r *http.Request) {
	families, err := m.registry.Gather()
	if err != nil && len(families) == 0 { // a collector that fails does not hide the others
		http.Error(w, "cannot collect the metrics: "+err.Error(), http.StatusInternalServerError)
		return
	}
	format := expfmt.NegotiateAccept(r.Header, expfmt.DefaultAcceptedFormats()...)
	w.Header().Set("Content-Type", string(format))
	w.Header()["Vary"] = []string{"Accept", "Accept-Encoding"}
	var out io.Writer = w
	if acceptsGzip(r.Header.Get("Accept-Encoding")) {
		w.Header().Set("Content-Encoding", "gzip")
		z := gzip.NewWriter(w)
		defer z.Close()
		out = z
	}
	encoder, selected := expfmt.NewEncoder(out, format), r.URL.Query()["name[]"]
	for _, family := range families {
		if len(selected) > 0 && !slices.Contains(selected, family.GetName()) {
			continue
		}
		if encoder.Encode(family) != nil {
			return // the client has gone: Gather returns only valid families
		}
	}
}

// acceptsGzip reports whether an Accept-Encoding header names gzip with a weight above 0.
func acceptsGzip(header string) bool {
	for item := range strings.SplitSeq(header, ",") {
		if name, weight, _ := strings.Cut(item, ";"); strings.TrimSpace(name) == "gzip" {
			q, err := strconv.ParseFloat(strings.TrimPrefix(strings.TrimSpace(weight), "q="), 64)
			return err != nil || q > 0
		}
	}
	return false
}
