//go:build amd64 || arm64

package pagecache

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

func read(fd uintptr, p []byte, off int64) int {
	vector := unix.Iovec{Base: unsafe.SliceData(p), Len: uint64(len(p))}
	n, _, errno := unix.RawSyscall6(unix.SYS_PREADV2, fd, uintptr(unsafe.Pointer(&vector)), 1, uintptr(off), 0, unix.RWF_NOWAIT)
	runtime.KeepAlive(p)
	if errno != 0 {
		return 0 // not in the page cache, or not supported by the file system; a normal read follows
	}
	return int(n)
}
