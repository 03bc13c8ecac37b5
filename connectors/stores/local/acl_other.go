//go:build unix && !linux

package local

import "os"

// Access control lists are read only on Linux.

func aclOf(string) (string, error)  { return "", nil }
func setACL(*os.File, string) error { return nil }
