//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// The bytes of numbers other than digits, by their lower half; then what turns 9 into the largest signed byte, what
// that makes of the byte before 0, the digit 0, and the bit of lower case.
DATA numberBytes<>+0(SB)/20, $"\x00\x00\x00\x00\x00e\x00\x00\x00\x00\x00+\x00-.\x00\x46\x75\x30\x20"
GLOBL numberBytes<>(SB), RODATA|NOPTR, $20

#define MASK(to) \
	VPMOVMSKB Y2, to  \
	VPMOVMSKB Y3, R10 \
	SHLQ      $32, R10 \
	ORQ       R10, to

// func plainNumbersAVX2(b *byte, blocks *jsonBlock, n int) bool
//
// Of a block: AX are the tokens, BX the digits, DX the zeros, and R8 the other bytes of numbers. R9 is all ones if the
// block before ended within the first digits of a number.
TEXT ·plainNumbersAVX2(SB), NOSPLIT, $0-25
	MOVQ           b+0(FP), SI
	MOVQ           blocks+8(FP), DI
	MOVQ           n+16(FP), CX
	VBROADCASTI128 numberBytes<>(SB), Y4
	VPBROADCASTB   numberBytes<>+16(SB), Y5
	VPBROADCASTB   numberBytes<>+17(SB), Y6
	VPBROADCASTB   numberBytes<>+18(SB), Y7
	VPBROADCASTB   numberBytes<>+19(SB), Y8
	XORL           R9, R9
	PCALIGN        $32

block:
	VMOVDQU  (SI), Y0
	VMOVDQU  32(SI), Y1
	VPADDB   Y0, Y5, Y2
	VPADDB   Y1, Y5, Y3
	VPCMPGTB Y6, Y2, Y2
	VPCMPGTB Y6, Y3, Y3
	MASK(BX)
	VPCMPEQB Y0, Y7, Y2
	VPCMPEQB Y1, Y7, Y3
	MASK(DX)
	VPSHUFB  Y0, Y4, Y2
	VPSHUFB  Y1, Y4, Y3
	VPOR     Y0, Y8, Y0
	VPOR     Y1, Y8, Y1
	VPCMPEQB Y0, Y2, Y2
	VPCMPEQB Y1, Y3, Y3
	MASK(R8)

	// A first zero before a digit. The digit in the last byte stands in for the byte of the next block.
	MOVQ jsonBlock_tokens(DI), AX
	ANDQ AX, DX
	MOVQ BX, R10
	SARQ $1, R10
	ANDQ R10, DX

	// Another byte at the start of a token, or after its first digits.
	MOVQ AX, R10
	ANDQ BX, R10
	NEGQ R9
	ADCQ BX, R10
	SBBQ R9, R9
	ORQ  AX, R10
	ANDQ R8, R10
	ORQ  DX, R10
	JNE  done
	ADDQ $const_BlockSize, SI
	ADDQ $jsonBlock__size, DI
	DECQ CX
	JNE  block

done:
	SETEQ ret+24(FP)
	VZEROUPPER
	RET
