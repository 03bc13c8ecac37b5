//go:build linux || darwin

package start

import "syscall"

// reservable reports whether the operating system lets a process allocate memory that does not count against any limit until it is touched.
func reservable() bool {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &limit); err != nil || uint64(limit.Cur) < 1<<40 {
		return false
	}
	file, err := syscall.Open("/proc/sys/vm/overcommit_memory", syscall.O_RDONLY, 0)
	if err != nil {
		return true
	}
	defer syscall.Close(file)
	var policy [1]byte
	_, err = syscall.Read(file, policy[:])
	return err != nil || policy[0] != '2'
}
