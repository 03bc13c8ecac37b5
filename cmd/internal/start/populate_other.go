//go:build !linux

package start

// populateBehind does nothing, because this system has no call for it.
func populateBehind([]byte, uintptr) error { return nil }
