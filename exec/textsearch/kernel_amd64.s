//go:build !purego

#include "textflag.h"

// SPLAT fills a vector register, given by both its names, with the low byte of AX.
#define SPLAT(x, y) \
	VMOVQ        AX, x; \
	VPBROADCASTB x, y

// PROBE sets out to the buckets of the 32 bytes at address. Y8 has 0x0f in each byte.
#define PROBE(address, low, high, out) \
	VMOVDQU address, out;  \
	VPSRLW  $4, out, Y12;  \
	VPAND   Y8, out, out;  \
	VPAND   Y8, Y12, Y12;  \
	VPSHUFB out, low, out; \
	VPSHUFB Y12, high, Y12; \
	VPAND   Y12, out, out

// func scanAVX2(nibbles *[4][2][16]byte, offsets *[4]int, b *byte, blocks int) (skipped int, candidates uint32)
TEXT ·scanAVX2(SB), NOSPLIT, $0-44
	MOVQ           nibbles+0(FP), AX
	VBROADCASTI128 (AX), Y0
	VBROADCASTI128 16(AX), Y1
	VBROADCASTI128 32(AX), Y2
	VBROADCASTI128 48(AX), Y3
	VBROADCASTI128 64(AX), Y4
	VBROADCASTI128 80(AX), Y5
	VBROADCASTI128 96(AX), Y6
	VBROADCASTI128 112(AX), Y7
	MOVQ           offsets+8(FP), AX
	MOVQ           8(AX), R8
	MOVQ           16(AX), R9
	MOVQ           24(AX), R10
	MOVQ           b+16(FP), SI
	MOVQ           blocks+24(FP), CX
	MOVQ           SI, DI
	MOVQ           $0x0f, AX
	SPLAT(X8, Y8)
	VPXOR          Y9, Y9, Y9

block:
	PREFETCHT0 2048(SI) // in a mapped file, the CPU stops fetching ahead at each page
	PROBE((SI), Y0, Y1, Y10)
	PROBE((SI)(R8*1), Y2, Y3, Y11)
	VPAND     Y11, Y10, Y10
	PROBE((SI)(R9*1), Y4, Y5, Y11)
	VPAND     Y11, Y10, Y10
	PROBE((SI)(R10*1), Y6, Y7, Y11)
	VPAND     Y11, Y10, Y10
	VPCMPEQB  Y9, Y10, Y10
	VPMOVMSKB Y10, AX
	XORL      $-1, AX
	JNE       done
	ADDQ      $32, SI
	DECQ      CX
	JNE       block

done:
	SUBQ DI, SI
	MOVQ SI, skipped+32(FP)
	MOVL AX, candidates+40(FP)
	VZEROUPPER
	RET

// func flipCaseAVX2(b *byte, blocks int, first uint64)
TEXT ·flipCaseAVX2(SB), NOSPLIT, $0-24
	MOVQ b+0(FP), SI
	MOVQ blocks+8(FP), CX

	// Adding Y0 moves the letters to the 26 lowest signed values, which are less than Y1.
	MOVQ $0x80, AX
	SUBQ first+16(FP), AX
	SPLAT(X0, Y0)
	MOVQ $(0x80+26), AX
	SPLAT(X1, Y1)
	MOVQ $0x20, AX
	SPLAT(X2, Y2)

flip:
	VMOVDQU  (SI), Y3
	VPADDB   Y0, Y3, Y4
	VPCMPGTB Y4, Y1, Y4
	VPAND    Y2, Y4, Y4
	VPXOR    Y4, Y3, Y3
	VMOVDQU  Y3, (SI)
	ADDQ     $32, SI
	DECQ     CX
	JNE      flip
	VZEROUPPER
	RET

// func asciiAVX2(b *byte, blocks int) int
TEXT ·asciiAVX2(SB), NOSPLIT, $0-24
	MOVQ b+0(FP), SI
	MOVQ blocks+8(FP), CX
	XORL DX, DX

next:
	VMOVDQU   (SI)(DX*1), Y0
	VPMOVMSKB Y0, AX
	TESTL     AX, AX
	JNE       found
	ADDQ      $32, DX
	DECQ      CX
	JNE       next

found:
	MOVQ DX, ret+16(FP)
	VZEROUPPER
	RET
