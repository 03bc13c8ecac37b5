package start

import "syscall"

// hugeBytes is the part of the heap that gets huge pages. Page faults matter little to queries that need more.
const hugeBytes = 256 << 20

// askForHugePages makes the heap grow into memory with huge pages, after the next collection. A short query otherwise
// spends a tenth of its time in page faults. Many systems give huge pages only on request, and Go makes none, so the
// request is made for untouched garbage, whose addresses the runtime then reuses. It reports whether it has asked.
func askForHugePages() bool {
	if hostTakesHugePages() {
		return false
	}
	_ = syscall.Madvise(make([]byte, hugeBytes), syscall.MADV_HUGEPAGE) // it fails if the kernel has no huge pages
	return true
}

// hostTakesHugePages reports whether this is a virtual machine that returns its free huge pages, of order 9, to its
// host. Getting one back takes several times as long as the faults of small pages, which the machine keeps.
func hostTakesHugePages() bool {
	leastOrder := kernelSetting("/sys/module/page_reporting/parameters/page_reporting_order")
	return len(leastOrder) == len("9\n")
}
