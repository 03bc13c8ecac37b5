//go:build !unix

package local

import "io/fs"

// inode returns zeros, because files here are identified by size and time alone.
func inode(fs.FileInfo) (number uint64, changed int64) { return 0, 0 }
