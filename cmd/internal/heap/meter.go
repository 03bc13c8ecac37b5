package heap

import (
	"runtime"
	"runtime/metrics"

	"github.com/winnowdb/winnow/cmd/internal/start"
)

// Meter is the budget.Heap of this process.
type Meter struct{}

// Live implements budget.Heap. It includes the stacks, but not the ballast.
func (Meter) Live() (bytes int64, collection uint64) {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"}, {Name: "/memory/classes/heap/stacks:bytes"}, {Name: "/gc/cycles/total:gc-cycles"},
	}
	metrics.Read(samples)
	bytes = int64(samples[0].Value.Uint64() + samples[1].Value.Uint64())
	if hasMarked := samples[0].Value.Uint64() > 0; hasMarked && start.HasBallast() {
		bytes -= ballastBytes
	}
	return bytes, samples[2].Value.Uint64()
}

// Collect implements budget.Heap.
func (Meter) Collect() { runtime.GC() }
