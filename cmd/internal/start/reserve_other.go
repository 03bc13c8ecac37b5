//go:build !linux && !darwin

package start

// reservable returns false, because this system accounts for memory as soon as it is allocated.
func reservable() bool { return false }
