//go:build !purego

#include "go_asm.h"
#include "place_amd64.h"
#include "textflag.h"

// The line breaks, at the index of their lower four bits. No other entry equals a byte that selects it.
DATA lineBreaks<>+0(SB)/8, $0x0000000000000001
DATA lineBreaks<>+8(SB)/8, $0x00000d00000a0000
GLOBL lineBreaks<>(SB), RODATA|NOPTR, $16

#define COMPARE(with, low, high) VPCMPEQB Y0, with, low; VPCMPEQB Y1, with, high
#define BITS(low, high, reg) VPMOVMSKB low, reg; VPMOVMSKB high, DX; SHLQ $32, DX; ORQ DX, reg
#define RECORD(word) (4*word)(R11)

// INSIDE sets R14 to the bytes within the quotes in AX.
#define INSIDE \
	VMOVQ AX, X4; \
	VPCLMULQDQ $0, X14, X4, X4; \
	VMOVQ X4, R14; \
	XORQ R12, R14

// SPECIAL adds the bits of reg to the special bytes of the block.
#define SPECIAL(reg) \
	MOVQ R8, DX; \
	SHRQ $3, DX; \
	ADDQ QuotedScanner_special(DI), DX; \
	ORQ reg, (DX); \
	LEAQ 64(R8), DX; \
	MOVQ DX, QuotedScanner_specialEnd(DI)

// func quotedAVX2(s *QuotedScanner, whole int, tail *[BlockSize]byte, limit int) (words int)
// The comments have the names of scanPortable and the methods that it calls.
TEXT ·quotedAVX2(SB), NOSPLIT, $56-40
	MOVQ s+0(FP), DI
	VPBROADCASTB (QuotedScanner_Quoting+Quoting_Sep)(DI), Y8
	VPBROADCASTB (QuotedScanner_Quoting+Quoting_Quote)(DI), Y9
	VPBROADCASTB (QuotedScanner_Quoting+Quoting_Escape)(DI), Y10
	VPBROADCASTB (QuotedScanner_ends+Terminators_One)(DI), Y11
	VPBROADCASTB (QuotedScanner_ends+Terminators_Other)(DI), Y12
	VPCMPEQB X14, X14, X14
	MOVQ QuotedScanner_text(DI), SI
	MOVQ QuotedScanner_records(DI), R11 // record
	LEAQ RECORD(const_recordHeader), R9 // out
	XORL R8, R8                         // base
	XORL R10, R10                       // field
	XORL R12, R12                       // quoted
	MOVQ $0, closed-8(SP)
	MOVQ $0, escaping-16(SP)
	MOVQ $1, opens-24(SP)
	MOVQ limit+24(FP), AX
	LEAQ (R11)(AX*4), AX
	MOVQ AX, full-32(SP)
	MOVQ (QuotedScanner_wanted+8)(DI), AX
	DECQ AX
	MOVQ AX, lastWanted-40(SP)
	MOVQ whole+8(FP), AX
	MOVQ AX, lastBase-48(SP)
	TESTQ AX, AX
	JNZ block

last:
	MOVQ tail+16(FP), SI
	PCALIGN $32

block:
	VMOVDQU (SI), Y0
	VMOVDQU 32(SI), Y1
	PREFETCHT0 1024(SI)
	COMPARE(Y11, Y2, Y3)
	COMPARE(Y12, Y4, Y5)
	VPOR Y4, Y2, Y2
	VPOR Y5, Y3, Y3
	BITS(Y2, Y3, CX) // breaks
	COMPARE(Y8, Y2, Y3)
	BITS(Y2, Y3, BX) // separators
	COMPARE(Y9, Y2, Y3)
	COMPARE(Y10, Y6, Y7)
	VPOR Y6, Y7, Y5

	// Up to the first quote or escape, nothing needs to be marked. A test of each later block would be guessed wrong.
	CMPQ QuotedScanner_anyQuote(DI), $0
	JNE mark
	VPOR Y2, Y3, Y4
	VPOR Y5, Y4, Y4
	VPMOVMSKB Y4, AX
	TESTL AX, AX
	JNZ firstQuote
	MOVQ BX, DX
	ORQ CX, DX
	SHRQ $63, DX
	MOVQ DX, opens-24(SP)
	JMP separators

firstQuote:
	MOVQ AX, QuotedScanner_anyQuote(DI)

mark:
	BITS(Y2, Y3, AX) // quotes
	VPMOVMSKB Y5, R13
	ORQ escaping-16(SP), R13
	JNZ escapes
	INSIDE

inside: // R13 is wrong
	MOVQ R14, R12
	SARQ $63, R12
	ANDNQ BX, R14, BX
	CMPB QuotedScanner_hasInnerBreaks(DI), $0
	JNE innerBreaks

breaks:
	TESTQ R14, CX
	JNZ quotedBreaks

