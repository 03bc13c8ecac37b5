package store

// macOS has the same open file description locks as Linux, but golang.org/x/sys lacks their constants. Classic POSIX locks belong to the process,
// so two engines of one program would not see each other's locks, and closing one engine would release the locks of both.
const (
	setLock = 90 // F_OFD_SETLK in <sys/fcntl.h>
	getLock = 92 // F_OFD_GETLK
)
