//go:build !linux && !darwin

package heap

// reservable reports that memory counts from when it is taken.
func reservable() bool { return false }
