//go:build linux || darwin

package heap

import (
	"bytes"
	"os"

	"golang.org/x/sys/unix"
)

// reservable reports whether the operating system lets a process allocate memory that does not count against any limit until it is touched.
func reservable() bool {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_AS, &limit); err != nil || uint64(limit.Cur) < 1<<40 {
		return false
	}
	policy, err := os.ReadFile("/proc/sys/vm/overcommit_memory")
	return err != nil || !bytes.HasPrefix(policy, []byte("2"))
}
