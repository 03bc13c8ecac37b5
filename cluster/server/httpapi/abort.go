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

// ConnContext stores the TCP connection in the context. It must be set as http.Server.ConnContext, so that Query can abort an HTTP/1.0 response.
func ConnContext(ctx context.Context, c net.Conn) context.Context {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return context.WithValue(ctx, connKey{}, c)
}

// abort sends the given final bytes and then breaks off the response, so that the client reports an error. Over HTTP/2 it resets the stream. It does not
// return.
func (r *response) abort(req *http.Request, last []byte, patience time.Duration) {
	switch {
	case req.ProtoMajor > 1:
		r.send(last)
	case req.ProtoAtLeast(1, 1):
		r.endInChunk(last, patience)
	default:
		r.send(last)
		reset(req.Context(), patience)
	}
	panic(http.ErrAbortHandler)
}

// send writes and flushes b. It returns false if the client is gone.
func (r *response) send(b []byte) bool {
	_, err := r.Write(b)
	return err == nil && r.flush() == nil
}

// endInChunk sends the given final bytes as an HTTP chunk, and closes the connection before the line break that ends the chunk. That is the only
// position at which all clients notice the truncation. Python's urllib, when it reads lines, treats a close between two chunks as a normal end. wget
// does the same for a close within the data.
func (r *response) endInChunk(last []byte, patience time.Duration) {
	end := len(last) - 1
	if !r.send(last[:end]) {
		return
	}
	if conn, _, err := http.NewResponseController(r.ResponseWriter).Hijack(); err == nil {
		conn.SetWriteDeadline(time.Now().Add(patience)) // all three fail only if the client is gone
		conn.Write(append([]byte("1\r\n"), last[end]))
		conn.Close()
	}
}

// reset aborts the TCP connection of a request with a TCP reset, because in HTTP/1.0 a normal close means that the response is complete. A reset
// discards unsent data, so the function first waits for that data to be sent. The argument patience limits the wait.
func reset(ctx context.Context, patience time.Duration) {
	conn, ok := ctx.Value(connKey{}).(*net.TCPConn)
	if !ok {
		return
	}
	for end := time.Now().Add(patience); ctx.Err() == nil && time.Now().Before(end); {
		time.Sleep(50 * time.Millisecond)
		if unsent(conn) == 0 {
			break
		}
	}
	conn.SetLinger(0) // both fail only if the connection is closed
	conn.Close()
}
