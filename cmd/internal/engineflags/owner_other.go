//go:build !unix

package engineflags

import "io/fs"

// ownFile returns true, because files have no owner here.
func ownFile(fs.FileInfo) bool { return true }
