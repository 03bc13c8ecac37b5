//go:build !amd64 || purego

package parquet

// unpackWide is like unpack, but decodes only as many leading numbers as vector instructions can handle. It returns their count, which is 0 on this
// platform.
func unpackWide([]byte, int, int, []uint32) int { return 0 }

// spreadCodes calls spread; this platform has no vectorized version.
func spreadCodes(v []uint32, there int, valid []byte, from int) { spread(v, there, valid, from) }

// copyTexts leaves all values to its caller.
func copyTexts([]int32, []byte, int, []byte) (n, used int) { return 0, 0 }
