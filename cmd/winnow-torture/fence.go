package main

import (
	"context"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/winnowdb/winnow/connectors/sys"
)

// fence isolates a test from the network. It allows connections to loopback addresses, and refuses and counts all others. Corrupted messages can contain
// arbitrary addresses, and winnow must not connect to any of them.
type fence struct{ refused atomic.Int64 }

// check refuses an address that is not on loopback.
func (f *fence) check(address string) error {
	host, _, err := net.SplitHostPort(address)
	if ip := net.ParseIP(host); err == nil && ip != nil && ip.IsLoopback() {
		return nil
	}
	f.refused.Add(1)
	return fmt.Errorf("a test reaches loopback only, not %s", address)
}

// machine returns a sys.Machine for this host that can dial only the addresses that f allows.
func (f *fence) machine(spills string) *sys.Machine {
	m := sys.Host(spills)
	dial := m.Dial
	m.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if err := f.check(address); err != nil {
			return nil, err
		}
		return dial(ctx, network, address)
	}
	return m
}

// fenced is the gossip transport of a single-node cluster. It is stricter than a fence: it can reach only the node's own address, because other loopback
// ports belong to other programs.
type fenced struct {
	memberlist.NodeAwareTransport
	out *fence
	own string
}

// network wraps the gossip transport t so that it is restricted by f.
func (f *fence) network(t memberlist.NodeAwareTransport) memberlist.NodeAwareTransport {
	own := ""
	if ip, port, err := t.FinalAdvertiseAddr("", 0); err == nil {
		own = net.JoinHostPort(ip.String(), fmt.Sprint(port))
	}
	return fenced{t, f, own}
}

func (t fenced) check(address string) error {
	if err := t.out.check(address); err != nil || address == t.own {
		return err
	}
	return fmt.Errorf("%s is not of this test", address)
}

// WriteToAddress implements memberlist.NodeAwareTransport.
func (t fenced) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	if err := t.check(a.Addr); err != nil {
		return time.Time{}, err
	}
	return t.NodeAwareTransport.WriteToAddress(b, a)
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (t fenced) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if err := t.check(a.Addr); err != nil {
		return nil, err
	}
	return t.NodeAwareTransport.DialAddressTimeout(a, timeout)
}
