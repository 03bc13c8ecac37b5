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

// BEGINS adds to K7 the lines that begin in the 64 bytes at next, which are those at at, one further.
#define BEGINS(at, next) \
	VMOVDQU64 at, Z6;           \
	VMOVDQU64 next, Z7;         \
	VPCMPEQB  Z6, Z4, K1;       \
	VPCMPB    $4, Z7, Z3, K1, K1; \
	VPCMPEQB  Z6, Z3, K2;       \
	KORQ      K1, K2, K1;       \
	VPXORD    Z7, Z1, Z8;       \
	VPXORD    Z7, Z2, Z9;       \
	VPSUBUSB  Z5, Z7, Z7;       \
	VPMINUB   Z8, Z9, Z8;       \
	VPMINUB   Z7, Z8, Z8;       \
	VPTESTNMB Z8, Z8, K1, K1;   \
	KORQ      K1, K7, K7

// func lineBeginsAVX512(b *byte, blocks int, one, other uint64) bool
// It reads four parts of blocks times 64 bytes side by side, which is faster if they are not in the cache yet.
TEXT ·lineBeginsAVX512(SB), NOSPLIT, $0-33
	MOVQ         b+0(FP), SI
	MOVQ         blocks+8(FP), CX
	MOVQ         one+16(FP), AX
	VPBROADCASTB AX, Z1
	MOVQ         other+24(FP), AX
	VPBROADCASTB AX, Z2
	MOVL         $10, AX
	VPBROADCASTB AX, Z3
	MOVL         $13, AX
	VPBROADCASTB AX, Z4
	MOVL         $32, AX
	VPBROADCASTB AX, Z5
	KXORQ        K7, K7, K7
	IMUL3Q       $64, CX, R8
	LEAQ         (R8)(R8*2), R9

beginsFour:
	BEGINS((SI), 1(SI))
	BEGINS((SI)(R8*1), 1(SI)(R8*1))
	BEGINS((SI)(R8*2), 1(SI)(R8*2))
	BEGINS((SI)(R9*1), 1(SI)(R9*1))
	KORTESTQ K7, K7
	JNE      beginsDone
	ADDQ     $64, SI
	DECQ     CX
	JNE      beginsFour

beginsDone:
	SETNE    ret+32(FP)
	VZEROUPPER
	RET
