//go:build !purego

#include "textflag.h"
#include "gather_amd64.h"

// Each lane loads the 32 bits around its own, and shifts that one into the sign.
#define BITMAP(size, LOAD, loop, next) \
	CMPQ       DX, $size          \
	JNE        next               \
loop:                             \
	LOAD       (SI), Y0           \
	VPADDD     Y2, Y0, Y0         \
	VPMINUD    Y3, Y0, Y0         \
	VPSRLD     $5, Y0, Y6         \
	GATHER(Y6, 4)                 \
	VPANDN     Y5, Y0, Y0         \
	VPSLLVD    Y0, Y8, Y0         \
	VMOVMSKPS  Y0, BX             \
	VPMOVZXBD  (R8)(BX*8), Y0     \
	VPADDD     Y1, Y0, Y0         \
	VMOVDQU    Y0, (DI)(AX*4)     \
	POPCNTL    BX, BX             \
	ADDQ       BX, AX             \
	VPADDD     Y4, Y1, Y1         \
	ADDQ       $(8*size), SI      \
	SUBQ       $8, CX             \
	JNE        loop               \
	JMP        done               \
next:

// func bitmapAVX2(rows *uint32, v unsafe.Pointer, n, size int, table *[256]uint64, words *uint64, offset, end uint32) (kept int)
TEXT ·bitmapAVX2(SB), NOSPLIT, $32-64
	MOVQ         rows+0(FP), DI
	MOVQ         v+8(FP), SI
	MOVQ         n+16(FP), CX
	MOVQ         size+24(FP), DX
	MOVQ         table+32(FP), R8
	MOVQ         words+40(FP), R9
	VPBROADCASTD (DI), Y1
	VBROADCASTSS offset+48(FP), Y2
	VBROADCASTSS end+52(FP), Y3
	VPCMPEQD     Y5, Y5, Y5
	VPSRLD       $31, Y5, Y4
	VPSLLD       $3, Y4, Y4        // 8
	VPSRLD       $27, Y5, Y5       // 31
	XORL         AX, AX
	BITMAP(1, VPMOVZXBD, loop1, not1)
	BITMAP(2, VPMOVZXWD, loop2, not2)
	BITMAP(4, VMOVDQU, loop4, not4)

done:
	VZEROUPPER
	MOVQ AX, kept+56(FP)
	RET
