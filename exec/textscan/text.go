package textscan

// Missing is the start offset that marks a field as absent from its record.
const Missing = ^uint32(0)

// The string lengths that Texts copies without checking the actual length. Texts needs room for the longer of the two after the last string.
const (
	fewBytes  = 32
	TextSlack = 96
)

// Texts appends fields to data, and the end of each in data to ends. The fields of b begin at from and end at to. It stops at the first field that
// is Missing or equal to null. ends has room for all fields, and data for size bytes, the length of all fields, and TextSlack.
func Texts(data []byte, ends []int32, b []byte, from, to []uint32, size int, null string) ([]byte, []int32) {
	dst, at, first := data[:cap(data)], len(data), len(ends)
	ends, to = ends[:first+len(from)], to[:len(from)]
	most := fewBytes
	if size > fewBytes/2*len(from) {
		most = TextSlack
	}
	for r, f := range from {
		if f == Missing {
			return dst[:at], ends[:first+r]
		}
		text := b[f:to[r]]
		if len(text) == len(null) && string(text) == null {
			return dst[:at], ends[:first+r]
		}
		if rest := b[f:]; len(text) > most || len(rest) < most {
			copy(dst[at:], text)
		} else {
			copyFew((*[fewBytes]byte)(dst[at:]), (*[fewBytes]byte)(rest))
			if most > fewBytes {
				copyFew((*[fewBytes]byte)(dst[at+fewBytes:]), (*[fewBytes]byte)(rest[fewBytes:]))
				copyFew((*[fewBytes]byte)(dst[at+2*fewBytes:]), (*[fewBytes]byte)(rest[2*fewBytes:]))
			}
		}
		at += len(text)
		ends[first+r] = int32(at)
	}
	return dst[:at], ends
}

// copyFew is *dst = *src in two pieces, for which the compiler needs no call.
func copyFew(dst, src *[fewBytes]byte) {
	*(*[16]byte)(dst[:]) = [16]byte(src[:])
	*(*[16]byte)(dst[16:]) = [16]byte(src[16:])
}
