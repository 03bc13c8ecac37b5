//go:build !linux

package local

// renameNew renames src to dst, or fails with fs.ErrExist if dst exists.
func renameNew(src, dst string) error { return renameAfterCheck(src, dst) }
