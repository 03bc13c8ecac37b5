package datatype

import (
	"encoding/binary"
	"math/bits"
	"strconv"
)

const zeroDigits = 0x3030303030303030

// AppendInt is strconv.AppendInt in base 10, without a loop whose length depends on the value.
func AppendInt(dst []byte, v int64) []byte {
	u := uint64(v)
	if u >= 1e16 { // also if v is negative
		return strconv.AppendInt(dst, v, 10)
	}
	if u >= 1e8 {
		return binary.LittleEndian.AppendUint64(AppendInt(dst, int64(u/1e8)), eightDigits(u%1e8)|zeroDigits)
	}
	digits := eightDigits(u)
	leading := bits.TrailingZeros64(digits|1<<56) / 8
	dst = binary.LittleEndian.AppendUint64(dst, (digits|zeroDigits)>>(8*leading&63))
	return dst[:len(dst)-leading]
}

// appendFraction appends a point and the eight places of u < 1e8, without the zeros at their end except in ".0".
func appendFraction(dst []byte, u uint64) []byte {
	digits := eightDigits(u)
	dst = binary.LittleEndian.AppendUint64(append(dst, '.'), digits|zeroDigits)
	return dst[:len(dst)-bits.LeadingZeros64(digits|1)/8]
}

// eightDigits returns the digits of u < 1e8, the first in the lowest byte. It halves all groups of digits at once: in
// their ranges, x*10486>>20 is x/100 and x*103>>10 is x/10.
func eightDigits(u uint64) uint64 {
	fours := u/1e4 | u%1e4<<32
	hundreds := fours * 10486 >> 20 & 0x7f_0000007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x000f_000f_000f_000f
	return tens | (twos-10*tens)<<8
}
