//go:build unix

package store

import (
	"fmt"
	"os"
	"syscall"
)

// identityOf returns an identity of the file at path. A copy of the file has a different identity. The device is not included, since its number differs
// between machines and reboots.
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
