#define LANE(i, scale) \
	MOVL         (4*i)(SP), BX      \
	VPBROADCASTD (R9)(BX*scale), Y7 \
	VPBLENDD     $(1<<i), Y7, Y8, Y8

// GATHER loads each lane of Y8 from R9 by its index. It uses BX, Y7 and 32 bytes of the stack. VPGATHERDD is several
// times slower on many processors.
#define GATHER(indexes, scale) \
	VMOVDQU indexes, (SP)      \
	MOVL    (SP), BX           \
	VMOVD   (R9)(BX*scale), X8 \
	LANE(1, scale)             \
	LANE(2, scale)             \
	LANE(3, scale)             \
	LANE(4, scale)             \
	LANE(5, scale)             \
	LANE(6, scale)             \
	LANE(7, scale)
