//go:build !purego

package simd

import "golang.org/x/sys/cpu"

func copyVectors(dst []byte, offsets []int32, src []byte, starts []int32) (done int) {
	if !cpu.X86.HasAVX2 || len(dst) < copyBlock || len(src) < copyBlock {
		return copyShort(dst, offsets, src, starts)
	}
	return copyAVX2(&dst[0], &src[0], &offsets[0], &starts[0], len(starts), len(dst)-copyBlock, len(src)-copyBlock)
}

// copyAVX2 stops at a range that is long, or that has a block which begins after dstLimit or srcLimit.
//
//go:noescape
func copyAVX2(dst, src *byte, offsets, starts *int32, n, dstLimit, srcLimit int) (done int)
