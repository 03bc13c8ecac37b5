//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// LOOKUP sets a bit of out for each of the 32 bytes at CX+offset that is in the rows of the class, as in classifyAVX2.
#define LOOKUP(offset, out) \
	VMOVDQU offset(SI)(CX*1), Y0; \
	VPSRLW $4, Y0, Y1; \
	VPAND Y14, Y1, Y1; \
	VPSHUFB Y1, Y15, Y1; \
	VPSHUFB Y0, Y13, Y0; \
	VPAND Y1, Y0, Y0; \
	VPCMPEQB Y1, Y0, Y0; \
	VPMOVMSKB Y0, out

// func skipFieldAVX2(f *DelimitedField, at, ends *int32, n int, b *byte)
TEXT ·skipFieldAVX2(SB), NOSPLIT, $0-40
	MOVQ f+0(FP), R8
	MOVQ at+8(FP), DI
	MOVQ ends+16(FP), R9
	MOVQ b+32(FP), SI
	MOVQ DelimitedField_stops(R8), AX
	VMOVDQU Classes_rows(AX), Y13
	MOVQ Classes_invert(AX), R10
	MOVQ $0x8040201008040201, AX
	VMOVQ AX, X15
	VPBROADCASTQ X15, Y15
	MOVL $0x0f, AX
	VMOVD AX, X14
	VPBROADCASTB X14, Y14
	XORL R11, R11
	PCALIGN $32

record:
	MOVL (DI)(R11*4), CX
	MOVL (R9)(R11*4), DX
	MOVQ DelimitedField_least(R8), R12
	ADDQ CX, R12 // the first place where the run may end
	MOVQ DelimitedField_most(R8), R13
	ADDQ CX, R13
	CMPQ R13, DX
	CMOVQGT DX, R13 // the last one
	LOOKUP(0, AX)
	XORL R10, AX
	JZ long

found:
	TZCNTQ AX, AX
	ADDQ AX, CX

ended:
	CMPQ CX, R13
	CMOVQGT R13, CX
	CMPQ CX, R12
	JLT misfit
	MOVQ (SI)(CX*1), AX
	ANDQ DelimitedField_mask(R8), AX
	CMPQ AX, DelimitedField_delimiter(R8)
	JNE misfit
	ADDQ DelimitedField_size(R8), CX
	CMPQ CX, DX
	JGT misfit

store:
	MOVL CX, (DI)(R11*4)
	INCQ R11
	CMPQ R11, n+24(FP)
	JLT record
	VZEROUPPER
	RET

misfit:
	LEAQ 1(DX), CX
	JMP store

long:
	ADDQ $32, CX

further:
	CMPQ CX, R13
	JGE ended
	LOOKUP(0, AX)
	LOOKUP(32, BX)
	SHLQ $32, BX
	ORQ BX, AX
	XORQ R10, AX
	JNZ found
	ADDQ $64, CX
	JMP further