outside: // CX is ends
	ANDNQ AX, R14, DX // closing
	ANDQ R14, AX      // opening
	LEAQ (DX)(DX*1), R14
	ORQ closed-8(SP), R14 // afterClosing
	SHRQ $63, DX
	MOVQ DX, closed-8(SP)
	LEAQ (BX)(CX*1), R15 // bounds
	LEAQ (R15)(R15*1), DX
	ORQ opens-24(SP), DX
	ANDNQ AX, DX, DX
	ORQ DX, R13
	ANDNQ R14, R15, DX
	SHRQ $63, R15
	MOVQ R15, opens-24(SP)
	ORQ DX, R13
	JNZ unusual

separators: // those up to the next terminator
	BLSMSKQ CX, R13
	ANDQ BX, R13
	MOVQ lastWanted-40(SP), AX
	CMPQ R10, AX
	CMOVQLT R10, AX
	MOVQ QuotedScanner_wanted(DI), DX
	MOVQ (DX)(AX*8), R15
	PDEPQ R13, R15, R15
	POPCNTQ R13, AX
	ADDQ AX, R10
	MOVQ R9, R14
	POPCNTQ R15, AX
	LEAQ (R9)(AX*4), R9

places:
	PLACE(0(R14), DX)
	PLACE(4(R14), AX)
	LEAQ 8(R14), R14
	JNZ places
	TESTQ CX, CX
	JNZ terminator
	ADDQ $64, SI
	ADDQ $64, R8
	CMPQ R8, lastBase-48(SP)
	JLT block
	JEQ last

done:
	SUBQ QuotedScanner_records(DI), R11
	SHRQ $2, R11
	MOVQ R11, words+32(FP)
	VZEROUPPER
	RET

terminator: // see endRecord
	XORQ R13, BX
	TZCNTQ CX, AX
	BLSRQ CX, CX
	ADDQ R8, AX
	TESTQ R10, R10
	JZ oneField

endRecord:
	MOVL AX, (R9)
	MOVL AX, RECORD(const_recordEnd)
	INCL R10
	MOVL R10, RECORD(const_recordFields)
	MOVQ QuotedScanner_stride(DI), DX
	LEAQ (R11)(DX*4), R11

nextRecord:
	MOVL AX, RECORD(const_recordBefore)
	LEAQ RECORD(const_recordHeader), R9
	XORL R10, R10
	CMPQ R11, full-32(SP)
	JCS separators
	JMP done

oneField: // see continuesCRLF
	MOVQ AX, R13
	DECQ R13
	JMI endRecord
	CMPL R13, RECORD(const_recordBefore)
	JNE endRecord
	MOVQ QuotedScanner_text(DI), DX
	MOVWLZX (DX)(R13*1), DX
	CMPL DX, $0x0a0d
	JEQ nextRecord
	JMP endRecord

innerBreaks:
	VBROADCASTI128 lineBreaks<>(SB), Y4
	VPSHUFB Y0, Y4, Y2
	VPSHUFB Y1, Y4, Y3
	VPCMPEQB Y0, Y2, Y2
	VPCMPEQB Y1, Y3, Y3
	BITS(Y2, Y3, R15)
	ANDNQ R15, CX, R15
	JZ breaks
	SPECIAL(R15)
	ANDNQ R15, R14, R15
	ORQ R15, R13
	JMP breaks

quotedBreaks:
	MOVQ CX, R15
	ANDQ R14, R15
	XORQ R15, CX
	SPECIAL(R15)
	ANDQ QuotedScanner_badBreaks(DI), R15
	ORQ R15, R13
	JMP outside

unusual: // R13 has doubled quotes, or wrong bytes
	ANDQ R14, AX // doubled
	SPECIAL(AX)
	ANDQ QuotedScanner_goodPairs(DI), AX
	ANDNQ R13, AX, R13
	JZ separators
	BLSIQ R13, R13
	DECQ R13
	ANDQ R13, CX
	MOVQ $-1, lastBase-48(SP)
	JMP separators

escapes: // see afterEscapes
	BITS(Y6, Y7, R14)
	SPECIAL(R14)
	MOVQ QuotedScanner_badEscapes(DI), DX
	ANDQ R14, DX
	MOVQ DX, wrongEscapes-56(SP)
	MOVQ escaping-16(SP), R13
	ANDNQ R14, R13, R14
	LEAQ (R13)(R14*2), R13 // follows
	MOVQ $0x5555555555555555, R15
	ANDNQ R14, R13, DX
	ANDNQ DX, R15, DX
	ADDQ R14, DX // evenRuns
	SBBQ R14, R14
	NEGQ R14
	MOVQ R14, escaping-16(SP)
	ADDQ DX, DX
	XORQ R15, DX
	ANDQ DX, R13
	ANDQ AX, R13 // escaped
	XORQ R13, AX
	INSIDE
	ANDNQ R13, R14, R13
	ORQ wrongEscapes-56(SP), R13
	JMP inside
