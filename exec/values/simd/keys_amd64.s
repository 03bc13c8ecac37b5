//go:build !purego

#include "textflag.h"

#define SUM(offset) \
	VMOVDQU offset(SI), Y3; \
	VPADDQ  Y3, Y0, Y0; \
	VPXOR   Y2, Y3, Y3; \
	VPSRLQ  $32, Y3, Y3; \
	VPADDQ  Y3, Y1, Y1

// func sumAVX2(lanes *[2][4]int64, v *int64, n int)
TEXT ·sumAVX2(SB), NOSPLIT, $0-24
	MOVQ     lanes+0(FP), DI
	MOVQ     v+8(FP), SI
	MOVQ     n+16(FP), CX
	VPXOR    Y0, Y0, Y0
	VPXOR    Y1, Y1, Y1
	VPCMPEQQ Y2, Y2, Y2
	VPSLLQ   $63, Y2, Y2

loop:
	SUM(0)
	SUM(32)
	ADDQ    $64, SI
	SUBQ    $8, CX
	JNZ     loop
	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)
	VZEROUPPER
	RET

// func markAVX2(marks *uint8, v unsafe.Pointer, n, size int)
TEXT ·markAVX2(SB), NOSPLIT, $0-32
	MOVQ marks+0(FP), DI
	MOVQ v+8(FP), SI
	MOVQ n+16(FP), CX
	MOVQ size+24(FP), DX
	MOVQ $0x0101010101010101, BX

loop:
	VMOVDQU  (SI), Y0
	CMPQ     DX, $4
	JNE      wide
	VPCMPEQD 4(SI), Y0, Y0
	JMP      narrow

wide:
	VMOVDQU   32(SI), Y1
	VPCMPEQQ  8(SI), Y0, Y0
	VPCMPEQQ  40(SI), Y1, Y1
	VPACKSSDW Y1, Y0, Y0
	VPERMQ    $0xd8, Y0, Y0

narrow: // eight masks of 32 bits become bytes
	VEXTRACTI128 $1, Y0, X1
	VPACKSSDW    X1, X0, X0
	VPACKSSWB    X0, X0, X0
	VMOVQ        X0, AX
	NOTQ         AX
	ANDQ         BX, AX
	ORQ          AX, (DI)
	LEAQ         (SI)(DX*8), SI
	ADDQ         $8, DI
	SUBQ         $8, CX
	JNZ          loop
	VZEROUPPER
	RET

// func digitsAVX2(most *[8]uint32, numbers *uint32, v unsafe.Pointer, n int, scale, base, limit uint32)
TEXT ·digitsAVX2(SB), NOSPLIT, $0-44
	MOVQ         numbers+8(FP), DI
	MOVQ         v+16(FP), SI
	MOVQ         n+24(FP), CX
	VBROADCASTSS scale+32(FP), Y3
	VBROADCASTSS base+36(FP), Y4
	VBROADCASTSS limit+40(FP), Y5
	VPXOR        Y2, Y2, Y2

loop:
	VMOVDQU (SI), Y0
	VPSUBD  Y4, Y0, Y0
	VPMINUD Y5, Y0, Y0
	VPMAXUD Y0, Y2, Y2
	VPMULLD (DI), Y3, Y1
	VPADDD  Y0, Y1, Y1
	VMOVDQU Y1, (DI)
	ADDQ    $32, SI
	ADDQ    $32, DI
	SUBQ    $8, CX
	JNZ     loop
	MOVQ    most+0(FP), DI
	VMOVDQU Y2, (DI)
	VZEROUPPER
	RET
