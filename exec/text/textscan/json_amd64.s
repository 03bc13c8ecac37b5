//go:build !purego

#include "go_asm.h"
#include "textflag.h"
#include "json_amd64.h"

// Tables for AMONG with the decimal digits and with a to f; then the bit of lower case, and u.
DATA jsonDigits<>+0(SB)/34, $"0123456789000000aabcdefaaaaaaaaa u"
GLOBL jsonDigits<>(SB), RODATA|NOPTR, $34

// For each of 32 bits, the byte that it is in; then the bits of a byte; and then their signs.
DATA jsonSpread<>+0(SB)/8, $0
DATA jsonSpread<>+8(SB)/8, $0x0101010101010101
DATA jsonSpread<>+16(SB)/8, $0x0202020202020202
DATA jsonSpread<>+24(SB)/8, $0x0303030303030303
DATA jsonSpread<>+32(SB)/8, $0x8040201008040201
DATA jsonSpread<>+40(SB)/8, $0xff01010101010101
GLOBL jsonSpread<>(SB), RODATA|NOPTR, $48

#define MASK(first, second, lo, tmp) \
	VPMOVMSKB first, lo  \
	VPMOVMSKB second, tmp \
	SHLQ      $32, tmp   \
	ORQ       tmp, lo

// AMONG marks the bytes that are what their lower half picks in the table Y6.
#define AMONG(first, second, to) \
	VPSHUFB  first, Y6, Y2  \
	VPSHUFB  second, Y6, Y3 \
	VPCMPEQB first, Y2, Y2  \
	VPCMPEQB second, Y3, Y3 \
	MASK(Y2, Y3, to, R13)

// STORE_MASK stores the highest bits of Y0 and Y1.
#define STORE_MASK(field) \
	VPMOVMSKB Y0, CX         \
	VPMOVMSKB Y1, DX         \
	MOVL      CX, field(R12) \
	MOVL      DX, (field+4)(R12)

#define STORE_NEXT_MASK(field) \
	VPADDB Y0, Y0, Y0 \
	VPADDB Y1, Y1, Y1 \
	STORE_MASK(field)

// CLASSES replaces bytes by their classes: see classTables.
#define CLASSES(bytes) \
	VPSHUFB bytes, Y12, Y2 \
	VPSRLW  $4, bytes, Y3  \
	VPAND   Y11, Y3, Y3    \
	VPSHUFB Y3, Y13, Y3    \
	VPADDB  Y2, Y3, Y3     \
	VPSHUFB Y3, Y14, bytes

// STRINGS sets BX to the bytes that have an odd number of quotes up to them.
#define STRINGS \
	VMOVQ      AX, X2          \
	VPCLMULQDQ $0, X15, X2, X2 \
	VMOVQ      X2, BX          \
	XORQ       R8, BX

// func classifyBlocks(m *jsonMasks, s *jsonState, b *byte, n int, tables *classTables)
//
// Of 64 bytes: AX are the quotes that count, BX what is within strings, DX the control characters, R15 the events. What
// is rare is looked at only where it is: backslashes, and control characters. R8 is jsonState.inString, and R9 is not
// zero if the block continues an escape, or a string with one.
TEXT ·classifyBlocks(SB), NOSPLIT, $0-40
	MOVQ m+0(FP), R12
	MOVQ s+8(FP), DI
	MOVQ b+16(FP), SI
	MOVQ n+24(FP), R11
	MOVQ jsonState_inString(DI), R8
	MOVQ jsonState_escaped(DI), R9
	ORQ  jsonState_escapes(DI), R9
	MOVL $0x22, AX
	VMOVQ AX, X8
	VPBROADCASTB X8, Y8 // quote
	MOVL $0x5c, AX
	VMOVQ AX, X9
	VPBROADCASTB X9, Y9 // backslash
	MOVL $0x9f, AX
	VMOVQ AX, X10
	VPBROADCASTB X10, Y10 // keeps its highest bit if a control character is subtracted
	MOVL $0x0f, AX
	VMOVQ AX, X11
	VPBROADCASTB X11, Y11
	MOVQ tables+32(FP), AX
	VBROADCASTI128 classTables_byLow(AX), Y12
	VBROADCASTI128 classTables_byHigh(AX), Y13
	VBROADCASTI128 classTables_bySum(AX), Y14
	VPCMPEQB X15, X15, X15
	PCALIGN $32

