//go:build !amd64 || purego

package parquet

import "github.com/klauspost/compress/s2"

// unpackWide is unpack for as many of the first numbers as vector instructions can read. It returns how many that are.
func unpackWide([]byte, int, int, []uint32) int { return 0 }

// spreadCodes is spread.
func spreadCodes(v []uint32, there int, valid []byte, from int) { spread(v, there, valid, from) }

// unsnap decompresses a block of snappy into dst, which has exactly its length.
func unsnap(dst, src []byte) error {
	_, err := s2.Decode(dst, src)
	return err
}
