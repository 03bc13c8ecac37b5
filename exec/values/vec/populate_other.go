//go:build !linux

package vec

func populate([]byte) {}
