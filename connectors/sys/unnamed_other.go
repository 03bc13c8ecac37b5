//go:build !linux

package sys

import "os"

// unnamed returns nil, because only Linux can create files without a name.
func unnamed(string) *os.File { return nil }
