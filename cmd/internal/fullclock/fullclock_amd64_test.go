package fullclock_test

import (
	"os"
	"os/exec"
	"testing"
	_ "unsafe" // for go:linkname

	_ "github.com/zeebo/xxh3"
	"golang.org/x/sys/cpu"

	_ "github.com/winnowdb/winnow/cmd/internal/fullclock"
)

//go:linkname checksumsUseAVX512 github.com/zeebo/xxh3.hasAVX512
var checksumsUseAVX512 bool

func TestChecksumsUseOnlyFastAVX512(t *testing.T) {
	if want := cpu.X86.HasAVX512VBMI2; checksumsUseAVX512 != want {
		t.Errorf("xxh3 uses AVX-512: got %t, want %t", checksumsUseAVX512, want)
	}
}

// Without VBMI2, a newer processor passes for a Skylake, so it too shows a version of xxh3 that reads another flag.
func TestChecksumsWithoutVBMI2(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestChecksumsUseOnlyFastAVX512$")
	cmd.Env = append(os.Environ(), "GODEBUG=cpu.avx512vbmi2=off")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
