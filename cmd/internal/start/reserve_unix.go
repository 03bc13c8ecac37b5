//go:build linux || darwin

package start

import "syscall"

// reservable reports whether the operating system lets a process allocate memory that does not count against any limit until it is touched.
func reservable() bool {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_AS, &limit); err != nil || uint64(limit.Cur) < 1<<40 {
		return false
	}
	return kernelSetting("/proc/sys/vm/overcommit_memory") != "2\n"
}

// kernelSetting returns the text of a short file, or "" if this kernel lacks it.
func kernelSetting(path string) string {
	file, err := syscall.Open(path, syscall.O_RDONLY, 0)
	if err != nil {
		return ""
	}
	defer syscall.Close(file)
	var text [16]byte
	n, err := syscall.Read(file, text[:])
	if err != nil {
		return ""
	}
	return string(text[:n])
}
