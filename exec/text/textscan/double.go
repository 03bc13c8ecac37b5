package textscan

import (
	"encoding/binary"
	"math/bits"
)

// divisors holds ten to the number of decimal places, first for positive numbers and then for negative ones.
var divisors = [32]float64{
	1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15,
	-1, -1e1, -1e2, -1e3, -1e4, -1e5, -1e6, -1e7, -1e8, -1e9, -1e10, -1e11, -1e12, -1e13, -1e14, -1e15,
}

// ShortDouble is the length of the longest fields without a sign that Doubles parses. A caller saves time if it does
// not begin with a longer one.
const ShortDouble = 16

// Doubles parses the fields b[from[i]:to[i]] into out and returns the number of values written. It stops at the first
// field that is not an optional minus and 1 to 15 digits with an optional point, or that ends within the first 16 bytes
// of b. One division converts such a number exactly, and neither its sign nor its point causes a branch.
func Doubles(out []float64, b []byte, from, to []uint32) int {
	return doubles(out[:len(from)], b, from, to[:len(from)])
}

func doublesPortable(out []float64, b []byte, from, to []uint32) int {
	for i := range from {
		begin, end := int(from[i]), int(to[i])
		if begin >= end || end < 16 {
			return i
		}
		minus := 0
		if b[begin] == '-' {
			minus = 1
		}
		n, text := uint(end-begin-minus), (*[16]byte)(b[end-16:end])
		last := binary.LittleEndian.Uint64(text[8:]) ^ '0'*ones
		var digits uint64
		var places int
		if n-1 < 8 {
			last &= ^uint64(0) << ((64 - 8*n) % 64)
			moved := upToPoint(last)
			last ^= (last ^ last<<8) & moved
			if notDigits(last) || uint64(n) == moved&1 {
				return i
			}
			digits, places = ofDigits(last), bits.LeadingZeros64(moved)/8%8
		} else {
			first := binary.LittleEndian.Uint64(text[:]) ^ '0'*ones
			first &= ^uint64(0) << ((128 - 8*n) % 64)
			moved := upToPoint(last)
			movedFirst := upToPoint(first) | -(moved & 1)
			last ^= (last ^ (last<<8 | first>>56)) & moved
			first ^= (first ^ first<<8) & movedFirst
			if notDigits(first) || notDigits(last) || n == 0 || uint64(n) > 15+movedFirst&1 {
				return i
			}
			digits = ofDigits(first)*1e8 + ofDigits(last)
			places = (bits.LeadingZeros64(moved) + bits.LeadingZeros64(movedFirst)) / 8 % 16
		}
		out[i] = float64(int64(digits)) / divisors[(places+16*minus)&31]
	}
	return len(from)
}

// upToPoint returns a mask of the bytes of x up to and including its first point, or 0 if it has none. The bytes of x
// have had '0' subtracted.
func upToPoint(x uint64) uint64 {
	point := pointIn(x)
	found := -point >> 63
	return point<<1 - found
}
