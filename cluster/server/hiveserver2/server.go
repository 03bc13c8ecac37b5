// Package hiveserver2 serves HiveServer2's protocol, which beeline, Hive's JDBC and ODBC drivers, PyHive, impyla and Hue use. One port serves binary
// Thrift, with or without SASL, and Thrift over HTTP. The coordinator runs the statements; this package only encodes.
//
// Read Server first, then client, which has a method for each call of the service.
package hiveserver2

import (
	"bufio"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/winnowdb/winnow/cluster/server/auth"
	"github.com/winnowdb/winnow/cluster/statement/coord"
	"github.com/winnowdb/winnow/proto/diag"
)

const (
	maxMessage   = 16 << 20         // bytes that a client may send in one message
	loginTimeout = 20 * time.Second // for a new connection to authenticate
	idleSession  = 4 * time.Hour    // after which a session or operation without a call ends
	sweepEvery   = 30 * time.Second // how often the server looks for clients that are gone, at the least
)

// Config configures a Server.
type Config struct {
	Coordinator *coord.Coordinator
	Version     string
	Users       *auth.Users // nil without authentication
	TLS         *tls.Config // nil without TLS
	Now         func() time.Time
}

// Server serves the clients of one port.
type Server struct {
	cfg         Config
	readTimeout time.Duration // how long a client may take to send the rest of a message
	pollWait    time.Duration // how long a request for the state of a running statement waits for its end
	pageTime    time.Duration // how long a response that has rows waits for more
	http        *http.Server
	httpConns   *connListener // connections that speak HTTP
	stop        chan struct{}
	done        sync.WaitGroup // connections

	mu       sync.Mutex
	open     map[net.Conn]bool
	listener net.Listener
	sessions map[string]*session
	closed   bool
}

// New returns a Server, which Serve starts and Close ends.
func New(cfg Config) *Server {
	s := &Server{
		cfg: cfg, readTimeout: time.Minute, pollWait: time.Second, pageTime: 200 * time.Millisecond,
		stop: make(chan struct{}), open: map[net.Conn]bool{}, sessions: map[string]*session{},
	}
	s.http = &http.Server{Handler: s.handler(), ConnContext: withCertificate, ReadHeaderTimeout: loginTimeout, IdleTimeout: idleSession}
	s.httpConns = &connListener{conns: make(chan net.Conn), stop: s.stop}
	return s
}

// Serve serves the clients that l accepts until Close.
func (s *Server) Serve(l net.Listener) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		l.Close()
		return nil
	}
	s.listener = l
	// Close must wait for this loop too, which may have accepted a connection and not yet started its goroutine.
	s.done.Add(1)
	defer s.done.Done()
	s.mu.Unlock()
	s.httpConns.address = l.Addr()
	s.done.Go(func() { s.http.Serve(s.httpConns) }) // ends with s.stop
	s.done.Go(s.sweep)
	for {
		c, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil { // such as too many open files
			select {
			case <-s.stop:
				return nil
			case <-time.After(100 * time.Millisecond):
			}
			continue
		}
		if tcp, ok := c.(*net.TCPConn); ok { // to detect clients whose machine is gone
			tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 5 * time.Second, Count: 3})
		}
		s.done.Go(func() {
			if s.track(c, true) && !s.serveConn(c) {
				c.Close()
			}
			s.track(c, false)
		})
	}
}

// track records whether c is open. It returns false if the server is closed.
func (s *Server) track(c net.Conn, open bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		c.Close()
		return false
	}
	if open {
		s.open[c] = true
	} else {
		delete(s.open, c)
	}
	return true
}

// Close ends all connections, sessions and statements, and waits until they have stopped.
func (s *Server) Close() {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return
	}
	s.closed = true
	close(s.stop)
	if s.listener != nil {
		s.listener.Close()
	}
	for c := range s.open {
		c.Close()
	}
	var all []*session
	for _, ss := range s.sessions {
		all = append(all, ss)
	}
	s.mu.Unlock()
	s.http.Close()
	for _, ss := range all {
		s.end(ss, errShutdown)
	}
	s.done.Wait()
}

var (
	errShutdown = diag.Errorf(diag.Cancelled, "the server is shutting down")
	errGone     = diag.Errorf(diag.Cancelled, "the client has disconnected")
)

// connListener is the net.Listener of the HTTP server. It delivers the connections that protocol detection has identified as HTTP.
type connListener struct {
	address net.Addr
	conns   chan net.Conn
	stop    chan struct{}
}

// Accept implements net.Listener.
func (h *connListener) Accept() (net.Conn, error) {
	select {
	case c := <-h.conns:
		return c, nil
	case <-h.stop:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It does nothing, because stop shuts the listener down.
func (h *connListener) Close() error { return nil }

// Addr implements net.Listener.
func (h *connListener) Addr() net.Addr { return h.address }

// peeked is a connection whose first bytes have been buffered for protocol detection. Read returns those bytes first.
type peeked struct {
	net.Conn
	in  *bufio.Reader
	tls *tls.ConnectionState // nil without TLS
}

// Read implements net.Conn.
func (p *peeked) Read(b []byte) (int, error) { return p.in.Read(b) }
