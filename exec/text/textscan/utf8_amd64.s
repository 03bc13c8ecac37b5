//go:build !purego

#include "textflag.h"

// EACH sets all bytes of y, whose lower half is x, to c.
#define EACH(c, x, y) \
	MOVL         $c, AX \
	VMOVQ        AX, x  \
	VPBROADCASTB x, y

// CHECK adds the faults of the 32 bytes at off to Y8. The highest bit of the faults must be set exactly where a byte from E0 on is two bytes
// before, or one from F0 on three bytes before.
#define CHECK(off) \
	VMOVDQU  (off-1)(SI), Y0 \
	VMOVDQU  (off)(SI), Y2   \
	VMOVDQU  (off-2)(SI), Y3 \
	VMOVDQU  (off-3)(SI), Y4 \
	VPSRLW   $4, Y0, Y1      \
	VPSRLW   $4, Y2, Y2      \
	VPAND    Y12, Y0, Y0     \
	VPAND    Y12, Y1, Y1     \
	VPAND    Y12, Y2, Y2     \
	VPSHUFB  Y1, Y13, Y1     \
	VPSHUFB  Y0, Y14, Y0     \
	VPSHUFB  Y2, Y15, Y2     \
	VPSUBUSB Y11, Y3, Y3     \
	VPSUBUSB Y10, Y4, Y4     \
	VPAND    Y0, Y1, Y0      \
	VPOR     Y3, Y4, Y3      \
	VPAND    Y0, Y2, Y0      \
	VPAND    Y9, Y3, Y3      \
	VPXOR    Y0, Y3, Y0      \
	VPOR     Y0, Y8, Y8

// func utf8Blocks(b *byte, blocks int, faults *[3][16]byte) bool
TEXT ·utf8Blocks(SB), NOSPLIT, $0-25
	MOVQ           b+0(FP), SI
	MOVQ           blocks+8(FP), CX
	MOVQ           faults+16(FP), DI
	VBROADCASTI128 (DI), Y13
	VBROADCASTI128 16(DI), Y14
	VBROADCASTI128 32(DI), Y15
	EACH(0x0f, X12, Y12)
	EACH(0x60, X11, Y11)
	EACH(0x70, X10, Y10)
	EACH(0x80, X9, Y9)
	VPXOR          Y8, Y8, Y8

next:
	PREFETCHT0 2048(SI) // in a mapped file, the CPU stops fetching ahead at each page
	VMOVDQU   -3(SI), Y0
	VPOR      16(SI), Y0, Y0
	VPOR      32(SI), Y0, Y0
	VPMOVMSKB Y0, AX
	PCALIGN $16
	TESTL     AX, AX
	JEQ       checked
	CHECK(0)
	CHECK(32)

checked:
	ADDQ   $64, SI
	DECQ   CX
	JNE    next
	VPTEST Y8, Y8
	SETEQ  ret+24(FP)
	VZEROUPPER
	RET
