package textscan

import (
	"encoding/binary"
	"math"
	"math/bits"
)

// FixedPoint is a number without an exponent: Digits divided by ten to the power of Places.
type FixedPoint struct {
	Digits   uint64
	Places   int
	Negative bool
}

const (
	maxFixedDigits = 19 // so many digits always fit uint64
	maxFixedPlaces = 27 // five to this power still fits uint64
)

// FixedPointOf parses an optional minus and digits with an optional point. ok is false for other text, and for more
// than 19 digits after the leading zeros or more than 27 places.
func FixedPointOf(text []byte) (n FixedPoint, ok bool) {
	b := text
	if n.Negative = len(b) > 0 && b[0] == '-'; n.Negative {
		b = b[1:]
	}
	whole := 0
	for ; whole < len(b) && b[whole]-'0' <= 9; whole++ {
		n.Digits = n.Digits*10 + uint64(b[whole]-'0')
	}
	if whole == len(b) {
		return n, whole > 0 && whole <= maxFixedDigits
	}
	fraction := b[whole+1:]
	n.Places = len(fraction)
	if b[whole] != '.' || len(b) == 1 || n.Places > maxFixedPlaces {
		return n, false
	}
	if whole == 1 && n.Digits == 0 { // as in 0.00012345678901234567
		whole = 0
		for len(fraction) > maxFixedDigits && fraction[0] == '0' {
			fraction = fraction[1:]
		}
	}
	if whole+len(fraction) > maxFixedDigits {
		return n, false
	}
	for ; len(fraction) > 8; fraction = fraction[8:] {
		x := binary.LittleEndian.Uint64(fraction) ^ '0'*ones
		if notDigits(x) {
			return n, false
		}
		n.Digits = n.Digits*1e8 + ofDigits(x)
	}
	var last uint64 // the last eight bytes of text
	if len(text) >= 8 {
		last = binary.LittleEndian.Uint64(text[len(text)-8:])
	} else {
		for _, c := range fraction {
			last = last>>8 | uint64(c)<<56
		}
	}
	last = (last ^ '0'*ones) &^ (^uint64(0) >> (8 * uint(len(fraction))))
	n.Digits = n.Digits*uint64(powers[len(fraction)]) + ofDigits(last)
	return n, !notDigits(last)
}

// powersOfFive holds five to the powers up to maxFixedPlaces.
var powersOfFive = [maxFixedPlaces + 1]uint64{
	1, 5, 25, 125, 625, 3125, 15625, 78125, 390625, 1953125, 1e10 >> 10, 1e11 >> 11, 1e12 >> 12, 1e13 >> 13, 1e14 >> 14,
	1e15 >> 15, 1e16 >> 16, 1e17 >> 17, 1e18 >> 18, 1e19 >> 19, 1e20 >> 20, 1e21 >> 21, 1e22 >> 22, 1e23 >> 23,
	1e24 >> 24, 1e25 >> 25, 1e26 >> 26, 1e27 >> 27,
}

// Double returns the double that is nearest to n, or the even one of two.
func (n FixedPoint) Double() (v float64) {
	if n.Digits < 1<<53 && n.Places < len(powers) { // both operands are exact, so the division rounds only once
		v = float64(int64(n.Digits)) / float64(powers[n.Places])
	} else if n.Digits > 0 {
		// Divide by the power of five, with both operands shifted so that the quotient has 62 or 63 bits. A remainder
		// sets its lowest bit, so that the conversion does not take it for a tie. The powers of two are exact.
		divisor := powersOfFive[n.Places]
		up, down := bits.LeadingZeros64(n.Digits), bits.LeadingZeros64(divisor)
		dividend := n.Digits << (up % 64)
		quotient, remainder := bits.Div64(dividend>>2, dividend<<62, divisor<<(down%64))
		const exponentBias, mantissaBits = 1023, 52
		scale := math.Float64frombits(uint64(exponentBias+down-up-62-n.Places) << mantissaBits)
		v = float64(int64(quotient|min(remainder, 1))) * scale
	}
	if n.Negative {
		return -v
	}
	return v
}
