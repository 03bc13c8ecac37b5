// Package fullclock keeps libraries from using the AVX-512 of Skylake and Cascade Lake. For a while after any such
// instruction, these processors run all code with a slower clock, so one checksum for each file or cached block would
// slow a whole query by up to a third.
//
// The package must import nothing else. Go then initialises it before github.com/zeebo/xxh3, by the order of the paths.
package fullclock

import "golang.org/x/sys/cpu"

func init() {
	if !cpu.X86.HasAVX512VBMI2 {
		cpu.X86.HasAVX512F = false
	}
}
