//go:build !purego

package parquet

import "golang.org/x/sys/cpu"

func hasVectors() bool { return cpu.X86.HasAVX2 && cpu.X86.HasBMI2 && cpu.X86.HasPOPCNT }

// unpackWide is like unpack, but decodes only as many leading numbers as vector instructions can handle. It returns their count.
func unpackWide(b []byte, bit, width int, dst []uint32) int {
	const (
		widest  = 25 // with seven bits in front, such a number is within four bytes
		touched = 32 // bytes from the start of eight numbers
	)
	groups := len(dst) / 8
	if room := len(b) - bit>>3 - touched; groups*width > room {
		groups = room / max(width, 1)
	}
	if groups <= 0 || width > widest || !hasVectors() {
		return 0
	}
	unpackAVX2(&dst[0], &b[bit>>3], bit&7, width, groups)
	return groups * 8
}

// spreadCodes is a vectorized version of spread for dictionary codes. valid must have wordPad bytes of padding after its bits.
func spreadCodes(v []uint32, there int, valid []byte, from int) {
	if groups := len(v) / 8; groups > 0 && hasVectors() {
		head := len(v) % 8
		_ = valid[(from+len(v))>>3+1]
		there = spreadAVX2(&v[0], there, len(v), &valid[0], from)
		v = v[:head]
	}
	spread(v, there, valid, from)
}

//go:noescape
func unpackAVX2(dst *uint32, src *byte, bit, width, groups int)

// spreadAVX2 fills v backwards from index n, eight values at a time. It returns the number of values that remain for the first positions, of which there
// are fewer than eight.
//
//go:noescape
func spreadAVX2(v *uint32, there, n int, valid *byte, from int) (left int)

// copyTexts copies leading length-prefixed values of b to data[at:] and sets their ends. It returns their number and
// their bytes in b. It copies whole blocks, since a branch on the length would be mispredicted, and so it leaves the
// values near the end of b or data to the caller.
func copyTexts(ends []int32, data []byte, at int, b []byte) (n, used int) {
	const block = 128
	if len(ends) == 0 || len(b) < block || len(data) < block || !hasVectors() {
		return 0, 0
	}
	return copyTextsAVX2(ends, data[:len(data)-block], at, b[:len(b)-block])
}

//go:noescape
func copyTextsAVX2(ends []int32, data []byte, at int, b []byte) (n, used int)
