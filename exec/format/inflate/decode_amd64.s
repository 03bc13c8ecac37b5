//go:build !purego

#include "go_asm.h"
#include "textflag.h"

// Registers: SI next input, DI next output, R10 bits to come, R11 how many (its low 6 bits), R12 the tables,
// AX an entry, CX the next one, R14 the entry of a distance.
// Of entries see table.go: 0x8000 is flagCopy, 0x4000 flagOdd, 0x2000 flagEnd, 0x1000 flagLink.

// ANDN applies these masks without the copy that AND needs. The first three are inverted.
#define LIT_INDEX   R13
#define DIST_INDEX  BX
#define TAKEN       R8
#define WHOLE_BYTES R9

// REFILL leaves at least 56 bits in R10.
#define REFILL \
	SHLXQ R11, (SI), DX        \
	ORQ   DX, R10              \
	ANDNL WHOLE_BYTES, R11, DX \
	SHRL  $3, DX               \
	ADDQ  DX, SI               \
	ORL   $56, R11

// LOOKUP reads the entry of the next literals and length into CX.
#define LOOKUP \
	ANDNL R10, LIT_INDEX, DX \
	MOVL  tables_lit(R12)(DX*4), CX

// LITERALS takes the bits of the entry, keeping them in R15, and puts out its literals.
#define LITERALS \
	MOVQ   R10, R15      \
	SHRXQ  AX, R10, R10  \
	SUBL   AX, R11       \
	RORXL  $16, AX, DX   \
	MOVW   DX, (DI)      \
	MOVBLZX AX, DX       \
	SHRL   $6, DX        \
	ADDQ   DX, DI

// STEP takes the entry in CX, and sets the sign flag if it is more than literals. That branch is hard to predict, so
// the next entry is read for both outcomes before it: into CX for literals, into R14 for a distance.
#define STEP \
	MOVL  CX, AX              \
	LITERALS                  \
	LOOKUP                    \
	ANDNL R10, DIST_INDEX, DX \
	MOVL  tables_dist(R12)(DX*4), R14 \
	TESTW AX, AX

// COPY copies 64 bytes. Matches in logs are long, and a wide copy makes their end easier to predict.
#define COPY \
	VMOVDQU (R15), Y0   \
	VMOVDQU Y0, (DI)    \
	VMOVDQU 32(R15), Y1 \
	VMOVDQU Y1, 32(DI)

// func decodeTurns(t *turns) stop
//
// Skylake decodes a jump anew each time if it crosses a border of 32 bytes, and Go does not pad assembly against that.
// The PCALIGNs within the loop do.
TEXT ·decodeTurns(SB), NOSPLIT, $24-16
	MOVQ t+0(FP), DX
	MOVQ turns_in(DX), SI
	MOVQ turns_out(DX), DI
	MOVQ turns_lastIn(DX), AX
	ADDQ SI, AX
	MOVQ AX, lastIn-8(SP)
	MOVQ turns_lastOut(DX), AX
	ADDQ DI, AX
	MOVQ AX, lastOut-16(SP)
	MOVQ turns_start(DX), AX
	ADDQ DI, AX
	MOVQ AX, history-24(SP)
	ADDQ turns_pos(DX), SI
	ADDQ turns_w(DX), DI
	MOVQ turns_acc(DX), R10
	MOVQ turns_have(DX), R11
	MOVQ turns_tables(DX), R12
	MOVL $-(1<<const_litBits), LIT_INDEX
	MOVL $-(1<<const_distBits), DIST_INDEX
	MOVL $-(const_takenMask+1), TAKEN
	MOVL $56, WHOLE_BYTES

	REFILL
	LOOKUP
	JMP     first
	PCALIGN $32

match:
	TESTL $0x4000, AX
	JNZ   odd

	// AX = the length less 3
	ANDNL AX, TAKEN, DX
	BZHIQ DX, R15, R15
	RORXL $8, AX, DX
	SHRXQ DX, R15, R15
	SHRL  $24, AX
	ADDL  R15, AX
	TESTL $0x4000, R14
	JNZ   oddDistance

distance:
	// R14 = the distance, R15 = where the match is copied from
	BZHIQ R14, R10, R15
	RORXL $8, R14, DX
	SHRXQ DX, R15, R15
	SHRXQ R14, R10, R10
	SUBL  R14, R11
	LOOKUP
	SHRL  $16, R14
	ADDQ  R15, R14
	MOVQ  DI, R15
	SUBQ  R14, R15
	CMPQ  R15, history-24(SP)
	JB    corrupt
	CMPL  R14, $32
	JB    near
	COPY
	CMPL  AX, $(64-3)
	JA    long
	LEAQ  3(DI)(AX*1), DI
	PCALIGN $32

turn:
	CMPQ SI, lastIn-8(SP)
	JA   margin
	CMPQ DI, lastOut-16(SP)
	JA   margin
	REFILL

first:
	STEP
	JMI match
	STEP
	JMI lateMatch
	PCALIGN $16

last:
	STEP
	JPL turn

	// A turn that begins with a match needs no second refill: a length, a distance and a lookup take 15+28+10 bits.
lateMatch:
	REFILL
	JMP match
	PCALIGN $32

long:
	LEAQ 3(DI)(AX*1), AX // the end of the match
	ADDQ $64, R15
	ADDQ $64, DI

far:
	COPY
	ADDQ $64, R15
	ADDQ $64, DI
	CMPQ DI, AX
	JB   far

copied:
	MOVQ AX, DI
	JMP  turn
	PCALIGN $32

near:
	LEAQ 3(DI)(AX*1), AX

	// Each copy is right for as many bytes as the distance, which then is twice as long.
doubled:
	VMOVDQU (R15), Y0
	VMOVDQU Y0, (DI)
	ADDQ    R14, DI
	CMPQ    DI, AX
	JAE     copied
	ADDL    R14, R14
	CMPL    R14, $32
	JB      doubled
	JMP     far

odd:
	TESTL $0x1000, AX
	JZ    other
	RORXL $8, AX, DX
	ANDL  $15, DX
	BZHIL DX, R10, DX
	SHRL  $16, AX
	ADDL  DX, AX
	MOVL  tables_lit(R12)(AX*4), CX
	JMP   last

other:
	TESTL $0x2000, AX
	JZ    corrupt
	MOVQ  $1, AX // stopEnd
	JMP   done

oddDistance:
	SHRXQ R14, R10, R10
	SUBL  R14, R11
	TESTL $0x1000, R14
	JZ    corrupt
	RORXL $8, R14, DX
	ANDL  $15, DX
	BZHIL DX, R10, DX
	SHRL  $16, R14
	ADDL  DX, R14
	MOVL  tables_dist(R12)(R14*4), R14
	TESTL $0x4000, R14
	JZ    distance

corrupt:
	MOVQ $3, AX // stopCorrupt
	JMP  done

margin:
	XORL AX, AX // stopMargin

done:
	MOVQ t+0(FP), DX
	SUBQ turns_in(DX), SI
	MOVQ SI, turns_pos(DX)
	SUBQ turns_out(DX), DI
	MOVQ DI, turns_w(DX)
	ANDL $63, R11
	MOVQ R10, turns_acc(DX)
	MOVQ R11, turns_have(DX)
	MOVQ AX, ret+8(FP)
	VZEROUPPER
	RET
