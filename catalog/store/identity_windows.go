package store

import "path/filepath"

// identityOf returns a string that identifies the file at path. A copy of the file has a different identity.
func identityOf(path string) (string, error) { return filepath.Abs(path) }
