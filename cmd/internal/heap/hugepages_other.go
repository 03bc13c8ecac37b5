//go:build !linux

package heap

// askForHugePages does nothing, because this system chooses the size of pages by itself.
func askForHugePages() {}
