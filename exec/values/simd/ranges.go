package simd

// copyBlock is the number of bytes that CopyRanges moves at a time where both buffers have room for the excess.
const copyBlock = 32

// CopyRanges fills dst[offsets[i]:offsets[i+1]] with the bytes of src from starts[i] on, for all of starts. The offsets
// ascend, and the last is len(dst).
func CopyRanges(dst []byte, offsets []int32, src []byte, starts []int32) {
	const smallSource, manyRanges = 1024, 32
	if len(src) <= smallSource && len(starts) >= manyRanges { // many ranges would be too near its end for a block
		var padded [smallSource + copyBlock]byte
		src = padded[:copy(padded[:], src)+copyBlock]
	}
	offsets = offsets[:len(starts)+1]
	for i := 0; i < len(starts); i++ {
		if i += copyVectors(dst, offsets[i:], src, starts[i:]); i < len(starts) {
			copy(dst[offsets[i]:offsets[i+1]], src[starts[i]:])
		}
	}
}

// copyShort copies the leading ranges that are within one block, and returns their number.
func copyShort(dst []byte, offsets []int32, src []byte, starts []int32) int {
	for i, start := range starts {
		to, from := dst[offsets[i]:], src[start:]
		if offsets[i+1]-offsets[i] > copyBlock || len(to) < copyBlock || len(from) < copyBlock {
			return i
		}
		*(*[16]byte)(to) = [16]byte(from)
		*(*[16]byte)(to[16:]) = [16]byte(from[16:])
	}
	return len(starts)
}
