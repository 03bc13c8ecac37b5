//go:build !purego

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

// func lineBeginsAVX2(b *byte, blocks int, one, other uint64) bool
TEXT ·lineBeginsAVX2(SB), NOSPLIT, $0-33
	MOVQ  b+0(FP), SI
	MOVQ  blocks+8(FP), CX
	MOVQ  one+16(FP), AX
	EACH(X1, Y1)
	MOVQ  other+24(FP), AX
	EACH(X2, Y2)
	MOVL  $10, AX
	EACH(X3, Y3)
	MOVL  $13, AX
	EACH(X4, Y4)
	MOVL  $32, AX
	EACH(X5, Y5)
	VPXOR Y0, Y0, Y0

beginsBlock:
	VMOVDQU  1(SI), Y7    // the next bytes
	VPCMPEQB (SI), Y4, Y8
	VPCMPEQB Y7, Y3, Y9
	VPANDN   Y8, Y9, Y8   // CR without LF
	VPCMPEQB (SI), Y3, Y9
	VPOR     Y8, Y9, Y8   // line ends
	VPMINUB  Y7, Y5, Y9
	VPCMPEQB Y7, Y9, Y9   // at most a blank
	VPCMPEQB Y7, Y1, Y10
	VPCMPEQB Y7, Y2, Y11
	VPOR     Y10, Y9, Y9
	VPOR     Y11, Y9, Y9
	VPAND    Y8, Y9, Y9
	VPOR     Y9, Y0, Y0
	ADDQ     $32, SI
	DECQ     CX
	JNE      beginsBlock
	VPTEST   Y0, Y0
	SETNE    ret+32(FP)
	VZEROUPPER
	RET