block:
	PREFETCHT0 1024(SI)
	VMOVDQU   (SI), Y0
	VMOVDQU   32(SI), Y1
	VPCMPEQB  Y0, Y8, Y2
	VPCMPEQB  Y1, Y8, Y3
	MASK(Y2, Y3, AX, DX)
	VPCMPEQB  Y0, Y9, Y2
	VPCMPEQB  Y1, Y9, Y3
	VPOR      Y2, Y3, Y4
	VPMINUB   Y0, Y1, Y5
	VPSUBUSB  Y5, Y10, Y5
	VPOR      Y4, Y5, Y6
	VPMOVMSKB Y6, R15
	ORL       R9, R15
	JNE       rare
	STRINGS
	MOVQ      R15, jsonMasks_afterEscapes(R12)
	MOVQ      BX, jsonMasks_hidden(R12)

classes:
	MOVQ BX, R8
	SARQ $63, R8
	MOVQ AX, jsonMasks_quotes(R12)
	MOVQ R15, jsonMasks_events(R12)
	CLASSES(Y0)
	CLASSES(Y1)
	STORE_MASK(jsonMasks_between)
	STORE_NEXT_MASK(jsonMasks_kind2)
	STORE_NEXT_MASK(jsonMasks_kind1)
	STORE_NEXT_MASK(jsonMasks_kind0)
	ADDQ $64, SI
	ADDQ $8, R12
	DECQ R11
	JNE  block
	MOVQ R8, jsonState_inString(DI)
	VZEROUPPER
	RET
	PCALIGN $32

rare:
	VPMOVMSKB Y5, R14
	VPMOVMSKB Y4, R10
	XORL      R15, R15
	ORL       R9, R10
	JEQ       escaped
	MASK(Y2, Y3, BX, DX)
	MOVQ BX, R10
	// The bytes after an odd number of backslashes.
	MOVQ  jsonState_escaped(DI), DX
	ANDNQ BX, DX, BX
	LEAQ  (DX)(BX*2), DX
	MOVQ  $0xaaaaaaaaaaaaaaaa, CX
	ANDQ  BX, CX
	ANDNQ CX, DX, CX
	XORL  R13, R13
	ADDQ  BX, CX
	SETCS R13
	MOVQ  R13, jsonState_escaped(DI)
	ADDQ  CX, CX
	MOVQ  $0x5555555555555555, R13
	XORQ  R13, CX
	ANDQ  DX, CX
	ANDNQ AX, CX, AX
	VBROADCASTI128 jsonEscapes<>(SB), Y6
	MOVL  $0x72, R13
	VMOVQ  R13, X7
	VPBROADCASTB X7, Y7 // r
	VPSHUFB  Y0, Y6, Y2
	VPSHUFB  Y1, Y6, Y3
	VPCMPEQB Y0, Y2, Y2
	VPCMPEQB Y1, Y3, Y3
	VPCMPEQB Y0, Y7, Y4
	VPCMPEQB Y1, Y7, Y5
	VPOR     Y2, Y4, Y2
	VPOR     Y3, Y5, Y3
	VPCMPEQB Y0, Y8, Y4
	VPCMPEQB Y1, Y8, Y5
	VPOR     Y2, Y4, Y2
	VPOR     Y3, Y5, Y3
	MASK(Y2, Y3, DX, R13)
	ANDNQ CX, DX, R15
	JEQ   escaped

	// Text in other scripts can consist of \uXXXX. If the first X is a decimal digit, that is no surrogate.
	VBROADCASTI128 jsonDigits<>(SB), Y6
	AMONG(Y0, Y1, BX)
	VPBROADCASTB   jsonDigits<>+32(SB), Y7
	VBROADCASTI128 jsonDigits<>+16(SB), Y6
	VPOR     Y0, Y7, Y4
	VPOR     Y1, Y7, Y5
	AMONG(Y4, Y5, CX)
	VPBROADCASTB jsonDigits<>+33(SB), Y7
	VPCMPEQB Y0, Y7, Y2
	VPCMPEQB Y1, Y7, Y3
	MASK(Y2, Y3, DX, R13)
	ORQ      BX, CX
	SHRQ     $1, BX
	ANDQ     BX, DX
	SHRQ     $2, CX
	ANDQ     CX, DX
	SHRQ     $1, CX
	ANDQ     CX, DX
	SHRQ     $1, CX
	ANDQ     CX, DX
	ANDNQ    R15, DX, R15

