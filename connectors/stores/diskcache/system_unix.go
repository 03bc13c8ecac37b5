//go:build unix

package diskcache

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// openFlags are extra flags for opening cache files. They prevent following a symbolic link, or blocking on a named pipe, that has been put in the place
// of such a file.
const openFlags = unix.O_NOFOLLOW | unix.O_NONBLOCK

// freeBytes returns the space that this user can still fill on the disk of dir.
func freeBytes(dir string) (int64, error) {
	var s unix.Statfs_t
	err := unix.Statfs(dir, &s)
	return int64(s.Bavail) * int64(s.Bsize), err
}

// mine reports whether a file belongs to the user of this process, and nobody else may write to it.
func mine(info os.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(s.Uid) == os.Geteuid() && info.Mode().Perm()&0o022 == 0
}

// mayCreateIn reports whether a folder belongs to the user of this process or to the system.
func mayCreateIn(info os.FileInfo) bool {
	s, ok := info.Sys().(*syscall.Stat_t)
	return ok && (s.Uid == 0 || int(s.Uid) == os.Geteuid())
}
