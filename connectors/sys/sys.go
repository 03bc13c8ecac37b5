// Package sys represents the machine as a struct of functions that tests can replace: clock, random numbers, connections, spill files and named fault
// points. Product code uses a *Machine and never calls time.Now, rand, net.Dial or os.CreateTemp itself.
//
// It also creates local folders that several processes share (see MakeFolder).
//
// Read Machine first.
package sys

import (
	"context"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"time"

	"github.com/winnowdb/winnow/connectors/client/breaker"
)

// File is a spill file: appended to, read at any offset, and then closed, which deletes it.
type File interface {
	io.Writer
	io.ReaderAt
	io.Closer
	Name() string
}

// Machine provides the facilities of the host that a process uses.
type Machine struct {
	Now   func() time.Time
	Rand  func() uint64
	Dial  func(ctx context.Context, network, addr string) (net.Conn, error)
	Spill func() (File, error) // a new spill file
	// SpillLimit is the number of bytes that all spill files together may hold; 0 means no limit.
	SpillLimit int64
	// Fault is called at every named fault point with the point's name (such as "scan.read"); it injects a fault by returning an error. In production it
	// returns nil.
	Fault func(point string) error
	// Outside holds the circuit breakers and metrics of the external services that connectors call.
	Outside *breaker.Services
}

// Host returns the real machine. Spill files go to dir ("" for the system's temporary folder).
func Host(dir string) *Machine { return LimitedHost(dir, 0) }

// LimitedHost is like Host, with a Machine.SpillLimit.
func LimitedHost(dir string, spillLimit int64) *Machine {
	var d net.Dialer
	if dir == "" {
		dir = os.TempDir()
	}
	return &Machine{
		Now:        time.Now,
		Rand:       rand.Uint64,
		Dial:       d.DialContext,
		Spill:      spillTo(dir, spillLimit),
		SpillLimit: spillLimit,
		Fault:      func(string) error { return nil },
		Outside:    breaker.New(time.Now),
	}
}
