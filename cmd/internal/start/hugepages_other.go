//go:build !linux

package start

// askForHugePages does nothing, because this system chooses the size of pages by itself.
func askForHugePages() bool { return false }
