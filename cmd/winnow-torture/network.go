package main

import (
	"context"
	"net"
	"sync"
	"syscall"
)

// network simulates the network between the nodes of a test cluster. The link between two nodes can be cut, so that nothing arrives until it is
// restored, or broken, so that connections fail immediately.
type network struct {
	written func() // is called before each write

	mu      sync.Mutex
	changed *sync.Cond
	state   map[way]wayState
	conns   []*wayConn
}

// way identifies the link between two nodes by their numbers, the lower one first.
type way [2]int

func wayOf(a, b int) way { return way{min(a, b), max(a, b)} }

type wayState int

const (
	wayOpen wayState = iota
	wayCut
	wayBroken
)

func newNetwork(written func()) *network {
	n := &network{written: written, state: map[way]wayState{}}
	n.changed = sync.NewCond(&n.mu)
	return n
}

// set changes the state of the links between node a and each node in others.
func (n *network) set(state wayState, a int, others ...int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, b := range others {
		n.state[wayOf(a, b)] = state
	}
	for _, c := range n.conns {
		if n.state[c.way] == wayBroken {
			breakOff([]net.Conn{c.Conn})
		}
	}
	n.changed.Broadcast()
}

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// dialer returns the dial function for a node. The argument from is the node's number. Each connection passes through the simulated network only once,
// on the side that opened it.
func (n *network) dialer(from int, numberOf func(address string) int, dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		c := &wayConn{Conn: conn, network: n, way: wayOf(from, numberOf(address))}
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.state[c.way] == wayBroken {
			conn.Close()
			return nil, syscall.ECONNREFUSED
		}
		n.conns = append(n.conns, c)
		return c, nil
	}
}

// wayConn is a connection that passes through the simulated network.
type wayConn struct {
	net.Conn
	network *network
	way     way
	closed  bool // guarded by the network's mutex
}

// wait blocks while the link is cut.
func (c *wayConn) wait() {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for c.network.state[c.way] == wayCut && !c.closed {
		c.network.changed.Wait()
	}
}

func (c *wayConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.wait()
	return n, err
}

func (c *wayConn) Write(b []byte) (int, error) {
	c.network.written()
	c.wait()
	return c.Conn.Write(b)
}

func (c *wayConn) Close() error {
	c.network.mu.Lock()
	c.closed = true
	c.network.changed.Broadcast()
	c.network.mu.Unlock()
	return c.Conn.Close()
}
