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

// func digitsAVX2(most *[8]uint32, numbers *uint32, v unsafe.Pointer, n, size int, base int64, scale, limit uint32)
TEXT ·digitsAVX2(SB), NOSPLIT, $0-56
	MOVQ         numbers+8(FP), DI
	MOVQ         v+16(FP), SI
	MOVQ         n+24(FP), CX
	MOVQ         size+32(FP), DX
	VPBROADCASTQ base+40(FP), Y6
	VPBROADCASTD X6, Y4
	VBROADCASTSS scale+48(FP), Y3
	VBROADCASTSS limit+52(FP), Y5
	VPXOR        Y2, Y2, Y2
	VPXOR        Y8, Y8, Y8

loop:
	VMOVDQU (SI), Y0
	CMPQ    DX, $4
	JNE     wide
	VPSUBD  Y4, Y0, Y0
	JMP     digits

wide: // a difference becomes its lower half, or the limit unless its upper half is zero
	VMOVDQU   32(SI), Y1
	VPSUBQ    Y6, Y0, Y0
	VPSUBQ    Y6, Y1, Y1
	VSHUFPS   $0xdd, Y1, Y0, Y7
	VSHUFPS   $0x88, Y1, Y0, Y0
	VPCMPEQD  Y8, Y7, Y7
	VPBLENDVB Y7, Y0, Y5, Y0
	VPERMQ    $0xd8, Y0, Y0

digits:
	VPMINUD Y5, Y0, Y0
	VPMAXUD Y0, Y2, Y2
	VPMULLD (DI), Y3, Y1
	VPADDD  Y0, Y1, Y1
	VMOVDQU Y1, (DI)
	LEAQ    (SI)(DX*8), SI
	ADDQ    $32, DI
	SUBQ    $8, CX
	JNZ     loop
	MOVQ    most+0(FP), DI
	VMOVDQU Y2, (DI)
	VZEROUPPER
	RET
