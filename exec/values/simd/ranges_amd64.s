//go:build !purego

#include "textflag.h"

// func copyAVX2(dst, src *byte, offsets, starts *int32, n, dstLimit, srcLimit int) (done int)
TEXT ·copyAVX2(SB), NOSPLIT, $0-64
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ offsets+16(FP), R8
	MOVQ starts+24(FP), R9
	MOVQ n+32(FP), CX
	MOVQ dstLimit+40(FP), R10
	MOVQ srcLimit+48(FP), R11
	XORL AX, AX
	MOVL (R8), DX
	PCALIGN $32

range: // from BX in src to DX in dst, where it ends at R12
	MOVL    (R9)(AX*4), BX
	MOVL    4(R8)(AX*4), R12

block:
	CMPQ    BX, R11
	JHI     done
	CMPQ    DX, R10
	JHI     done
	VMOVDQU (SI)(BX*1), Y0
	VMOVDQU Y0, (DI)(DX*1)
	ADDQ    $32, DX
	CMPQ    DX, R12
	JLT     longer
	MOVQ    R12, DX
	INCQ    AX
	CMPQ    AX, CX
	JLT     range

done:
	VZEROUPPER
	MOVQ AX, done+56(FP)
	RET

longer:
	ADDQ $32, BX
	LEAQ 512(DX), R13
	CMPQ R12, R13
	JLT  block
	JMP  done
