package httpapi

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"time"
)

// connKey is the key of a request's TCP connection in its context.
type connKey struct{}

// ConnContext is the http.Server.ConnContext that Query needs to break a response of HTTP/1.0.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return context.WithValue(ctx, connKey{}, c)
}

// abort ends a response that has been flushed in such a way that its client reports an error. HTTP/1.1 then ends inside a chunk, because Python's
// urllib takes an end between two chunks for the regular one when it reads lines. HTTP/2 resets the stream. In HTTP/1.0 a closed connection is the
// regular end of a response, so the connection is reset instead. A reset discards what is not yet sent, so abort waits for that, at most for
// patience.
func abort(w http.ResponseWriter, r *http.Request, patience time.Duration) {
	if r.ProtoAtLeast(1, 1) && r.Context().Err() == nil {
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil { // HTTP/2 has no such connection
			conn.SetWriteDeadline(time.Now().Add(patience)) // all three fail only if the client is gone
			conn.Write([]byte("1\r\n"))
			conn.Close()
		}
	}
	if conn, ok := r.Context().Value(connKey{}).(*net.TCPConn); ok && !r.ProtoAtLeast(1, 1) {
		for end := time.Now().Add(patience); r.Context().Err() == nil && time.Now().Before(end); {
			time.Sleep(50 * time.Millisecond)
			if unsent(conn) == 0 {
				break
			}
		}
		conn.SetLinger(0) // both fail only if the connection is closed
		conn.Close()
	}
	panic(http.ErrAbortHandler)
}
