package awsclient

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"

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
	count := func(n int64) { account.Add(meter.Count{Requests: n, Bytes: n * max(0, req.ContentLength)}) }
	// A request counts when it leaves, as on the store's bill: one that is cancelled before that costs nothing, and one
	// that the transport repeats on another connection costs twice.
	var conn atomic.Pointer[meteredConn]
	trace := &httptrace.ClientTrace{
		GotConn: func(got httptrace.GotConnInfo) { conn.Store(meteredConnOf(got.Conn)) },
		WroteHeaders: func() { // to a buffer, which is never sent if the request has been cancelled
			if c := conn.Load(); c != nil {
				c.onWrite.Store(&count)
			} else {
				count(1)
			}
		},
	}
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

// meteredConn is a connection that counts a request when its bytes are sent.
type meteredConn struct {
	net.Conn
	onWrite atomic.Pointer[func(requests int64)] // counts the request whose bytes the next write sends
}

// meteredConnOf returns the meteredConn below the layers of TLS, or nil.
func meteredConnOf(c net.Conn) *meteredConn {
	if secure, ok := c.(*tls.Conn); ok {
		return meteredConnOf(secure.NetConn())
	}
	metered, _ := c.(*meteredConn)
	return metered
}

// Write implements net.Conn.
func (c *meteredConn) Write(p []byte) (int, error) {
	count := c.onWrite.Swap(nil)
	if count == nil {
		return c.Conn.Write(p)
	}
	(*count)(1) // before the write, because the statement may have ended when that returns
	n, err := c.Conn.Write(p)
	if n == 0 {
		(*count)(-1)
	}
	return n, err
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
