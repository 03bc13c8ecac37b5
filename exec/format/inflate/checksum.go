package inflate

import "hash/crc32"

// foldBytes is the step in which checksum.fold takes text.
const foldBytes = 128

// checksum computes the CRC-32 of gzip.
type checksum struct {
	folded [foldBytes]byte // a field, because hash/crc32 would move a variable to the heap
}

// update is crc32.Update. That function has no kernel for processors whose carry-less multiplication takes 32 bytes
// but not 64, such as Zen 3, where it needs a seventh of the time of decompression.
func (c *checksum) update(crc uint32, text []byte) uint32 {
	if n := c.fold(crc, text); n > 0 {
		crc, text = crc32.Update(^uint32(0), crc32.IEEETable, c.folded[:]), text[n:]
	}
	return crc32.Update(crc, crc32.IEEETable, text)
}
