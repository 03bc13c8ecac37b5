package server

import (
	"io"
	"net/http"

	"github.com/winnowdb/winnow/proto/budget"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	// bodiesPart is the divisor of the process's memory for the bodies of open requests. Handlers make copies of them.
	bodiesPart = 16
	// smallBody is the size up to which a body is always accepted.
	smallBody = 64 << 10
)

// withBodyLimit bounds the total size of the large bodies of all open requests.
func withBodyLimit(memory *budget.Process, next http.Handler) http.Handler {
	all := budget.New(memory.Levels().Total / bodiesPart)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if mayBeLarge := r.ContentLength < 0 || r.ContentLength > smallBody; mayBeLarge {
			body := &countedBody{ReadCloser: r.Body, memory: all.Part(0)}
			defer body.memory.Close()
			r = r.WithContext(r.Context()) // the server still needs its own body
			r.Body = body
		}
		next.ServeHTTP(w, r)
	})
}

type countedBody struct {
	io.ReadCloser
	memory *budget.Budget
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if fits := b.memory.Grow(int64(n)); !fits && b.memory.Used() > smallBody {
		return 0, diag.Errorf(diag.Limit, "out of memory: too many large requests are open").
			WithReason(diag.TooLarge).WithHint("send it again later, or raise --max-memory")
	}
	return n, err
}
