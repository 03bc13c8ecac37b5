//go:build amd64 || arm64

package local

import "github.com/winnowdb/winnow/connectors/stores/pagecache"

func readCached(f *file, p []byte, off int64) int { return pagecache.Read(uintptr(f.fd), p, off) }
