//go:build !amd64 || purego

package textscan

// hasPlainNumbers has no quick test here.
func hasPlainNumbers(*JSON, []byte, int, int) bool { return false }
