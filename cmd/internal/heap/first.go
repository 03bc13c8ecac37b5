package heap

import (
	"runtime"
	"runtime/debug"
	"sync"

	"github.com/winnowdb/winnow/cmd/internal/start"
	"github.com/winnowdb/winnow/exec/slots"
)

// Until its first collection, the runtime does not know that the ballast is live, so an ordinary percentage would start
// one at once. That is a tenth of a short command. A memory limit starts the first collection instead. If the ordinary
// settings return late, the process collects too often, but does not grow.
const (
	// idlePercent is never reached. Unlike -1, it keeps the collection that the runtime makes every two minutes.
	idlePercent = 1 << 20
	// runtimeBytes is roughly what the runtime deducts from a memory limit for its own data and as a margin.
	runtimeBytes = 16 << 20
)

// collector holds the settings that this process wants, some of which may have to wait for the first collection.
var collector = settings{percent: 100}

type settings struct {
	mu         sync.Mutex
	percent    int
	limit      int64
	firstLimit int64 // starts the first collection; 0 once that is done
}

func init() {
	if start.IsCollectorOff() {
		collector.collectFirstAt(ballastBytes + int64(leastGrowth(slots.Cores())) + runtimeBytes)
	}
}

// collectFirstAt puts off the next collection until the runtime has that many bytes, or reaches a lower memory limit.
func (s *settings) collectFirstAt(bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.firstLimit = bytes
	s.limit = debug.SetMemoryLimit(-1) // from GOMEMLIMIT
	debug.SetMemoryLimit(min(s.limit, bytes))
	debug.SetGCPercent(idlePercent)
	afterCollection(s.restore)
}

func (s *settings) restore() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.firstLimit = 0
	debug.SetGCPercent(s.percent) // first, so that the heap always has a bound
	debug.SetMemoryLimit(s.limit)
}

func (s *settings) setPercent(percent int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.percent = percent
	if s.firstLimit == 0 {
		debug.SetGCPercent(percent)
	}
}

func (s *settings) setLimit(bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.limit = bytes
	if s.firstLimit > 0 {
		bytes = min(bytes, s.firstLimit)
	}
	debug.SetMemoryLimit(bytes)
}

// afterCollection has f called some time after the next collection.
func afterCollection(f func()) {
	type cycle struct{ _ *byte } // with a pointer, as the runtime may keep tiny objects without one
	runtime.SetFinalizer(&cycle{}, func(*cycle) { f() })
}
