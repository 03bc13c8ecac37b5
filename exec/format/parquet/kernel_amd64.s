//go:build !purego

#include "textflag.h"

// SPLAT sets all eight numbers of a register to a constant.
#define SPLAT(value, x, y) \
	MOVL         $value, AX \
	VMOVD        AX, x      \
	VPBROADCASTD x, y

// Eight numbers take width bytes, so all groups begin at the same bit of a byte. Each half of a register loads four of them.
// func unpackAVX2(dst *uint32, src *byte, bit, width, groups int)
TEXT ·unpackAVX2(SB), NOSPLIT, $0-40
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ bit+16(FP), R8
	MOVQ width+24(FP), BX
	MOVQ groups+32(FP), CX

	LEAQ (R8)(BX*4), DX
	MOVQ DX, R9
	SHRQ $3, DX         // the byte where the second half begins
	ANDQ $7, R9         // and its bit

	// Y1: the bit where each number begins in its half.
	MOVQ         $0x0302010003020100, AX
	VMOVQ        AX, X1
	VPMOVZXBD    X1, Y1
	VMOVD        BX, X2
	VPBROADCASTD X2, Y2
	VPMADDWD     Y2, Y1, Y1
	VMOVD        R8, X3
	VMOVD        R9, X4
	VINSERTI128  $1, X4, Y3, Y3
	VPSHUFD      $0, Y3, Y3
	VPADDD       Y3, Y1, Y1

	// Y5: the four bytes of each number. Y1: its shift. Y6: ones. Y7: the mask.
	VPSRLD  $3, Y1, Y5
	SPLAT(0x01010101, X4, Y4)
	VPMULLD Y4, Y5, Y5
	SPLAT(0x03020100, X4, Y4)
	VPADDD  Y4, Y5, Y5
	SPLAT(7, X4, Y4)
	VPAND   Y4, Y1, Y1
	SPLAT(1, X6, Y6)
	VPSLLVD Y2, Y6, Y7
	VPSUBD  Y6, Y7, Y7

group:
	VMOVDQU     (SI), X0
	VINSERTI128 $1, (SI)(DX*1), Y0, Y0
	VPSHUFB     Y5, Y0, Y0
	VPSRLVD     Y1, Y0, Y0
	VPAND       Y7, Y0, Y0
	VPADDD      Y6, Y0, Y0
	VMOVDQU     Y0, (DI)
	ADDQ        BX, SI
	ADDQ        $32, DI
	DECQ        CX
	JNZ         group
	VZEROUPPER
	RET

// func spreadAVX2(v *uint32, there, n int, valid *byte, from int) (left int)
TEXT ·spreadAVX2(SB), NOSPLIT, $0-48
	MOVQ v+0(FP), DI
	MOVQ there+8(FP), BX
	MOVQ n+16(FP), DX
	MOVQ valid+24(FP), SI
	MOVQ from+32(FP), R8
	MOVQ $0x0101010101010101, R9
	MOVQ $0x8040201008040201, R10
	MOVQ $0x7f7f7f7f7f7f7f7f, R11
	MOVQ $0x0101010101010100, R12
	LEAQ (R8)(DX*1), CX
	ANDQ $7, CX
	SUBQ $8, DX

group:
	// AX: the bits of the eight positions from DX on.
	LEAQ    (R8)(DX*1), AX
	SHRQ    $3, AX
	MOVWLZX (SI)(AX*1), AX
	SHRXL   CX, AX, AX
	MOVBLZX AX, AX
	POPCNTL AX, R13
	SUBQ    R13, BX

	// Each bit becomes a byte. The sum of the bytes before one is the index of its value.
	IMULQ R9, AX
	ANDQ  R10, AX
	ADDQ  R11, AX
	SHRQ  $7, AX
	ANDQ  R9, AX
	VMOVQ AX, X1
	IMULQ R12, AX
	VMOVQ AX, X2

	VPMOVZXBD X1, Y1
	VPMOVZXBD X2, Y2
	VPERMD    (DI)(BX*4), Y2, Y0
	VPSIGND   Y1, Y0, Y0
	VMOVDQU   Y0, (DI)(DX*4)
	SUBQ      $8, DX
	JGE       group
	MOVQ      BX, left+40(FP)
	VZEROUPPER
	RET

// func copyTextsAVX2(ends []int32, data []byte, at int, b []byte) (n, used int)
TEXT ·copyTextsAVX2(SB), NOSPLIT, $0-96
	MOVQ ends_base+0(FP), R8
	MOVQ ends_len+8(FP), R9
	MOVQ data_base+24(FP), DI
	MOVQ data_len+32(FP), R10
	MOVQ at+48(FP), DX
	MOVQ b_base+56(FP), SI
	MOVQ b_len+64(FP), R11
	ADDQ SI, R11
	XORL AX, AX

value:
	// R12 and R13: where the value ends in b and in data.
	MOVL (SI), CX
	LEAQ 4(SI)(CX*1), R12
	LEAQ (DX)(CX*1), R13
	CMPQ R12, R11
	JHI  done
	CMPQ R13, R10
	JHI  done

block:
	VMOVDQU    4(SI), Y0
	VMOVDQU    36(SI), Y1
	VMOVDQU    68(SI), Y2
	VMOVDQU    100(SI), Y3
	PREFETCHT0 512(SI)
	PREFETCHT0 576(SI)
	VMOVDQU    Y0, (DI)(DX*1)
	VMOVDQU    Y1, 32(DI)(DX*1)
	VMOVDQU    Y2, 64(DI)(DX*1)
	VMOVDQU    Y3, 96(DI)(DX*1)
	ADDQ       $128, SI
	ADDQ       $128, DX
	CMPQ       DX, R13
	JCS        block
	MOVQ       R12, SI
	MOVQ       R13, DX
	MOVL       DX, (R8)(AX*4)
	INCQ       AX
	CMPQ       AX, R9
	JCS        value

done:
	SUBQ b_base+56(FP), SI
	MOVQ AX, n+80(FP)
	MOVQ SI, used+88(FP)
	VZEROUPPER
	RET
