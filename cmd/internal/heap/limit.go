package heap

import (
	"math"

	"github.com/winnowdb/winnow/cmd/internal/start"
)

const (
	// processBytes is the memory that a process needs apart from the rows of its query.
	processBytes = 64 << 20
	// leastSpare is the memory left for data that the collector does not count, and for allocations during a collection.
	leastSpare = 128 << 20
	// heapPercent is the share of the available memory at which garbage is collected.
	heapPercent = 90
)

// Limit sets the runtime's memory limit, so that garbage is collected before the process runs out of memory. Without a limit, the heap grows to twice
// the memory in use. available is the budget of the process in bytes, or 0 if it is unknown. A process that runs one query at a time passes that query's
// memory limit as queryBytes; other processes pass 0.
func Limit(available, queryBytes int64) {
	limit := int64(math.MaxInt64)
	if available > 0 {
		limit = max(min(available/100*heapPercent, available-leastSpare), available/2)
	}
	if queryBytes > 0 {
		limit = min(limit, queryBytes+processBytes)
	}
	if start.HasBallast() && limit < math.MaxInt64-ballastBytes {
		limit += ballastBytes
	}
	collector.setLimit(limit)
}
