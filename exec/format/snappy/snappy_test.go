package snappy

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/s2"
)

// TestUnsnap compares with the library, also on damaged blocks, and checks that nothing is written behind the end.
func TestUnsnap(t *testing.T) {
	r := rand.New(rand.NewPCG(4, 4))
	for round := range 400 {
		var want []byte
		for size := 1 + r.IntN(1<<(4+round%15)); len(want) < size; {
			offset, literal := 1+r.IntN(1<<r.IntN(18)), r.IntN(3) == 0
			for range 1 + r.IntN(1<<r.IntN(9)) {
				if literal || offset > len(want) {
					want = append(want, byte(r.Uint32()))
				} else {
					want = append(want, want[len(want)-offset])
				}
			}
		}
		block, got := s2.EncodeSnappyBetter(nil, want), make([]byte, len(want)+128)
		if err := unsnap(got[:len(want)], block); err != nil || !bytes.Equal(got[:len(want)], want) {
			t.Fatalf("round %d: %v", round, err)
		}
		if !bytes.Equal(inParts(t, r, block, len(want)), want) {
			t.Fatalf("round %d: the parts differ", round)
		}
		for k := 0; k < 5 && len(block) > 4; k++ {
			block[3+r.IntN(len(block)-3)] = byte(r.Uint32())
			if unsnap(got[:len(want)], block) == nil {
				if other, err := s2.Decode(nil, block); err != nil || !bytes.Equal(got[:len(want)], other) {
					t.Fatalf("round %d: a damaged block is accepted: %v", round, err)
				}
			}
		}
		if !bytes.Equal(got[len(want):], make([]byte, 128)) {
			t.Fatalf("round %d: bytes behind the end have changed", round)
		}
	}
}

// inParts decompresses a block whose input and output are cut at random places.
func inParts(t *testing.T, r *rand.Rand, block []byte, size int) []byte {
	_, header := binary.Uvarint(block)
	var p Parts
	dst, d := make([]byte, size), 0
	for src := block[header:]; len(src) > 0; {
		room, have := min(size, d+LongestCopy+r.IntN(500)), min(len(src), LongestHeader+r.IntN(500))
		end, used, err := p.Decode(dst[:room], d, src[:have])
		if err != nil || used == 0 {
			t.Fatalf("at byte %d: %d bytes are used: %v", d, used, err)
		}
		d, src = end, src[used:]
	}
	return dst[:d]
}
