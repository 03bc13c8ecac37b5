package inflate

import (
	"hash/crc32"
	"math/rand/v2"
	"testing"

	"github.com/winnowdb/winnow/exec/kerneltest"
)

func TestChecksumEqualsTheLibrary(t *testing.T) {
	random := rand.NewChaCha8([32]byte{})
	text := make([]byte, 8*foldBytes)
	var sum checksum
	for n := range len(text) {
		_, _ = random.Read(text) // it never fails
		before, part := uint32(random.Uint64()), text[len(text)-n:]
		if got, want := sum.update(before, part), crc32.Update(before, crc32.IEEETable, part); got != want {
			t.Fatalf("%d bytes after %#x: got %#x, want %#x", n, before, got, want)
		}
	}
}

func BenchmarkChecksumAssembly(b *testing.B) {
	text := make([]byte, 64<<10)
	var sum checksum
	kerneltest.CompareAVX2(b, "checksum", len(text), func() { sum.update(0, text) })
}
