package diskcache

import (
	"os"

	"golang.org/x/sys/windows"
)

const openFlags = 0

// freeBytes returns the space that this user can still fill on the disk of dir.
func freeBytes(dir string) (int64, error) {
	name, err := windows.UTF16PtrFromString(dir)
	if err != nil {
		return 0, err
	}
	var free uint64
	err = windows.GetDiskFreeSpaceEx(name, &free, nil, nil)
	return int64(free), err
}

// mine is always true, because the default folder is in the user's profile and inherits its access rules.
func mine(os.FileInfo) bool { return true }

// mayCreateIn is always true, because the default folder is in the user's profile and inherits its access rules.
func mayCreateIn(os.FileInfo) bool { return true }
