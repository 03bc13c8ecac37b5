//go:build !purego

#include "go_asm.h"
#include "textflag.h"

DATA needles<>+0(SB)/4, $0x22222222
DATA needles<>+4(SB)/4, $0x5c5c5c5c
DATA needles<>+8(SB)/4, $0x1f1f1f1f
DATA needles<>+12(SB)/4, $0x20202020
DATA needles<>+16(SB)/4, $0x7b7b7b7b
DATA needles<>+20(SB)/4, $0x7d7d7d7d
GLOBL needles<>(SB), RODATA|NOPTR, $24

// Tables by the lower half of a byte: line breaks; the escapes " t f n /; and what these stand for. A byte is in a set
// if it is what its lower half picks.
DATA breaks<>+0(SB)/8, $0x00000000000000ff
DATA breaks<>+8(SB)/8, $0x00000d00000a0000
GLOBL breaks<>(SB), RODATA|NOPTR, $16
DATA escapes<>+0(SB)/8, $0x00660074002200ff
DATA escapes<>+8(SB)/8, $0x2f6e000000000000
GLOBL escapes<>(SB), RODATA|NOPTR, $16
DATA meanings<>+0(SB)/8, $0x000c000900220000
DATA meanings<>+8(SB)/8, $0x2f0a000000000000
GLOBL meanings<>(SB), RODATA|NOPTR, $16

#define MASK(first, second, to) \
	VPMOVMSKB first, to  \
	VPMOVMSKB second, CX \
	SHLQ      $32, CX    \
	ORQ       CX, to

#define EQUAL(first, second, needle, to) \
	VPCMPEQB first, needle, Y2  \
	VPCMPEQB second, needle, Y3 \
	MASK(Y2, Y3, to)

// func nestingAVX2(n *Nesting, dst, src *byte, size int) int
//
// Before the block at R8, R9 is the depth, R10 is all ones in a string, and R11 has bit 0 after a backslash and bit 1
// after a line break. R12 is the next R11. R13 and R14 mark the bytes that are damage within and outside of strings,
// and R15 those that begin a line.
TEXT ·nestingAVX2(SB), NOSPLIT, $0-40
	MOVQ    n+0(FP), AX
	MOVQ    dst+8(FP), DI
	MOVQ    src+16(FP), SI
	MOVQ    Nesting_Depth(AX), R9
	MOVBQZX Nesting_InString(AX), R10
	NEGQ    R10
	MOVBQZX Nesting_Escaped(AX), R11
	XORL    R8, R8
	VPBROADCASTD   needles<>+0(SB), Y8
	VPBROADCASTD   needles<>+4(SB), Y9
	VPBROADCASTD   needles<>+12(SB), Y10
	VPBROADCASTD   needles<>+16(SB), Y11
	VPBROADCASTD   needles<>+20(SB), Y12
	VBROADCASTI128 breaks<>(SB), Y13
	VPCMPEQB       X14, X14, X14
	VPXOR          Y15, Y15, Y15 // all line breaks so far: in indented text, a test of each block is guessed wrong
	PCALIGN        $32

block:
	VMOVDQU (SI)(R8*1), Y0
	VMOVDQU 32(SI)(R8*1), Y1
	EQUAL(Y0, Y1, Y8, AX)
	VPCMPEQB  Y0, Y9, Y2
	VPCMPEQB  Y1, Y9, Y3
	VPSHUFB   Y0, Y13, Y4
	VPSHUFB   Y1, Y13, Y5
	VPCMPEQB  Y0, Y4, Y4
	VPCMPEQB  Y1, Y5, Y5
	VPOR      Y2, Y3, Y6
	VPOR      Y4, Y15, Y15
	VPOR      Y5, Y15, Y15
	VPOR      Y6, Y15, Y7
	VPMOVMSKB Y7, R12
	XORL      R13, R13
	XORL      R14, R14
	XORL      R15, R15
	ORQ       R11, R12
	JNE       special

strings:
	VMOVDQU    Y0, (DI)(R8*1)
	VMOVDQU    Y1, 32(DI)(R8*1)
	VMOVQ      AX, X2
	VPCLMULQDQ $0, X14, X2, X2
	VMOVQ      X2, BX
	XORQ       R10, BX
	ANDQ       BX, R13
	ANDNQ      R14, BX, R14
	ORQ        R14, R13
	VPOR       Y0, Y10, Y4
	VPOR       Y1, Y10, Y5
	EQUAL(Y4, Y5, Y11, AX)
	EQUAL(Y4, Y5, Y12, DX)
	ANDNQ      AX, BX, AX
	ANDNQ      DX, BX, DX
	ANDQ       AX, R15
	JNE        opensLine

brackets:
	POPCNTQ    DX, CX
	MOVQ       R9, R14
	SUBQ       CX, R14
	JLE        mayEnd

goesOn:
	TESTQ   R13, R13
	JNE     done
	POPCNTQ AX, AX
	LEAQ    (R14)(AX*1), R9
	SARQ    $63, BX
	MOVQ    BX, R10
	MOVQ    R12, R11
	ADDQ    $64, R8
	CMPQ    R8, size+24(FP)
	JNE     block

