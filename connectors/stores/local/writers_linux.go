package local

import (
	"os"

	"golang.org/x/sys/unix"

	"github.com/winnowdb/winnow/connectors"
)

// HasWriter implements connectors.WriterDetector. Linux refuses a read lease on a file that is open for writing. Only
// the owner of the file and a process with CAP_LEASE may ask for one.
func (s *Store) HasWriter(o connectors.Object) bool {
	path, err := name(o.Path)
	if err != nil {
		return false
	}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // opening a pipe would wake its writer
		return false
	}
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	// A writer that arrives during the lease causes a signal. Unlike SIGIO, SIGURG is ignored by default.
	if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETSIG, int(unix.SIGURG)); err != nil {
		return false
	}
	_, err = unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_RDLCK) // closing the file ends the lease
	return err == unix.EAGAIN && grantsOwnLeases(fd)
}

// grantsOwnLeases is false for the file systems that also refuse a lease if their server has not delegated the file.
func grantsOwnLeases(fd int) bool {
	var fs unix.Statfs_t
	if unix.Fstatfs(fd, &fs) != nil {
		return false
	}
	kind := uint32(fs.Type)
	return kind != unix.NFS_SUPER_MAGIC && kind != unix.CIFS_SUPER_MAGIC && kind != unix.SMB2_SUPER_MAGIC
}
