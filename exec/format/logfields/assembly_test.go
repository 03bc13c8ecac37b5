package logfields

import (
	"strings"
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func BenchmarkAssembly(b *testing.B) {
	line := append(make([]byte, 0, 512), // the kernel reads beyond the end
		`time=2024-05-01T10:30:00Z level=info service=checkout path=/api/cart/17 msg="request served" ms=12 status=200`...)
	s := NewSplitter(Joined, strings.Fields("time level service path msg ms status"), nil)
	s.Only([]int{6})
	kerneltest.CompareAVX2(b, "skip", len(line), func() { s.Split(line, 0, len(line)) })
}
