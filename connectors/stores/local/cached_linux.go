//go:build amd64 || arm64

package local

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// readCached reads from f at offset off into p, but only as far as the data is in the page cache. It returns the number of bytes read, which may be 0.
// Such a read never blocks, so readCached bypasses the Go scheduler's handling of system calls. That handling would take a tenth of the CPU time in a
// scan of cached files.
func readCached(f *file, p []byte, off int64) int {
	vector := unix.Iovec{Base: unsafe.SliceData(p), Len: uint64(len(p))}
	n, _, errno := unix.RawSyscall6(unix.SYS_PREADV2, uintptr(f.fd), uintptr(unsafe.Pointer(&vector)), 1, uintptr(off), 0, unix.RWF_NOWAIT)
	runtime.KeepAlive(p)
	if errno != 0 {
		return 0 // not in the page cache, or not supported by the file system; a normal read follows
	}
	return int(n)
}
