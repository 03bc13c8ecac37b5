package worker

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/winnowdb/winnow/cluster/node/exchange"
	"github.com/winnowdb/winnow/cluster/wire"
	"github.com/winnowdb/winnow/connectors/sys"
	"github.com/winnowdb/winnow/proto/diag"
)

// Peers holds the connections to other nodes. There is one per address, opened on first use.
type Peers struct {
	TLS *tls.Config // for connections that are made from now on; nil: unencrypted
	// Exchange serves the outputs of tasks on this node, and fetches those on the others.
	Exchange *exchange.Service

	machine *sys.Machine
	known   Known
	own     string // this node's address, which inside leads to
	inside  *bufconn.Listener
	mu      sync.Mutex
	conns   map[string]*peer // nil after Close
}

// peer is the connection to one node.
type peer struct {
	conn *grpc.ClientConn
	used time.Time // when Conn last returned it
}

// forgetAfter is how long a broken connection is kept without use. Nodes that come and go at new addresses would otherwise leave many connections
// behind.
const forgetAfter = 10 * time.Minute

// Known returns an error unless a node of the cluster is at address.
type Known func(ctx context.Context, address string) error

// NewPeers returns a Peers without connections. It connects only to addresses that known accepts.
func NewPeers(machine *sys.Machine, known Known) *Peers {
	p := &Peers{machine: machine, known: known, conns: map[string]*peer{}}
	p.Exchange = exchange.NewService(p.Conn)
	return p
}

// Inside returns an in-process listener that receives this node's calls to its own address. Those calls need neither the network nor encryption. Inside
// must be called before the first call of Conn.
func (p *Peers) Inside(address string) net.Listener {
	p.own, p.inside = address, bufconn.Listen(insideBuffer)
	return p.inside
}

// insideBuffer is how many bytes a connection inside the process holds in each direction.
const insideBuffer = 1 << 20

func (p *Peers) dial(ctx context.Context, address string) (net.Conn, error) {
	if err := p.known(ctx, address); err != nil {
		return nil, err
	}
	return p.machine.Dial(ctx, "tcp", address)
}

// reconnect makes gRPC retry a connection to a lost node at least every second, so that the node can get tasks as soon as gossip reports that it is
// back.
var reconnect = grpc.ConnectParams{
	Backoff:           backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, Jitter: 0.2, MaxDelay: time.Second},
	MinConnectTimeout: 5 * time.Second,
}

// Conn returns the connection to address.
func (p *Peers) Conn(address string) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.machine.Now()
	if c := p.conns[address]; c != nil {
		c.used = now
		return c.conn, nil
	}
	if p.conns == nil {
		return nil, diag.Errorf(diag.Unavailable, "connect to %s: this node has stopped", address)
	}
	for at, c := range p.conns {
		if now.Sub(c.used) > forgetAfter && c.conn.GetState() != connectivity.Ready {
			c.conn.Close() // it fails only if it is closed already
			delete(p.conns, at)
		}
	}
	transport, dial := insecure.NewCredentials(), p.dial
	if address == p.own && p.inside != nil {
		dial = func(ctx context.Context, _ string) (net.Conn, error) { return p.inside.DialContext(ctx) }
	} else if p.TLS != nil {
		transport = credentials.NewTLS(p.TLS)
	}
	c, err := grpc.NewClient("passthrough:///"+address,
		grpc.WithTransportCredentials(transport),
		grpc.WithContextDialer(dial),
		grpc.WithConnectParams(reconnect),
		wire.Pinging(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(wire.MaxMessage), grpc.MaxCallSendMsgSize(wire.MaxMessage)))
	if err != nil {
		return nil, diag.Errorf(diag.Unavailable, "connect to %s: %w", address, err)
	}
	p.conns[address] = &peer{c, now}
	return c, nil
}

// Close closes all connections.
func (p *Peers) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var errs []error
	for _, c := range p.conns {
		errs = append(errs, c.conn.Close())
	}
	p.conns = nil
	return errors.Join(errs...)
}
