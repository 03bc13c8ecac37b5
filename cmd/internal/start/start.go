// Package start lets short commands avoid the garbage collection that occurs while libraries build their tables. It imports almost nothing, so that
// it is initialised before them.
package start

import (
	"os"
	"runtime/debug"
)

// HeapPercent is the garbage collection percentage (GOGC) that applies until the program sets its own. It scales the runtime's initial heap target of 4
// MB.
const HeapPercent = 1200

func init() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(HeapPercent)
	}
}
