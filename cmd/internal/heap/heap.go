// Package heap tunes the garbage collector of the winnow binary. The engine leaves the collector alone, because other programs embed it.
package heap

import (
	"runtime/metrics"

	"github.com/winnowdb/winnow/cmd/internal/start"
	"github.com/winnowdb/winnow/exec/slots"
)

// These constants control how often garbage is collected. The cost of a collection depends on the number of live pointers, and most memory of a query
// (batches, hash tables) contains none. The heap may therefore grow by 32 MB per core between collections, or by a quarter if it is large. By default the
// runtime would collect a small heap many times a second.
//
// This threshold is a percentage of the ballast. Without a ballast, the runtime would return memory to the operating
// system whenever the process is idle, and would have to fetch and clear it again page by page.
const (
	ballastBytes = start.BallastBytes
	coreBytes    = 32 << 20
	// The files and tasks of a long scan are full of pointers. The heap may grow by twice the size of such data beyond
	// cheapPointers, up to mostForPointers.
	cheapPointers   = 32 << 20
	mostForPointers = 288 << 20
)

// Pace configures when this process collects garbage. It leaves that to the runtime if there is no ballast.
func Pace() {
	if !start.HasBallast() {
		return
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
	var pace func(liveBytes, scanned uint64)
	pace = func(liveBytes, scanned uint64) {
		collector.setPercent(percentOver(liveBytes, scanned, slots.Cores()))
		afterCollection(func() {
			metrics.Read(live)
			pace(live[0].Value.Uint64(), live[1].Value.Uint64())
		})
	}
	pace(ballastBytes, 0)
}

// leastGrowth returns the bytes by which a small heap may grow between two collections.
func leastGrowth(cores int) uint64 { return coreBytes * uint64(max(cores, 2)) }

// percentOver returns the percentage by which the heap may grow before the next collection. live is the size of the live heap in bytes, including the
// ballast, and scanned that of its part with pointers.
func percentOver(live, scanned uint64, cores int) int {
	live = max(live, ballastBytes)
	costly := scanned - min(scanned, cheapPointers)
	growth := max(leastGrowth(cores), (live-ballastBytes)/4, min(2*costly, mostForPointers))
	return int(100 * growth / live)
}
