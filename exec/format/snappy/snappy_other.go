//go:build !amd64 || purego

package snappy

// HasKernel reports whether this processor can run the package's assembly.
func HasKernel() bool { return false }

func decodeShort(_ []byte, d int, _ []byte, s int) (newD, newS int) { return d, s }
