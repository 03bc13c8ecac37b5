//go:build !purego

package textscan

import "unsafe"

// kernels returns the kernels for this processor, the fastest first. All processors of this architecture have NEON. bytes.Count and bytes.IndexByte
// use it already.
func kernels() []kernel {
	return []kernel{{"neon", fieldsNEON, linesPortable, pairPortable, jsonPortable}, portable}
}

// masksNEON sets a bit of dst for each byte in blocks blocks of b that is one of the first two needles.
//
//go:noescape
func masksNEON(dst *uint64, b *byte, blocks int, needles uint64) (s seen)

// fieldsNEON is kernel.fields for NEON. It leaves the last bytes, fewer than 64, to the portable kernel.
func fieldsNEON(dst []uint32, b []byte, n needles, w bitmaps, at int) progress {
	p := progress{at: at}
	var masks [32]uint64
	for p.at >= 0 {
		blocks := min(len(masks), (len(b)-p.done)/block, (len(dst)-p.places)/(block+slack))
		if blocks == 0 {
			break
		}
		p.seen |= masksNEON(&masks[0], unsafe.SliceData(b[p.done:]), blocks, n.packed())
		for _, mask := range masks[:blocks] {
			p.pick(dst, b, mask, n.end, w)
			if p.done += block; p.at < 0 {
				break
			}
		}
	}
	if p.at < 0 || len(b)-p.done >= block {
		return p
	}
	return p.then(dst, b, n, w)
}
