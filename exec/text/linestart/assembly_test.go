package linestart

import (
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	const line = "2024-05-01 10:30:00,123 ERROR [main] the request has failed"
	p, err := Compile(`\d+-\d+-\d+ [\d:,]+`)
	if err != nil || !p.Match([]byte(line)) {
		b.Fatal("no match:", err)
	}
	var text []byte
	breaks, starts := make([]uint32, 256), make([]uint32, 256)
	for i := range breaks {
		breaks[i] = uint32(len(text))
		text = append(text, "\n"+line...)
	}
	kerneltest.CompareAVX2(b, "obvious", len(text), func() { p.usual.Load().obvious(starts, text, breaks) })
}
