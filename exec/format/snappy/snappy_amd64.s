//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// func unsnapShort(dst *byte, d, dEnd int, src *byte, s, sEnd int, t *tables) (newD, newS int)
TEXT ·unsnapShort(SB), NOSPLIT, $0-72
	MOVQ    dst+0(FP), R8
	MOVQ    d+8(FP), DI
	MOVQ    dEnd+16(FP), R9
	MOVQ    src+24(FP), SI
	MOVQ    sEnd+40(FP), R10
	MOVQ    t+48(FP), R15
	ADDQ    R8, DI
	ADDQ    R8, R9
	ADDQ    SI, R10
	ADDQ    s+32(FP), SI
	MOVBLZX (SI), AX

	PCALIGN $64

element:
	// AX: the tag. CX: the length. DX: the offset. R12: where the bytes come from.
	MOVL tables_size(R15)(AX*4), CX
	MOVL tables_mask(R15)(AX*4), DX
	ANDL 1(SI), DX
	ADDL tables_high(R15)(AX*4), DX
	MOVQ DI, R12
	SUBQ DX, R12
	CMPQ R12, R8
	JLT  done
	CMPL DX, CX
	JCS  overlap

	// The time from one tag to the next limits the speed, so the next one is loaded for both kinds of element.
	LEAQ    1(SI), R11
	MOVL    AX, BX
	SHRL    $2, BX
	ANDL    $3, AX
	LEAQ    (R11)(AX*1), SI
	MOVBLZX (R11)(AX*1), AX
	MOVBLZX 1(R11)(BX*1), R13
	LEAQ    1(R11)(BX*1), BX
	CMOVLEQ R13, AX
	CMOVQEQ BX, SI
	CMOVQEQ R11, R12
	VMOVDQU (R12), Y0
	VMOVDQU 32(R12), Y1

store:
	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)

copied:
	ADDQ CX, DI
	CMPQ DI, R9
	JCC  done
	CMPQ SI, R10
	JCS  element

done:
	SUBQ R8, DI
	SUBQ src+24(FP), SI
	MOVQ DI, newD+56(FP)
	MOVQ SI, newS+64(FP)
	VZEROUPPER
	RET

overlap:
	TESTL          DX, DX
	JEQ            done
	ANDL           $3, AX
	LEAQ           1(SI)(AX*1), SI
	MOVBLZX        (SI), AX
	CMPL           DX, $16
	JCC            inOrder
	SHLL           $6, DX
	VBROADCASTI128 (R12), Y1
	VPSHUFB        tables_patterns(R15)(DX*1), Y1, Y0
	VPSHUFB        (tables_patterns+32)(R15)(DX*1), Y1, Y1
	JMP            store

inOrder:
	VMOVDQU (R12), X0
	VMOVDQU X0, (DI)
	VMOVDQU 16(R12), X0
	VMOVDQU X0, 16(DI)
	VMOVDQU 32(R12), X0
	VMOVDQU X0, 32(DI)
	VMOVDQU 48(R12), X0
	VMOVDQU X0, 48(DI)
	JMP     copied
