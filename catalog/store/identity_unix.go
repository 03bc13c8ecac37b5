//go:build unix

package store

import (
	"fmt"
	"os"
	"syscall"
)

// identityOf returns a string that identifies the file at path, based on its inode number. A copy of the file has a different identity. The device
// number is not included, since it differs between machines and reboots.
func identityOf(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return fmt.Sprintf("%x", st.Ino), nil
	}
	return path, nil
}
