//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// EACH sets all bytes of y to the low byte of AX.
#define EACH(x, y) \
	VMOVQ        AX, x; \
	VPBROADCASTB x, y

// func countPairsAVX2(b *byte, blocks int, first, second uint64) int
TEXT ·countPairsAVX2(SB), NOSPLIT, $0-40
	MOVQ b+0(FP), SI
	MOVQ blocks+8(FP), CX
	MOVQ first+16(FP), AX
	EACH(X1, Y1)
	MOVQ second+24(FP), AX
	EACH(X2, Y2)
	XORQ DX, DX

pairsBlock:
	VPCMPEQB  (SI), Y1, Y3
	VPCMPEQB  1(SI), Y2, Y4
	VPAND     Y3, Y4, Y3
	VPMOVMSKB Y3, AX
	POPCNTL   AX, AX
	ADDQ      AX, DX
	ADDQ      $32, SI
	DECQ      CX
	JNE       pairsBlock
	MOVQ      DX, ret+32(FP)
	VZEROUPPER
	RET

// BEGINS marks those of the 32 bytes at SI+at that end a line before one that is sought.
#define BEGINS(at, to) \
	VMOVDQU  (at+1)(SI), Y7; \
	VPCMPEQB at(SI), Y4, Y8; \
	VPCMPEQB Y7, Y3, Y9;     \
	VPANDN   Y8, Y9, Y8;     \
	VPCMPEQB at(SI), Y3, Y9; \
	VPOR     Y8, Y9, Y8;     \
	VPMINUB  Y7, Y5, Y9;     \
	VPCMPEQB Y7, Y9, Y9;     \
	VPCMPEQB Y7, Y1, Y10;    \
	VPCMPEQB Y7, Y2, Y11;    \
	VPOR     Y10, Y9, Y9;    \
	VPOR     Y11, Y9, Y9;    \
	VPAND    Y8, Y9, Y9;     \
	VPMOVMSKB Y9, to

// func usualLinesAVX2(b *byte, groups int, one, other uint64) int
TEXT ·usualLinesAVX2(SB), NOSPLIT, $0-40
	MOVQ b+0(FP), SI
	MOVQ groups+8(FP), CX
	MOVQ one+16(FP), AX
	EACH(X1, Y1)
	MOVQ other+24(FP), AX
	EACH(X2, Y2)
	MOVL $10, AX
	EACH(X3, Y3)
	MOVL $13, AX
	EACH(X4, Y4)
	MOVL $32, AX
	EACH(X5, Y5)
	PCALIGN $32

group:
	// Most groups of long lines have no line end, and nearly all groups of short lines have one.
	PREFETCHT0 2048(SI)
	PREFETCHT0 2176(SI)
	LEAQ      const_lineGroup(SI), DX
	VMOVDQU   (SI), Y0
	VPMINUB   32(SI), Y0, Y0
	VPMINUB   64(SI), Y0, Y0
	VPMINUB   96(SI), Y0, Y0
	VPMINUB   128(SI), Y0, Y0
	VPMINUB   160(SI), Y0, Y0
	VPMINUB   192(SI), Y0, Y0
	VPMINUB   224(SI), Y0, Y0
	VPMINUB   Y0, Y4, Y6
	VPCMPEQB  Y0, Y6, Y0
	VPMOVMSKB Y0, AX
	TESTL     AX, AX
	JEQ       nextGroup

block:
	BEGINS(0, AX)
	BEGINS(32, BX)
	SHLQ $32, BX
	ORQ  BX, AX
	JNE  found
	ADDQ $64, SI
	CMPQ SI, DX
	JNE  block

nextGroup:
	MOVQ DX, SI
	DECQ CX
	JNE  group

done:
	SUBQ b+0(FP), SI
	MOVQ SI, ret+32(FP)
	VZEROUPPER
	RET

found:
	BSFQ AX, AX
	ADDQ AX, SI
	JMP  done