escaped:
	STRINGS
	XORL  DX, DX
	TESTL R14, R14
	JNE   controls

controlled:
	// Adding the backslashes in R10 to their string carries to its closing quote.
	ANDQ  BX, R10
	XORL  R9, R9
	CMPQ  R9, jsonState_escapes(DI)
	ADCQ  BX, R10
	SETCS R9
	MOVQ  R9, jsonState_escapes(DI)
	ORQ   jsonState_escaped(DI), R9
	ANDNQ AX, BX, CX
	ANDQ  R10, CX
	ORQ   BX, DX
	MOVQ  CX, jsonMasks_afterEscapes(R12)
	MOVQ  DX, jsonMasks_hidden(R12)
	JMP   classes

controls:
	VPSUBUSB Y0, Y10, Y2
	VPSUBUSB Y1, Y10, Y3
	MASK(Y2, Y3, DX, CX)
	VPBROADCASTB jsonState_end(DI), Y7
	VPCMPEQB Y0, Y7, Y2
	VPCMPEQB Y1, Y7, Y3
	MASK(Y2, Y3, CX, R13)
	MOVL $0x09, R13
	VMOVQ R13, X7
	VPBROADCASTB X7, Y7
	VPCMPEQB Y0, Y7, Y2
	VPCMPEQB Y1, Y7, Y3
	MOVL $0x0d, R13
	VMOVQ R13, X7
	VPBROADCASTB X7, Y7
	VPCMPEQB Y0, Y7, Y4
	VPCMPEQB Y1, Y7, Y5
	VPOR Y4, Y5, Y6
	VPMOVMSKB Y6, R14
	NEGQ R14
	SBBQ R14, R14
	ORQ  R14, jsonState_cr(DI)
	VPOR Y2, Y4, Y2
	VPOR Y3, Y5, Y3
	MASK(Y2, Y3, R13, R14)

ends:
	CUT_STRINGS

ended:
	ANDNQ R13, BX, R13
	ANDNQ DX, R13, R13
	ORQ   R13, R15
	JMP   controlled

// PREVIOUS gives each of four blocks the word of the block before it. The first word of carried comes from the group
// before, and goes to the next one.
#define PREVIOUS(words, carried, to) \
	VPERMQ   $0x93, words, Y0    \
	VPBLENDD $3, carried, Y0, to \
	VMOVDQA  Y0, carried

// FOLLOWING marks the byte after each marked one.
#define FOLLOWING(words, previous, to) \
	VPSRLQ $63, previous, to \
	VPADDQ words, words, Y0  \
	VPOR   Y0, to, to

// RUN_STARTS keeps the first bit of each run.
#define RUN_STARTS(runs, carried) \
	PREVIOUS(runs, carried, Y1) \
	FOLLOWING(runs, Y1, Y1)     \
	VPANDN runs, Y1, runs

#define QUOTES Y2
#define MARKS  Y3
#define PLAIN  Y4
#define COLONS Y5
#define ONES   Y14

