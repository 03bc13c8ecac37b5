//go:build unix

package engineflags

import (
	"io/fs"
	"os"
	"syscall"
)

// ownFile reports whether a file is owned by the current user.
func ownFile(st fs.FileInfo) bool {
	s, ok := st.Sys().(*syscall.Stat_t)
	return ok && int(s.Uid) == os.Getuid()
}
