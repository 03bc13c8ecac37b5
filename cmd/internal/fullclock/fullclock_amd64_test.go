package fullclock_test

import (
	"testing"
	_ "unsafe" // for go:linkname

	"github.com/klauspost/cpuid/v2"
	_ "github.com/zeebo/xxh3"

	_ "github.com/winnowdb/winnow/cmd/internal/fullclock"
)

//go:linkname checksumsUseAVX512 github.com/zeebo/xxh3.hasAVX512
var checksumsUseAVX512 bool

func TestChecksumsUseOnlyFastAVX512(t *testing.T) {
	if want := cpuid.CPU.Has(cpuid.AVX512VBMI2); checksumsUseAVX512 != want {
		t.Errorf("xxh3 uses AVX-512: got %t, want %t", checksumsUseAVX512, want)
	}
}
