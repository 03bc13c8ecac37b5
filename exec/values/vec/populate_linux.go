package vec

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// populate has the kernel map the pages of a new buffer at once, which costs less than a fault for each. Small buffers
// are not worth the call, and large ones often stay partly unused.
func populate(b []byte) {
	if len(b) < 16<<10 || len(b) > 1<<20 {
		return
	}
	if wasUsed := [256]byte(b) != [256]byte{}; wasUsed { // new pages hold only zeros
		return
	}
	firstPage := uintptr(unsafe.Pointer(&b[0])) &^ uintptr(os.Getpagesize()-1)
	// It fails before Linux 5.14, and the pages are then mapped by faults.
	unix.RawSyscallNoError(unix.SYS_MADVISE, firstPage, uintptr(len(b)), unix.MADV_POPULATE_WRITE)
}
