//go:build !purego

package textscan

import "golang.org/x/sys/cpu"

// skipFieldAVX2 is DelimitedField.Skip for n records, at least one.
//
//go:noescape
func skipFieldAVX2(f *DelimitedField, at, ends *int32, n int, b *byte)

func (f *DelimitedField) skip(at, ends []int32, b []byte) {
	if !cpu.X86.HasAVX2 || !cpu.X86.HasBMI1 || len(at) == 0 {
		f.skipPortable(at, ends, b)
		return
	}
	skipFieldAVX2(f, &at[0], &ends[0], len(at), &b[0])
}
