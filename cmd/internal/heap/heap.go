// Package heap tunes the garbage collector of the winnow binary. The engine leaves the collector alone, because other programs embed it.
package heap

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/winnowdb/winnow/cmd/internal/start"
	"github.com/winnowdb/winnow/exec/slots"
)

// These constants control how often garbage is collected. The cost of a collection depends on the number of live pointers, and most memory of a query
// (batches, hash tables) contains none. The heap may therefore grow by 30 MB per core between collections, or by a quarter if it is large. By default the
// runtime would collect a small heap many times a second.
//
// This threshold is implemented with a ballast: a large allocation that is never touched, so the operating system gives it no memory. The threshold is
// then a percentage of the ballast. Without a ballast, the percentage would have to be adjusted after each collection. The runtime would also return
// memory to the operating system whenever the process is idle, and would have to fetch and clear it again page by page.
const (
	ballastBytes = 1 << 30
	corePercent  = 3  // of what is in use with the ballast
	largePercent = 25 // of what is in use without it

	// A process that ends before this time avoids the collection that the ballast causes.
	ballastAfter = 20 * time.Millisecond
	// So does one that allocates fewer than smallBytes and ends within smallFor.
	smallBytes = 12 << 20
	smallFor   = 250 * time.Millisecond
)

// hasBallast is set if the ballast has been allocated or soon will be.
var hasBallast bool

// Pace configures when this process collects garbage. It leaves that to the runtime if GOGC is set, or on systems that account for memory before it is
// touched.
func Pace() {
	if os.Getenv("GOGC") != "" {
		return
	}
	if hasBallast = reservable(); !hasBallast {
		debug.SetGCPercent(100) // the runtime's own
		return
	}
	debug.SetGCPercent(start.HeapPercent)
	time.AfterFunc(ballastAfter, func() {
		waitWhileSmall()
		debug.SetGCPercent(-1)
		askForHugePages()
		ballast := make([]byte, ballastBytes)
		runtime.GC()
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		type cycle struct{ _ *byte } // with a pointer, as the runtime may keep tiny objects without one
		var after func(*cycle)       // runs some time after each collection
		after = func(*cycle) {
			metrics.Read(live)
			debug.SetGCPercent(percentOver(live[0].Value.Uint64(), slots.Cores()))
			runtime.SetFinalizer(&cycle{}, after)
			runtime.KeepAlive(ballast)
		}
		after(nil)
	})
}

func waitWhileSmall() {
	const step = 5 * time.Millisecond
	allocated := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	for range smallFor / step {
		if metrics.Read(allocated); allocated[0].Value.Uint64() >= smallBytes {
			return
		}
		time.Sleep(step)
	}
}

// percentOver returns the percentage by which the heap may grow before the next collection. live is the size of the live heap in bytes, including the
// ballast.
func percentOver(live uint64, cores int) int {
	live = max(live, ballastBytes)
	return max(corePercent*max(cores, 2), int(largePercent*(live-ballastBytes)/live))
}
