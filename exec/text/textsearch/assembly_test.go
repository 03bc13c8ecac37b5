package textsearch

import (
	"bytes"
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	const blocks, size = 512, 512 * blockSize
	text := bytes.Repeat([]byte("10:30:00 INFO GET /cart 200 12ms"), blocks+1)
	set, starts := NewSet([]Literal{Exact("timeout"), Exact("refused")}), make([]uint32, blocks)
	kerneltest.Compare(b, "scan", size, func() { set.scan(text, blocks) }, func() { set.scanGo(text, blocks) })
	kerneltest.Compare(b, "flipCase", len(text), func() { flipCase(text, 'A') }, func() { flipCaseGo(text, 'A') })
	kerneltest.Compare(b, "ascii", len(text), func() { ASCIIPrefix(text) }, func() { asciiPrefixGo(text, 0) })
	kerneltest.CompareAVX2(b, "markRunes", size, func() { markRunes(starts, text) })
}
