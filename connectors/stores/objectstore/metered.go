package objectstore

import (
	"io"
	"net/http"
	"net/http/httptrace"

	"github.com/winnowdb/winnow/proto/meter"
)

// Metered is a transport that counts each request, and the bytes of both bodies, in the meter of the request's context.
type Metered struct{ Base http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t Metered) RoundTrip(req *http.Request) (*http.Response, error) {
	if meter.FromContext(req.Context()) == nil {
		return t.Base.RoundTrip(req)
	}
	account := accountOf(req)
	// A request counts once it is written, as the store's bill has it: one that is cancelled before that costs nothing,
	// and one that the transport repeats on another connection costs twice.
	trace := &httptrace.ClientTrace{WroteHeaders: func() {
		account.Request()
		account.Bytes(req.ContentLength)
	}}
	resp, err := t.Base.RoundTrip(req.WithContext(httptrace.WithClientTrace(req.Context(), trace)))
	if err == nil {
		resp.Body = meteredBody{resp.Body, account}
	}
	return resp, err
}

func accountOf(req *http.Request) meter.Account {
	switch {
	case req.Method != http.MethodGet && req.Method != http.MethodHead:
		return meter.Of(req.Context(), meter.Write)
	case req.Header.Get("Range") != "", req.Header.Get("X-Ms-Range") != "": // every read of an object names a range
		return meter.Reads(req.Context())
	}
	return meter.Of(req.Context(), meter.Listing)
}

type meteredBody struct {
	io.ReadCloser
	account meter.Account
}

// Read implements io.Reader.
func (b meteredBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.account.Bytes(int64(n))
	return n, err
}
