package store

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

func place(at int64) *windows.Overlapped {
	return &windows.Overlapped{Offset: uint32(at), OffsetHigh: uint32(at >> 32)}
}

// lockByte locks one byte of f, shared or exclusively. ok is false if another process holds a conflicting lock.
func lockByte(f *os.File, at int64, alone bool) (ok bool, err error) {
	return lockRange(f, at, at+1, alone)
}

func lockRange(f *os.File, from, to int64, alone bool) (ok bool, err error) {
	flags := uint32(windows.LOCKFILE_FAIL_IMMEDIATELY)
	if alone {
		flags |= windows.LOCKFILE_EXCLUSIVE_LOCK
	}
	err = windows.LockFileEx(windows.Handle(f.Fd()), flags, 0, uint32(to-from), uint32((to-from)>>32), place(from))
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
		return false, nil
	}
	return err == nil, err
}

func unlockByte(f *os.File, at int64) {
	windows.UnlockFileEx(windows.Handle(f.Fd()), 0, 1, 0, place(at))
}

// lockedByte returns a byte in [from, to) that is locked. The system only reports whether a range has locks, so it bisects the range.
func lockedByte(f *os.File, from, to int64) (at int64, ok bool, err error) {
	free := func(from, to int64) (bool, error) {
		ok, err := lockRange(f, from, to, true)
		if ok {
			windows.UnlockFileEx(windows.Handle(f.Fd()), 0, uint32(to-from), uint32((to-from)>>32), place(from))
		}
		return ok, err
	}
	if none, err := free(from, to); none || err != nil {
		return 0, false, err
	}
	for to-from > 1 {
		middle := from + (to-from)/2
		none, err := free(from, middle)
		if err != nil {
			return 0, false, err
		}
		if none {
			from = middle
		} else {
			to = middle
		}
	}
	return from, true, nil
}
