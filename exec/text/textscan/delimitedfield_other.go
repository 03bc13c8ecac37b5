//go:build !amd64 || purego

package textscan

func (f *DelimitedField) skip(at, ends []int32, b []byte) { f.skipPortable(at, ends, b) }
