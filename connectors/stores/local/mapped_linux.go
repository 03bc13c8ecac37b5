//go:build amd64 || arm64

package local

import (
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/winnowdb/winnow/connectors"
)

const (
	minMapped = 512 << 10 // fewer bytes are copied faster than they are mapped
	dropBytes = 8 << 20   // used pages leave the process in steps of this size
)

// Map implements connectors.Mapper. It maps only ranges that appear to be in the page cache, since a page fault that waits for the disk blocks its core.
func (s *Store) Map(ctx context.Context, o connectors.Object, off, n int64) (connectors.Mapping, error) {
	if n < minMapped || s.Pipes.copyOf(o.Path) != nil {
		return nil, nil
	}
	r, err := s.openRange(ctx, o, off, n)
	if err != nil {
		return nil, err
	}
	if r.kept.mayBeTruncated() { // only a reader can go on in the copy
		return nil, r.Close()
	}
	var probe [1]byte
	if readCached(r.f, probe[:], off+n/2) == 0 || readCached(r.f, probe[:], off+n-1) == 0 {
		return nil, r.Close()
	}
	before := int(off) % os.Getpagesize()
	pages, err := unix.Mmap(r.f.fd, off-int64(before), before+int(n), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil { // the file system or a limit of the process does not allow it, which does not prevent reading
		return nil, r.Close()
	}
	r.account.Request()
	r.account.Bytes(n)
	return &mapping{file: r, pages: pages, before: before}, nil
}

// mapping is a memory-mapped range of a file.
type mapping struct {
	file    *reader
	pages   []byte
	before  int // bytes of the first page that are not in the range
	dropped int // bytes of pages that the process has given up
}

// Bytes implements connectors.Mapping.
func (m *mapping) Bytes() []byte { return m.pages[m.before:] }

// Use implements connectors.Mapping. If the file has been truncated, accessing a page beyond its new end causes a memory fault, and the rest of its last
// page reads as zeros.
func (m *mapping) Use(from int, read func()) (err error) {
	if end := min(from, len(m.pages)) / dropBytes * dropBytes; end > m.dropped {
		if err := unix.Madvise(m.pages[m.dropped:end], unix.MADV_DONTNEED); err != nil {
			return fault(err)
		}
		m.dropped = end
	}
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		caught := recover()
		if err = m.check(); err != nil || caught == nil { // bytes that change while they are read can cause any panic
			return
		}
		at, ok := caught.(interface{ Addr() uintptr })
		if !ok || at.Addr()-uintptr(unsafe.Pointer(&m.pages[0])) >= uintptr(len(m.pages)) {
			panic(caught)
		}
		err = fmt.Errorf("%s: %w, or its disk has failed", m.file.o.Path, connectors.ErrChanged)
	}()
	read()
	return nil
}

func (m *mapping) check() error {
	if err := m.file.check(); err != nil {
		return err
	}
	if m.file.known.size < m.file.end {
		return m.file.shorter()
	}
	return nil
}

// Close implements connectors.Mapping.
func (m *mapping) Close() error {
	err := unix.Munmap(m.pages)
	if closed := m.file.Close(); err == nil {
		return closed
	}
	return err
}
