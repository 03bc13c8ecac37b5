package start

import (
	"syscall"
	"unsafe"
)

// populateBehind gets the pages that follow an allocation with one system call, instead of one fault for each. The call
// changes no contents. It fails without harm before Linux 5.14, and where nothing is mapped.
func populateBehind(allocation []byte, bytes uintptr) error {
	const populateWrite = 23 // MADV_POPULATE_WRITE
	end := uintptr(unsafe.Pointer(unsafe.SliceData(allocation))) + uintptr(len(allocation))
	page := end &^ uintptr(syscall.Getpagesize()-1)
	if _, _, errno := syscall.RawSyscall(syscall.SYS_MADVISE, page, bytes, populateWrite); errno != 0 {
		return errno
	}
	return nil
}
