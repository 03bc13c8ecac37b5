//go:build !amd64 || purego

package parquet

// unpackWide is unpack for as many of the first numbers as vector instructions can read. It returns how many that are.
func unpackWide([]byte, int, int, []uint32) int { return 0 }

// spreadCodes is spread.
func spreadCodes(v []uint32, there int, valid []byte, from int) { spread(v, there, valid, from) }
