package shell

import (
	"os"

	"golang.org/x/sys/unix"
)

// growPipe enlarges the buffer of f to size bytes if f is a pipe and the system allows it.
func growPipe(f *os.File, size int) {
	// A failure only costs speed: the pipe keeps its size.
	_, _ = unix.FcntlInt(f.Fd(), unix.F_SETPIPE_SZ, size)
}
