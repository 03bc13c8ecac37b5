package heap

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
)

func metric(name string) int64 {
	samples := []metrics.Sample{{Name: name}}
	metrics.Read(samples)
	return int64(samples[0].Value.Uint64())
}

func (s *settings) awaitRestore() {
	for isWaiting := true; isWaiting; runtime.Gosched() {
		s.mu.Lock()
		isWaiting = s.firstLimit > 0
		s.mu.Unlock()
	}
}

func TestSettingsWaitForFirstCollection(t *testing.T) {
	const first = 1 << 40
	if live, _ := (Meter{}).Live(); live < 0 {
		t.Errorf("%d bytes are live at the start", live)
	}
	runtime.GC()
	collector.awaitRestore()
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	for _, c := range []struct{ environment, set, before, after int64 }{
		{environment: 2 * first, before: first, after: 2 * first},
		{environment: first / 2, before: first / 2, after: first / 2},
		{environment: 2 * first, set: 3 * first, before: first, after: 3 * first},
		{environment: 2 * first, set: first / 4, before: first / 4, after: first / 4},
	} {
		check := func(wantPercent, wantLimit int64) {
			t.Helper()
			percent, limit := metric("/gc/gogc:percent"), metric("/gc/gomemlimit:bytes")
			if percent != wantPercent || limit != wantLimit {
				t.Errorf("%+v: %d %% and %d bytes, want %d %% and %d", c, percent, limit, wantPercent, wantLimit)
			}
		}
		debug.SetMemoryLimit(c.environment)
		var s settings
		s.collectFirstAt(first)
		s.setPercent(75)
		if c.set > 0 {
			s.setLimit(c.set)
		}
		check(idlePercent, c.before)
		runtime.GC()
		s.awaitRestore()
		check(75, c.after)
		s.setPercent(80)
		s.setLimit(5 * first)
		check(80, 5*first)
	}
}