// func combineMasks(m *jsonMasks, s *jsonState, n int)
TEXT ·combineMasks(SB), NOSPLIT, $0-24
	MOVQ         m+0(FP), SI
	MOVQ         s+8(FP), DI
	MOVQ         n+16(FP), CX
	VPCMPEQB     ONES, ONES, ONES
	VPSLLQ       $63, ONES, Y13 // the last byte of a block
	VPSRLQ       $57, Y13, Y12  // 64
	VPBROADCASTQ jsonState_all(DI), Y11
	VMOVQ        jsonState_quotes(DI), X10
	VMOVQ        jsonState_plain(DI), X9
	VMOVQ        jsonState_letter(DI), X8
	VPSLLQ       $63, Y9, Y9
	VPSLLQ       $63, Y8, Y8
	PCALIGN      $32

group:
	VMOVDQU jsonMasks_quotes(SI), QUOTES
	VPOR    jsonMasks_hidden(SI), QUOTES, PLAIN
	VMOVDQU jsonMasks_kind2(SI), Y7
	VPOR    jsonMasks_kind1(SI), Y7, MARKS
	VPANDN  MARKS, PLAIN, MARKS
	VPOR    jsonMasks_between(SI), PLAIN, PLAIN
	VPOR    jsonMasks_kind0(SI), PLAIN, Y6
	VPXOR   ONES, PLAIN, PLAIN
	VPXOR   ONES, Y6, Y6
	RUN_STARTS(Y6, Y8)
	VMOVDQU Y6, jsonMasks_words(SI)
	RUN_STARTS(PLAIN, Y9)
	VPAND   jsonMasks_hidden(SI), QUOTES, Y0
	VPOR    MARKS, Y0, Y0
	VPOR    PLAIN, Y0, Y0
	VMOVDQU Y0, jsonMasks_tokens(SI)

	// Numbers lose their bit of a kind, and strings get it.
	VPAND   jsonMasks_kind0(SI), MARKS, Y0
	VPANDN  Y0, Y7, COLONS
	VPOR    QUOTES, Y0, Y0
	VMOVDQU Y0, jsonMasks_kind0(SI)

	// Y7 has the positions at which a colon is an event.
	PREVIOUS(QUOTES, Y10, Y6)
	FOLLOWING(QUOTES, Y6, Y7)
	VPXOR ONES, Y7, Y7
	VPOR  Y11, Y7, Y7
	MOVQ  jsonState_distances(DI), DX
	TESTQ DX, DX
	JEQ   keyed

distance:
	VPBROADCASTQ (jsonState_distance-8)(DI)(DX*8), Y0
	VPSUBQ       Y0, Y12, Y1
	VPSLLVQ      Y0, QUOTES, Y0
	VPSRLVQ      Y1, Y6, Y1
	VPOR         Y0, Y7, Y7
	VPOR         Y1, Y7, Y7
	DECQ         DX
	JNE          distance

keyed:
	VPAND   COLONS, Y7, Y7
	VPSRLQ  $1, COLONS, Y0
	VPOR    Y13, Y0, Y0
	VPAND   jsonMasks_afterEscapes(SI), Y0, Y0
	VPOR    jsonMasks_events(SI), Y0, Y0
	VPOR    Y7, Y0, Y0
	VMOVDQU Y0, jsonMasks_events(SI)
	ADDQ    $32, SI
	SUBQ    $4, CX
	JGT     group
	VZEROUPPER
	RET

// AT_TOKENS packs the bits of a mask at which AX has a token.
#define AT_TOKENS(field) \
	MOVQ  field(SI), BX \
	PEXTQ AX, BX, BX    \
	MOVQ  BX, field(SI)

// SPREAD turns 32 bits into bytes of 0 or a weight, which has the signs of jsonSpread. Y5 and Y6 hold its other parts.
#define SPREAD(field, weight, to) \
	VPBROADCASTD field(SI), to \
	VPSHUFB      Y5, to, to    \
	VPAND        Y6, to, to    \
	VPSIGNB      to, weight, to

// KINDS writes the kinds of the first or the second 32 tokens of a block.
#define KINDS(half) \
	SPREAD((jsonMasks_kind0+4*half), Y7, Y2) \
	SPREAD((jsonMasks_kind1+4*half), Y8, Y3) \
	SPREAD((jsonMasks_kind2+4*half), Y9, Y4) \
	VPOR    Y2, Y3, Y3                       \
	VPOR    Y3, Y4, Y4                       \
	VMOVDQU Y4, (32*half)(DI)(DX*1)

