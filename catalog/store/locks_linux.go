package store

import "golang.org/x/sys/unix"

// Linux has open file description locks. Unlike classic POSIX locks, they are not released when another descriptor for the same file is closed.
const (
	setLock = unix.F_OFD_SETLK
	getLock = unix.F_OFD_GETLK
)
