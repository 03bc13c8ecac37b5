package orc

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	const n = 4096
	r := rand.New(rand.NewPCG(1, 2))
	varints, repeats := make([]byte, 0, 8*n), make([]byte, 0, 8*n)
	starts, ints := make([]int32, n), make([]int32, n)
	for i := range starts {
		starts[i] = int32(len(varints))
		varints = binary.AppendUvarint(varints, r.Uint64N(1<<r.IntN(28)))
		repeats = append(repeats, byte(r.IntN(8)), byte(i))
	}
	values, wide := make([]int64, n, 2*n), make([][2]int64, n)
	kerneltest.CompareAVX2(b, "unpack", 8*n, func() { unpack(values, varints, 11, signed) })
	kerneltest.CompareAVX2(b, "fillSequence", 8*n, func() { fillSequence(values, 7, 3) })
	kerneltest.CompareAVX2(b, "narrow", 8*n, func() { narrow(ints, values, -1<<31, 1<<31-1, 0) })
	kerneltest.CompareAVX2(b, "varintEnds", len(varints), func() { varintEnds(ints, varints, 0) })
	kerneltest.CompareAVX2(b, "shortVarints", len(varints), func() { shortVarints(wide, varints, starts) })
	kerneltest.CompareAVX2(b, "simpleRuns", 8*n, func() {
		(&runs{encoding: secondRuns, values: values[:0]}).decode(repeats, n)
	})
}
