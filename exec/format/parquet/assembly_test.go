package parquet

import (
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/bitutil"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	const n = 8192
	r, packed, codes := rand.New(rand.NewPCG(1, 2)), make([]byte, 2*n), make([]uint32, n)
	for i := range packed {
		packed[i] = byte(r.Uint32())
	}
	valid := bitutil.CountSetBits(packed, 0, n)
	kerneltest.CompareAVX2(b, "unpack", 4*n, func() { unpack(packed, 0, 11, codes) })
	kerneltest.CompareAVX2(b, "spread", 4*n, func() { spreadCodes(codes, valid, packed, 0) })
}
