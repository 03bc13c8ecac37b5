//go:build !amd64 || purego

package inflate

// fold leaves all text to hash/crc32.
func (*checksum) fold(uint32, []byte) int { return 0 }
