//go:build !purego

#include "textflag.h"
#include "gather_amd64.h"

// Each macro is one case of a function: it runs and jumps to done if DX has its form, and otherwise goes on at next.

#define CONVERT(from, to, LOAD, BROADCAST, ADD, loop, next) \
	CMPQ      DX, $(from*16+to)  \
	JNE       next               \
	BROADCAST X1, Y1             \
	BROADCAST X2, Y2             \
	PCALIGN   $32                \
loop:                            \
	LOAD      (SI)(AX*from), Y0  \
	VPXOR     Y1, Y0, Y0         \
	ADD       Y2, Y0, Y0         \
	VMOVDQU   Y0, (DI)(AX*to)    \
	ADDQ      $(32/to), AX       \
	CMPQ      AX, CX             \
	JLT       loop               \
	JMP       done               \
next:

// func convertAVX2(dst, src unsafe.Pointer, n, form int, flip, base uint64)
TEXT ·convertAVX2(SB), NOSPLIT, $0-48
	MOVQ  dst+0(FP), DI
	MOVQ  src+8(FP), SI
	MOVQ  n+16(FP), CX
	MOVQ  form+24(FP), DX
	VMOVQ flip+32(FP), X1
	VMOVQ base+40(FP), X2
	XORL  AX, AX
	CONVERT(1, 1, VMOVDQU, VPBROADCASTB, VPADDB, loop11, not11)
	CONVERT(1, 2, VPMOVZXBW, VPBROADCASTW, VPADDW, loop12, not12)
	CONVERT(1, 4, VPMOVZXBD, VPBROADCASTD, VPADDD, loop14, not14)
	CONVERT(1, 8, VPMOVZXBQ, VPBROADCASTQ, VPADDQ, loop18, not18)
	CONVERT(2, 2, VMOVDQU, VPBROADCASTW, VPADDW, loop22, not22)
	CONVERT(2, 4, VPMOVZXWD, VPBROADCASTD, VPADDD, loop24, not24)
	CONVERT(2, 8, VPMOVZXWQ, VPBROADCASTQ, VPADDQ, loop28, not28)
	CONVERT(4, 4, VMOVDQU, VPBROADCASTD, VPADDD, loop44, not44)
	CONVERT(4, 8, VPMOVZXDQ, VPBROADCASTQ, VPADDQ, loop48, not48)
	CONVERT(8, 8, VMOVDQU, VPBROADCASTQ, VPADDQ, loop88, not88)

done:
	VZEROUPPER
	RET

// func divideAVX2(dst *float64, src *int32, n int, unit float64)
TEXT ·divideAVX2(SB), NOSPLIT, $0-32
	MOVQ         dst+0(FP), DI
	MOVQ         src+8(FP), SI
	MOVQ         n+16(FP), CX
	VBROADCASTSD unit+24(FP), Y1
	XORL         AX, AX
	MOVQ         $0x3ff0000000000000, DX // 1.0
	XORQ         unit+24(FP), DX

loop:
	VCVTDQ2PD (SI)(AX*4), Y0
	TESTQ     DX, DX
	JEQ       store
	VDIVPD    Y1, Y0, Y0

store:
	VMOVUPD   Y0, (DI)(AX*8)
	ADDQ      $4, AX
	CMPQ      AX, CX
	JLT       loop
	VZEROUPPER
	RET

// WITHIN always stores eight indexes, those that pass first, and advances by their number.
#define WITHIN(size, LOAD, loop, next) \
	CMPQ      DX, $size          \
	JNE       next               \
loop:                            \
	LOAD      (SI), Y0           \
	VPSUBD    Y2, Y0, Y0         \
	VPMAXUD   Y3, Y0, Y0         \
	VPCMPEQD  Y3, Y0, Y0         \
	VMOVMSKPS Y0, BX             \
	VPMOVZXBD (R8)(BX*8), Y0     \
	VPADDD    Y1, Y0, Y0         \
	VMOVDQU   Y0, (DI)(AX*4)     \
	POPCNTL   BX, BX             \
	ADDQ      BX, AX             \
	VPADDD    Y4, Y1, Y1         \
	ADDQ      $(8*size), SI      \
	SUBQ      $8, CX             \
	JNE       loop               \
	JMP       done               \
next:

#define SPREAD(x, y) \
	VMOVD        AX, x \
	VPBROADCASTD x, y

// func withinAVX2(out *uint32, v unsafe.Pointer, n, size int, table *[256]uint64, first, lo, width uint32) (kept int)
TEXT ·withinAVX2(SB), NOSPLIT, $0-64
	MOVQ out+0(FP), DI
	MOVQ v+8(FP), SI
	MOVQ n+16(FP), CX
	MOVQ size+24(FP), DX
	MOVQ table+32(FP), R8
	MOVL first+40(FP), AX
	SPREAD(X1, Y1)
	MOVL lo+44(FP), AX
	SPREAD(X2, Y2)
	MOVL width+48(FP), AX
	SPREAD(X3, Y3)
	MOVL $8, AX
	SPREAD(X4, Y4)
	XORL AX, AX
	WITHIN(1, VPMOVZXBD, loop1, not1)
	WITHIN(2, VPMOVZXWD, loop2, not2)
	WITHIN(4, VMOVDQU, loop4, not4)

