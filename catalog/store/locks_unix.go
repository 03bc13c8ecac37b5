//go:build unix

package store

import (
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// lockByte locks one byte of f, shared or exclusively. ok is false if another process holds a conflicting lock.
func lockByte(f *os.File, at int64, alone bool) (ok bool, err error) {
	l := unix.Flock_t{Type: unix.F_RDLCK, Whence: io.SeekStart, Start: at, Len: 1}
	if alone {
		l.Type = unix.F_WRLCK
	}
	err = unix.FcntlFlock(f.Fd(), setLock, &l)
	if errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.EACCES) {
		return false, nil
	}
	return err == nil, err
}

func unlockByte(f *os.File, at int64) {
	unix.FcntlFlock(f.Fd(), setLock, &unix.Flock_t{Type: unix.F_UNLCK, Whence: io.SeekStart, Start: at, Len: 1})
}

// lockedByte returns a byte in [from, to) that another process has locked.
func lockedByte(f *os.File, from, to int64) (at int64, ok bool, err error) {
	l := unix.Flock_t{Type: unix.F_WRLCK, Whence: io.SeekStart, Start: from, Len: to - from}
	err = unix.FcntlFlock(f.Fd(), getLock, &l)
	return l.Start, err == nil && l.Type != unix.F_UNLCK, err
}
