package server

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/winnowdb/winnow/proto/budget"
)

func TestLargeBodiesShareALimit(t *testing.T) {
	var h http.Handler
	var accepted []bool
	var sizes []int
	post := func() {
		body := strings.NewReader(strings.Repeat("x", sizes[len(accepted)]))
		h.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest("POST", "/", body))
	}
	memory := budget.NewProcess(budget.LevelsOf(bodiesPart<<20), nil)
	h = withBodyLimit(memory, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, err := io.ReadAll(r.Body)
		if accepted = append(accepted, err == nil); len(accepted) < len(sizes) {
			post() // while this request is open
		}
	}))
	for range 2 {
		accepted, sizes = nil, []int{700 << 10, 700 << 10, 100}
		if post(); !slices.Equal(accepted, []bool{true, false, true}) {
			t.Errorf("accepted: %v", accepted)
		}
	}
}
