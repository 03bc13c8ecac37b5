package main

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
)

// outageKind is the way in which a service is down.
type outageKind string

const (
	serviceUp   outageKind = ""
	refusing    outageKind = "refused"    // connections break, and new ones are refused
	blackHole   outageKind = "black-hole" // connections die without a sign, and new ones time out
	resetting   outageKind = "reset"      // a request resets its connection
	hangingUp   outageKind = "closed"     // a request closes its connection
	ignoring    outageKind = "silent"     // a request gets no response
	cutting     outageKind = "cut"        // a request takes effect, but its response ends halfway
	stalling    outageKind = "stalled"    // a request takes effect, but its response stops halfway
	erring      outageKind = "500"
	overwhelmed outageKind = "503"
)

// relay carries the connections to a service, and simulates one outage. A connection that has lost bytes stays dead
// afterwards, as after a failover.
type relay struct {
	dial  dialFunc
	kind  outageKind
	fuse  atomic.Int64  // the outage begins after this number of packets
	begun chan struct{} // closed then

	mu    sync.Mutex
	state outageKind
	conns []*relayed
}

type relayed struct {
	client, server net.Conn
	dead           atomic.Bool
}

func (r *relay) current() outageKind {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state
}

func (r *relay) set(state outageKind) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.state = state
	for _, c := range r.conns {
		switch state {
		case refusing:
			breakOff([]net.Conn{c.client, c.server})
		case blackHole:
			c.dead.Store(true)
		}
	}
}

// connect is a dialFunc.
func (r *relay) connect(ctx context.Context, network, address string) (net.Conn, error) {
	switch r.current() {
	case refusing:
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	case blackHole:
		ctx, cancel := context.WithTimeout(ctx, outageStall/4) // the same ratio as that of the defaults
		defer cancel()
		<-ctx.Done()
		return nil, &net.OpError{Op: "dial", Net: network, Err: ctx.Err()}
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer l.Close()
	conn, err := r.dial(ctx, network, l.Addr().String())
	if err != nil {
		return nil, err
	}
	c := &relayed{}
	if c.client, err = l.Accept(); err == nil {
		c.server, err = r.dial(ctx, network, address)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.conns = append(r.conns, c)
	go r.carry(c, c.client, c.server)
	go r.carry(c, c.server, c.client)
	return conn, nil
}

// carry copies one direction of a connection until it ends. A failed write shows in a read of the other direction.
func (r *relay) carry(c *relayed, from, to net.Conn) {
	defer from.Close()
	isRequest := from == c.client
	for buf := make([]byte, 16<<10); ; {
		n, err := from.Read(buf)
		if err != nil {
			if isRequest || !c.dead.Load() {
				to.Close()
			}
			return
		}
		if r.fuse.Add(-1) == 0 {
			r.set(r.kind)
			close(r.begun)
		}
		switch state := r.current(); {
		case c.dead.Load():
		case state == resetting:
			breakOff([]net.Conn{c.client})
		case state == hangingUp:
			c.client.Close()
		case state == ignoring:
			c.dead.Store(true)
		case isRequest && (state == erring || state == overwhelmed):
			c.dead.Store(true)
			fmt.Fprintf(from, "HTTP/1.1 %s Down\r\nConnection: close\r\nContent-Length: 0\r\n\r\n", state)
		case !isRequest && state == cutting:
			to.Write(buf[:n*3/4])
			to.Close()
		case !isRequest && state == stalling:
			c.dead.Store(true)
			to.Write(buf[:n*3/4])
		default:
			to.Write(buf[:n])
		}
	}
}