done:
	MOVQ n+0(FP), AX
	MOVQ R9, Nesting_Depth(AX)
	ANDL $1, R10
	MOVB R10, Nesting_InString(AX)
	ANDL $1, R11
	MOVB R11, Nesting_Escaped(AX)
	MOVQ R8, ret+32(FP)
	VZEROUPPER
	RET

mayEnd:
	MOVQ R9, R14

closing:
	DECQ    R14
	BLSMSKQ DX, CX
	ANDQ    AX, CX
	POPCNTQ CX, CX
	ADDQ    R14, CX
	JEQ     ends
	BLSRQ   DX, DX
	JNE     closing
	JMP     goesOn

ends:
	BLSMSKQ DX, CX
	TESTQ   CX, R13
	JNE     done
	TZCNTQ  DX, DX
	ADDQ    DX, R8
	MOVL    $1, R9
	XORL    R10, R10
	XORL    R11, R11
	JMP     done

special:
	MASK(Y4, Y5, R13)
	MOVL      R11, DX
	SHRL      $1, DX
	LEAQ      (DX)(R13*2), R15
	RORXQ     $62, R13, R12
	ANDL      $2, R12
	VPBLENDVB Y4, Y10, Y0, Y0
	VPBLENDVB Y5, Y10, Y1, Y1
	VPMOVMSKB Y6, CX
	MOVL      R11, DX
	ANDL      $1, DX
	ORL       DX, CX
	JEQ       strings

	// The bytes after an odd number of backslashes.
	MASK(Y2, Y3, R14)
	ANDNQ R14, DX, BX
	LEAQ  (DX)(BX*2), DX
	MOVQ  $0xaaaaaaaaaaaaaaaa, CX
	ANDQ  BX, CX
	ANDNQ CX, DX, CX
	ADDQ  BX, CX
	ADCL  $0, R12
	ADDQ  CX, CX
	MOVQ  $0x5555555555555555, BX
	XORQ  BX, CX
	ANDQ  DX, CX
	ANDNQ AX, CX, AX
	JMP   strings

opensLine:
	EQUAL(Y0, Y1, Y11, R14)
	ANDQ R15, R14
	ORQ  R14, R13
	JMP  brackets

// SQUEEZE appends those bytes of the word R10 to DI whose bits are set in the lowest byte of DX, and shifts DX.
#define SQUEEZE \
	PDEPQ   R9, DX, AX     \
	IMUL3Q  $0xff, AX, R11 \
	PEXTQ   R11, R10, R10  \
	MOVQ    R10, (DI)      \
	POPCNTQ AX, AX         \
	ADDQ    AX, DI         \
	SHRL    $8, DX

// func unescapeAVX2(dst, src *byte, size int) (written, read int)
//
// Each backslash is replaced by the meaning of the next byte, which is then removed.
TEXT ·unescapeAVX2(SB), NOSPLIT, $0-40
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ size+16(FP), R8
	LEAQ -32(SI)(R8*1), R8
	VPBROADCASTD needles<>+0(SB), Y8
	VPBROADCASTD needles<>+4(SB), Y9
	VPBROADCASTD needles<>+8(SB), Y10

step:
	VMOVDQU   (SI), Y0
	VMOVDQU   Y0, (DI)
	VPCMPEQB  Y0, Y8, Y1
	VPMINUB   Y0, Y10, Y2
	VPCMPEQB  Y0, Y2, Y2
	VPOR      Y1, Y2, Y1
	VPMOVMSKB Y1, CX // stops
	VPCMPEQB  Y0, Y9, Y3
	VPMOVMSKB Y3, BX // backslashes
	BLSMSKL   CX, AX
	TESTL     AX, BX
	JNE       escaped
	TZCNTL    CX, CX
	JCC       last
	ADDQ      $32, DI

next:
	ADDQ $32, SI
	CMPQ SI, R8
	JLS  step
	JMP  done

last:
	ADDQ CX, DI

stopped:
	ADDQ CX, SI

done:
	SUBQ dst+0(FP), DI
	SUBQ src+8(FP), SI
	MOVQ DI, written+24(FP)
	MOVQ SI, read+32(FP)
	VZEROUPPER
	RET

escaped:
	VMOVDQU        1(SI), Y1
	VBROADCASTI128 escapes<>(SB), Y4
	VBROADCASTI128 meanings<>(SB), Y5
	VPSHUFB   Y1, Y4, Y4
	VPSHUFB   Y1, Y5, Y5
	VPCMPEQB  Y1, Y4, Y4
	VPMOVMSKB Y4, AX
	VPBLENDVB Y3, Y5, Y0, Y0
	ANDNL     BX, AX, AX // other escapes
	LEAL      (BX)(BX*1), DX
	NOTL      DX
	ANDL      DX, CX
	ORL       AX, CX
	TZCNTL    CX, CX
	BZHIL     CX, DX, DX
	MOVQ      $0x0101010101010101, R9
	VEXTRACTI128 $1, Y0, X1
	VMOVQ   X0, R10
	SQUEEZE
	VPEXTRQ $1, X0, R10
	SQUEEZE
	VMOVQ   X1, R10
	SQUEEZE
	VPEXTRQ $1, X1, R10
	SQUEEZE
	CMPL CX, $32
	JNE  stopped
	SHRL $31, BX
	ADDQ BX, SI
	JMP  next
