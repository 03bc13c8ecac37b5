// What may follow a backslash, but for the quote, the r, which is like b, and the u, by the lower half of it.
DATA jsonEscapes<>+0(SB)/8, $0x0066007400620000
DATA jsonEscapes<>+8(SB)/8, $0x2f6e005c00000000
GLOBL jsonEscapes<>(SB), RODATA|NOPTR, $16

// CUT_STRINGS ends strings with their record. BX is what is within strings, and CX has the ends of records.
#define CUT_STRINGS \
	MOVQ  CX, R14 \
	ANDQ  BX, R14 \
	JEQ   ended \
	BLSIQ R14, R14 \
	NEGQ  R14 \
	XORQ  R14, BX \
	JMP   ends
