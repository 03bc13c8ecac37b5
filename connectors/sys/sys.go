// Package sys represents the machine as a struct of functions that tests can replace: clock, random numbers, connections, spill files and named fault
// points. Product code uses a *Machine and never calls time.Now, rand, net.Dial or os.CreateTemp itself.
//
// Read Machine first.
package sys

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"sync"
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
	// Fault is called at every named fault point with the point's name (such as "scan.read"); it injects a fault by returning an error. In production it
	// returns nil.
	Fault func(point string) error
	// Outside holds the circuit breakers and metrics of the external services that connectors call.
	Outside *breaker.Services
}

// Host returns the real machine. Spill files go to dir ("" for the system's temporary folder).
func Host(dir string) *Machine {
	var d net.Dialer
	if dir == "" {
		dir = os.TempDir()
	}
	sweepOnce := sync.OnceValue(func() error { return sweep(dir) })
	return &Machine{
		Now:     time.Now,
		Rand:    rand.Uint64,
		Dial:    d.DialContext,
		Spill:   func() (File, error) { return newSpill(dir, sweepOnce) },
		Fault:   func(string) error { return nil },
		Outside: breaker.New(time.Now),
	}
}

// spillPrefix is the name prefix of spill files until they are unlinked.
const spillPrefix = "winnow-spill-"

// spillFile is a temporary file without a name, so that a killed process leaves nothing behind.
type spillFile struct{ *os.File }

// newSpill creates a spill file in dir. If the system cannot create a file without a name, newSpill first calls sweep to delete the files left by killed
// processes.
func newSpill(dir string, sweep func() error) (File, error) {
	if f := unnamed(dir); f != nil {
		return spillFile{f}, nil
	}
	if err := sweep(); err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(dir, spillPrefix+"*")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) { // another process's sweep may have removed it
		f.Close()
		return nil, err
	}
	return spillFile{f}, nil
}

// Name returns the path at which the file was created.
func (f spillFile) Name() string { return filepath.Clean(f.File.Name()) }

// sweep removes from dir the spill files of processes that were killed between creating a file and unlinking it. Files in use are not affected, because
// they are already unlinked.
func sweep(dir string) error {
	left, err := filepath.Glob(filepath.Join(dir, spillPrefix+"*"))
	if err != nil {
		return err
	}
	var errs []error
	for _, name := range left {
		if st, err := os.Lstat(name); err != nil || !st.Mode().IsRegular() {
			continue // already deleted, or not created by Spill
		}
		err := os.Remove(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) { // another user's
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}
