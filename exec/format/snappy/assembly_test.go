package snappy

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/klauspost/compress/s2"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 2))
	var numbers []byte
	for range 1 << 16 {
		numbers = binary.LittleEndian.AppendUint64(numbers, r.Uint64N(1<<r.IntN(24)))
	}
	block := s2.EncodeSnappy(nil, numbers)
	check := func(_ any, err error) {
		if err != nil {
			b.Error(err)
		}
	}
	kerneltest.Compare(b, "unsnap", len(numbers),
		func() { check(Decode(numbers, block)) }, func() { check(s2.Decode(numbers, block)) })
}