done:
	VZEROUPPER
	MOVQ AX, kept+56(FP)
	RET

// func markedAVX2(out *int32, codes *uint32, n int, marks *uint8, table *[256]uint64, first, last int32) (done, kept int)
TEXT ·markedAVX2(SB), NOSPLIT, $32-64
	MOVQ out+0(FP), DI
	MOVQ codes+8(FP), SI
	MOVQ n+16(FP), CX
	MOVQ marks+24(FP), R9
	MOVQ table+32(FP), R8
	MOVL first+40(FP), AX
	SPREAD(X1, Y1)
	MOVL last+44(FP), AX
	SPREAD(X3, Y3)
	MOVL $8, AX
	SPREAD(X4, Y4)
	XORL AX, AX
	XORL DX, DX

loop:
	VMOVDQU    (SI)(DX*4), Y2
	VPMAXUD    Y3, Y2, Y5
	VPCMPEQD   Y3, Y5, Y5
	VMOVMSKPS  Y5, BX
	CMPL       BX, $0xff
	JNE        done
	GATHER(Y2, 1)
	VPSLLD     $31, Y8, Y0
	VMOVMSKPS  Y0, BX
	VPMOVZXBD  (R8)(BX*8), Y0
	VPADDD     Y1, Y0, Y0
	VMOVDQU    Y0, (DI)(AX*4)
	POPCNTL    BX, BX
	ADDQ       BX, AX
	VPADDD     Y4, Y1, Y1
	ADDQ       $8, DX
	CMPQ       DX, CX
	JLT        loop

done:
	VZEROUPPER
	MOVQ DX, done+48(FP)
	MOVQ AX, kept+56(FP)
	RET

#define EXTREMES(form, MIN, MAX, loop, next) \
	CMPQ    DX, $form       \
	JNE     next            \
loop:                       \
	VMOVDQU (SI)(AX*1), Y2  \
	MIN     Y2, Y0, Y0      \
	MAX     Y2, Y1, Y1      \
	ADDQ    $32, AX         \
	CMPQ    AX, CX          \
	JLT     loop            \
	JMP     done            \
next:

// func extremesAVX2(lanes, v unsafe.Pointer, size, form int)
TEXT ·extremesAVX2(SB), NOSPLIT, $0-32
	MOVQ    lanes+0(FP), DI
	MOVQ    v+8(FP), SI
	MOVQ    size+16(FP), CX
	MOVQ    form+24(FP), DX
	XORL    AX, AX
	VMOVDQU (SI), Y0
	VMOVDQU Y0, Y1
	EXTREMES(1, VPMINUB, VPMAXUB, loop1, not1)
	EXTREMES(2, VPMINUW, VPMAXUW, loop2, not2)
	EXTREMES(4, VPMINUD, VPMAXUD, loop4, not4)
	EXTREMES(-1, VPMINSB, VPMAXSB, signed1, notSigned1)
	EXTREMES(-2, VPMINSW, VPMAXSW, signed2, notSigned2)
	EXTREMES(-4, VPMINSD, VPMAXSD, signed4, notSigned4)

done:
	VMOVDQU Y0, (DI)
	VMOVDQU Y1, 32(DI)
	VZEROUPPER
	RET

// ADD collects in Y3 the signs of (a ^ result) & (b ^ other), where other is the result of a sum, or a of a difference.
#define ADD(form, OP, other, SIGNS, loop, next) \
	CMPQ    DX, $form       \
	JNE     next            \
loop:                       \
	VMOVDQU (SI)(AX*1), Y0  \
	VMOVDQU (BX)(AX*1), Y1  \
	OP      Y1, Y0, Y2      \
	VMOVDQU Y2, (DI)(AX*1)  \
	VPXOR   other, Y1, Y1   \
	VPXOR   Y2, Y0, Y0      \
	VPAND   Y1, Y0, Y0      \
	VPOR    Y0, Y3, Y3      \
	ADDQ    $32, AX         \
	CMPQ    AX, CX          \
	JLT     loop            \
	SIGNS   Y3, AX          \
	JMP     done            \
next:

// func addAVX2(out, a, b unsafe.Pointer, size, form int) (overflows int)
TEXT ·addAVX2(SB), NOSPLIT, $0-48
	MOVQ  out+0(FP), DI
	MOVQ  a+8(FP), SI
	MOVQ  b+16(FP), BX
	MOVQ  size+24(FP), CX
	MOVQ  form+32(FP), DX
	XORL  AX, AX
	VPXOR Y3, Y3, Y3
	ADD(4, VPADDD, Y2, VMOVMSKPS, add4, notAdd4)
	ADD(8, VPADDQ, Y2, VMOVMSKPD, add8, notAdd8)
	ADD(-4, VPSUBD, Y0, VMOVMSKPS, subtract4, notSubtract4)
	ADD(-8, VPSUBQ, Y0, VMOVMSKPD, subtract8, notSubtract8)

done:
	VZEROUPPER
	MOVQ AX, overflows+40(FP)
	RET
