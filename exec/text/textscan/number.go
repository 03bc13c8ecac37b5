package textscan

import (
	"encoding/binary"
	"math"
)

// Ints parses the fields b[from[i]:to[i]] and appends their values to dst. It stops at the first field that is Missing, that Int rejects, or that does
// not fit T. dst must have room for all fields. Eight digits are parsed at once, so different lengths cause no branch mispredictions.
func Ints[T int32 | int64](dst []T, b []byte, from, to []uint32) []T {
	out, done := dst[len(dst):len(dst)+len(from)], 0
	// The vector loop takes only short numbers. It is tried ever more rarely, since each stop costs time.
	for step := 8; ; step *= 2 {
		end := min(done+step, len(from))
		done += intsPortable(out[done:], b, from[done:end], to[done:])
		if done < end || done == len(from) {
			return dst[:len(dst)+done]
		}
		done += shortInts(out[done:], b, from[done:], to[done:len(from)])
	}
}

// intsPortable is like Ints, but writes to out and returns the number of values.
func intsPortable[T int32 | int64](out []T, b []byte, from, to []uint32) int {
	out, to = out[:len(from)], to[:len(from)]
	for i, begin := range from {
		end := to[i]
		n := end - begin
		if n-1 <= 7 && end >= 8 && int(end) <= len(b) {
			x := binary.LittleEndian.Uint64(b[end-8:end]) ^ '0'*ones
			if x &= ^uint64(0) << ((64 - 8*n) % 64); !notDigits(x) {
				out[i] = T(ofDigits(x))
				continue
			}
		}
		if begin == Missing {
			return i
		}
		v, ok := Int(b[begin:end])
		if out[i] = T(v); !ok || int64(T(v)) != v {
			return i
		}
	}
	return len(from)
}

// notDigits reports whether x, eight bytes with '0' subtracted from each, contains a non-digit.
func notDigits(x uint64) bool { return (x|(x+(0x80-10)*ones))&highs != 0 }

// ofDigits returns the number represented by x, eight digits with '0' subtracted from each.
func ofDigits(x uint64) uint64 {
	// First combine digits to pairs, then two pairs, then all eight digits.
	x = x * (10<<8 + 1) >> 8 & 0x00ff00ff00ff00ff
	x = x * (100<<16 + 1) >> 16 & 0x0000ffff0000ffff
	return x * (10000<<32 + 1) >> 32
}

// Int parses the canonical form of an integer: an optional minus and 1 to 19 digits. ok is false for other forms and for values beyond ±(2^63-1); the
// caller then falls back to datatype.ParseInt.
func Int(b []byte) (v int64, ok bool) {
	if len(b) == 0 {
		return 0, false
	}
	neg := b[0] == '-'
	if neg {
		b = b[1:]
	}
	if len(b) == 0 || len(b) > 19 {
		return 0, false
	}
	var u uint64
	if len(b) < 8 {
		for _, c := range b {
			if c -= '0'; c > 9 {
				return 0, false
			}
			u = u*10 + uint64(c)
		}
	} else {
		first := (len(b)-1)%8 + 1 // digits before the groups of eight
		x := (binary.LittleEndian.Uint64(b) ^ '0'*ones) << (64 - 8*first)
		for b = b[first:]; ; b = b[8:] {
			if notDigits(x) {
				return 0, false
			}
			if u = u*1e8 + ofDigits(x); len(b) < 8 {
				break
			}
			x = binary.LittleEndian.Uint64(b) ^ '0'*ones
		}
	}
	if u > math.MaxInt64 {
		return 0, false
	}
	if neg {
		return -int64(u), true
	}
	return int64(u), true
}
