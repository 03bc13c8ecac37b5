//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// The remainders of x^(1024+32) and x^(1024-32), reflected. They move the halves of 16 bytes on by foldBytes.
DATA foldFactors<>+0(SB)/8, $0x1e88ef372
DATA foldFactors<>+8(SB)/8, $0x14a7fe880
GLOBL foldFactors<>(SB), RODATA|NOPTR, $16

#define FOLD(at, sum) \
	VPCLMULQDQ $0x00, Y4, sum, Y5  \
	VPCLMULQDQ $0x11, Y4, sum, sum \
	VPXOR      at(SI), Y5, Y5      \
	VPXOR      Y5, sum, sum

// func foldAVX2(folded *[foldBytes]byte, inverted uint32, text *byte, steps int)
TEXT ·foldAVX2(SB), NOSPLIT, $0-32
	MOVQ           folded+0(FP), DI
	MOVL           inverted+8(FP), AX
	MOVQ           text+16(FP), SI
	MOVQ           steps+24(FP), CX
	VBROADCASTI128 foldFactors<>(SB), Y4
	VMOVD          AX, X0
	VPXOR          (SI), Y0, Y0
	VMOVDQU        32(SI), Y1
	VMOVDQU        64(SI), Y2
	VMOVDQU        96(SI), Y3
	DECQ           CX
	PCALIGN        $32

step:
	ADDQ $const_foldBytes, SI
	FOLD(0, Y0)
	FOLD(32, Y1)
	FOLD(64, Y2)
	FOLD(96, Y3)
	DECQ CX
	JNE  step

	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)
	VMOVDQU Y2, 64(DI)
	VMOVDQU Y3, 96(DI)
	VZEROUPPER
	RET
