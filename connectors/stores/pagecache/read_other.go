//go:build !linux || !(amd64 || arm64)

package pagecache

func read(uintptr, []byte, int64) int { return 0 }
