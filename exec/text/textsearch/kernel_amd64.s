//go:build !purego

#include "textflag.h"

// SPLAT fills a vector register, given by both its names, with the low byte of AX.
#define SPLAT(x, y) \
	VMOVQ        AX, x; \
	VPBROADCASTB x, y

// LOW sets out to the buckets of the low halves of the 32 bytes at address. Y8 has 0x0f in each byte.
#define LOW(address, table, out) \
	VPAND   address, Y8, out; \
	VPSHUFB out, table, out

// HIGH keeps the buckets in Y10 that the high halves of the 32 bytes at address have too.
#define HIGH(address, table) \
	VPANDN  address, Y8, Y11; \
	VPSRLW  $4, Y11, Y11;     \
	VPSHUFB Y11, table, Y11;  \
	VPAND   Y11, Y10, Y10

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
	CMPQ           R10, $3
	JB             short
	PCALIGN        $32

block:
	PREFETCHT0 2048(SI) // in a mapped file, the CPU stops fetching ahead at each page
	LOW((SI), Y0, Y10)
	LOW((SI)(R8*1), Y2, Y11)
	LOW((SI)(R9*1), Y4, Y12)
	LOW((SI)(R10*1), Y6, Y13)
	VPAND  Y11, Y10, Y10
	VPAND  Y13, Y12, Y12
	VPTEST Y12, Y10
	JNE    likely // in text, the low halves rule out most blocks

advance:
	ADDQ $32, SI
	DECQ CX
	JNE  block
	XORL AX, AX
	JMP  done

likely:
	VPAND     Y12, Y10, Y10
	HIGH((SI), Y1)
	HIGH((SI)(R8*1), Y3)
	HIGH((SI)(R9*1), Y5)
	HIGH((SI)(R10*1), Y7)
	VPCMPEQB  Y9, Y10, Y10
	VPMOVMSKB Y10, AX
	XORL      $-1, AX
	JEQ       advance
	JMP       done

	// The first two probes of short literals are the same. Low halves alone would let too many blocks pass.
short:
	LOW((SI), Y0, Y10)
	LOW((SI)(R9*1), Y4, Y12)
	LOW((SI)(R10*1), Y6, Y13)
	VPAND     Y13, Y12, Y12
	VPAND     Y12, Y10, Y10
	HIGH((SI), Y1)
	HIGH((SI)(R10*1), Y7)
	VPCMPEQB  Y9, Y10, Y10
	VPMOVMSKB Y10, AX
	XORL      $-1, AX
	JNE       done
	ADDQ      $32, SI
	DECQ      CX
	JNE       short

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

// func asciiAVX2(b *byte, groups int) int
//
// A group has four blocks.
TEXT ·asciiAVX2(SB), NOSPLIT, $0-24
	MOVQ b+0(FP), SI
	MOVQ groups+8(FP), CX
	XORL DX, DX

next:
	VMOVDQU   (SI)(DX*1), Y0
	VPOR      32(SI)(DX*1), Y0, Y0
	VPOR      64(SI)(DX*1), Y0, Y0
	VPOR      96(SI)(DX*1), Y0, Y0
	VPMOVMSKB Y0, AX
	TESTL     AX, AX
	JNE       found
	ADDQ      $128, DX
	DECQ      CX
	JNE       next

found:
	MOVQ DX, ret+16(FP)
	VZEROUPPER
	RET
