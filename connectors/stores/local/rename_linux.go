package local

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// renameNew atomically renames src to dst. It fails with fs.ErrExist if dst exists.
func renameNew(src, dst string) error {
	err := unix.Renameat2(unix.AT_FDCWD, src, unix.AT_FDCWD, dst, unix.RENAME_NOREPLACE)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOSYS) {
		return renameAfterCheck(src, dst) // a file system without the flag
	}
	if err != nil {
		return &os.LinkError{Op: "rename", Old: src, New: dst, Err: err}
	}
	return nil
}
