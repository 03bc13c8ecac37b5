//go:build !amd64 || purego

package parquet

import "github.com/klauspost/compress/s2"

// unpackWide is like unpack, but decodes only as many leading numbers as vector instructions can handle. It returns their count, which is 0 on this
// platform.
func unpackWide([]byte, int, int, []uint32) int { return 0 }

// spreadCodes calls spread; this platform has no vectorized version.
func spreadCodes(v []uint32, there int, valid []byte, from int) { spread(v, there, valid, from) }

// unsnap decompresses a Snappy block into dst, which must have exactly the decompressed length.
func unsnap(dst, src []byte) error {
	_, err := s2.Decode(dst, src)
	return err
}
