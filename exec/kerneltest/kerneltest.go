// Package kerneltest benchmarks assembly kernels against their portable versions.
//
// Read Compare first.
package kerneltest

import (
	"testing"

	"golang.org/x/sys/cpu"
)

// Compare runs the benchmarks name/assembly and name/portable, whose functions process that many bytes. The processor
// seems to lack AVX2 during the second, so a function that checks for it on each call can serve as both.
func Compare(b *testing.B, name string, bytes int, assembly, portable func()) {
	run := func(version string, f func()) {
		b.Run(name+"/"+version, func(b *testing.B) {
			b.SetBytes(int64(bytes))
			for b.Loop() {
				f()
			}
		})
	}
	run("assembly", assembly)
	defer func(has bool) { cpu.X86.HasAVX2 = has }(cpu.X86.HasAVX2)
	cpu.X86.HasAVX2 = false
	run("portable", portable)
}

// CompareAVX2 is Compare for such a function.
func CompareAVX2(b *testing.B, name string, bytes int, f func()) {
	if cpu.X86.HasAVX2 {
		Compare(b, name, bytes, f, f)
	}
}
