//go:build !unix

package engineflags

import "io/fs"

// ownFile returns true, because files have no owner on this platform.
func ownFile(fs.FileInfo) bool { return true }