// func writeKinds(m *jsonMasks, blocks *jsonBlock, n int, kinds *Kind, before uint64) (after uint64)
TEXT ·writeKinds(SB), NOSPLIT, $0-48
	MOVQ         m+0(FP), SI
	MOVQ         blocks+8(FP), R8
	MOVQ         n+16(FP), CX
	MOVQ         kinds+24(FP), DI
	MOVQ         before+32(FP), DX
	SUBQ         DX, DI
	VMOVDQU      jsonSpread<>(SB), Y5
	VPBROADCASTQ jsonSpread<>+32(SB), Y6
	VPBROADCASTQ jsonSpread<>+40(SB), Y7
	VPADDB       Y7, Y7, Y8
	VPADDB       Y8, Y8, Y9
	PCALIGN      $32

block:
	MOVQ    jsonMasks_tokens(SI), AX
	MOVQ    AX, jsonBlock_tokens(R8)
	MOVQ    DX, jsonBlock_before(R8)
	AT_TOKENS(jsonMasks_kind0)
	AT_TOKENS(jsonMasks_kind1)
	AT_TOKENS(jsonMasks_kind2)
	KINDS(0)
	POPCNTQ AX, AX
	CMPL    AX, $32
	JHI     many

written:
	ADDQ AX, DX
	ADDQ $8, SI
	ADDQ $jsonBlock__size, R8
	DECL CX
	JNE  block
	MOVQ DX, after+40(FP)
	VZEROUPPER
	RET

many:
	KINDS(1)
	JMP written

// func writePositions(masks *blockMasks, n int, starts *blockMasks, start uint64, dst *uint32, orders *groupOrders) int
//
// The masks that have a bit move to the front, four at a time, and their positions go to starts. One loop then serves
// them all, because the end of a loop for each could not be predicted.
TEXT ·writePositions(SB), NOSPLIT, $0-56
	MOVQ         masks+0(FP), SI
	MOVQ         n+8(FP), CX
	MOVQ         starts+16(FP), R10
	MOVQ         start+24(FP), AX
	MOVQ         dst+32(FP), DI
	VMOVD        AX, X1
	VPBROADCASTD X1, Y1
	MOVL         $(4*const_BlockSize), AX
	VMOVD        AX, X2
	VPBROADCASTD X2, Y2
	VPXOR        Y3, Y3, Y3
	MOVQ         orders+40(FP), R11
	LEAQ         (SI)(CX*8), BX
	NEGQ         CX
	XORL         R8, R8
	PCALIGN      $32

group:
	VMOVDQU   (BX)(CX*8), Y0
	VPCMPEQQ  Y0, Y3, Y4
	VMOVMSKPD Y4, AX
	XORL      $15, AX
	POPCNTL   AX, DX
	SHLL      $5, AX
	VMOVDQU   (R11)(AX*1), Y4
	VPERMD    Y0, Y4, Y0
	VMOVDQU   Y0, (SI)(R8*8)
	VPSLLD    $5, Y4, Y4 // half a mask stands for 32 bytes
	VPADDD    Y1, Y4, Y4
	VMOVDQU   Y4, (R10)(R8*8)
	VPADDD    Y2, Y1, Y1
	ADDL      DX, R8
	ADDQ      $4, CX
	JLT       group
	VZEROUPPER

	MOVQ    (SI), AX
	XORL    CX, CX
	XORL    R9, R9
	JMP     next
	PCALIGN $32

bit:
	TZCNTQ  AX, DX
	ADDL    (R10)(CX*8), DX
	MOVL    DX, (DI)(R9*4)
	INCL    R9
	LEAL    1(CX), BX
	BLSRQ   AX, AX
	CMOVQEQ 8(SI)(CX*8), AX
	CMOVLEQ BX, CX

next:
	CMPL CX, R8
	JNE  bit
	MOVQ R9, ret+48(FP)
	RET
