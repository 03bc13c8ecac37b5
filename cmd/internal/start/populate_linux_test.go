package start

import (
	"errors"
	"syscall"
	"testing"
	"unsafe"
)

func TestPopulateBehind(t *testing.T) {
	var resident [4]byte
	page := syscall.Getpagesize()
	memory, err := syscall.Mmap(-1, 0, len(resident)*page, syscall.PROT_READ|syscall.PROT_WRITE,
		syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Munmap(memory)
	_ = syscall.Madvise(memory, syscall.MADV_NOHUGEPAGE) // it fails if the kernel has no huge pages
	memory[page] = 7
	if err := populateBehind(memory[:page], uintptr(2*page)); errors.Is(err, syscall.EINVAL) {
		t.Skip("this kernel cannot populate")
	}
	_, _, errno := syscall.Syscall(syscall.SYS_MINCORE, uintptr(unsafe.Pointer(&memory[0])), uintptr(len(memory)),
		uintptr(unsafe.Pointer(&resident)))
	if want := [4]byte{0, 1, 1, 0}; errno != 0 || resident != want || memory[page] != 7 {
		t.Errorf("resident pages %v (%v) and content %d, want %v and 7", resident, errno, memory[page], want)
	}
}
