//go:build !linux

package shell

import "os"

// growPipe does nothing: the size of a pipe cannot be changed on this platform.
func growPipe(*os.File, int) {}
